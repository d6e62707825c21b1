package he

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"statnet/test/must"
)

var errNo = errors.New("not certified")

// gatedServer is server 1 of a 2-of-3 network with its log.
type gatedServer struct {
	net       *network
	log       *MemoryLog
	decryptor *Decryptor
	refuse    error // the error that the gate returns
	asked     int   // how often the gate was asked
}

func newGatedServer(t *testing.T) *gatedServer {
	g := &gatedServer{net: newNetwork(t, tiny(t, 16), 1, 3, 2), log: new(MemoryLog)}
	g.decryptor = newDecryptor(t, g.net.keys[0], gateFunc(func(Decryption, Digest) error {
		g.asked++
		return g.refuse
	}), g.log)
	return g
}

func (g *gatedServer) wantRefused(t *testing.T, q *query, want error) {
	t.Helper()
	before, _ := g.log.Decryptions(1)
	s, err := q.share(t, g.decryptor)
	if !errors.Is(err, want) || s != nil {
		t.Errorf("Share = %v, %v, want %v", s, err, want)
	}
	if after, _ := g.log.Decryptions(1); after != before {
		t.Errorf("a refused opening was counted: %d, want %d", after, before)
	}
}

func TestDecryptorNeedsAllItsParts(t *testing.T) {
	net := newNetwork(t, tiny(t, 16), 1, 1, 1)
	for name, err := range map[string]error{
		"gate": second(net.c.NewDecryptor(net.keys[0], nil, new(MemoryLog), nil)),
		"log":  second(net.c.NewDecryptor(net.keys[0], admitAll, nil, nil)),
		"key":  second(net.c.NewDecryptor(nil, admitAll, new(MemoryLog), nil)),
	} {
		if err == nil {
			t.Errorf("NewDecryptor accepted a nil %s", name)
		}
	}
	q := net.ask(t, "q", 1, []int{1}, net.encrypt(t, 1))
	p := newDecryptor(t, net.keys[0], admitAll, new(MemoryLog))
	if _, err := p.Share(t.Context(), q.dec, nil, fetch(q.cts)); err == nil {
		t.Error("Share accepted a nil querier key")
	}
	if _, err := p.Share(t.Context(), q.dec, q.public(t), nil); err == nil {
		t.Error("Share accepted a nil next")
	}
	if _, err := tiny(t, 32).NewDecryptor(net.keys[0], admitAll, new(MemoryLog), nil); !errors.Is(err, ErrParams) {
		t.Errorf("key of other parameters: error %v, want %v", err, ErrParams)
	}
}

func second[T any](_ T, err error) error { return err }

func TestGateRefusal(t *testing.T) {
	g := newGatedServer(t)
	q := g.net.ask(t, "q", 4, []int{1, 2}, g.net.encrypt(t, 1))
	g.refuse = errNo
	g.wantRefused(t, q, ErrGate)
	g.wantRefused(t, q, errNo)
	g.refuse = nil
	if _, err := q.share(t, g.decryptor); err != nil {
		t.Errorf("admitted afterwards: %v", err)
	}
}

func TestActiveSetIsChecked(t *testing.T) {
	g := newGatedServer(t)
	ct := g.net.encrypt(t, 1)
	for _, active := range [][]int{
		nil, {1}, {1, 1}, {0, 1}, {1, 4}, {2, 1}, {1, 2, 3}, {-1, 1}, {2, 3},
	} {
		q := g.net.ask(t, "q", 4, active, ct)
		g.wantRefused(t, q, ErrActiveSet)
		if len(active) == 2 && active[0] == 2 && active[1] == 3 {
			continue // a valid set, only not one with server 1
		}
		if _, err := q.key.Decrypt(g.net.crs.Committee, q.dec, q.prefix, nil); !errors.Is(err, ErrActiveSet) {
			t.Errorf("Open with active %v: error %v, want %v", active, err, ErrActiveSet)
		}
	}
	if g.asked != 0 {
		t.Errorf("the gate was asked %d times about impossible sets", g.asked)
	}
}

