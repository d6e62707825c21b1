package wardsim

import (
	"slices"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/roles/node/strap"
	"statnet/test/must"
)

// firstStrap is the lowest number that is lent. Free straps have lower ones, and no number begins with another.
const firstStrap strap.Number = 1000

// swapEvery is how often a patient gets another stock strap.
const swapEvery = 20 * time.Minute

// editLoans changes the loans of the next policy.
func (w *Ward) editLoans(edit func(*config.Cluster)) {
	c := &config.Cluster{Cohorts: w.ledger.Unruled}
	edit(c)
	w.ledger.Unruled = c.Cohorts
}

// lend gives a patient a new stock strap in the next policy.
func (w *Ward) lend(p *Patient) {
	w.lastStrap++
	p.lent, p.Strap = w.lastStrap, w.lastStrap.String()
	w.editLoans(func(c *config.Cluster) { must.OK(w.t, strap.Lend(c, p.lent, p.ID)) })
}

// swapStrap may change the strap of a patient who has a lent one. That needs the ledger.
func (w *Ward) swapStrap() {
	borrowers := slices.DeleteFunc(w.sorted(), func(p *Patient) bool { return p.lent == strap.None })
	isDue := w.Now.Truncate(swapEvery).Equal(w.Now)
	if !isDue || len(borrowers) == 0 || w.lastKnown != nil {
		return
	}
	w.lend(borrowers[int(w.lastStrap)%len(borrowers)])
	w.catchUp()
	w.ledger.Amend()
}

// followLoan makes a gateway that has the ledger record the strap of the policy. now is the time on its clock.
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

// freeStrap returns the state of a gateway's spare strap.
func (w *Ward) freeStrap(g *gateway) health.PatchState {
	n := strap.Number(1 + slices.Index(w.gateways, g))
	return health.PatchState{Patient: n.Label(), Patch: n.Label(), Strap: n, State: "waiting: the policy does not give its patient to this gateway"}
}
