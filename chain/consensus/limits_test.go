package consensus

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/blob"
	"statnet/chain/internal/ledger"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

var single = fsmtest.Options{Verifiers: 1, Faulty: 0, Quorum: 1, CrashOnly: true}

// TestDiskLow checks that blobs and then records are refused as the disk fills,
// while a CUT still passes so that ledger time advances.
func TestDiskLow(t *testing.T) {
	t.Parallel()
	h := newHarness(t, single, looseState)
	free := int64(10_000)
	h.edit = func(c *Config) { c.Limits.BlobFree, c.Limits.RecordFree = 2000, 1000 }
	n := h.open("v1")
	data := []byte("ciphertext")
	tests := []struct {
		free         int64
		blob, record error
	}{
		{2000, nil, chain.ErrUnavailable}, // raft does not run here: the limit let it pass
		{1999, chain.ErrDiskLow, chain.ErrUnavailable},
		{1000, chain.ErrDiskLow, chain.ErrUnavailable},
		{999, chain.ErrDiskLow, chain.ErrDiskLow},
		{0, chain.ErrDiskLow, chain.ErrDiskLow},
	}
	ctx := testkit.Within(t, time.Nanosecond)
	n.cfg.Limits.Free = func() (int64, error) { return free, errDown }
	if err := n.PutBlob(sha256.Sum256(data), data); !errors.Is(err, chain.ErrDiskLow) || !errors.Is(err, errDown) {
		t.Errorf("PutBlob where nobody knows what is free: %v, want ErrDiskLow and why", err)
	}
	n.cfg.Limits.Free = func() (int64, error) { return free, nil }
	for _, tt := range tests {
		free = tt.free
		if got := n.PutBlob(sha256.Sum256(data), data); !errors.Is(got, tt.blob) {
			t.Errorf("PutBlob with %d free = %v, want %v", tt.free, got, tt.blob)
		}
		if _, got := n.Submit(ctx, h.audit("gateway/gw-1", 1)); !errors.Is(got, tt.record) {
			t.Errorf("Submit with %d free = %v, want %v", tt.free, got, tt.record)
		}
		said := map[error]string{nil: "", chain.ErrDiskLow: "ciphertexts"}[tt.blob]
		if tt.record == chain.ErrDiskLow {
			said = "records"
		}
		if got := n.Status().Full; !strings.Contains(got, said) || (got == "") != (said == "") {
			t.Errorf("status with %d free says %q, want %q in it", tt.free, got, said)
		}
	}
	for left, isLow := range map[int64]bool{4000: false, 3999: true, 0: true} {
		free = left
		must.ContainsIf(t, n.Status().DiskLow, "queries stop below", isLow)
	}
}

// TestLeaderWithoutRoom checks that a leader whose disk is nearly full
// transfers leadership once, rather than refusing all records.
func TestLeaderWithoutRoom(t *testing.T) {
	t.Parallel()
	var full sync.Map // id -> true
	h := started(t, stormCluster, func(c *Config) {
		c.Limits.Free = func() (int64, error) {
			if _, ok := full.Load(c.ID); ok {
				return 0, nil
			}
			return 1 << 40, nil
		}
	})
	old := h.leader()
	h.write(old, 1)
	full.Store(old, true)
	next := h.after(old)
	h.eventually("somebody with room leads", func() bool { // a transfer may fail
		_, err := h.node(next).Submit(t.Context(), h.audit("gateway/gw-1", 2))
		return err == nil
	})
	if now := h.leader(); now == old {
		t.Errorf("%s still leads without room", old)
	}
	for _, id := range h.ids {
		full.Store(id, true)
	}
	ctx := testkit.Within(t, testkit.Patience)
	for day := range uint64(50) {
		for _, id := range h.ids {
			if _, err := h.node(id).Submit(ctx, h.audit("gateway/gw-1", 10+day)); !errors.Is(err, chain.ErrDiskLow) {
				t.Fatalf("nobody has room: Submit at %s = %v, want %v", id, err, chain.ErrDiskLow)
			}
		}
	}
}

