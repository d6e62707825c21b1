package node_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/roles/node"
	"statnet/roles/node/quorum"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// says is a verifier that answers every Submit and Put alike.
type says struct {
	wire.LedgerHandler
	submit, put error
	blob        []byte

	mu     sync.Mutex
	asked  int         // puts and gets of blobs
	items  []wire.Item // submitted items; guarded by mu
	listed int         // calls of Handed; guarded by mu
}

func (s *says) Submit(context.Context, []byte) (uint64, error) { return 7, s.submit }
func (s *says) PutBlob(context.Context, []byte, []byte) error {
	s.count()
	return s.put
}
func (s *says) GetBlob(context.Context, []byte) ([]byte, error) {
	s.count()
	if s.blob == nil {
		return nil, wire.NewError(wire.CodeNotFound, "not here")
	}
	return s.blob, nil
}

func (s *says) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked++
	return s.asked
}

// four serves one double for each of four verifiers (f = 1, q = 3) and returns
// them as a node sees them. A nil double does not answer at all.
func four(t *testing.T, id string, doubles ...*says) *node.Verifiers {
	t.Helper()
	a := &provision.Addresses{Servers: []string{"127.0.0.1:1"},
		Raft: []string{"127.0.0.1:4", "127.0.0.1:5", "127.0.0.1:6", "127.0.0.1:7"}}
	var listeners []net.Listener
	for range doubles {
		l := testkit.Listen(t)
		listeners, a.Verifiers = append(listeners, l), append(a.Verifiers, l.Addr().String())
	}
	w := write(t, provision.Spec{Verifiers: 4, Addresses: a})
	for i, d := range doubles {
		if d == nil {
			_ = listeners[i].Close()
			continue
		}
		n := open(t, w, fmt.Sprintf("v%d", i+1))
		s := wire.NewServer(n.Credentials, n.Log, n.Known, wire.WithErrors(node.WireError))
		s.RegisterLedger(d)
		s.RegisterBlobs(d, 1<<20)
		s.RegisterAnswers(d)
		wardtest.Serve(t, s, listeners[i])
	}
	return open(t, w, id).Verifiers
}

var (
	refusal = &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P1", Text: "may ask nothing"}
	broken  = wire.NewError(wire.CodeUnavailable, "no leader")
)

// TestWritesOverTheNetwork checks that a refusal keeps its code, and that one missing verifier is
// tolerated. The other quorum rules are implemented and tested in roles/node/quorum.
func TestWritesOverTheNetwork(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	item, conflict := itemsOf(t, 1)[0], &fsm.Refusal{Code: fsm.Conflict, Text: "another answer is here"}
	data := []byte("ciphertext")
	digest := sha256.Sum256(data)
	for _, tt := range []struct {
		name    string
		doubles []*says
		refused bool
	}{
		{"one is down, one without a leader", []*says{{}, nil, {submit: broken}, {}}, false},
		{"one refuses", []*says{{}, {submit: refusal, put: conflict}, {}, {}}, false},
		{"two refuse", []*says{{}, {submit: refusal, put: conflict}, {submit: refusal, put: conflict}, {}}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			v := four(t, "gw-1", tt.doubles...)
			index, err := v.Submit(t.Context(), []byte("leaf"))
			if r, refused := quorum.Refusal(err); refused && r.Code != fsm.PolicyRule || err != nil && !refused || err == nil && index != 7 {
				t.Errorf("Submit = %d, %v", index, err)
			}
			for name, err := range map[string]error{"PutBlob": v.PutBlob(t.Context(), digest[:], data), "HandIn": v.HandIn(t.Context(), "verifier/v4", item)} {
				if r, refused := quorum.Refusal(err); refused != tt.refused || (err != nil) != tt.refused || refused && r.Code != fsm.Conflict {
					t.Errorf("%s = %v, want it refused: %t", name, err, tt.refused)
				}
			}
			first := tt.doubles[3]
			first.mu.Lock()
			defer first.mu.Unlock()
			if len(first.items) != 1 && !tt.refused {
				t.Errorf("the first has %d items, want 1", len(first.items))
			}
		})
	}
}

