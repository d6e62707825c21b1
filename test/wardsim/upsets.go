package wardsim

import (
	"maps"
	"time"

	"statnet/chain/record"
	"statnet/roles/node/health"
)

// faults are states in which a gateway may still hear a patient's heart, but does not record her.
var faults = []string{
	health.OmittedPrefix + "a row is damaged",
	"failed, tried again every minute: the store is full",
	"waiting: the policy does not give its patient to this gateway",
	"suspended by a later build",
}

// wrongClocks are the errors of a machine's clock.
var wrongClocks = []time.Duration{4 * time.Minute, -4 * time.Minute, 7 * time.Minute, -7 * time.Minute, 25 * time.Minute, -25 * time.Minute, 24 * time.Hour, -24 * time.Hour}

// upset begins and ends faults. They overlap often, and last from a minute to hours.
func (w *Ward) upset() {
	for _, p := range w.sorted() {
		w.upsetPatient(p)
	}
	for _, g := range w.gateways {
		w.upsetGateway(g)
	}
	w.lead = w.drift(w.lead)
	switch {
	case w.lastKnown == nil && w.Once(300):
		w.lastKnown = w.ledger.State.Cluster()
	case w.lastKnown != nil && w.Once(30):
		w.lastKnown = nil
		for _, p := range w.Patients {
			p.IsHidden = false
		}
	}
}

func (w *Ward) upsetPatient(p *Patient) {
	switch {
	case p.isOff && w.Once(40):
		p.isOff = false
	case p.fault != "" && w.Once(30):
		p.fault = ""
	case w.Once(90):
		p.isOff, p.isFar = true, w.Now.Minute()%2 == 0
	case w.Once(200):
		p.fault = pick(w, faults)
	}
}

func (w *Ward) upsetGateway(g *gateway) {
	switch {
	case g.trouble == none && w.Once(60), g.trouble != none && w.Once(40):
		g.trouble = trouble(w.random.IntN(int(troubles)))
	case g.trouble != none && w.Once(25):
		g.trouble = none
	}
	wasAhead := g.lead > 0
	if g.lead = w.drift(g.lead); wasAhead && g.lead == 0 {
		w.rewind(g)
	}
}

// rewind corrects a gateway's clock that was ahead. Like the product, the gateway keeps heartbeats that are dated up
// to the next epoch. If it has later ones, it sets aside all from the present epoch on.
func (w *Ward) rewind(g *gateway) {
	const epoch = record.WindowGrain * time.Second
	present := w.Now.Truncate(epoch)
	for id, at := range g.lastBeat {
		if !at.Before(present.Add(2 * epoch)) {
			g.lastBeat[id] = present.Add(-time.Second)
		}
	}
	g.misdated = maps.Clone(g.lastBeat)
}

// drift returns the error that a clock has in the next minute.
func (w *Ward) drift(lead time.Duration) time.Duration {
	switch {
	case lead == 0 && w.Once(300):
		return pick(w, wrongClocks)
	case lead != 0 && w.Once(30):
		return 0
	}
	return lead
}
