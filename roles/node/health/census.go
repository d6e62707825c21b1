package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"statnet/internal/cli"
)

// Census is the verdict on a cluster's present patients. Its zero value claims nothing.
type Census struct {
	// IsCurrent is set if the list of patients comes from the newest ledger. Otherwise it may lack admissions.
	IsCurrent bool      `json:"current"`
	Judged    []Patient `json:"judged"`     // those whose reports this node may read, by id
	NotJudged int       `json:"not_judged"` // the number of the others

	// Free holds the numbered patches that record nobody by both the newest policy and a live report. Unavailable holds
	// those that are neither free nor worn. Only an operator's reports have all of them.
	Free        []StockPatch `json:"free_straps,omitempty"`
	Unavailable []StockPatch `json:"unavailable_straps,omitempty"`

	// Spare holds the reported patches whose patients the ledger does not assign to their gateways, but no numbered patch.
	Spare []Patch `json:"-"`

	isReader, isUnread bool
}

// Judge adds the verdict on the patients of a roster. now is the time on this machine.
func (c *Cluster) Judge(r Roster, p *Patches, now time.Time) {
	if c.ClockLead.Abs() <= Silence { // a small error must not make heartbeats look old
		now = now.Add(-c.ClockLead)
	}
	c.excuseEmptyGateways(r)
	c.Patients = r.census(p, now)
	c.Lost, c.Waiting = p.lostPatients(), p.waitingPatches(c.Patients)
	for i, x := range c.Patients.Judged {
		switch fault := c.clockFault(x.Gateway); {
		case c.Gateway(x.Gateway).HasClockConflict(): // an old report or a silent patch is only its consequence
			c.Patients.Judged[i].Condition, c.Patients.Judged[i].Cause = Unreported, x.Gateway+" records nothing while its clock differs from its server's"
			c.Patients.Judged[i].Obstacle = NoObstacle
		case fault != "" && x.IsRecorded():
			c.Patients.Judged[i].Condition, c.Patients.Judged[i].Cause = Unreported, fault
		}
	}
}

func (r Roster) census(p *Patches, now time.Time) Census {
	if r.isUnread {
		return Census{Judged: []Patient{}, isUnread: true}
	}
	own, isReader := readers(r.cluster)[r.reader]
	c := Census{IsCurrent: r.isCurrent, Judged: []Patient{}, isReader: isReader}
	for _, g := range r.cluster.Gateways {
		for _, id := range g.Patients {
			if !isReader || !own.mayKnow(id) {
				c.NotJudged++
				continue
			}
			x := r.checkLoan(p.judge(id, g.ID, now), p)
			if g.Removed {
				x.Cause = g.ID + " has left the roster; enrol it again, or move or discharge this patient"
			}
			x.Arrived = r.arrived[id]
			c.Judged = append(c.Judged, x)
		}
	}
	slices.SortFunc(c.Judged, func(a, b Patient) int { return cmp.Compare(a.ID, b.ID) })
	c.Free, c.Unavailable = r.sortStock(p, now)
	c.Spare = slices.DeleteFunc(slices.Clone(p.Patches), func(x Patch) bool {
		return c.isStock(x) || slices.Contains(r.cluster.PatientsAt(x.Gateway), x.Patient)
	})
	return c
}

// IsComplete reports whether every present patient was judged.
func (c Census) IsComplete() bool { return c.IsCurrent && c.NotJudged == 0 }

// NotRecorded returns the judged patients who have a problem.
func (c Census) NotRecorded() []Patient {
	return slices.DeleteFunc(slices.Clone(c.Judged), Patient.IsRecorded)
}

// Summary says how many patients are recorded, and how many this node cannot judge.
func (c Census) Summary() string { return c.SummaryOf("patient") }

// SummaryOf is [Census.Summary] with another word for a patient.
func (c Census) SummaryOf(patient string) string {
	hidden := "Only an operator, and a querier whose rules name a " + patient + ", can read the reports about that " + patient + "."
	switch {
	case c.Judged == nil:
		return "No " + patient + " was judged."
	case c.isUnread:
		return "It is UNKNOWN whether " + patient + "s are recorded, because the ledger could not be read in time."
	case !c.isReader:
		return "This node cannot judge whether " + patient + "s are recorded. " + hidden
	case c.NotJudged > 0:
		return fmt.Sprintf("%s This node cannot judge %s. %s", c.countRecorded(patient), cli.Count(c.NotJudged, "other "+patient), hidden)
	case len(c.Judged) == 0 && c.IsCurrent:
		return "No " + patient + " is admitted."
	}
	return c.countRecorded(patient)
}

func (c Census) countRecorded(patient string) string {
	recorded, verb := len(c.Judged)-len(c.NotRecorded()), "are"
	if recorded == 1 || len(c.Judged) == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s recorded.", recorded, cli.Count(len(c.Judged), patient), verb)
}

// notes returns the last lines of `statnet status`.
func (c Census) notes() []string {
	lines := append(c.patchNotes(), c.Summary())
	const next = "statnet status --patches waits for the ledger, or says why it cannot be read."
	switch {
	case c.isUnread:
		lines = append(lines, next)
	case c.isReader && !c.IsCurrent:
		lines = append(lines, "That list may lack patients, or have some who have left, because it is from an older copy of the ledger. "+next)
	}
	for _, p := range c.NotRecorded() {
		lines = append(lines, p.note())
	}
	return lines
}

// note returns the line about a patient who is not recorded. It tells the end of a file from a fault.
func (p Patient) note() string {
	hasEnded := p.Condition == Silent && p.Obstacle == NoObstacle && p.Patch.Kind() == Ended
	if !hasEnded || p.Patch.LastBeat.IsZero() {
		return "NOT RECORDED at " + p.String()
	}
	p.Cause = fmt.Sprintf("the last heartbeat is at %s (%s)", p.Patch.LastBeat.UTC().Format(time.RFC3339), cli.Printable(p.Patch.State))
	return "IMPORTED at " + p.String()
}
