package status

import (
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
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/roles/gateway"
	"statnet/roles/gateway/intake"
)

// Patch is how one patient's patch was when its gateway last said so.
type Patch struct {
	gateway.PatchState
	Gateway string    `json:"gateway"`
	At      time.Time `json:"at"`
}

// Patches is the answer of `statnet status --patches`.
type Patches struct {
	Schema  string   `json:"schema"` // "statnet.patches.v1"
	Patches []Patch  `json:"patches"`
	Away    []string `json:"servers_away,omitempty"` // whose gateways are missing
}

// Silence is how long a heart may be unheard before the table says so: gateways write
// heartbeats once a minute, and report once a minute.
const Silence = 5 * time.Minute

// Sources is whom to ask about patches, and whose word counts, as the ledger has it.
type Sources struct {
	servers []config.Server
	keys    map[string][32]byte // of gateways
}

// SourcesOf reads them off the ledger.
func SourcesOf(s *fsm.State) Sources {
	src := Sources{servers: s.Cluster().Servers, keys: map[string][32]byte{}}
	for _, g := range s.Cluster().Gateways {
		if key, ok := s.RecordKey(config.RoleGateway + "/" + g.ID); ok {
			src.keys[g.ID] = key
		}
	}
	return src
}

func patches(ctx context.Context, n *node.Node) (*Patches, error) {
	var src Sources
	err := n.Read(ctx, func(f *chain.Follower) error {
		f.View(func(s *fsm.State) { src = SourcesOf(s) })
		return nil
	})
	if err != nil {
		return nil, err
	}
	return src.Patches(ctx, n)
}

// Patches asks every server for what gateways have sealed for this node.
func (src Sources) Patches(ctx context.Context, n *node.Node) (*Patches, error) {
	out := &Patches{Schema: "statnet.patches.v1", Patches: []Patch{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	var wrong error
	down := map[string]bool{} // gateways whose report is here, but not they
	for _, s := range src.servers {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()
			n.Dialer.SetAddress(config.RoleServer+"/"+s.ID, s.Address)
			server := n.Dialer.Server(s.ID)
			sealed, err := server.Patches(ctx)
			now, unsure := server.Status(ctx)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				out.Away = append(out.Away, s.ID)
			}
			for id, data := range sealed {
				r, err := gateway.OpenPatches(data, n.Key, n.Origin, id, src.keys[id])
				if err != nil {
					wrong = errors.Join(wrong, fmt.Errorf("%s by way of %s: %w", id, s.ID, err))
					continue
				}
				if out.add(r) {
					down[id] = unsure == nil && !slices.Contains(now.Attached, id)
				}
			}
		})
	}
	wg.Wait()
	out.forget(down)
	slices.Sort(out.Away)
	slices.SortFunc(out.Patches, func(a, b Patch) int {
		return cmp.Or(cmp.Compare(a.Patient, b.Patient), cmp.Compare(a.Gateway, b.Gateway))
	})
	return out, wrong
}

// add takes a report, unless a newer one of its gateway came by way of another server.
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

// forget takes back what gateways have said that are gone.
func (p *Patches) forget(down map[string]bool) {
	for i, x := range p.Patches {
		if down[x.Gateway] {
			p.Patches[i].State = "unknown: " + x.Gateway + " does not run, or does not reach its server"
			p.Patches[i].Encrypted = nil
		}
	}
}

// lost lists the patients of whom nothing comes any more, by pseudonym, and why.
func (p *Patches) lost(cluster string) (out []string) {
	for _, x := range p.Patches {
		if strings.HasPrefix(x.State, gateway.LeftOut) || strings.HasPrefix(x.State, string(intake.Failed)) {
			out = append(out, fmt.Sprintf("%s: patient %x: %s", x.Gateway, record.PseudonymOf(cluster, x.Patient), x.State))
		}
	}
	return out
}

// waiting lists the patches that record nothing because of the policy. It names no patient.
func (p *Patches) waiting() (out []string) {
	for _, x := range p.Patches {
		if x.Waits() {
			out = append(out, fmt.Sprintf("%s: %s: %s", x.Gateway, x.Patch, x.State))
		}
	}
	return out
}

// notePatches sets Lost and Waiting from what the gateways of servers that answer have told this node
// of the patients whom it may know. The keys are those of cluster.yaml, as nobody waits for the ledger here; servers
// are where they are now.
func (c *Cluster) notePatches(ctx context.Context, n *node.Node) {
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
	p, _ := src.Patches(ctx, n) // statnet status --patches says what is wrong with it
	c.Lost, c.Waiting = p.lost(n.Cluster.Name), p.waiting()
}

func (p *Patches) rows(now time.Time) cli.Rows {
	r := cli.Rows{Head: []string{"patient", "patch", "gateway", "state", "battery", "last heartbeat", "encrypted"}}
	for _, x := range p.Patches {
		state, battery, encrypted := x.State, "-", "-"
		if x.MadeUp {
			state += ", made up"
		}
		if age := now.Sub(x.At); age > Silence {
			state = "unknown: nothing heard of " + x.Gateway + " for " + ago(age)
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
				last += ", silent for " + ago(quiet)
			}
		}
		r.Add(x.Patient, cmp.Or(x.Patch, "-"), x.Gateway, state, battery, last, encrypted)
	}
	if len(p.Patches) == 0 {
		r.Notes = append(r.Notes, "no gateway has told you about a patch: operators hear of all, others of patients whom a rule of the policy names to them")
	}
	if len(p.waiting()) > 0 {
		r.Notes = append(r.Notes, "a waiting patch starts after statnet patient admit or move; if its patient has left, on its gateway: sudo statnet patch remove PATIENT")
	}
	for _, s := range p.Away {
		r.Notes = append(r.Notes, s+" does not answer: patches of its gateways are missing")
	}
	return r
}

func ago(d time.Duration) string {
	switch {
	case d < 2*time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	}
	return fmt.Sprintf("%d days", int(d.Hours()/24))
}