// TestGetBlobGoesOnToTheNext checks that bytes that do not match the digest are treated like a
// missing blob.
func TestGetBlobGoesOnToTheNext(t *testing.T) {
	t.Parallel()
	data := []byte("share")
	digest := sha256.Sum256(data)
	lie := []byte("shame")
	got, err := four(t, "gw-1", &says{blob: lie}, &says{}, &says{blob: lie}, &says{blob: data}).GetBlob(t.Context(), digest[:], 100)
	if err != nil || string(got) != "share" {
		t.Errorf("GetBlob = %q, %v, want the bytes of v4", got, err)
	}
	if _, err := four(t, "gw-1", &says{blob: lie}, &says{}, &says{blob: lie}, &says{}).GetBlob(t.Context(), digest[:], 100); !errors.Is(err, node.ErrNoBlob) {
		t.Errorf("GetBlob with other bytes only = %v, want %v", err, node.ErrNoBlob)
	}
}

// TestTheNextBlobIsAskedOfWhoGaveTheLast checks that a verifier that has no blobs, or hangs, delays
// only the first of many. TestFirstOf covers the length of the delay.
func TestTheNextBlobIsAskedOfWhoGaveTheLast(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	data := []byte("ciphertext")
	digest := sha256.Sum256(data)
	for without := range 4 {
		t.Run(fmt.Sprintf("v%d", without+1), func(t *testing.T) {
			t.Parallel()
			doubles := []*says{{blob: data}, {blob: data}, {blob: data}, {blob: data}}
			doubles[without].blob = nil
			v := four(t, "gw-1", doubles...)
			for range 10 {
				if got, err := v.GetBlob(t.Context(), digest[:], 100); err != nil || string(got) != "ciphertext" {
					t.Fatalf("GetBlob = %q, %v", got, err)
				}
			}
			all := 0
			for i, d := range doubles {
				n := d.count() - 1
				if i == without && n > 1 {
					t.Errorf("the one that has none was asked %d times", n)
				}
				all += n
			}
			if all > 11 {
				t.Errorf("%d requests for ten blobs, want at most one in vain", all)
			}
		})
	}
}

func TestRefusalsKeepTheirCode(t *testing.T) {
	for _, c := range []fsm.Code{fsm.PolicyRule, fsm.Late, fsm.Stale, fsm.Conflict, fsm.BadSignature, fsm.UnknownSigner, fsm.WrongRole, fsm.Malformed, fsm.WrongPhase, fsm.Unsupported} {
		over := node.WireError(&fsm.Refusal{Code: c, Text: "x"})
		if over == nil {
			t.Errorf("%s does not cross the wire", c)
			continue
		}
		if r, ok := quorum.Refusal(over); !ok || r.Code != c {
			t.Errorf("%s arrives as %v", c, r)
		}
	}
	for _, err := range []error{nil, errors.New("disk"), wire.NewError(wire.CodeUnavailable, "down")} {
		if r, ok := quorum.Refusal(err); ok {
			t.Errorf("%v is taken for the refusal %v", err, r)
		}
	}
}

// TestAnswering checks that two responding nodes are enough. The call waits for those that may
// still respond, and not at all once every node has.
func TestAnswering(t *testing.T) {
	const never = time.Hour
	refused := errors.New("connection refused")
	type says struct {
		after time.Duration
		err   error
	}
	for _, tt := range []struct {
		name  string
		nodes []says
		there int
		took  time.Duration
	}{
		{"all there", []says{{after: 10 * time.Millisecond}, {after: 20 * time.Millisecond}, {after: 30 * time.Millisecond}}, 3, 30 * time.Millisecond},
		{"all refuse", []says{{0, refused}, {0, refused}, {0, refused}}, 0, 0},
		{"one refuses, two are slow", []says{{0, refused}, {after: 1300 * time.Millisecond}, {after: 4900 * time.Millisecond}}, 2, 4900 * time.Millisecond},
		{"one is silent, two are there", []says{{after: 0}, {after: never}, {after: 900 * time.Millisecond}}, 2, time.Second},
		{"the second comes late", []says{{after: 0}, {after: never}, {after: 3 * time.Second}}, 2, 3 * time.Second},
		{"two are silent", []says{{after: 0}, {after: never}, {after: never}}, 1, 5 * time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				errs := node.Probe(t.Context(), len(tt.nodes), 2, func(ctx context.Context, i int) error {
					select {
					case <-time.After(tt.nodes[i].after):
						return tt.nodes[i].err
					case <-ctx.Done():
						return ctx.Err()
					}
				})
				there := 0
				for _, err := range errs {
					if err == nil {
						there++
					}
				}
				if took := time.Since(began); there != tt.there || took != tt.took {
					t.Errorf("%d there after %v, want %d after %v", there, took, tt.there, tt.took)
				}
			})
		})
	}
}
