package consensus

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/signer"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/property"
)

// orchard is two trees that are equal up to fork and differ from there on.
const (
	orchardSize = 9
	forkAt      = 4
)

func orchard() [2]*fsmtest.Tree {
	var out [2]*fsmtest.Tree
	for branch := range out {
		out[branch] = new(fsmtest.Tree)
		for i := range orchardSize {
			b := 0
			if i >= forkAt {
				b = branch
			}
			out[branch].Append(merkle.LeafHash(fmt.Appendf(nil, "leaf-%d-%d", i, b)))
		}
	}
	return out
}

// election is one run of the model: n verifiers with real signers and real
// journals, except that the first f sign everything, and a schedule of requests
// by an adversary that decides everything else.
type election struct {
	t      testing.TB
	f      int
	trees  [2]*fsmtest.Tree
	policy note.Policy
	keys   []ed25519.PrivateKey
	honest []*signer.Signer // nil for a bad one
	dir    string
	lines  map[note.Checkpoint][]note.Line
}

const testOrigin = "ward.example/000102030405060708090a0b0c0d0e0f"

func newElection(t testing.TB, dir string, n, f, q int) *election {
	e := &election{t: t, f: f, trees: orchard(), dir: dir, policy: note.Policy{Origin: testOrigin, Quorum: q},
		lines: map[note.Checkpoint][]note.Line{}, honest: make([]*signer.Signer, n)}
	for i := range n {
		id := fmt.Sprintf("v%d", i+1)
		key := fsmtest.CosignKey("verifier/" + id)
		e.keys = append(e.keys, key)
		e.policy.Cosigners = append(e.policy.Cosigners, note.NewCosigner(testOrigin, id, key.Public().(ed25519.PublicKey)))
		if i < f {
			continue
		}
		must.OK(t, errors.Join(signer.Create(e.journal(i), e.identity(i)), e.restart(i, 0)))
	}
	return e
}

func (e *election) journal(i int) string {
	return filepath.Join(e.dir, fmt.Sprintf("v%d.journal", i+1))
}

func (e *election) identity(i int) signer.Identity {
	return signer.Identity{Origin: testOrigin, Cosigner: e.policy.Cosigners[i], Instance: [16]byte{byte(i)}}
}

// restart reopens an honest verifier's journal beside a ledger of the given
// branch. A ledger that its last signature is not of is refused: then it never
// signs again.
func (e *election) restart(i, branch int) error {
	if i < e.f {
		return nil
	}
	if e.honest[i] != nil {
		_ = e.honest[i].Close()
	}
	s, err := signer.Open(e.journal(i), e.identity(i), e.keys[i], func(size uint64) (merkle.Hash, error) {
		return merkle.Root(size, e.trees[branch])
	})
	if err != nil {
		return err
	}
	e.honest[i] = s
	return nil
}

// ask requests an honest verifier's cosignature for a size of a branch, with
// the best consistency proof from its last signature that the branch offers.
func (e *election) ask(i, branch int, size uint64) {
	if e.honest[i] == nil {
		return
	}
	cp := note.Checkpoint{Origin: testOrigin, Size: size, Root: ledgertest.RootAt(e.t, e.trees[branch], size)}
	var proof []merkle.Hash
	if last := e.honest[i].Last(); last.Size > 0 && last.Size < size {
		var err error
		proof, err = merkle.ProveConsistency(last.Size, size, e.trees[branch])
		must.OK(e.t, err)
	}
	line, err := e.honest[i].Sign(cp, proof, 1)
	if errors.Is(err, signer.ErrRefused) || errors.Is(err, signer.ErrBroken) {
		return
	}
	must.OK(e.t, err)
	if e.lines[cp] == nil {
		for bad := range e.f {
			e.lines[cp] = append(e.lines[cp], note.Cosign(e.policy.Cosigners[bad], e.keys[bad], cp, 1))
		}
	}
	e.lines[cp] = append(e.lines[cp], line)
}