// TestLoneLeaderWithoutRoomWarnsOnce covers a leader that has no other verifier to transfer
// leadership to, and retries with every record.
func TestLoneLeaderWithoutRoomWarnsOnce(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	var logs testkit.Log
	h := started(t, single, func(c *Config) {
		c.Log = slog.New(slog.NewTextHandler(&logs, nil))
		c.Limits.Free = func() (int64, error) { return map[bool]int64{false: 1 << 40}[full.Load()], nil }
	})
	n := h.node(h.leader())
	full.Store(true)
	for range 5 {
		if err := n.checkRoomForRecord(); !errors.Is(err, chain.ErrDiskLow) {
			t.Fatalf("checkRoomForRecord = %v, want %v", err, chain.ErrDiskLow)
		}
	}
	if got := logs.Count("transfer leadership"); got != 1 {
		t.Errorf("%d warnings, want 1", got)
	}
}

func TestRate(t *testing.T) {
	t.Parallel()
	l := Limits{}.withDefaults("")
	now := time.Unix(1000, 0)
	var r rateLimiter
	take := func(signer string, n int) (got int) {
		for range n {
			if r.allow(signer, now, l) {
				got++
			}
		}
		return got
	}
	steps := []struct {
		after  time.Duration
		signer string
		want   int // of 500
	}{
		{0, "gateway/gw-1", 100},
		{0, "gateway/gw-2", 100}, // a share of its own
		{time.Second, "gateway/gw-1", 20},
		{50 * time.Millisecond, "gateway/gw-1", 1},
		{-time.Hour, "gateway/gw-1", 0}, // a clock set back gives nothing
		{time.Hour, "gateway/gw-1", 100},
	}
	for i, s := range steps {
		now = now.Add(s.after)
		if got := take(s.signer, 500); got != s.want {
			t.Errorf("step %d, %s after %s: %d records, want %d", i, s.signer, s.after, got, s.want)
		}
	}
	l.Rate = -1
	if got := take("gateway/gw-1", 500); got != 500 {
		t.Errorf("without a limit: %d of 500", got)
	}
}

// TestRateOfASigner checks that a flooding signer is refused, that other
// signers and CUTs are not, and that a forged flood costs its victim nothing.
func TestRateOfASigner(t *testing.T) {
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, looseState)
	var stands atomic.Pointer[time.Time] // every clock, during the flood: how long that takes is the machine's affair
	h.edit = func(c *Config) {
		c.Limits.Rate, c.Limits.Burst = 1, 5
		c.Now = func() time.Time {
			if at := stands.Load(); at != nil {
				return *at
			}
			return h.now()
		}
	}
	h.start()
	leader := h.leader()
	other := h.after(leader)
	forged := h.audit("gateway/gw-1", 1)
	forged[len(forged)-1] ^= 1
	for range 20 {
		_, _ = h.node(leader).Submit(context.Background(), forged)
	}
	now := h.now()
	stands.Store(&now)
	ctx := testkit.Within(t, testkit.Patience)
	var refused atomic.Int64
	var flood sync.WaitGroup
	for day := range uint64(50) { // more than the shares at all four, should the leader change
		leaf := h.audit("gateway/gw-1", day)
		flood.Go(func() {
			_, err := h.node(other).Submit(ctx, leaf)
			if errors.Is(err, chain.ErrRate) {
				refused.Add(1)
			} else if err != nil {
				t.Errorf("record %d: %v", day, err)
			}
		})
	}
	flood.Wait()
	stands.Store(nil)
	if refused.Load() == 0 {
		t.Error("no record of a flood was refused")
	}
	h.submit(other, h.audit("gateway/gw-2", 1))
	h.cosigned(h.node(leader).Status().Size)
}

// TestAListOfAnswersIgnoresTheQuota checks that queriers who use up the quota cannot keep the release
// history from a verifier.
func TestAListOfAnswersIgnoresTheQuota(t *testing.T) {
	n := newHarness(t, fsmtest.Options{}, ledger.RealState).open("v1")
	defer n.Close()
	n.Blobs().CountExternal(func() int64 { return 1 << 40 })
	list := []byte("answers")
	digest := sha256.Sum256(list)
	must.Is(t, n.PutBlob(digest, list), blob.ErrFull)
	must.OK(t, n.PutList(digest, list))
	got, err := n.Blobs().Get(digest, blob.MaxBlob)
	must.OK(t, err)
	must.Equal(t, got, list)
}
