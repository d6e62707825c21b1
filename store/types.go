package store

import (
	"errors"
	"fmt"

	"statnet/ecg"
	"statnet/ecg/strip"
)

// Errors that callers branch on.
var (
	ErrDamaged   = errors.New("store is damaged")
	ErrFormat    = errors.New("store has another format version")
	ErrCluster   = errors.New("store belongs to another cluster")
	ErrPatient   = errors.New("no such patient in the store")
	ErrNotClosed = errors.New("window ends after the last closed epoch")
	ErrBatch     = errors.New("batch is not valid")
	ErrConflict  = errors.New("a different answer is already stored for this query")
	ErrBudget    = errors.New("patient's budget is spent")
	ErrFull      = errors.New("store is full")
)

// wrap prefixes err with the operation that failed. It returns nil if err is nil.
func wrap(err error, op string, args ...any) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf(op+": %w", append(args, err)...)
}

// Unreadable is an [ErrDamaged] that affects only one patient's rows. Its text names no patient.
type Unreadable struct {
	Patient string
	Err     error
}

// Error implements error.
func (u *Unreadable) Error() string { return u.Err.Error() }

// Unwrap returns the underlying error.
func (u *Unreadable) Unwrap() error { return u.Err }

// IsUnreadable reports whether err is an [Unreadable].
func IsUnreadable(err error) bool { return errors.As(err, new(*Unreadable)) }

// Options configure [Open]. The zero value suits tests.
type Options struct {
	Cluster string // ledger origin: a new store is bound to it and an existing one must match; "" skips the check
	MaxSize int64  // size limit in bytes; by default none on 64-bit systems and 1 GiB on 32-bit ones
}

// Segment is a stretch of time in which the signal was observed without a gap,
// Unix microseconds, half open. It may be reported again with a later To while
// it grows; overlaps are counted once.
type Segment struct{ From, To int64 }

// Gap is a stretch without signal, Unix microseconds, half open.
type Gap struct {
	From, To int64
	Cause    string // short and fixed, e.g. "radio", "no_signal"; never patient data; at most 64 bytes
}

// PatientBatch is what one source delivered about one patient since its last
// batch. All of it is stored in one transaction, so that a source that resumes
// from State neither repeats nor loses a beat.
type PatientBatch struct {
	Beats    []ecg.Beat
	Segments []Segment
	Gaps     []Gap
	Traces   []strip.Trace // of epochs that the source has passed
	State    []byte        // the source's own state, opaque, at most 1 MiB; nil keeps the old one

	// Until is the source's watermark, Unix microseconds: nothing before it will
	// follow. Append closes the epochs that end at or before it. 0 closes none.
	Until int64

	// DiscardFrom, if not 0, is the time in Unix microseconds from which the rows of open epochs are
	// deleted before the batch is stored: an interrupted import begins again. Closed epochs stay.
	DiscardFrom int64
}

// Batch maps patients to what was delivered.
type Batch map[string]PatientBatch

// Report counts the outcomes of [Store.Append] for the beats of a batch.
type Report struct {
	Stored    int // new rows
	Duplicate int // a row with the same time was there; it was kept
	Late      int // in a closed epoch: refused

	Unreadable []string // patients who were skipped because their rows are damaged
}

// Part is one encrypted vector of an answer.
type Part struct {
	Ciphertext []byte   `cbor:"Ciphertext"`
	Digest     [32]byte `cbor:"Digest"`
	Proof      []byte   `cbor:"Proof,omitempty"` // proves that the ciphertext holds the committed sums; empty without proofs
}

// Spending is what an answer costs one patient's privacy budget of one day.
type Spending struct {
	Patient string `cbor:"Patient"`
	Day     int64  `cbor:"Day,omitempty"` // UTC days since 1970
	Units   uint64 `cbor:"Units"`
	Limit   uint64 `cbor:"Limit"` // the patient's allowance of that day; 0 = no limit
}

// Answer is a gateway's answer to a query, exactly as it was first created.
type Answer struct {
	Parts []Part     `cbor:"Parts"`
	Leaf  []byte     `cbor:"Leaf"` // the sealed ANSWER record
	Spent []Spending `cbor:"Spent"`
}
