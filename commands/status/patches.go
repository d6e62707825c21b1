package status

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/roles/gateway"
	"statnet/roles/gateway/intake"
)

// Patch is the state of one patient's patch as its gateway last reported it.
type Patch struct {
	gateway.PatchState
	Gateway string    `json:"gateway"`
	At      time.Time `json:"at"`
}

// Patches is the output of `statnet status --patches`.
type Patches struct {
	Schema             string   `json:"schema"` // "statnet.patches.v1"
	Patches            []Patch  `json:"patches"`
	UnreachableServers []string `json:"servers_away,omitempty"` // unreachable servers, whose gateways' patches are missing

	withoutPatches map[string]time.Time // when the gateways reported that have none
}

// Silence is how old a patient's last heartbeat or a gateway's last report may be before it is
// flagged. Gateways store heartbeats once a minute and report once a minute.
const Silence = 5 * time.Minute

// HasCurrentReport reports whether Patches has a gateway's present patches, if it has any.
func (p *Patches) HasCurrentReport(gateway string, now time.Time) bool {
	at := p.withoutPatches[gateway]
	if i := slices.IndexFunc(p.Patches, func(x Patch) bool { return x.Gateway == gateway }); i >= 0 {
		at = p.Patches[i].At
	}
	return now.Sub(at) <= Silence
}

// Sources lists the servers that relay patch reports and the keys that authenticate them.
type Sources struct {
	servers []config.Server
	keys    map[string][32]byte // record keys, by gateway id
}

// SourcesOf returns the sources according to the ledger.
func SourcesOf(s *fsm.State) Sources {
	src := Sources{servers: s.Cluster().Servers, keys: map[string][32]byte{}}
	for _, g := range s.Cluster().Gateways {
		if key, ok := s.RecordKey(config.RoleGateway + "/" + g.ID); ok {
			src.keys[g.ID] = key
		}
	}
	return src
}

func fetchPatches(ctx context.Context, n *node.Node) (*Patches, error) {
	var src Sources
	var ownKey [32]byte
	err := n.Read(ctx, func(f *chain.Follower) error {
		f.View(func(s *fsm.State) {
			src = SourcesOf(s)
			ownKey, _ = s.RecordKey(n.Config.Path())
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	p, err := src.Patches(ctx, n)
	if err != nil && !bytes.Equal(ownKey[:], n.Key.Public()) { // gateways seal their reports to the roster's key
		return nil, node.ReplacedKeyError(n.Config.Path())
	}
	return p, err
}

// Patches fetches from every server the reports that gateways have encrypted for this node. The
// result is never nil; the error lists the reports that could not be decrypted or authenticated.
func (src Sources) Patches(ctx context.Context, n *node.Node) (*Patches, error) {
	out := &Patches{Schema: "statnet.patches.v1", Patches: []Patch{}, withoutPatches: map[string]time.Time{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	var wrong error
	down := map[string]bool{} // gateways that left a report but are no longer attached
	for _, s := range src.servers {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, pollTimeout)
			defer cancel()
			n.Dialer.SetAddress(config.RoleServer+"/"+s.ID, s.Address)
			server := n.Dialer.Server(s.ID)
			sealed, err := server.Patches(ctx)
			now, unsure := server.Status(ctx)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				out.UnreachableServers = append(out.UnreachableServers, s.ID)
			}
			for id, data := range sealed {
				r, err := gateway.OpenPatches(data, n.Key, n.Origin, id, src.keys[id])
				if err != nil {
					wrong = errors.Join(wrong, fmt.Errorf("%s by way of %s: %w", id, s.ID, err))
					continue
				}
				if len(r.Patches) == 0 {
					out.withoutPatches[id] = r.At
				}
				if out.add(r) {
					down[id] = unsure == nil && !slices.Contains(now.Attached, id)
				}
			}
		})
	}
	wg.Wait()
	out.markOffline(down)
	slices.Sort(out.UnreachableServers)
	slices.SortFunc(out.Patches, func(a, b Patch) int {
		return cmp.Or(cmp.Compare(a.Patient, b.Patient), cmp.Compare(a.Gateway, b.Gateway))
	})
	return out, wrong
}

// add stores a report unless another server relayed a newer one from the same gateway. It reports
// whether r was stored.
func (p *Patches) add(r *gateway.PatchReport) bool {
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
			p.Patches[i].State = "unknown: " + x.Gateway + " does not run, or does not reach its server"
			p.Patches[i].Encrypted = nil
		}
	}
}

