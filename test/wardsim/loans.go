package wardsim

import (
	"slices"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/test/must"
)

// firstPatch is the lowest number that is lent. Free patches have lower ones, and no number begins with another.
const firstPatch numbered.Patch = 1000

// swapEvery is how often a patient gets another numbered patch.
const swapEvery = 20 * time.Minute

// editLoans changes the loans of the next policy.
func (w *Ward) editLoans(edit func(*config.Cluster)) {
	c := &config.Cluster{Cohorts: w.ledger.Unruled}
	edit(c)
	w.ledger.Unruled = c.Cohorts
}

// lend gives a patient a new numbered patch in the next policy.
func (w *Ward) lend(p *Patient) {
	w.lastPatch++
	p.lent, p.Patch = w.lastPatch, w.lastPatch.ForStaff()
	w.editLoans(func(c *config.Cluster) { must.OK(w.t, numbered.Lend(c, p.lent, p.ID)) })
}

// swapPatch may change the patch of a patient who has a lent one. That needs the ledger.
func (w *Ward) swapPatch() {
	borrowers := slices.DeleteFunc(w.sorted(), func(p *Patient) bool { return p.lent == numbered.None })
	isDue := w.Now.Truncate(swapEvery).Equal(w.Now)
	if !isDue || len(borrowers) == 0 || w.lastKnown != nil {
		return
	}
	w.lend(borrowers[int(w.lastPatch)%len(borrowers)])
	w.catchUp()
	w.ledger.Amend()
}

// followLoan makes a gateway that has the ledger record the patch of the policy. now is the time on its clock.
func (g *gateway) followLoan(p *Patient, now time.Time) {
	began := now.Add(-30 * time.Second)
	switch {
	case g.trouble == powerless: // its next start renews the loan
		p.lentSince = now
	case g.trouble != detached && p.followed != p.lent:
		p.followed, p.lentSince = p.lent, began
	case p.lentSince.After(now): // its clock was set back
		p.lentSince = began
	}
}

// freePatch returns the state of a gateway's spare patch.
func (w *Ward) freePatch(g *gateway) health.PatchState {
	n := numbered.Patch(1 + slices.Index(w.gateways, g))
	return health.PatchState{Patient: n.Label(), Patch: n.Label(), Number: n, State: "waiting: the policy does not give its patient to this gateway"}
}
