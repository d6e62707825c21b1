// Package queriertest provides a cluster without a network for tests of a querier.
package queriertest

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// Cluster stands in for the nodes that a querier talks to: verifiers that keep a ledger in memory,
// and servers that only answer probes.
type Cluster struct {
	*fsmtest.Verifiers
	L         *fsmtest.Ledger
	Refuse    []error               // errors that the next calls of Submit return
	Taken     []*record.Query       // queries that Submit has accepted
	Down      []string              // servers that do not answer
	Offline   int                   // verifiers that do not answer
	Unhealthy []node.VerifierHealth // the complaints of some that do
	ShownNote []byte                // replaces the verifiers' checkpoint if not nil
	Rotations int                   // how often RotatePlanner was called
	OnQuery   func(id record.Hash)  // plays the other roles once a query is on the ledger
}

// New returns a cluster that serves l.
func New(l *fsmtest.Ledger) *Cluster {
	c := &Cluster{Verifiers: l.Serve(), L: l}
	c.Take = c.take
	return c
}

// AllowNaming lets dr-a query every patient of ward-a by name, which makes results about that
// cohort individual-level data.
func AllowNaming(l *fsmtest.Ledger) {
	l.Must("operator/op-1", l.Policy(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
policy:
  - {querier: dr-a, statistics: [mean, series], signals: [rr], cohorts: [ward-a], patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006], min_cohort: 3, max_repeats: 1, purpose: clinical}
`))
	l.Cut(20)
}

// HonestAnswers returns the answers of honest gateways to a query, by gateway.
func HonestAnswers(l *fsmtest.Ledger, id record.Hash, gateways ...string) map[string]*record.Answer {
	answers := map[string]*record.Answer{}
	for _, g := range gateways {
		answers[g] = l.AnswerRecord(id, g)
	}
	return answers
}

// CheckError checks the exit code of an error and the three lines that it prints.
func CheckError(t *testing.T, err error, code cli.Code, words ...string) {
	t.Helper()
	var said strings.Builder
	if got := cli.Report(&said, err); got != code {
		t.Errorf("exit code %d, want %d; said %q", got, code, said.String())
	}
	for _, w := range words {
		if !strings.Contains(said.String(), w) {
			t.Errorf("said %q, want %q in it", said.String(), w)
		}
	}
}

// Follower returns a new, empty ledger copy, as another process would have.
func (c *Cluster) Follower(t *testing.T) *chain.Follower {
	t.Helper()
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: c.L.Leaves[0], Cluster: c.L.Cluster, Sources: []chain.Source{c}, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	t.Cleanup(func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

// Now returns the ledger's time.
func (c *Cluster) Now() (now time.Time) {
	c.Verifiers.View(func(*fsm.State) { now = time.UnixMilli(int64(c.L.NowMS)) })
	return now
}

// Settle stores the list of a query's answers and has honest verifiers decide on it.
func (c *Cluster) Settle(id record.Hash, list []byte) {
	c.Blobs[sha256.Sum256(list)] = list
	c.L.Settle(id, list)
	c.L.Cut(20)
}

// Complete runs a query about the hour up to 11:10 that all gateways answer.
func (c *Cluster) Complete() record.Hash {
	id := c.L.Ask(c.L.QueryRecord())
	list := c.L.Tally(id, HonestAnswers(c.L, id, c.L.Gateways...), record.Hash{1}, record.Hash{2})
	c.Blobs[sha256.Sum256(list)] = list
	c.L.End(id)
	return id
}

// HoldBatches stores the lists that the ledger's BATCH records name.
func (c *Cluster) HoldBatches() {
	for _, leaf := range c.L.Leaves {
		if e, err := record.Decode(leaf); err == nil && e.Type == record.TypeBatch {
			list := e.Payload.(*record.Batch).Body.List
			c.Blobs[list] = c.L.Index.List(list)
		}
	}
}

// CatchUp runs f until it has the whole ledger.
func (c *Cluster) CatchUp(t *testing.T, f *chain.Follower) {
	t.Helper()
	stop := testkit.Go(t, f.Run)
	err := f.Until(t.Context(), func(s *fsm.State) bool { return s.Size() == c.LedgerSize() })
	if ran := stop(); err != nil {
		t.Fatal(err, ran)
	}
}

// LedgerSize returns the number of leaves.
func (c *Cluster) LedgerSize() (n uint64) {
	c.Verifiers.View(func(s *fsm.State) { n = s.Size() })
	return n
}

// take handles a submitted leaf.
func (c *Cluster) take(leaf []byte) (_ uint64, err error) {
	if len(c.Refuse) > 0 {
		err, c.Refuse = c.Refuse[0], c.Refuse[1:]
		return 0, err
	}
	res, err := c.Apply(leaf)
	if err != nil {
		return 0, err
	}
	c.Verifiers.View(func(*fsm.State) { c.Taken = append(c.Taken, c.L.Query(res.Query).Record) })
	if c.OnQuery != nil {
		c.OnQuery(res.Query)
	}
	return res.Index, nil
}

// Hold stores the answers of a list as they were submitted, and removes their ciphertexts and
// proofs from the blobs.
func (c *Cluster) Hold(list []byte) {
	all, err := record.DecodeReplies(list)
	must.OK(c.L.T, err)
	for _, r := range all {
		for _, leaf := range r.Answers {
			e, _ := record.Decode(leaf)
			item := wire.Item{Leaf: leaf}
			for _, p := range e.Payload.(*record.Answer).Parts {
				item.Blobs = append(item.Blobs, c.Blobs[p.Ciphertext], c.Blobs[p.Proof])
				delete(c.Blobs, p.Ciphertext)
				delete(c.Blobs, p.Proof)
			}
			c.Items[sha256.Sum256(leaf)] = item
		}
	}
}

// Plan returns an honest verifier's plan for a query of dr-a.
func (c *Cluster) Plan(_ context.Context, query []byte) (plan []byte, err error) {
	q, err := record.DecodePayload(record.TypeQuery, query)
	if err != nil {
		return nil, err
	}
	c.Verifiers.View(func(s *fsm.State) {
		planner := disclosure.NewPlanner(c.L.Index)
		for _, released := range s.ReleasedQueries(0) {
			_ = planner.Load(c.Blobs[released.ListDigest()]) // Plan reports a list that it lacks
		}
		first, repeats := s.Query(q.(*record.Query).After)
		if repeats {
			if err = first.LoadAnswers(c.Blobs[first.ListDigest()]); err != nil {
				return
			}
		}
		p, refused := planner.Plan(s, "querier/dr-a", q.(*record.Query), first)
		if err = refused; err == nil {
			plan, err = p.Marshal()
		}
	})
	return plan, err
}

// RotatePlanner counts its calls.
func (c *Cluster) RotatePlanner() { c.Rotations++ }

// Reachable reports Offline and Unhealthy.
func (c *Cluster) Reachable(context.Context) node.Reach {
	return node.Reach{Up: len(c.L.Verifiers) - c.Offline, Unhealthy: c.Unhealthy}
}

// Checkpoints returns ShownNote, if it is set.
func (c *Cluster) Checkpoints(ctx context.Context) [][]byte {
	if c.ShownNote != nil {
		return [][]byte{c.ShownNote}
	}
	return c.Verifiers.Checkpoints(ctx)
}

// ServerUp fails for the servers in Down.
func (c *Cluster) ServerUp(_ context.Context, id string) error {
	if slices.Contains(c.Down, id) {
		return errors.New("connection refused")
	}
	return nil
}

// TrendPolicy lets dr-a query the trends of five patients, under two rules.
const TrendPolicy = `version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0003, p-0005]}
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}
  - {querier: dr-a, statistics: [course], signals: [rr], patients: [p-0006], min_cohort: 1, purpose: clinical}
  - {querier: dr-a, statistics: [course], signals: [rr], patients: [p-0005, p-0001, p-0003, p-0004], min_cohort: 1, purpose: clinical}
`
