// Package fsmtest provides an in-memory ledger for tests. It has the keys of all members, a manual
// clock and no network.
//
//	Ask ─▶ Replies ─▶ Settle, or TallyRecord ─▶ Finish
//
// Records pass through [fsm.State.Step] as on a real ledger. The helpers build valid records; a
// test modifies one to get an invalid record. [Ledger.Serve] returns fake verifiers that serve the
// ledger to a role.
package fsmtest

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/stat"
	"statnet/test/must"
)

// StartMS is the ledger time of GENESIS, Unix milliseconds.
const StartMS = 1_795_000_200_000

// Ledger is a test ledger.
type Ledger struct {
	T       testing.TB
	Cluster *config.Cluster
	State   *fsm.State
	Leaves  [][]byte
	Tree    Tree
	NowMS   uint64 // the clock of all nodes

	Verifiers, Servers, Gateways []string
	Index                        *samples.Index // the verifiers' index of commitments
	nonce                        uint64

	// Worn says in which epochs a patient has heartbeats, for answers without proofs; nil: in all.
	Worn func(p record.Pseudonym, epoch uint64) bool
}

// New returns a ledger with GENESIS and its first CUT.
func New(t testing.TB, o Options) *Ledger {
	t.Helper()
	return begin(t, ClusterOf(t, o), cmp.Or(uint64(o.Protocol), fsm.Version))
}

// Keyed is like [New] with an active collective key, which has no real secrets.
func Keyed(t testing.TB, o Options) *Ledger {
	t.Helper()
	l := New(t, o)
	l.Keygen()
	return l
}

// ClusterOf returns the parsed [ClusterYAML].
func ClusterOf(t testing.TB, o Options) *config.Cluster {
	t.Helper()
	cluster, err := config.ParseCluster("cluster.yaml", ClusterYAML(o))
	if err != nil {
		t.Fatalf("test cluster: %v", err)
	}
	return cluster
}

// LeafAt returns the leaf at an index, for callers that need a function.
func (l *Ledger) LeafAt(i uint64) ([]byte, error) { return l.Leaves[i], nil }

// Restored returns a copy of the state, restored from a snapshot.
func (l *Ledger) Restored() *fsm.State {
	l.T.Helper()
	snap, err := l.State.Snapshot()
	must.OK(l.T, err)
	s, err := fsm.Restore(l.Cluster, snap, l.LeafAt)
	must.OK(l.T, err)
	return s
}

// NewCluster is like [New] for a cluster whose keys are those of Signer.
func NewCluster(t testing.TB, cluster *config.Cluster) *Ledger {
	t.Helper()
	return begin(t, cluster, fsm.Version)
}

func begin(t testing.TB, cluster *config.Cluster, protocol uint64) *Ledger {
	t.Helper()
	l := empty(t, cluster)
	g := fsm.Genesis(cluster, StartMS)
	g.FSM = protocol
	l.Must("operator/op-1", g)
	l.Cut(0)
	if l.State.Proofs() {
		l.KeepCommitments(nil)
	}
	t.Cleanup(l.checkRestore)
	return l
}

// Continue returns a ledger that continues leaves which end in the newest protocol version.
func Continue(t testing.TB, cluster *config.Cluster, leaves [][]byte) *Ledger {
	t.Helper()
	l := empty(t, cluster)
	for _, leaf := range leaves {
		if _, err := l.Apply(leaf); err != nil {
			t.Fatalf("leaf %d: %v", l.State.Size(), err)
		}
	}
	l.NowMS = uint64(l.State.LedgerTime())
	if l.State.Proofs() {
		all, err := samples.Logged(t.Context(), cluster, l.LeafAt)
		must.OK(t, err)
		l.KeepCommitments(all)
	}
	t.Cleanup(l.checkRestore)
	return l
}

func empty(t testing.TB, cluster *config.Cluster) *Ledger {
	l := &Ledger{T: t, Cluster: cluster, State: fsm.New(cluster), NowMS: StartMS}
	for _, m := range cluster.Members() {
		switch m.Role {
		case config.RoleVerifier:
			l.Verifiers = append(l.Verifiers, m.Path())
		case config.RoleServer:
			l.Servers = append(l.Servers, m.Path())
		case config.RoleGateway:
			l.Gateways = append(l.Gateways, m.Path())
		}
	}
	return l
}

