package he

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

const (
	// FirstAttempt is the attempt of the first decryption of a query.
	FirstAttempt = 1
	// LastAttempt is the one re-issue that the ledger may order, with another
	// active set, if a server of the first one is unresponsive.
	LastAttempt = 2
)

// Decryption describes one threshold decryption: everything that the ledger fixes
// before any share is made. Servers compute the same context for equal
// Decryptions.
type Decryption struct {
	Generation  uint64
	Query       Digest   // query id
	Attempt     uint32   // FirstAttempt or LastAttempt
	K           int      // coefficients to decrypt
	Ciphertexts []Digest // of the accepted ciphertexts, ledger order, no repeats
	C0, C1      Digest   // hashes of the sum, as in the AGGREGATE record
	QuerierKey  Digest   // of the key inside the signed query
	Active      []int    // active servers, ascending, exactly t
}

// checkDecryption refuses decryptions that could not be made by a correct state machine.
func (c *Context) checkDecryption(com Committee, dec *Decryption) error {
	if err := com.CheckActive(dec.Active); err != nil {
		return err
	}
	if err := c.checkK(dec.K); err != nil {
		return err
	}
	if dec.Attempt < FirstAttempt || dec.Attempt > LastAttempt {
		return fmt.Errorf("attempt %d, want %d or %d: %w", dec.Attempt, FirstAttempt, LastAttempt, ErrGate)
	}
	if n := len(dec.Ciphertexts); n == 0 || n > MaxSummands {
		return fmt.Errorf("list of %d ciphertexts: %w", n, ErrTooMany)
	}
	seen := make(map[Digest]bool, len(dec.Ciphertexts))
	for i, d := range dec.Ciphertexts {
		if seen[d] {
			return fmt.Errorf("ciphertext %d (%x) stands twice in the list: %w", i, d[:8], ErrDecrypted)
		}
		seen[d] = true
	}
	return nil
}

// DecryptionContext returns octx, the hash that binds a share, its proof and its
// record to one decryption. It does not validate dec.
func (c *Context) DecryptionContext(dec Decryption) Digest {
	active := make([]byte, len(dec.Active))
	for i, j := range dec.Active {
		active[i] = byte(j)
	}
	agg := hashFields("statnet/v1/agg", c.params.ID[:], be64(dec.Generation), dec.Query[:], beInt(dec.K), dec.C0[:], dec.C1[:])
	list := listDigest(dec.Ciphertexts)
	return hashFields("statnet/v1/open", c.params.ID[:], be64(dec.Generation), dec.Query[:], be64(uint64(dec.Attempt)),
		beInt(dec.K), list[:], agg[:], dec.QuerierKey[:], active)
}

func listDigest(ds []Digest) (sum Digest) {
	h := sha256.New()
	for i := range ds {
		h.Write(ds[i][:])
	}
	h.Sum(sum[:0])
	return sum
}

// subject returns what a re-issue has in common with the decryption before it:
// the context without attempt and active set.
func (c *Context) subject(dec Decryption) Digest {
	dec.Attempt, dec.Active = 0, nil
	return c.DecryptionContext(dec)
}

func (dec Decryption) clone() Decryption {
	dec.Ciphertexts = slices.Clone(dec.Ciphertexts)
	dec.Active = slices.Clone(dec.Active)
	return dec
}
