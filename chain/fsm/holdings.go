package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
)

// Holding is a period in which the roster and the policy gave a patient to one gateway. The gateway
// stores what it recorded in that period until the patient is erased there.
type Holding struct {
	Gateway string    `json:"gateway"`       // "gw-1"
	From    time.Time `json:"from,omitzero"` // ledger time; zero if cluster.yaml already lists the patient
	To      time.Time `json:"to,omitzero"`   // zero while the period lasts
	Retired string    `json:"retired,omitempty"`
	Leaf    uint64    `json:"-"` // of the POLICY or ROSTER that began the period

	key config.Hex // the gateway's record key in that period
}

// Values of [Holding.Retired], which is empty for a gateway that is still in the roster.
const (
	GatewayRemoved  = "removed"  // the roster no longer has the gateway
	GatewayReplaced = "replaced" // the roster has its id with another key, so probably on another disk
)

// History names the leaves that changed the roster or the policy. It stays valid when the state
// changes.
type History struct {
	cluster  *config.Cluster // cluster.yaml
	basis    []uint64
	policies []uint64 // ascending
	rosters  []Roster
}

// History returns the changes up to now. Every snapshot lists them all, so a restored state has the
// same history as one that applied every leaf.
func (s *State) History() History {
	h := History{cluster: s.settings.own.cluster, basis: s.Basis(), rosters: s.Rosters()}
	for _, p := range append(slices.Clone(s.d.Policies), s.d.Policy) {
		if p.Leaf != 0 {
			h.policies = append(h.policies, p.Leaf)
		}
	}
	return h
}

// Holdings returns every period in which a gateway held a patient, by patient id and oldest first.
// leaf reads the ledger. A since other than zero saves work: the result is then exact only from that
// time on.
func (h History) Holdings(leaf func(index uint64) ([]byte, error), since time.Time) (map[string][]Holding, error) {
	changes, err := h.changesSince(leaf, since)
	if err != nil {
		return nil, err
	}
	s, all := NewReplay(h.cluster), map[string][]Holding{}
	var at time.Time
	for _, index := range changes {
		if err := s.replayLeaf(index, leaf); err != nil {
			return nil, fmt.Errorf("replay leaf %d: %w", index, err)
		}
		if index != 0 {
			logged, err := h.timeAt(leaf, index)
			if err != nil {
				return nil, err
			}
			if logged.After(at) {
				at = logged
			}
		}
		updateHoldings(all, s.Cluster(), index, at)
	}
	markRetired(all, s.Cluster())
	return all, nil
}

// changesSince lists GENESIS, the changes of the roster, and the policies that were in force at or
// after since.
func (h History) changesSince(leaf func(uint64) ([]byte, error), since time.Time) ([]uint64, error) {
	changes := append([]uint64{0}, h.basis...)
	for _, index := range slices.Backward(h.policies) {
		changes = append(changes, index)
		logged, err := h.timeAt(leaf, index)
		if err != nil {
			return nil, err
		}
		if logged.Before(since) {
			break
		}
	}
	slices.Sort(changes)
	return slices.Compact(changes), nil
}

func (s *State) replayLeaf(index uint64, leaf func(uint64) ([]byte, error)) error {
	data, err := leaf(index)
	if err != nil {
		return err
	}
	cmd, err := record.Command(data)
	if err == nil {
		_, err = s.Step(index, cmd)
	}
	return err
}

// timeAt returns the time of the last CUT before a leaf. A POLICY takes effect when it is logged,
// which can be long after the time that it states.
func (h History) timeAt(leaf func(uint64) ([]byte, error), index uint64) (time.Time, error) {
	for ; index > 0; index-- {
		data, err := leaf(index - 1)
		if err != nil {
			return time.Time{}, fmt.Errorf("read leaf %d: %w", index-1, err)
		}
		e, err := record.Decode(data)
		if err != nil {
			return time.Time{}, fmt.Errorf("decode leaf %d: %w", index-1, err)
		}
		switch p := e.Payload.(type) {
		case *record.Genesis:
			return time.Unix(int64(p.UnixMS/1000), 0).UTC(), nil
		case *record.Cut:
			return h.timeOfCut(p, index-1), nil
		}
	}
	return time.Time{}, nil
}

// timeOfCut returns the (f+1)-th smallest claim, as [State.validateCut] does.
func (h History) timeOfCut(c *record.Cut, index uint64) time.Time {
	f := uint64(0)
	for _, r := range h.rosters {
		if r.From <= index {
			f = r.F
		}
	}
	var times []uint64
	for _, claim := range c.Claims {
		times = append(times, claim.UnixMS)
	}
	slices.Sort(times)
	return time.Unix(int64(times[f]/1000), 0).UTC()
}

// updateHoldings ends the periods that the cluster no longer has and starts its new ones.
func updateHoldings(all map[string][]Holding, c *config.Cluster, index uint64, at time.Time) {
	now := map[string]Holding{}
	for _, g := range c.Gateways {
		for _, patient := range g.Patients {
			if !g.Removed {
				now[patient] = Holding{Gateway: g.ID, From: at, Leaf: index, key: g.RecordKey}
			}
		}
	}
	for patient, periods := range all {
		last := &periods[len(periods)-1]
		switch next := now[patient]; {
		case !last.To.IsZero():
		case next.Gateway == last.Gateway && bytes.Equal(next.key, last.key):
			delete(now, patient)
		default:
			last.To = at
		}
	}
	for patient, next := range now {
		all[patient] = append(all[patient], next)
	}
}

func markRetired(all map[string][]Holding, c *config.Cluster) {
	for _, periods := range all {
		for i, p := range periods {
			key, there := c.RecordKey(record.RoleGateway + "/" + p.Gateway)
			switch {
			case !there:
				periods[i].Retired = GatewayRemoved
			case !bytes.Equal(key, p.key):
				periods[i].Retired = GatewayReplaced
			}
		}
	}
}
