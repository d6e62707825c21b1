package gateway

import (
	"sync/atomic"

	"statnet/chain/fsm"
	"statnet/roles/gateway/intake"
	"statnet/wire"
)

// setbacks are the failures that a gateway's goroutines note for its health.
type setbacks struct {
	tooOld          atomic.Bool // the ledger has rules that this build does not know
	noCollectiveKey atomic.Bool // the last attempt to load it failed
	noProvingKeys   atomic.Bool // likewise
}

// fault returns why this gateway cannot record or answer, or "" if it can. Every node of the
// cluster may read the text, so it says nothing about a single patch or patient.
func (g *Gateway) fault() string {
	var size, rules uint64
	g.Ledger.View(func(s *fsm.State) { size, rules = s.Size(), s.Rules() })
	clockFault, radio := g.Config.Clock.Fault(), g.collector.Status().Radio
	switch {
	case g.setbacks.tooOld.Load():
		return wire.GatewayTooOld
	case size == 0:
		return wire.HealthNoLedger
	case clockFault != "":
		return clockFault
	case radio != nil && !radio.Up:
		return wire.HealthNoAdapter + ": its patches record nothing; the radio is " + radio.State
	case rules < fsm.Version:
		return wire.GatewayTooNew(rules)
	case g.setbacks.noCollectiveKey.Load():
		return "cannot load the collective key: it answers no query"
	case g.setbacks.noProvingKeys.Load():
		return "cannot load the proving keys: it records, but neither answers nor commits"
	}
	return ""
}

// healthy reports whether `statnet status` would call this gateway ok, as far as it can know.
func (g *Gateway) healthy() bool {
	_, importing := g.collector.ImportProgress()
	return g.fault() == "" && g.Link.Attached() && !importing
}

// syntheticPatches counts the synthetic sources that do not wait.
func (g *Gateway) syntheticPatches() (n uint32) {
	for _, p := range g.collector.Status().Patches {
		if p.Synthetic && p.State != intake.Waiting {
			n++
		}
	}
	return n
}
