package consensus

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/signer"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestKeyHandover rotates a verifier's key by a ROSTER. The old key signs up to
// the change, both sign the handover checkpoint, and the new key signs later
// ones once the handover is cosigned.
func TestKeyHandover(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	n.replica.State = fsm.New(n.cfg.Cluster) // an empty one: the lists below stand in
	old, fresh := fsmtest.CosignKey("verifier/v1"), fsmtest.CosignKey("verifier/v1 second")
	second := n.replica.Genesis[0]
	second.From, second.Verifiers = 3, slices.Clone(second.Verifiers)
	second.Verifiers[0].CosignKey = [32]byte(fresh.Public().(ed25519.PublicKey))
	n.replica.Genesis = append(n.replica.Genesis, second)
	n.cfg.CosignKey = old
	open := func(key ed25519.PrivateKey) (*signer.Signer, note.Cosigner) {
		c := note.NewCosigner(n.replica.Origin, "v1", key.Public().(ed25519.PublicKey))
		id := signer.Identity{Origin: n.replica.Origin, Cosigner: c}
		path := n.file(fmt.Sprintf("%08x", c.KeyID()))
		must.OK(t, signer.Create(path, id))
		s, err := signer.Open(path, id, key, n.replica.Root)
		must.OK(t, err)
		t.Cleanup(func() { _ = s.Close() })
		return s, c
	}
	first, oldID := open(old)
	later, freshID := open(fresh)
	n.signers = []keySigner{{first, oldID}, {later, freshID}}
	for _, tt := range []struct {
		size, cosigned uint64
		want           []uint32 // key ids
	}{
		{2, 0, []uint32{oldID.KeyID()}},
		{3, 2, []uint32{oldID.KeyID(), freshID.KeyID()}},
		{4, 2, nil}, // no key signs beyond a roster change that is not cosigned
		{4, 3, []uint32{freshID.KeyID()}},
	} {
		n.replica.Newest.Size, n.toSign = tt.cosigned, nil
		clear(n.lines)
		job := signJob{tt.size, ledgertest.RootAt(t, n.replica.Ledger, tt.size)}
		must.OK(t, n.signCheckpoint(job))
		var got []uint32
		for _, h := range n.lines["v1"] {
			got = append(got, h.line.KeyID)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("size %d, co-signed %d: signed by keys %x, want %x", tt.size, tt.cosigned, got, tt.want)
		}
		if later := slices.Equal(n.toSign, []signJob{job}); later != (tt.want == nil) {
			t.Errorf("size %d, co-signed %d: to be signed later: %v", tt.size, tt.cosigned, n.toSign)
		}
	}
	if got := n.lastSigned(); got != 4 {
		t.Errorf("last signed size %d, want 4, that of the new key", got)
	}
	if err := n.signCheckpoint(signJob{2, merkle.Hash{1}}); err != nil || len(n.lines["v1"]) != 1 {
		t.Errorf("a checkpoint that was replayed: %v, %d lines, want it passed over", err, len(n.lines["v1"]))
	}
	if err := n.signCheckpoint(signJob{5, merkle.Hash{1}}); !errors.Is(err, chain.ErrDiverged) || !errors.Is(n.replica.Halted, chain.ErrDiverged) || !exists(n.file(divergedFile)) {
		t.Errorf("a checkpoint that does not extend the last: %v, halted %v; want diverged, on disk too", err, n.replica.Halted)
	}
}

// TestLaterKeys checks that the journal of a later key is created once. If it is lost, the key must
// not sign again.
func TestLaterKeys(t *testing.T) {
	t.Parallel()
	h := newHarness(t, single, looseState)
	h.edit = func(c *Config) { c.MoreCosignKeys = []ed25519.PrivateKey{fsmtest.CosignKey("verifier/v1 second")} }
	for range 2 {
		h.with("v1", func(n *Node) {
			if len(n.signers) != 2 {
				t.Errorf("%d keys, want 2", len(n.signers))
			}
		})
	}
	files, err := filepath.Glob(h.path("v1") + "/signer-*.journal")
	if err != nil || len(files) != 1 {
		t.Fatalf("journals of later keys: %v, %v; want one", files, err)
	}
	must.OK(t, os.Remove(files[0]))
	if _, err := h.tryOpen("v1"); ledgertest.DamagedFile(err) != files[0] {
		t.Errorf("without its journal: %v, want damage of %s", err, files[0])
	}
}
