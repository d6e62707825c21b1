package gateway

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/store"
)

// member identifies one of this gateway's present or former patients.
type member struct {
	id        string // as in cluster.yaml; never leaves the process
	pseudonym record.Pseudonym
}

func (g *Gateway) memberOf(id string) member {
	return member{id, record.PseudonymOf(g.Config.Cluster.Name, id)}
}

// logName returns the patient's name in the log, which is the pseudonym.
func (m member) logName() string { return hex.EncodeToString(m.pseudonym[:]) }

// wrapError adds the patient's pseudonym to err, because the store's errors name no patient.
func (m member) wrapError(err error) error { return fmt.Errorf("patient %x: %w", m.pseudonym, err) }

// stay holds the epochs of a patient for which this gateway commits and answers; see [fsm.Stay].
// Each stay has its own commitment chain.
type stay struct {
	member
	store.Run
	leaf uint64 // of the record that began it
}

// stayID identifies a stay, whose epochs can still change.
type stayID struct {
	patient string
	leaf    uint64
}

// endless lies beyond every epoch.
const endless = 1 << 24

// epochAt returns the epoch of a Unix time, or endless.
func epochAt(unix uint64) int64 { return int64(min(unix/record.WindowGrain, endless)) }

// spanOf converts epochs to Unix seconds.
func spanOf(r store.Run) record.Span {
	return record.Span{From: uint64(r.From) * record.WindowGrain, To: uint64(r.To) * record.WindowGrain}
}

func (s stay) key() stayID { return stayID{s.id, s.leaf} }

func (s stay) lasts() bool { return s.To == endless }

func (s stay) has(epoch int64) bool { return s.From <= epoch && epoch < s.To }

func (g *Gateway) stayOf(x fsm.Stay) stay {
	return stay{g.memberOf(x.Patient), store.Run{From: epochAt(x.From), To: epochAt(x.To)}, x.Leaf}
}

// stays returns this gateway's stays that have an epoch, sorted by pseudonym and time.
func (g *Gateway) stays() []stay { return g.staysSince(0) }

// recentStays returns the stays that have an epoch for which the ledger still takes a SAMPLE.
func (g *Gateway) recentStays() []stay {
	var now int64
	g.Ledger.View(func(s *fsm.State) { now = s.LedgerTime() })
	return g.staysSince(max(now-fsm.MaxSampleAge.Milliseconds(), 0)/1000/record.WindowGrain - 1)
}

// staysIn returns the stays that have epoch k. A patient has at most one of them.
func (g *Gateway) staysIn(k int64) []stay {
	return slices.DeleteFunc(g.staysSince(k), func(s stay) bool { return !s.has(k) })
}

// staysSince returns the stays that have epoch k or a later one.
func (g *Gateway) staysSince(k int64) (out []stay) {
	var all []fsm.Stay
	g.Ledger.View(func(s *fsm.State) { all = s.StaysAt(g.path) })
	for _, x := range all {
		if !x.Span().Empty() && epochAt(x.To) > k {
			out = append(out, g.stayOf(x))
		}
	}
	return out
}

// latestOfEach returns each patient's last stay in a sorted list.
func latestOfEach(stays []stay) (out []stay) {
	for i, s := range stays {
		if i+1 == len(stays) || stays[i+1].member != s.member {
			out = append(out, s)
		}
	}
	return out
}

// EndOfStays returns the epoch before which all of a patient's ended stays at a gateway lie. gateway and
// patient are ids.
func EndOfStays(s *fsm.State, gateway, patient string) (epoch int64) {
	for _, x := range s.StaysOf(record.PseudonymOf(s.Cluster().Name, patient)) {
		if x.Gateway == record.RoleGateway+"/"+gateway && !x.Lasts() {
			epoch = max(epoch, epochAt(x.To))
		}
	}
	return epoch
}

// assignedIDs returns the patients that the current policy assigns to this gateway. While the
// gateway is offline, that is the policy in its own copy of the ledger.
func (g *Gateway) assignedIDs() []string { return g.Config.Live().PatientsAt(g.Config.ID) }

func (g *Gateway) isAssigned(patient string) bool { return slices.Contains(g.assignedIDs(), patient) }

// startAssignedPatches starts the waiting patches of assigned patients and returns once none is
// waiting.
func (g *Gateway) startAssignedPatches(ctx context.Context) error {
	if !slices.ContainsFunc(g.assignedIDs(), func(id string) bool { return g.collector.State(id) == intake.Waiting }) {
		return nil
	}
	return g.changeLending(ctx, nil)
}

// followPolicy starts and stops patches after every change of the roster or the policy.
func (g *Gateway) followPolicy(ctx context.Context) error {
	for {
		var seen *config.Cluster
		g.Ledger.View(func(s *fsm.State) { seen = s.Cluster() })
		if err := g.changeLending(ctx, nil); err != nil {
			return err
		}
		if err := g.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Cluster() != seen }); err != nil {
			return err
		}
	}
}
