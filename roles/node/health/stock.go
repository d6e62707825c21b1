package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/internal/cli"
	"statnet/roles/node/numbered"
)

// StockPatch is a numbered patch that no patient is confirmed to wear.
type StockPatch struct {
	Number  numbered.Patch `json:"strap"`
	Gateway string         `json:"gateway"`
	Cause   string         `json:"cause,omitempty"` // why it is not free

	Patch Patch `json:"-"` // as last reported
}

// sortStock returns the reported patches that are free, and those that are neither free nor worn, by number.
func (r Roster) sortStock(p *Patches, now time.Time) (free, unavailable []StockPatch) {
	for _, x := range p.Patches {
		if x.Number == numbered.None || r.isWorn(x) {
			continue
		}
		s := StockPatch{Number: x.Number, Gateway: x.Gateway, Cause: cli.Printable(r.whyNotFree(x, p, now)), Patch: x}
		if s.Cause == "" {
			free = append(free, s)
		} else {
			unavailable = append(unavailable, s)
		}
	}
	byNumber := func(a, b StockPatch) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Gateway, b.Gateway))
	}
	slices.SortFunc(free, byNumber)
	slices.SortFunc(unavailable, byNumber)
	return free, unavailable
}

// isWorn reports whether the policy and the last report agree on the wearer of a patch.
func (r Roster) isWorn(x Patch) bool {
	return numbered.Wearer(r.cluster, x.Number) == x.Patient && slices.Contains(r.cluster.PatientsAt(x.Gateway), x.Patient)
}

// whyNotFree returns "" only if the newest policy and a live report both say that a numbered patch records nobody.
func (r Roster) whyNotFree(x Patch, p *Patches, now time.Time) string {
	n := x.Number
	borrowers := numbered.Borrowers(r.cluster, n)
	twin := slices.IndexFunc(p.Patches, func(e Patch) bool { return e.Gateway != x.Gateway && e.Number == n })
	switch {
	case !x.IsFreePatch():
		return x.Gateway + " may still record it for " + x.Patient
	case twin >= 0:
		return p.Patches[twin].Gateway + " has a patch with the same number"
	case len(borrowers) > 0:
		return "the policy lends it to " + strings.Join(borrowers, " and ") + ", but it records nobody"
	case !numbered.IsLoan(r.cluster, n.Label()):
		return n.Label() + " is the id of a patient or of a granted cohort"
	case !x.IsLive(now):
		return "there is no current report of " + x.Gateway
	case !r.isCurrent:
		return "the newest policy could not be read"
	}
	return ""
}

// isStock reports whether a reported patch is a numbered patch, also at a gateway that cannot lend it.
func (c Census) isStock(x Patch) bool {
	isSame := func(s StockPatch) bool { return s.Gateway == x.Gateway && s.Patch.Patient == x.Patient }
	return x.Number != numbered.None || slices.ContainsFunc(c.Unavailable, isSame)
}

// isFree reports whether a reported patch is one of the free patches.
func (c Census) isFree(x Patch) bool {
	return slices.ContainsFunc(c.Free, func(s StockPatch) bool { return s.Gateway == x.Gateway && s.Number == x.Number })
}

// patchNotes returns a line for each gateway with worn or free patches, and then the exceptions.
func (c Census) patchNotes() (lines []string) {
	patches := map[string][]string{}
	for _, x := range c.Judged {
		if x.Wears() != numbered.None {
			patches[x.Gateway] = append(patches[x.Gateway], fmt.Sprintf("%s has %s", x.ID, x.Number))
		}
	}
	for _, s := range c.Free {
		patches[s.Gateway] = append(patches[s.Gateway], s.Number.String()+" is free")
	}
	for gateway, list := range patches {
		lines = append(lines, "At "+gateway+", "+strings.Join(list, ", ")+".")
	}
	slices.Sort(lines)
	return append(lines, c.stockNotes()...)
}

// stockNotes explains the patches that are neither free nor worn.
func (c Census) stockNotes() (lines []string) {
	for _, s := range c.Unavailable {
		lines = append(lines, fmt.Sprintf("%s: %s is not free: %s", s.Gateway, s.Number, s.Cause))
	}
	for _, x := range c.Judged {
		if x.IsOverridden() {
			lines = append(lines, fmt.Sprintf("%s: patient %s has the patch %s, which overrides %s; to use the latter, on that gateway: sudo statnet patch remove %[2]s",
				x.Gateway, x.ID, cli.Printable(x.Patch.Patch), x.Number))
		}
	}
	return lines
}
