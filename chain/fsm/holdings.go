package fsm

import (
	"strings"
	"time"

	"statnet/chain/record"
)

// Holding is the part of a stay in which its gateway had one record key, and so probably one disk.
// The gateway stores what it recorded in that period until the patient is erased there.
type Holding struct {
	Gateway string    `json:"gateway"`       // "gw-1"
	From    time.Time `json:"from,omitzero"` // ledger time; zero if cluster.yaml already lists the patient
	To      time.Time `json:"to,omitzero"`   // zero while the period lasts
	Retired string    `json:"retired,omitempty"`
}

// Values of [Holding.Retired], which is empty for a gateway that is still in the roster.
const (
	GatewayRemoved  = "removed"  // the roster no longer has the gateway
	GatewayReplaced = "replaced" // the roster has its id with another key, so probably on another disk
)

// tenure is a period in which the roster had a gateway with one record key.
type tenure struct {
	Period
	Key [32]byte `cbor:"Key"`
}

// updateTenures ends the tenures that cfg no longer has, and begins its new ones.
func (d *data) updateTenures(cfg *settings) {
	now := d.newPeriod()
	for path, all := range d.Tenures {
		if last := &all[len(all)-1]; last.Lasts() && cfg.keys[path] != last.Key {
			last.Ended, last.EndLeaf = now.Began, now.Leaf
		}
	}
	for path := range cfg.homeServer {
		if all := d.Tenures[path]; len(all) == 0 || !all[len(all)-1].Lasts() {
			d.Tenures[path] = append(all, tenure{Period: now, Key: cfg.keys[path]})
		}
	}
}

// Rekeyed reports whether a gateway has had another record key, as after the loss of its machine.
func (s *State) Rekeyed(gateway string) bool { return len(s.d.Tenures[gateway]) > 1 }

// Holdings returns every period in which a gateway held a patient, oldest first.
func (s *State) Holdings(patient string) (out []Holding) {
	for _, stay := range s.d.Stays[record.PseudonymOf(s.settings.cluster.Name, patient)] {
		for _, t := range s.d.Tenures[stay.Gateway] {
			if max(stay.Leaf, t.Leaf) >= min(stay.EndLeaf, t.EndLeaf) {
				continue
			}
			h := Holding{Gateway: gatewayID(stay.Gateway), From: timeOrZero(max(stay.Began, t.Began)), To: timeOrZero(min(stay.Ended, t.Ended))}
			if key, there := s.settings.keys[stay.Gateway]; !there {
				h.Retired = GatewayRemoved
			} else if key != t.Key {
				h.Retired = GatewayReplaced
			}
			out = append(out, h)
		}
	}
	return out
}

// timeOrZero converts an end of a [Period]. An open end becomes the zero time.
func timeOrZero(unix uint64) time.Time {
	if unix == 0 || unix == record.Always {
		return time.Time{}
	}
	return time.Unix(int64(unix), 0).UTC()
}

func gatewayID(path string) string { return strings.TrimPrefix(path, record.RoleGateway+"/") }

func gatewayPath(id string) string { return record.RoleGateway + "/" + id }
