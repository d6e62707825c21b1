package health

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"statnet/chain"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/node"
)

// Patch is the state of one patient's patch as its gateway last reported it.
type Patch struct {
	PatchState
	Gateway string    `json:"gateway"`
	At      time.Time `json:"at"`
}

// Patches holds the verified reports, and is the output of `statnet status --patches`.
type Patches struct {
	Schema             string   `json:"schema"` // "statnet.patches.v1"
	Patches            []Patch  `json:"patches"`
	UnreachableServers []string `json:"servers_away,omitempty"` // their gateways may report through a standby

	unverified map[string]error // why a report was not accepted, by gateway id
	census     Census           // the verdict on these reports, for their table
}

// Relay is what one server passes on from its gateways.
type Relay struct {
	Server   string
	Sealed   map[string][]byte // the last report of each gateway that was ever attached, by id
	Detached []string          // those of them that are known to have left
	Attached []string          // the gateways that are known to be there now
	Err      error
}

// isLeftOver reports whether a gateway has left this server for another. It gives each server its
// newest report on arrival, so the one that was kept here is outdated or the same.
func (r Relay) isLeftOver(gateway string, all []Relay) bool {
	hasIt := func(other Relay) bool { return slices.Contains(other.Attached, gateway) }
	return slices.Contains(r.Detached, gateway) && slices.ContainsFunc(all, hasIt)
}

// FetchPatches reads the ledger, and returns the reports for n. It also returns them with an error, which then
// lists the reports that could not be decrypted or authenticated.
func FetchPatches(ctx context.Context, n *node.Node) (*Patches, error) {
	var r Roster
	err := n.Read(ctx, r.takeFrom(n))
	if err != nil {
		return nil, err
	}
	p := r.Open(fetchRelays(ctx, n, r.cluster.Servers), n.Key, n.Origin)
	p.census = r.census(p, time.Now())
	if len(p.unverified) > 0 && r.keyOf(r.reader) != [32]byte(n.Key.Public()) { // gateways seal their reports to the roster's key
		return nil, node.ReplacedKeyError(r.reader)
	}
	for _, id := range slices.Sorted(maps.Keys(p.unverified)) {
		err = errors.Join(err, p.unverified[id])
	}
	return p, err
}

// ReportsUnder returns the reports for n that it can read now, under the roster in its open copy of the ledger.
func ReportsUnder(ctx context.Context, n *node.Node, ledger *chain.Follower) []Patch {
	var r Roster
	_ = r.takeFrom(n)(ledger) // it never fails
	return r.Open(fetchRelays(ctx, n, r.cluster.Servers), n.Key, n.Origin).Patches
}

// fetchRelays asks all servers at once for the reports that gateways have encrypted for n.
func fetchRelays(ctx context.Context, n *node.Node, servers []config.Server) []Relay {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	relays := make([]Relay, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		wg.Go(func() {
			n.Dialer.SetAddress(config.RoleServer+"/"+s.ID, s.Address)
			server, relay := n.Dialer.Server(s.ID), Relay{Server: s.ID}
			relay.Sealed, relay.Err = server.Patches(ctx)
			if now, err := server.Status(ctx); err == nil {
				relay.Attached = now.Attached
				isAttached := func(id string) bool { return slices.Contains(now.Attached, id) }
				relay.Detached = slices.DeleteFunc(slices.Collect(maps.Keys(relay.Sealed)), isAttached)
			}
			relays[i] = relay
		})
	}
	wg.Wait()
	return relays
}

// Open decrypts the relayed reports with the reader's key, and returns the newest verified one of each gateway.
func (r Roster) Open(relays []Relay, key *pki.RecordKey, origin string) *Patches {
	out := &Patches{Schema: "statnet.patches.v1", Patches: []Patch{}, unverified: map[string]error{}}
	down := map[string]bool{} // gateways that left a report but are no longer attached
	for _, relay := range relays {
		if relay.Err != nil {
			out.UnreachableServers = append(out.UnreachableServers, relay.Server)
		}
		for id, sealed := range relay.Sealed {
			if g, ok := r.cluster.Gateway(id); ok && g.Removed { // a server keeps its last report
				continue
			}
			if relay.isLeftOver(id, relays) {
				continue
			}
			report, err := OpenPatches(sealed, key, origin, id, r.keyOf(config.RoleGateway+"/"+id))
			if err != nil {
				out.unverified[id] = fmt.Errorf("%s by way of %s: %w", id, relay.Server, err)
			} else if out.add(report) {
				down[id] = slices.Contains(relay.Detached, id)
			}
		}
	}
	out.markOffline(down)
	slices.Sort(out.UnreachableServers)
	slices.SortFunc(out.Patches, func(a, b Patch) int {
		return cmp.Or(cmp.Compare(a.Patient, b.Patient), cmp.Compare(a.Gateway, b.Gateway))
	})
	return out
}

// add stores a report unless another server relayed a newer one from the same gateway. It reports
// whether r was stored.
func (p *Patches) add(r *PatchReport) bool {
	known := slices.IndexFunc(p.Patches, func(x Patch) bool { return x.Gateway == r.Gateway })
	if known >= 0 && !r.At.After(p.Patches[known].At) {
		return false
	}
	p.Patches = slices.DeleteFunc(p.Patches, func(x Patch) bool { return x.Gateway == r.Gateway })
	for _, s := range r.Patches {
		p.Patches = append(p.Patches, Patch{s, r.Gateway, r.At})
	}
	return true
}

// markOffline replaces the patch states of offline gateways with "unknown".
func (p *Patches) markOffline(down map[string]bool) {
	for i, x := range p.Patches {
		if down[x.Gateway] {
			p.Patches[i].State = offlinePrefix + x.Gateway + " does not run, or does not reach its server"
			p.Patches[i].Encrypted = nil
		}
	}
}

// lostPatients lists, by pseudonym and with the cause, the patients whose data no longer arrives.
func (p *Patches) lostPatients() (out []string) {
	for _, x := range p.Patches {
		if x.Kind().LosesData() {
			out = append(out, fmt.Sprintf("%s: patient %s: %s", x.Gateway, x.Patient, x.State))
		}
	}
	return out
}

// waitingPatches lists the patches that record nothing because of the policy, but no numbered patch. It names no patient.
func (p *Patches) waitingPatches(c Census) (out []string) {
	for _, x := range p.Patches {
		if x.Waits() && !c.isStock(x) {
			out = append(out, fmt.Sprintf("%s: %s: %s", x.Gateway, x.Patch, x.State))
		}
	}
	return out
}