func TestDecryptionIsChecked(t *testing.T) {
	g := newGatedServer(t)
	a, b := g.net.encrypt(t, 1), g.net.encrypt(t, 2)
	other := g.net.ask(t, "other", 4, []int{1, 2}, a)
	for _, tt := range []struct {
		name   string
		change func(q *query)
		want   error
	}{
		{"generation", func(q *query) { q.dec.Generation = 2 }, ErrGeneration},
		{"K = 0", func(q *query) { q.dec.K = 0 }, ErrCount},
		{"K > N", func(q *query) { q.dec.K = 17 }, ErrCount},
		{"attempt 0", func(q *query) { q.dec.Attempt = 0 }, ErrGate},
		{"attempt 3", func(q *query) { q.dec.Attempt = 3 }, ErrGate},
		{"empty list", func(q *query) { q.dec.Ciphertexts = nil }, ErrTooMany},
		{"list of 65,536", func(q *query) {
			q.dec.Ciphertexts = make([]Digest, MaxSummands+1)
			for i := range q.dec.Ciphertexts {
				q.dec.Ciphertexts[i] = Digest{byte(i), byte(i >> 8), byte(i >> 16)}
			}
		}, ErrTooMany},
		{"a ciphertext twice", func(q *query) { q.list(t, a, a) }, ErrDecrypted},
		{"coordinator swaps the querier key", func(q *query) { q.key = other.key }, ErrDigest},
		{"coordinator drops a provider from the sum", func(q *query) {
			listed := q.dec.Ciphertexts
			q.list(t, a)
			q.dec.Ciphertexts, q.cts = listed, [][]byte{a, b}
		}, ErrDigest},
		{"coordinator drops a provider from the list", func(q *query) {
			c0, c1 := q.dec.C0, q.dec.C1
			q.list(t, a)
			q.dec.C0, q.dec.C1 = c0, c1
		}, ErrDigest},
		{"another ciphertext than listed", func(q *query) { q.cts = [][]byte{b, a} }, ErrDigest},
		{"altered ciphertext", func(q *query) { q.cts = [][]byte{a, flip(b, 1000)} }, ErrDigest},
		{"ciphertext missing", func(q *query) { q.cts = q.cts[:1] }, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := g.net.ask(t, "q", 4, []int{1, 2}, a, b)
			tt.change(q)
			if tt.want != nil {
				g.wantRefused(t, q, tt.want)
			} else if s, err := q.share(t, g.decryptor); err == nil {
				t.Errorf("Share = %v, want an error", s)
			}
		})
	}
	// A listed ciphertext that is not one: the digest is right, the bytes are not.
	q := g.net.ask(t, "q", 4, []int{1, 2}, a, b)
	bad := bytes.Clone(b)
	for i := range 16 {
		bad[headerSize+i] = 0xff // a residue of 2^53-1
	}
	q.cts = [][]byte{a, bad}
	q.dec.Ciphertexts = []Digest{DigestOf(a), DigestOf(bad)}
	g.wantRefused(t, q, ErrEncoding)
}

func flip(b []byte, i int) []byte {
	b = bytes.Clone(b)
	b[i%len(b)] ^= 1
	return b
}

// TestCiphertextIsDecryptedOnce: differencing. The same ciphertext in a second
// query would reveal the difference of two sums.
func TestCiphertextIsDecryptedOnce(t *testing.T) {
	g := newGatedServer(t)
	a, b, c := g.net.encrypt(t, 1), g.net.encrypt(t, 2), g.net.encrypt(t, 3)
	g.net.ask(t, "first", 4, []int{1, 2}, a, b).opened(t, g.decryptor)
	g.wantRefused(t, g.net.ask(t, "second", 4, []int{1, 2}, a), ErrDecrypted)
	g.wantRefused(t, g.net.ask(t, "second", 4, []int{1, 2}, c, b), ErrDecrypted)
	if _, err := g.net.ask(t, "second", 4, []int{1, 2}, c).share(t, g.decryptor); err != nil {
		t.Errorf("a fresh ciphertext: %v", err)
	}
}

