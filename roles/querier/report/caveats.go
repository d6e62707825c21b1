package report

import (
	"slices"
	"strings"
)

// Caveats are the warnings of a [Page], divided by what a reader must do about them.
type Caveats struct {
	Faults    []Message // what is wrong with this result
	Synthetic []Message // the mark for synthetic data
	Permanent []Message // facts about the installation, which its other results state too
}

// simulated is the text of the mark for synthetic data. Stored pages are recognised by it.
const simulated = "Their heartbeats are simulated."

// MayBeSynthetic is what is known about one patient of a result in which only some are synthetic: gateways count them without naming them.
const MayBeSynthetic = "The query included synthetic patients, and its result does not say which."

// permanentEndings are the last words of the warnings about the installation, as every release has stored them.
// All other warnings of a verification are about one result: clock skew, a trend that fails its check, pauses
// without room, unreadable verifying keys, and gateways or patients that are omitted, late or too old.
var permanentEndings = []permanentWarning{
	{"run on one computer. Its administrator can decrypt every gateway's sums.", "decrypt each gateway's sums"},
	{"run on one computer. The ledger does not tolerate its failure or a dishonest administrator.", "stop or falsify the ledger"},
	{"The proof keys were made on one computer, whose administrator could forge proofs.", "forge proofs"},
	{"Proofs were not set up yet for this query; statnet status shows the progress.", ""},
}

type permanentWarning struct{ ending, power string }

// Caveats divides the warnings of a page, which any release may have stored. An unknown text is a fault.
func (r Page) Caveats() (c Caveats) {
	for _, w := range r.Warnings {
		switch {
		case w.Text == simulated:
			c.Synthetic = append(c.Synthetic, w)
		case isPermanent(w.Text):
			c.Permanent = append(c.Permanent, w)
		default:
			c.Faults = append(c.Faults, w)
		}
	}
	return c
}

func isPermanent(warning string) bool {
	return slices.ContainsFunc(permanentEndings, func(p permanentWarning) bool { return strings.HasSuffix(warning, p.ending) })
}

// administratorPower returns what a warning about a shared computer says that its administrator could
// do, or "" for any other warning.
func administratorPower(warning string) string {
	for _, p := range permanentEndings {
		if strings.HasSuffix(warning, p.ending) {
			return p.power
		}
	}
	return ""
}

// Source returns the lines of "Source and verification": those of Origin, and the permanent caveats.
func (r Page) Source() []Line {
	lines := slices.Clone(r.Origin)
	for _, w := range r.Caveats().Permanent {
		lines = append(lines, Line{Name: "Installation", Text: w.Text})
	}
	return lines
}