// forked reports whether some reader would accept two checkpoints that no one
// ledger extends.
func (e *election) forked() bool {
	var accepted [2]bool
	for cp, lines := range e.lines {
		s, err := e.policy.Verify(note.Format(cp, lines))
		if err != nil || cp.Size <= forkAt {
			continue
		}
		for branch := range accepted {
			if root, err := merkle.Root(cp.Size, e.trees[branch]); err == nil && root == s.Root {
				accepted[branch] = true
			}
		}
	}
	return accepted[0] && accepted[1]
}

func (e *election) close() {
	for _, s := range e.honest {
		if s != nil {
			_ = s.Close()
		}
	}
}

// event is one thing that the adversary does.
type event struct {
	Verifier, Branch int
	Size             uint64
	Restart          bool
}

// schedule returns requests to honest verifiers only, since the others sign
// everything. It uses one size below the fork and two above, so that
// cosignatures often coincide.
func schedule(n, f int) *rapid.Generator[[]event] {
	return rapid.SliceOfN(rapid.Custom(func(r *rapid.T) event {
		return event{rapid.IntRange(f, n-1).Draw(r, "verifier"), rapid.IntRange(0, 1).Draw(r, "branch"),
			rapid.SampledFrom([]uint64{forkAt - 1, forkAt + 1, orchardSize}).Draw(r, "size"), rapid.IntRange(0, 19).Draw(r, "restart") == 0}
	}), 8, 40)
}

func play(t testing.TB, dir string, n, f, q int, events []event) (forked bool) {
	e := newElection(t, dir, n, f, q)
	defer e.close()
	for _, ev := range events {
		if ev.Restart {
			_ = e.restart(ev.Verifier, ev.Branch) // refused: the old one stays closed
		} else {
			e.ask(ev.Verifier, ev.Branch, ev.Size)
		}
	}
	return e.forked()
}

// quorums lists every n, f, q up to n = 7 that the configuration allows or, as
// wanted, forbids because 2q <= n+f.
func quorums(allowed bool) (out [][3]int) {
	for n := 1; n <= 7; n++ {
		for f := range n {
			model := config.Byzantine
			if f == 0 {
				model = config.CrashOnly
			}
			for q := f + 1; q <= n; q++ {
				_, err := config.CheckQuorum(model, n, f, q)
				if allowed == (err == nil) && (allowed || 2*q <= n+f) {
					out = append(out, [3]int{n, f, q})
				}
			}
		}
	}
	return out
}

// TestNoTwoAcceptedHeads checks that with 2q > n+f no two contradictory
// checkpoints are accepted. The adversary controls f verifiers, what the honest
// ones are shown and in which order, and when they restart.
func TestNoTwoAcceptedHeads(t *testing.T) {
	t.Parallel()
	allowed := quorums(true)
	base := t.TempDir()
	property.Check(t, func(r *rapid.T) {
		nfq := rapid.SampledFrom(allowed).Draw(r, "n, f, q")
		events := schedule(nfq[0], nfq[1]).Draw(r, "events")
		dir, err := os.MkdirTemp(base, "")
		if err != nil {
			r.Fatal(err)
		}
		defer os.RemoveAll(dir)
		if play(t, dir, nfq[0], nfq[1], nfq[2], events) {
			r.Fatalf("n=%d f=%d q=%d: two accepted heads", nfq[0], nfq[1], nfq[2])
		}
	})
}

// TestForbiddenQuorumsFork checks that the worst schedule forks every n, f, q
// that the rule forbids. So the rule is no stricter than necessary, and the
// property test above can fail.
func TestForbiddenQuorumsFork(t *testing.T) {
	t.Parallel()
	for _, nfq := range quorums(false) {
		n, f, q := nfq[0], nfq[1], nfq[2]
		var events []event
		for i := range n { // half of the honest ones see each branch
			events = append(events, event{Verifier: i, Branch: i % 2, Size: orchardSize})
		}
		if !play(t, t.TempDir(), n, f, q, events) {
			t.Errorf("n=%d f=%d q=%d is forbidden, but the worst schedule makes no fork", n, f, q)
		}
	}
}