// SkipsRestoreCheck turns off the replay of every test's ledger at its end, which takes a third of the
// test's time. A package's TestMain may set it for the quick run.
var SkipsRestoreCheck bool

// checkRestore checks on a test's ledger that a state restored from a snapshot in the middle
// continues like the state that applied every leaf.
func (l *Ledger) checkRestore() {
	if SkipsRestoreCheck {
		return
	}
	if l.T.Failed() || l.State.Size() != uint64(len(l.Leaves)) {
		return // the test replaced the state
	}
	folded, middle := fsm.New(l.Cluster), len(l.Leaves)*2/3
	folded.AssumeCheckpointed("") // the test has checked signatures
	restored := folded
	for i, leaf := range l.Leaves {
		if i == middle {
			snap, err := folded.Snapshot()
			if err == nil {
				restored, err = fsm.Restore(l.Cluster, snap, l.LeafAt)
			}
			if err != nil {
				l.T.Errorf("restore the state of %d leaves: %v", i, err)
				return
			}
			restored.AssumeCheckpointed("")
		}
		cmd, err := record.Command(leaf)
		if err == nil {
			_, err = folded.Step(uint64(i), cmd)
		}
		if err == nil && restored != folded {
			_, err = restored.Step(uint64(i), cmd)
		}
		if err != nil {
			l.T.Errorf("leaf %d on a state restored at %d: %v", i, middle, err)
			return
		}
	}
	if restored.Digest() != folded.Digest() {
		l.T.Errorf("%d leaves on a state restored at %d give another state", len(l.Leaves), middle)
	}
}

// Seal signs p as the node at path.
func (l *Ledger) Seal(path string, p record.Payload) []byte {
	l.T.Helper()
	leaf, err := record.Seal(l.State.Origin(), Signer(path), p)
	if err != nil {
		l.T.Fatalf("seal: %v", err)
	}
	return leaf
}

// Post seals p, applies it and keeps the leaf if it was accepted.
func (l *Ledger) Post(path string, p record.Payload) (fsm.Result, error) {
	l.T.Helper()
	return l.Apply(l.Seal(path, p))
}

// Apply offers a leaf to the state machine.
func (l *Ledger) Apply(leaf []byte) (fsm.Result, error) {
	l.T.Helper()
	cmd, err := record.Command(leaf)
	if err != nil {
		l.T.Fatalf("command: %v", err)
	}
	res, err := l.State.Step(l.State.Size(), cmd)
	if err == nil && !res.Duplicate {
		l.Leaves = append(l.Leaves, leaf)
		l.Tree.Append(merkle.LeafHash(leaf))
	}
	return res, err
}

// Must is Post for records that have to be accepted; it returns the leaf index.
func (l *Ledger) Must(path string, p record.Payload) uint64 {
	l.T.Helper()
	res, err := l.Post(path, p)
	if err != nil {
		l.T.Fatalf("post %s by %s: %v", p.Type(), path, err)
	}
	return res.Index
}

// CutRecord returns a CUT with the claims of the first q verifiers, all at NowMS.
func (l *Ledger) CutRecord() *record.Cut {
	l.T.Helper()
	c := &record.Cut{Previous: l.State.LastCut()}
	for _, v := range l.State.Verifiers()[:l.State.Cluster().Q()] {
		c.Claims = append(c.Claims, l.Claim(v, l.NowMS))
	}
	return c
}

// Claim returns a node's signed time claim for the next CUT.
func (l *Ledger) Claim(path string, ms uint64) record.Claim {
	l.T.Helper()
	claim, err := record.SignClaim(l.State.Origin(), Signer(path), l.State.LastCut(), ms)
	must.OK(l.T, err)
	return claim
}

// Cut advances the clock by ms milliseconds and posts a CUT.
func (l *Ledger) Cut(ms uint64) uint64 {
	l.T.Helper()
	l.NowMS += ms
	return l.Must(l.Verifiers[0], l.CutRecord())
}

