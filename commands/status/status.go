// Package status shows how a cluster is: every node that listens, and the
// gateways that servers see.
package status

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/wire"
)

// unreachable is the health of a node that did not answer.
const unreachable = "unreachable"

// askTimeout bounds one node's answer: nobody waits for a dead one.
const askTimeout = 3 * time.Second

// Node is one line of `statnet status`.
type Node struct {
	Path       string            `json:"node"`
	Role       string            `json:"role"`
	Health     string            `json:"health"`           // "ok", "unreachable" or what is wrong
	Remedy     string            `json:"remedy,omitempty"` // what to do, unless Health is "ok"
	Version    string            `json:"version,omitempty"`
	Committed  string            `json:"committed,omitempty"` // gateways: end of the newest epoch that verifiers accepted, "never"
	LedgerSize uint64            `json:"ledger_size,omitempty"`
	Raft       string            `json:"raft,omitempty"`
	Rules      uint64            `json:"rules,omitempty"` // newest rules of the ledger that its build knows
	Detail     map[string]string `json:"detail,omitempty"`
	CatchingUp *samples.Pace     `json:"catching_up,omitempty"` // gateways that commit to their past: answers lack what is left of it
}

// Cluster is the whole answer.
type Cluster struct {
	Schema     string `json:"schema"` // "statnet.status.v1"
	Name       string `json:"cluster"`
	Digest     string `json:"cluster_digest"` // SHA-256 of cluster.yaml
	FaultModel string `json:"fault_model"`
	Proofs     string `json:"proofs"`         // "none" or "full"
	Keys       string `json:"keys,omitempty"` // "INSECURE TEST KEYS", if this node's say so

	Rules  uint64   `json:"rules"`                // of the ledger, in force; 0 if no node says
	Newest uint64   `json:"rules_newest"`         // that any build here knows
	TooOld []string `json:"too_old,omitempty"`    // nodes that do not know those
	Waits  string   `json:"rules_wait,omitempty"` // when they begin, as a verifier that waits for them says
	Nodes  []Node   `json:"nodes"`
	Lost   []string `json:"patients_lost,omitempty"` // of whom nothing comes any more, and why; of those whom this node may know

	Waiting []string `json:"patches_waiting,omitempty"` // whose patients the policy does not give to their gateways

	manifest record.Hash     // of the keys of the proofs, as a verifier says
	servers  []config.Server // where they are now
	refused  int             // verifiers that let this node in no more
	beside   string          // where all nodes' folders are, if they are on this machine
}

// Healthy reports whether every node is ok.
func (c *Cluster) Healthy() bool {
	return !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Health != "ok" })
}

// answer is what a node says of itself, or why it said nothing.
type answer struct {
	wire.NodeStatus
	err      error
	at       string // where it was asked
	received time.Time
}

// ask asks every node that listens, all at once, and then those that it has learnt of.
func ask(ctx context.Context, d *wire.Dialer, c *config.Cluster) *Cluster {
	answers := map[string]answer{}
	for now := c; hear(ctx, d, now, answers); { // until nobody names somebody else, or another address
		now, _ = inForce(c, answers)
	}
	return summary(c, answers)
}

// listens reports whether a member can be asked.
func listens(m config.Member) bool {
	return m.Role == config.RoleVerifier || m.Role == config.RoleServer
}

// hear asks those who were not asked yet, or in vain at another address, and reports whether there are any.
func hear(ctx context.Context, d *wire.Dialer, c *config.Cluster, answers map[string]answer) bool {
	var mu sync.Mutex
	var wg sync.WaitGroup
	silent := slices.DeleteFunc(c.Members(), func(m config.Member) bool {
		a, asked := answers[m.Path()]
		return asked && (a.err == nil || a.at == m.Address) || !listens(m)
	})
	for _, l := range silent {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()
			d.SetAddress(l.Path(), l.Address)
			a := answer{at: l.Address}
			if l.Role == config.RoleVerifier {
				a.NodeStatus, a.err = d.Verifier(l.ID).Status(ctx)
			} else {
				a.NodeStatus, a.err = d.Server(l.ID).Status(ctx)
			}
			a.Role, a.received = l.Role, time.Now()
			mu.Lock()
			defer mu.Unlock()
			answers[l.Path()] = a
		})
	}
	wg.Wait()
	return len(silent) > 0
}

// summary has a line for each member that was asked, and one for each gateway,
// of which servers know whether it is attached, and verifiers what it has
// committed to.
func summary(c *config.Cluster, answers map[string]answer) *Cluster {
	now, suspended := inForce(c, answers)
	out := &Cluster{servers: now.Servers, Schema: "statnet.status.v1", Name: c.Name, Digest: fmt.Sprintf("%x", c.Digest), FaultModel: c.FaultModel(), Proofs: "none"}
	if c.Proofs.On() {
		out.Proofs = "full"
	}
	seen := sightings{attached: map[string]string{}, away: map[string]bool{}, about: map[string]string{}}
	for _, m := range now.Members() {
		if listens(m) {
			seen.take(m, answers[m.Path()])
			out.add(m, answers[m.Path()])
		}
	}
	for _, g := range now.Gateways {
		if !g.Removed {
			out.Nodes = append(out.Nodes, seen.gateway(g, suspended[g.ID]))
		}
	}
	out.findOutdated(seen.about)
	out.markWrongClocks(answers)
	return out
}

