package gateway

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// keyWorld is a ledger with a real collective key, its parts on one verifier.
type keyWorld struct {
	l    *fsmtest.Ledger
	he   *he.Context
	node *fsmtest.Verifiers
}

func newKeyWorld(t testing.TB) *keyWorld {
	t.Helper()
	ctx, err := he.New(he.Std4096())
	must.OK(t, err)
	l := fsmtest.New(t, fsmtest.Options{})
	return &keyWorld{l: l, he: ctx, node: l.Serve()}
}

// keygen runs one key generation with real sub-keys.
func (w *keyWorld) keygen() *fsm.Key {
	maps.Copy(w.node.Blobs, fsmtest.NewReal(w.l).Blobs)
	k, _ := w.l.State.CurrentKey()
	return k
}

// encrypt returns a ciphertext under k, which must be valid for that generation and no other.
func (w *keyWorld) encrypt(t *testing.T, ring Keys, k *fsm.Key) (Cipher, []byte) {
	t.Helper()
	c, err := ring.Cipher(t.Context(), k)
	must.OK(t, err)
	e, err := c.EncryptProvable(make([]uint16, 256), false)
	must.OK(t, err)
	for _, generation := range []uint64{k.Generation, k.Generation + 1} {
		if _, err := w.he.ParseCiphertext(generation, e.Bytes); (err == nil) != (generation == k.Generation) {
			t.Errorf("a ciphertext of generation %d, read as one of %d: %v", k.Generation, generation, err)
		}
	}
	return c, e.Bytes
}

// TestNobodyWaitsForAKeyBeyondHisTime checks that a query stops at its own deadline while
// another caller is stuck building a key.
func TestNobodyWaitsForAKeyBeyondHisTime(t *testing.T) {
	w := newKeyWorld(t)
	k := w.keygen()
	asked := make(chan struct{})
	ring := NewKeys(w.he, w.l.Cluster, func(ctx context.Context, _ record.Hash, _ int64) ([]byte, error) {
		close(asked)
		<-ctx.Done()
		return nil, ctx.Err()
	})
	stop := testkit.Go(t, func(ctx context.Context) error { _, err := ring.Cipher(ctx, k); return err })
	<-asked
	late, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := ring.Cipher(late, k); !errors.Is(err, context.Canceled) {
		t.Errorf("Cipher beside one that is being built = %v, want %v", err, context.Canceled)
	}
	if err := stop(); !errors.Is(err, context.Canceled) {
		t.Errorf("Cipher without blobs = %v, want %v", err, context.Canceled)
	}
	ring.Close()
}

// TestNewEpochRetiresThePool checks that encryptions precomputed under an old key are not used,
// and that a query which names the old key is still answered.
func TestNewEpochRetiresThePool(t *testing.T) {
	level.SkipIfQuick(t)
	w := newKeyWorld(t)
	first, second := w.keygen(), w.keygen()
	ring := NewKeys(w.he, w.l.Cluster, w.node.Fetch)
	defer ring.Close()
	old, _ := w.encrypt(t, ring, first)
	w.encrypt(t, ring, second)
	if _, err := old.EncryptProvable(make([]uint16, 256), false); !errors.Is(err, he.ErrClosed) {
		t.Errorf("Encrypt with a retired pool = %v, want %v", err, he.ErrClosed)
	}
	w.encrypt(t, ring, first)
}

// TestAKeyIsBuiltOnce checks that queries share the pool until it is closed.
func TestAKeyIsBuiltOnce(t *testing.T) {
	w := newKeyWorld(t)
	k := w.keygen()
	fetched := 0
	ring := NewKeys(w.he, w.l.Cluster, func(ctx context.Context, digest record.Hash, max int64) ([]byte, error) {
		fetched++
		return w.node.Fetch(ctx, digest, max)
	})
	c, one := w.encrypt(t, ring, k)
	if _, another := w.encrypt(t, ring, k); bytes.Equal(one, another) {
		t.Error("two encryptions have the same bytes")
	}
	if n := len(w.node.Blobs); fetched != n {
		t.Errorf("%d parts fetched, want the %d of one key", fetched, n)
	}
	ring.Close()
	if _, err := c.EncryptProvable(make([]uint16, 256), false); !errors.Is(err, he.ErrClosed) {
		t.Errorf("EncryptProvable after Close = %v, want %v", err, he.ErrClosed)
	}
}

// TestKeysArePreparedAhead checks that each new key is built in advance, with a retry after a
// failure.
func TestKeysArePreparedAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began := newGatewayUnderTest(t), time.Now()
		var tries []time.Duration
		w.keys.cipher = func(context.Context) error {
			tries = append(tries, time.Since(began))
			if time.Since(began) < 300*time.Millisecond {
				return errDown
			}
			return nil
		}
		stop := testkit.Go(t, w.prepareKeys)
		pass(time.Hour)
		if want := []time.Duration{0, 100 * time.Millisecond, 300 * time.Millisecond}; !slices.Equal(tries, want) {
			t.Errorf("tried after %v, want %v", tries, want)
		}
		w.ledger.change(func() { w.ledger.l.Keygen() })
		synctest.Wait()
		if len(tries) != 4 || w.logs.Count("collective key ready") != 2 || w.logs.Count("collective key not ready") != 2 {
			t.Errorf("%d tries after the second key, log %s", len(tries), w.logs)
		}
		if err := stop(); !errors.Is(err, context.Canceled) || !w.keys.closed {
			t.Errorf("ended with %v, keys closed: %t", err, w.keys.closed)
		}
	})
}
