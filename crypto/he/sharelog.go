package he

import (
	"fmt"
	"slices"
	"sync"
)

// ShareLog is a server's durable memory of the decryptions it took part in. It
// outlives the process: a server that forgets would make a second share with
// fresh noise, and two of those can be averaged.
//
// One Decryptor at a time may use a log; it calls from one goroutine at a time.
type ShareLog interface {
	// Share returns the share stored under a decryption context and its proof, if
	// there is one.
	Share(octx Digest) (share, proof []byte, found bool, err error)

	// Last returns the newest decryption that contained a ciphertext, if any.
	Last(ciphertext Digest) (last Decrypted, found bool, err error)

	// Decryptions returns how many records of a key generation were stored.
	Decryptions(generation uint64) (int, error)

	// Store keeps a record, in one transaction: share and proof under the context,
	// Decrypted for each ciphertext, and the count of its generation plus one. It
	// returns nil only when a power cut can no longer undo it (fsync), and
	// refuses a context that is already there.
	Store(r ShareRecord) error
}

// ShareRecord is what a ShareLog keeps of one decryption.
type ShareRecord struct {
	Generation  uint64
	Decrypted   Decrypted
	Ciphertexts []Digest
	Share       []byte // encoded share: the bytes to send, now and later
	Proof       []byte // of the share; empty where shares are not proven
}

// Decrypted says in which decryption a ciphertext was included.
type Decrypted struct {
	Context Digest `cbor:"Context"` // octx
	Subject Digest `cbor:"Subject"` // octx without attempt and active set
	Attempt uint32 `cbor:"Attempt"`
	Active  []int  `cbor:"Active"` // active servers, ascending, 1..16
}

// MemoryLog is a ShareLog that forgets when the process ends. It is for tests
// and demonstrations: a server that ran on it would decrypt anything again after a
// restart. The zero value is ready. Safe for concurrent use.
type MemoryLog struct {
	mu     sync.Mutex
	shares map[Digest][2][]byte // share and proof; guarded by mu
	last   map[Digest]Decrypted // guarded by mu
	count  map[uint64]int       // guarded by mu
}

// Share implements ShareLog.
func (l *MemoryLog) Share(octx Digest) (share, proof []byte, found bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b, ok := l.shares[octx]
	return slices.Clone(b[0]), slices.Clone(b[1]), ok, nil
}

// Last implements ShareLog.
func (l *MemoryLog) Last(ciphertext Digest) (Decrypted, bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last, ok := l.last[ciphertext]
	return last, ok, nil
}

// Decryptions implements ShareLog.
func (l *MemoryLog) Decryptions(generation uint64) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.count[generation], nil
}

// Store implements ShareLog.
func (l *MemoryLog) Store(r ShareRecord) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, ok := l.shares[r.Decrypted.Context]; ok {
		return fmt.Errorf("store share under %x: already there", r.Decrypted.Context[:8])
	}
	if l.shares == nil {
		l.shares = make(map[Digest][2][]byte)
		l.last = make(map[Digest]Decrypted)
		l.count = make(map[uint64]int)
	}
	l.shares[r.Decrypted.Context] = [2][]byte{slices.Clone(r.Share), slices.Clone(r.Proof)}
	for _, d := range r.Ciphertexts {
		l.last[d] = r.Decrypted
	}
	l.count[r.Generation]++
	return nil
}