func TestReissue(t *testing.T) {
	g := newGatedServer(t)
	q := g.net.ask(t, "q", 4, []int{1, 2}, g.net.encrypt(t, 5))
	q.opened(t, g.decryptor)
	again := *q
	again.dec.Attempt = LastAttempt
	g.wantRefused(t, &again, ErrDecrypted) // the same active set

	other := *q
	other.dec.Active = []int{1, 3}
	g.wantRefused(t, &other, ErrDecrypted) // the same attempt

	changed := *q
	changed.dec.Attempt, changed.dec.Active, changed.dec.K = LastAttempt, []int{1, 3}, 5
	changed.list(t, q.cts...)
	g.wantRefused(t, &changed, ErrDecrypted) // another K

	again.dec.Active = []int{1, 3}
	s1 := again.opened(t, g.decryptor)
	if n, _ := g.log.Decryptions(1); n != 2 {
		t.Errorf("openings after a re-issue = %d, want 2", n)
	}
	s3 := again.opened(t, newDecryptor(t, g.net.keys[2], admitAll, new(MemoryLog)))
	again.wantOpen(t, []Share{*s3, *s1}, 5)

	back := *q
	back.dec.Active = []int{1, 3}
	g.wantRefused(t, &back, ErrDecrypted) // back to the first attempt
}

// TestShareIsStoredAndResent: the same share asked for 1,000 times is the same
// bytes, the counter does not move, and neither gate nor fetch is needed.
func TestShareIsStoredAndResent(t *testing.T) {
	g := newGatedServer(t)
	q := g.net.ask(t, "q", 4, []int{1, 2}, g.net.encrypt(t, 1))
	first := q.opened(t, g.decryptor)
	g.refuse = errNo
	for range 1000 {
		s, err := g.decryptor.Share(t.Context(), q.dec, q.public(t), fetch(nil))
		must.OK(t, err)
		if !bytes.Equal(s.Data, first.Data) || s.Digest != first.Digest || s.Context != first.Context || s.Server != 1 {
			t.Fatal("the share was made again")
		}
	}
	if n, _ := g.log.Decryptions(1); n != 1 || g.asked != 1 {
		t.Errorf("openings = %d, gate asked %d times, want 1 and 1", n, g.asked)
	}
	// A new process with the same log sends the same bytes, even after the
	// generation's key was destroyed.
	g.net.keys[0].Destroy()
	s, err := q.share(t, newDecryptor(t, g.net.keys[0], g.decryptor.gate, g.log))
	if err != nil || !bytes.Equal(s.Data, first.Data) {
		t.Errorf("after a restart: error %v, same bytes = %v", err, s != nil && bytes.Equal(s.Data, first.Data))
	}
}

func TestDecryptionsAreCounted(t *testing.T) {
	g := newGatedServer(t)
	for i := range MaxDecryptions {
		q := g.net.ask(t, string(rune('a'+i)), 1, []int{1, 2}, g.net.encrypt(t, 1))
		if _, err := q.share(t, g.decryptor); err != nil {
			t.Fatalf("opening %d: %v", i+1, err)
		}
	}
	g.wantRefused(t, g.net.ask(t, "257th", 1, []int{1, 2}, g.net.encrypt(t, 1)), ErrExhausted)
	if n, _ := g.log.Decryptions(1); n != MaxDecryptions {
		t.Errorf("openings = %d, want %d", n, MaxDecryptions)
	}
}

// brokenLog fails one of its methods.
type brokenLog struct {
	MemoryLog
	fail string
}

var errDisk = errors.New("disk full")

func (l *brokenLog) err(method string) error {
	if l.fail == method {
		return errDisk
	}
	return nil
}

func (l *brokenLog) Share(d Digest) (share, proof []byte, found bool, err error) {
	share, proof, found, err = l.MemoryLog.Share(d)
	return share, proof, found, errors.Join(err, l.err("Share"))
}

func (l *brokenLog) Last(d Digest) (Decrypted, bool, error) {
	last, ok, err := l.MemoryLog.Last(d)
	return last, ok, errors.Join(err, l.err("Last"))
}

