package he

import (
	"bytes"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"

	"statnet/test/must"
)

// TestPoolEntryIsUsedOnce: reuse would reveal Delta·(m - m'). All c1 differ, and
// so do the witnesses.
func TestPoolEntryIsUsedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, tiny(t, 16), 1, 1, 1)
		for _, size := range []int{0, 1, 4} {
			e := encryptor(t, net.pk, size)
			seen := map[string]bool{}
			for i := range 50 {
				if i%2 == 0 {
					synctest.Wait() // the pool is full: the next comes from it
				}
				ct, w := encrypted(t, e, 1)
				c1 := string(appendPoly(nil, ct.c1, 16))
				if seen[c1] {
					t.Fatalf("pool of %d: an encryption of zero was used twice", size)
				}
				seen[c1] = true
				if w.M[0] != 1 || len(w.M) != 1 || len(w.U) != 16 {
					t.Fatalf("pool of %d: witness %v of %d values", size, w.M, len(w.U))
				}
			}
			e.Close()
			if _, _, err := e.Encrypt([]uint16{1}); !errors.Is(err, ErrClosed) {
				t.Errorf("pool of %d after Close: error %v, want %v", size, err, ErrClosed)
			}
		}
	})
}

// TestPoolIsFilledAndCleared counts the randomness that is drawn: a full pool
// draws for its entries and no more, and taking one draws for one.
func TestPoolIsFilledAndCleared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := tiny(t, 16)
		net := newNetwork(t, c, 1, 1, 1)
		count := &countingReader{r: katReader("pool")}
		c.rand = count
		e := encryptor(t, net.pk, DefaultPool)
		const one = ternaryChunk + 2*6*16
		synctest.Wait()
		if got := count.load(); got != DefaultPool*one {
			t.Errorf("full pool drew %d bytes, want %d for %d entries", got, DefaultPool*one, DefaultPool)
		}
		encrypted(t, e, 1)
		synctest.Wait()
		if got := count.load(); got != (DefaultPool+1)*one {
			t.Errorf("after one was taken: %d bytes, want %d", got, (DefaultPool+1)*one)
		}
		e.Close()

		still := &Encryptor{ctx: c, pk: net.pk, pool: make(chan *zero, 1), done: make(chan struct{})}
		z, err := still.encryptZero()
		must.OK(t, err)
		still.pool <- z
		still.Close()
		if !z.t.c0.equal(c.newPoly()) || !zero8(z.w.U) {
			t.Error("Close leaves an encryption of zero in memory")
		}
	})
}

type countingReader struct {
	mu sync.Mutex
	r  io.Reader
	n  int
}

func (r *countingReader) Read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.n += len(p)
	return r.r.Read(p)
}

func (r *countingReader) load() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.n
}

// TestRefillEndsWithoutRandomness: the goroutine gives up, Encrypt reports it.
func TestRefillEndsWithoutRandomness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := tiny(t, 16)
		net := newNetwork(t, c, 1, 1, 1)
		c.rand = bytes.NewReader(nil)
		e := encryptor(t, net.pk, 2)
		synctest.Wait()
		if _, _, err := e.Encrypt([]uint16{1}); err == nil {
			t.Error("Encrypt without randomness succeeded")
		}
	})
}

// TestConcurrentUse drives one Context, one Encryptor with its pool and many
// parsers and keys from many goroutines; the race detector watches.
func TestConcurrentUse(t *testing.T) {
	c := tiny(t, 64)
	net := newNetwork(t, c, 1, 3, 2)
	e := encryptor(t, net.pk, DefaultPool)
	s := net.secret(t)
	var wg sync.WaitGroup
	for g := range 8 {
		wg.Go(func() {
			for i := range 20 {
				m := []uint16{uint16(g), uint16(i)}
				ct, w, err := e.Encrypt(m)
				if err != nil {
					t.Error(err)
					return
				}
				w.Destroy()
				back, err := c.ParseCiphertext(1, ct.Bytes())
				if err != nil {
					t.Error(err)
					return
				}
				got := c.decode(c.phase(back.c0, back.c1, s), 2)
				if got[0] != uint32(m[0]) || got[1] != uint32(m[1]) {
					t.Errorf("decrypted %v, want %v", got, m)
				}
				if _, err := c.NewQuerierKey(1); err != nil {
					t.Error(err)
				}
			}
		})
	}
	// Closing while others encrypt gives ErrClosed or a ciphertext, no crash.
	closing := encryptor(t, net.pk, 2)
	for range 4 {
		wg.Go(func() {
			for {
				if _, _, err := closing.Encrypt([]uint16{1}); err != nil {
					if !errors.Is(err, ErrClosed) {
						t.Error(err)
					}
					return
				}
			}
		})
	}
	wg.Go(closing.Close)
	wg.Wait()
}

// TestAddEncoded checks that AddEncoded gives the same sum as ParseCiphertext and Add, even if inputs
// are rejected in between.
func TestAddEncoded(t *testing.T) {
	c := tiny(t, 16)
	one, two := newNetwork(t, c, 1, 1, 1), newNetwork(t, c, 2, 1, 1)
	got, _ := c.NewSum(1, 16)
	want, _ := c.NewSum(1, 16)
	for range 3 {
		good := one.encrypt(t, 1)
		large := bytes.Clone(one.encrypt(t, 1)) // read up to its last residues
		copy(large[len(large)-14:], bytes.Repeat([]byte{0xff}, 14))
		for refused, why := range map[string]error{string(large): ErrEncoding, string(two.encrypt(t, 1)): ErrGeneration} {
			if err := got.AddEncoded([]byte(refused)); !errors.Is(err, why) {
				t.Errorf("AddEncoded = %v, want %v", err, why)
			}
		}
		ct, err := c.ParseCiphertext(1, good)
		must.OK(t, errors.Join(err, want.Add(ct), got.AddEncoded(good)))
	}
	g0, g1 := got.Hashes()
	if w0, w1 := want.Hashes(); g0 != w0 || g1 != w1 || got.Count() != 3 {
		t.Errorf("got %x %x of %d, want %x %x of 3", g0[:4], g1[:4], got.Count(), w0[:4], w1[:4])
	}
}