// Note returns the checkpoint of the first size leaves, signed by the given
// verifiers, or the first q.
func (l *Ledger) Note(size uint64, by ...string) []byte {
	l.T.Helper()
	cp := l.CheckpointAt(size)
	var lines []note.Line
	for _, v := range l.quorum(by) {
		lines = append(lines, Cosign(v, cp, l.NowMS/1000))
	}
	return note.Format(cp, lines)
}

// CheckpointAt returns the checkpoint of the first size leaves.
func (l *Ledger) CheckpointAt(size uint64) note.Checkpoint {
	l.T.Helper()
	root, err := merkle.Root(size, &l.Tree)
	must.OK(l.T, err)
	return note.Checkpoint{Origin: l.State.Origin(), Size: size, Root: root}
}

// Cosign returns a verifier's cosignature on any checkpoint, at a time in Unix seconds.
func Cosign(verifier string, cp note.Checkpoint, at uint64) note.Line {
	_, id, _ := record.SplitPath(verifier)
	k := CosignKey(verifier)
	return note.Cosign(note.NewCosigner(cp.Origin, id, k.Public().(ed25519.PublicKey)), k, cp, at)
}

// Digest returns a synthetic digest that depends on every part.
func Digest(parts ...any) record.Hash { return sha256.Sum256(fmt.Append(nil, parts...)) }

// QueryRecord returns a query that the policy allows: the mean RR of ward-a over
// the hour before now.
func (l *Ledger) QueryRecord() *record.Query {
	l.T.Helper()
	return l.QueryOf("ward-a")
}

// QueryOf is QueryRecord for another cohort of cluster.yaml.
func (l *Ledger) QueryOf(cohort string) *record.Query {
	l.T.Helper()
	key, ok := l.State.CurrentKey()
	if !ok {
		l.T.Fatal("test ledger has no key yet")
	}
	l.nonce++
	to := l.NowMS / 1000 / 300 * 300
	q := &record.Query{
		Statistic: "mean", Params: stat.Spec{Statistic: stat.Mean, Signal: stat.RR}.Params(),
		From: to - 3600, To: to, Cohort: cohort, CohortHash: record.CohortDigest(l.Cohort(cohort)),
		MinCohort: 1, Purpose: "clinical", QuerierKey: Digest("querier key", l.nonce),
		ParamsID: record.Hash(l.Cluster.Params), KeyLeaf: key.ActiveLeaf,
		NotAfter: l.NowMS + 300_000, TimeoutMS: 120_000, Coordinator: l.Servers[0],
		Batch: l.State.LastBatch(), Tally: l.State.LastTally(),
	}
	binary.BigEndian.PutUint64(q.Nonce[:], l.nonce)
	return q
}

// ByName changes a query to name these patients instead of a cohort.
func (l *Ledger) ByName(q *record.Query, patients ...string) *record.Query {
	q.Cohort, q.Pseudonyms = "", l.pseudonyms(patients)
	q.CohortHash = record.CohortDigest(q.Pseudonyms)
	return q
}

// Asking changes a query to another statistic of RR; cells are those of a profile.
func Asking(q *record.Query, s stat.Statistic, cells uint32) *record.Query {
	q.Statistic, q.Params = string(s), stat.Spec{Statistic: s, Signal: stat.RR, Cells: cells}.Params()
	return q
}

// Cohort returns the pseudonyms of a cohort of cluster.yaml.
func (l *Ledger) Cohort(id string) []record.Pseudonym {
	c, ok := l.Cluster.Cohort(id)
	if !ok {
		l.T.Fatalf("no cohort %q", id)
	}
	return l.pseudonyms(c.Patients)
}

func (l *Ledger) pseudonyms(ids []string) []record.Pseudonym {
	var out []record.Pseudonym
	for _, p := range ids {
		out = append(out, record.PseudonymOf(l.Cluster.Name, p))
	}
	return record.SortPseudonyms(out)
}

// Own returns the patients that a gateway holds now.
func (l *Ledger) Own(path string) []record.Pseudonym {
	_, id, _ := record.SplitPath(path)
	return l.pseudonyms(l.State.Cluster().PatientsAt(id))
}