// lostPatients lists, by pseudonym and with the cause, the patients whose data no longer arrives.
func (p *Patches) lostPatients() (out []string) {
	for _, x := range p.Patches {
		if strings.HasPrefix(x.State, gateway.OmittedPrefix) || strings.HasPrefix(x.State, string(intake.Failed)) {
			out = append(out, fmt.Sprintf("%s: patient %s: %s", x.Gateway, x.Patient, x.State))
		}
	}
	return out
}

// waitingPatches lists the patches that record nothing because of the policy. It names no patient.
func (p *Patches) waitingPatches() (out []string) {
	for _, x := range p.Patches {
		if x.Waits() {
			out = append(out, fmt.Sprintf("%s: %s: %s", x.Gateway, x.Patch, x.State))
		}
	}
	return out
}

// addPatchWarnings sets Lost and Waiting from the patch reports on the reachable servers, which
// cover only the patients that this node may know. It takes the gateways' keys from cluster.yaml,
// so that status does not have to wait for the ledger, but uses the servers' current addresses.
func (c *Cluster) addPatchWarnings(ctx context.Context, n *node.Node) {
	src := Sources{keys: map[string][32]byte{}}
	for _, s := range c.servers {
		if slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Path == config.RoleServer+"/"+s.ID && n.Health != unreachable }) {
			src.servers = append(src.servers, s)
		}
	}
	for _, g := range n.Cluster.Gateways {
		if len(g.RecordKey) == 32 {
			src.keys[g.ID] = [32]byte(g.RecordKey)
		}
	}
	p, _ := src.Patches(ctx, n) // statnet status --patches reports the error
	c.Lost, c.Waiting = p.lostPatients(), p.waitingPatches()
}

// rows returns one row per patch. The cells of the CSV keep their released wording.
func (p *Patches) rows(f cli.Format, now time.Time) cli.Rows {
	r := cli.Rows{Head: []string{"patient", "patch", "gateway", "state", "battery", "last heartbeat", "encrypted"}}
	for _, x := range p.Patches {
		state, battery, encrypted := x.State, "-", "-"
		if x.MadeUp && f == cli.Table {
			state += ", synthetic"
		} else if x.MadeUp {
			state += ", made up"
		}
		if age := now.Sub(x.At); age > Silence {
			state = "unknown: nothing heard of " + x.Gateway + " for " + formatAge(age)
		} else if x.Encrypted != nil {
			encrypted = map[bool]string{true: "yes", false: "no"}[*x.Encrypted]
		}
		if x.Battery != nil {
			battery = fmt.Sprintf("%d %%", *x.Battery)
		}
		last := "never"
		if !x.LastBeat.IsZero() {
			last = x.LastBeat.Format(time.RFC3339)
			if quiet := now.Sub(x.LastBeat); quiet > Silence && !x.Waits() {
				last += ", silent for " + formatAge(quiet)
			}
		}
		r.Add(x.Patient, cmp.Or(x.Patch, "-"), x.Gateway, state, battery, last, encrypted)
	}
	if len(p.Patches) == 0 {
		r.Notes = append(r.Notes, "no patch reports: an operator sees all patches, a querier only those of patients that a rule of the policy names")
	}
	if len(p.waitingPatches()) > 0 {
		r.Notes = append(r.Notes, "a waiting patch starts after statnet patient admit or move; if its patient has left, on its gateway: sudo statnet patch remove PATIENT")
	}
	for _, s := range p.UnreachableServers {
		r.Notes = append(r.Notes, s+" does not answer: the patches of its gateways are missing")
	}
	return r
}

func formatAge(d time.Duration) string {
	switch {
	case d < 2*time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	}
	return fmt.Sprintf("%d days", int(d.Hours()/24))
}
