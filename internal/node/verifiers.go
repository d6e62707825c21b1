package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node/quorum"
	"statnet/wire"
)

const (
	tryNext = 2 * time.Second // for one verifier, before the next is asked the same
	putWait = 5 * time.Second // for a quorum to have a blob
)

// Verifiers are all verifiers of the roster as one. A verifier may lie or be
// silent: package quorum decides what counts.
type Verifiers struct {
	quorum.Client // writes
	dialer        *wire.Dialer
	live          func() *config.Cluster // the roster in force

	gave    atomic.Pointer[string] // path of the verifier that gave the last blob
	planner atomic.Uint32          // how often RotatePlanner was called
	fetches chan struct{}          // one for each call of Answers in progress
}

func newVerifiers(d *wire.Dialer, live func() *config.Cluster, self string) *Verifiers {
	v := &Verifiers{dialer: d, live: live, fetches: make(chan struct{}, fetchCalls)}
	v.Self, v.Roster = self, v.roster
	return v
}

// roster is the verifiers in force as quorum.Client takes them.
func (v *Verifiers) roster() quorum.Roster {
	clients, faulty, need := v.current()
	r := quorum.Roster{Faulty: faulty, Quorum: need}
	for _, c := range clients {
		r.Verifiers, r.Keepers = append(r.Verifiers, c), append(r.Keepers, c)
	}
	return r
}

// ordered lists the clients, each node beginning with another one.
func (v *Verifiers) ordered() []*wire.VerifierClient { return quorum.From(v.Self, v.Clients()) }

// Clients lists the verifiers in roster order.
func (v *Verifiers) Clients() []*wire.VerifierClient {
	clients, _, _ := v.current()
	return clients
}

// PutBlob stores data on a quorum of verifiers. It tries for putWait at most: a
// server does its step again, a person wants to know.
func (v *Verifiers) PutBlob(ctx context.Context, digest, data []byte) error {
	ctx, cancel := context.WithTimeout(ctx, putWait)
	defer cancel()
	return v.Client.PutBlob(ctx, digest, data)
}

// Ticket fetches the proof that a query is registered from any verifier. Its
// caller checks it.
func (v *Verifiers) Ticket(ctx context.Context, queryID []byte) ([]byte, error) {
	ticket, err := v.first(ctx, func(ctx context.Context, c *wire.VerifierClient) ([]byte, error) { return c.Ticket(ctx, queryID) })
	if err != nil {
		return nil, fmt.Errorf("no verifier gives a ticket: %w", err)
	}
	return ticket, nil
}

// Reachable counts the verifiers that answer at all, and lists what is wrong with those
// that are not well: "v3: disk nearly full".
func (v *Verifiers) Reachable(ctx context.Context) (up int, ailing []string) {
	clients := v.Clients()
	health := make([]string, len(clients))
	for i, err := range Answering(ctx, len(clients), len(clients), func(ctx context.Context, i int) error {
		s, err := clients[i].Status(ctx)
		health[i] = s.Health
		return err
	}) {
		if wire.Refused(err) {
			ailing = append(ailing, noMember)
		}
		if err != nil {
			continue
		}
		up++
		if h := health[i]; h != "ok" {
			ailing = append(ailing, fmt.Sprintf("%s: %s", strings.TrimPrefix(clients[i].Path(), config.RoleVerifier+"/"), h))
		}
	}
	return up, ailing
}

// noMember is what Reachable lists for a verifier that answers, but not this node.
const noMember = "does not let this node in"

// Refusals counts those of whom Reachable says that they let this node in no more.
func Refusals(ailing []string) (n int) {
	for _, a := range ailing {
		if a == noMember {
			n++
		}
	}
	return n
}

// Removed is exit code 4 for a node that more verifiers refuse than may lie; nil for others.
func Removed(path string, refuse, faulty int) error {
	if refuse <= faulty {
		return nil
	}
	return &cli.Error{Code: cli.NotAuthorised, What: "your access was removed", Cause: "the roster of the cluster does not list " + path + " any more",
		Next: "ask an operator of the cluster; with a token from there: statnet enroll TOKEN"}
}

// Checkpoints are the newest ones that the verifiers show, of those that answer.
// Their signatures are not checked.
func (v *Verifiers) Checkpoints(ctx context.Context) [][]byte {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	clients := v.Clients()
	shown := make([][]byte, len(clients))
	var work sync.WaitGroup
	for i, c := range clients {
		work.Go(func() { shown[i], _ = c.Checkpoint(ctx) }) // nil of who is away
	}
	work.Wait()
	return slices.DeleteFunc(shown, func(note []byte) bool { return note == nil })
}

// oneLine joins errors as errors.Join does, for people who read a log: without
// line breaks.
func oneLine(errs []error) (all error) {
	for _, err := range errs {
		if all == nil {
			all = err
		} else {
			all = fmt.Errorf("%w; %w", all, err)
		}
	}
	return all
}