func (l *brokenLog) Decryptions(e uint64) (int, error) {
	n, err := l.MemoryLog.Decryptions(e)
	return n, errors.Join(err, l.err("Decryptions"))
}

func (l *brokenLog) Store(r ShareRecord) error {
	if err := l.err("Store"); err != nil {
		return err
	}
	return l.MemoryLog.Store(r)
}

// TestNoShareWithoutTheLog checks that a share is not released unless the log has stored it.
func TestNoShareWithoutTheLog(t *testing.T) {
	net := newNetwork(t, tiny(t, 16), 1, 3, 2)
	q := net.ask(t, "q", 4, []int{1, 2}, net.encrypt(t, 1))
	for _, method := range []string{"Share", "Last", "Decryptions", "Store"} {
		p := newDecryptor(t, net.keys[0], admitAll, &brokenLog{fail: method})
		if s, err := q.share(t, p); !errors.Is(err, errDisk) || s != nil {
			t.Errorf("log without %s: Share = %v, %v, want %v", method, s, err, errDisk)
		}
	}
}

// TestGateJudgesACopy checks that the share is made for the input that the gate approved, even if the
// caller changes its slices meanwhile.
func TestGateJudgesACopy(t *testing.T) {
	net := newNetwork(t, tiny(t, 16), 1, 3, 2)
	a, b := net.encrypt(t, 1), net.encrypt(t, 2)
	q := net.ask(t, "q", 4, []int{1, 2}, a, b)
	want := slices.Clone(q.dec.Ciphertexts)
	var seen []Digest
	p := newDecryptor(t, net.keys[0], gateFunc(func(dec Decryption, _ Digest) error {
		seen = slices.Clone(dec.Ciphertexts)
		q.dec.Ciphertexts[0], dec.Ciphertexts[1] = Digest{}, Digest{}
		return nil
	}), new(MemoryLog))
	q.opened(t, p)
	if !slices.Equal(seen, want) {
		t.Error("the gate saw another list")
	}
}

func TestClosedDecryptorMakesNoShare(t *testing.T) {
	g := newGatedServer(t)
	g.decryptor.Close()
	g.decryptor.Close()
	g.wantRefused(t, g.net.ask(t, "q", 4, []int{1, 2}, g.net.encrypt(t, 1)), ErrClosed)
}

// TestConcurrentShares: many callers ask for few decryptions; each decryption
// gets one share, and a ciphertext that two decryptions want goes to one of
// them.
func TestConcurrentShares(t *testing.T) {
	net := newNetwork(t, tiny(t, 16), 1, 3, 2)
	log := new(MemoryLog)
	p := newDecryptor(t, net.keys[0], admitAll, log)
	common := net.encrypt(t, 1)
	var queries []*query
	for _, id := range []string{"a", "b", "c"} {
		queries = append(queries, net.ask(t, id, 4, []int{1, 2}, net.encrypt(t, 1)))
	}
	contested := []*query{
		net.ask(t, "x", 4, []int{1, 2}, common),
		net.ask(t, "y", 4, []int{1, 2}, common, net.encrypt(t, 2)),
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	digests := map[Digest]map[Digest]bool{} // octx -> share digests
	for _, q := range slices.Concat(queries, contested) {
		to := q.public(t)
		for range 4 {
			wg.Go(func() {
				s, err := p.Share(context.Background(), q.dec, to, fetch(q.cts))
				if err != nil {
					if !errors.Is(err, ErrDecrypted) {
						t.Error(err)
					}
					return
				}
				mu.Lock()
				defer mu.Unlock()
				if digests[s.Context] == nil {
					digests[s.Context] = map[Digest]bool{}
				}
				digests[s.Context][s.Digest] = true
			})
		}
	}
	wg.Wait()
	if len(digests) != 4 {
		t.Errorf("%d openings have a share, want 4: three of their own and one of two contested", len(digests))
	}
	for octx, d := range digests {
		if len(d) != 1 {
			t.Errorf("opening %x has %d different shares, want 1", octx[:4], len(d))
		}
	}
	if n, _ := log.Decryptions(1); n != 4 {
		t.Errorf("openings = %d, want 4", n)
	}
}