// add gives a verifier or server its line, and takes what it says of the whole cluster.
func (c *Cluster) add(m config.Member, a answer) {
	if a.err != nil {
		if m.Role == config.RoleVerifier && wire.Refused(a.err) {
			c.refused++
		}
		c.Nodes = append(c.Nodes, Node{Path: m.Path(), Role: m.Role, Health: unreachable})
		return
	}
	if manifest, err := hex.DecodeString(a.Detail[wire.ProofKeys]); err == nil && len(manifest) == len(c.manifest) {
		c.Proofs, c.manifest = "full", record.Hash(manifest)
	}
	c.Nodes = append(c.Nodes, Node{Path: m.Path(), Role: m.Role, Health: a.Health, Version: a.Version, LedgerSize: a.LedgerSize, Raft: a.RaftState,
		Rules: c.takeRules(a.Detail), Detail: a.Detail})
}

// takeRules moves what a node says about rules of the ledger out of its detail, and
// returns the newest that its build knows. The first release says nothing.
func (c *Cluster) takeRules(detail map[string]string) uint64 {
	known := number(detail[wire.RulesKnown])
	c.Rules = max(c.Rules, number(detail[wire.RulesActive]))
	c.Waits = cmp.Or(c.Waits, detail[wire.RulesWait])
	maps.DeleteFunc(detail, func(key, _ string) bool {
		return key == wire.RulesKnown || key == wire.RulesActive || key == wire.RulesWait
	})
	return max(1, known)
}

// number is 0 for what a node does not say.
func number(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 32)
	return n
}

// rulesNote says whether newer rules can begin, and whether an older build can take
// over again.
func (c *Cluster) rulesNote() string {
	switch {
	case c.Rules == 0:
		return ""
	case c.Waits != "":
		return c.Waits
	case len(c.TooOld) > 0:
		return fmt.Sprintf("ledger rules %d; too old for rules %d: %s", c.Rules, c.Newest, strings.Join(c.TooOld, ", "))
	case c.Rules < c.Newest:
		return fmt.Sprintf("ledger rules %d, every build knows %d: they begin by themselves in a moment", c.Rules, c.Newest)
	}
	note := fmt.Sprintf("ledger rules %d: a build that does not know them cannot take over again", c.Rules)
	if slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Detail["proof_system"] == record.ProofGroth16 }) {
		note += "; the keys of the proofs cannot show burden and profiles: statnet ceremony run NEW makes others"
	}
	return note
}

// ailing lists the nodes that are not ok, as the cause of exit code 7.
func (c *Cluster) ailing() string {
	var list []string
	for _, n := range c.Nodes {
		if n.Health != "ok" {
			list = append(list, n.Path+" "+n.Health)
		}
	}
	return strings.Join(list, ", ")
}

// trial is the folder of a cluster that init has written for one machine, without services; "" for
// others: what is left there of nodes that run elsewhere must not be started.
func trial(n *node.Node) string {
	for _, v := range n.Cluster.Verifiers {
		if at, err := netip.ParseAddrPort(v.Address); err != nil || !at.Addr().IsLoopback() {
			return ""
		}
	}
	return filepath.Dir(n.Config.Dir)
}

func rows(c *Cluster) cli.Rows {
	r := cli.Rows{Head: []string{"node", "health", "ledger", "raft", "detail"}}
	for _, n := range c.Nodes {
		size := ""
		if n.LedgerSize > 0 {
			size = fmt.Sprint(n.LedgerSize)
		}
		var detail []string
		for k, v := range n.Detail {
			if v != "" {
				detail = append(detail, k+"="+v)
			}
		}
		if n.Committed != "" {
			detail = append(detail, "committed="+n.Committed)
		}
		slices.Sort(detail)
		if n.Remedy != "" {
			detail = append(detail, "next: "+n.Remedy)
		}
		health := n.Health
		if n.CatchingUp != nil && health == "ok" {
			health = n.CatchingUp.String()
		}
		r.Add(n.Path, health, size, n.Raft, strings.Join(detail, " "))
	}
	r.Notes = []string{fmt.Sprintf("cluster %s (cluster.yaml %s…), ledger %s, proofs: %s", c.Name, c.Digest[:16], c.FaultModel, c.Proofs)}
	for _, note := range []string{c.rulesNote(), c.outdatedNote()} {
		if note != "" {
			r.Notes = append(r.Notes, note)
		}
	}
	r.Notes = append(append(r.Notes, c.Lost...), c.Waiting...)
	if c.Keys != "" {
		r.Notes = append(r.Notes, "PROOFS: "+c.Keys)
	}
	return r
}
