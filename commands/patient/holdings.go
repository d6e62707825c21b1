package patient

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/internal/cli"
	"statnet/roles/gateway"
)

// Holding is a period in which a gateway held the patient.
type Holding struct {
	fsm.Holding
	Here bool `json:"this_gateway"` // the command ran on this gateway; it must be repeated on the others
}

// whereabouts names every gateway that ever held a patient, as seen from one of them.
type whereabouts struct {
	patient  string
	holdings []Holding
	stale    string // see [gateway.PatientInfo]

	hasMisdated bool // likewise
}

func whereaboutsOf(id, self string, info gateway.PatientInfo) whereabouts {
	w := whereabouts{patient: id, holdings: []Holding{}, stale: info.Stale, hasMisdated: info.Misdated}
	for _, h := range info.Holdings {
		w.holdings = append(w.holdings, Holding{h, h.Gateway == self && h.Retired != fsm.GatewayReplaced})
	}
	return w
}

func (w whereabouts) heldHere() bool {
	return slices.ContainsFunc(w.holdings, func(h Holding) bool { return h.Here })
}

// others lists, once each, the other gateways that have held the patient.
func (w whereabouts) others() []string {
	ids := []string{}
	for _, h := range w.holdings {
		if !h.Here && !slices.Contains(ids, h.Gateway) {
			ids = append(ids, h.Gateway)
		}
	}
	return ids
}

// describe returns a line for each period. For another gateway, next supplies the step to take
// there.
func (w whereabouts) describe(next func(Holding) string) (lines []string) {
	for _, h := range w.holdings {
		todo := "this gateway"
		if !h.Here {
			todo = "still to do, unless it was done there: " + next(h)
		}
		lines = append(lines, fmt.Sprintf("%s held %s %s: %s", h.Gateway, w.patient, h.period(), todo))
	}
	if w.stale != "" {
		lines = append(lines, "warning: the list of gateways may be incomplete, because the ledger could not be read to its end: "+strings.ReplaceAll(w.stale, "\n", "; "))
	}
	return lines
}

func (h Holding) period() string {
	const layout = "2006-01-02 15:04 UTC"
	from, to := "from the cluster's beginning", "until now"
	if !h.From.IsZero() {
		from = "from " + h.From.UTC().Format(layout)
	}
	if !h.To.IsZero() {
		to = "to " + h.To.UTC().Format(layout)
	}
	return from + " " + to
}

// machine names the machine that stores the records of this period.
func (h Holding) machine() string {
	if h.Retired != "" {
		return "the " + h.Retired + " machine of " + h.Gateway
	}
	return h.Gateway
}

func (w whereabouts) exportSteps() []string {
	return w.describe(func(h Holding) string { return "on " + h.machine() + ", sudo statnet patient export " + w.patient })
}

func (w whereabouts) eraseSteps() []string {
	return w.describe(func(h Holding) string {
		command := "on " + h.Gateway + ", sudo statnet patient erase " + w.patient + " --yes"
		switch {
		case h.Retired != "": // the verifiers no longer answer its key, so it cannot check the policy
			return "wipe or destroy the disk of " + h.machine()
		case w.holdsNow(h.Gateway):
			return "after the patient's discharge, " + command
		}
		return command
	})
}

func (w whereabouts) holdsNow(id string) bool {
	return slices.ContainsFunc(w.holdings, func(h Holding) bool { return h.Gateway == id && h.To.IsZero() })
}

// unknownPatientError returns the error for a patient of whom this gateway has no records.
func (w whereabouts) unknownPatientError(stored []string) error {
	return cli.Usagef(w.lookElsewhere("statnet policy show says which gateway has a patient"),
		"PATIENT %s: this gateway has no records of this patient, only of %s", w.patient, strings.Join(stored, ", "))
}

// lookElsewhere returns advice to try the other gateways, or the text otherwise if there are none.
func (w whereabouts) lookElsewhere(otherwise string) string {
	if others := w.others(); len(others) > 0 {
		return "the same command on every other gateway that has held the patient: " + strings.Join(others, ", ")
	}
	return otherwise
}

func (w whereabouts) write(t *tables) error {
	cell := func(at time.Time) string {
		if at.IsZero() {
			return ""
		}
		return formatMicros(at.UnixMicro())
	}
	for _, h := range w.holdings {
		in := "no"
		if h.Here {
			in = "yes"
		}
		if err := t.add(gatewaysFile, []string{"gateway", "from (UTC)", "to (UTC)", "since then", "in this folder"}, h.Gateway, cell(h.From), cell(h.To), h.Retired, in); err != nil {
			return err
		}
	}
	return nil
}
