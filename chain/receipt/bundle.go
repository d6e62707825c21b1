// Package receipt writes and checks receipts: everything that shows, without a
// network and years later, that a number came from an allowed question,
// accepted answers and checked steps.
//
//	ledger ─Collect─▶ Receipt ─Check─▶ Report ─(the querier opens)─▶ Write ─▶ FILE
//	                                                        FILE ─Verify─▶ Report
//
// Check repeats the ledger's own rules (chain/fsm) over the records of the
// receipt, each of which must be included in a checkpoint that a quorum of the
// given policy signed. So a receipt is accepted for what it holds, never for
// where it came from.
//
// It does not see ciphertexts, shares or keys unless the receipt was written
// with them: Report.NotChecked says so, and Reverify adds and proves everything
// again. The keys inside a receipt prove no origin; the caller supplies the
// policy.
package receipt

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
)

// Receipt is what the archive holds.
type Receipt struct {
	Cluster   []byte   // cluster.yaml, whose digest is in GENESIS: roster and policy
	Policy    []byte   // tlog-policy text
	Note      []byte   // checkpoint with exactly the cosignatures that count
	Records   []Record // ascending by index
	Blobs     []Blob   // ascending by digest: the list of answers, and what Reverify needs, if anything
	Result    []byte   // result.json; empty before the querier has opened it
	Signature [64]byte // of the querier over all the above; see Sign
}

// Record is a leaf with its place in the ledger of Note.
type Record struct {
	_     struct{} `cbor:",toarray"`
	Index uint64
	Leaf  []byte
	Proof []record.Hash // inclusion, RFC 6962
}

// Blob is an object that records name by digest: a ciphertext, key, share or
// proof.
type Blob struct {
	Digest record.Hash // SHA-256 of Data
	Data   []byte
}

func byDigest(a, b Blob) int { return bytes.Compare(a.Digest[:], b.Digest[:]) }

// blobs are the receipt's by their digests.
func (r *Receipt) blobs() map[record.Hash][]byte {
	all := map[record.Hash][]byte{}
	for _, b := range r.Blobs {
		all[b.Digest] = b.Data
	}
	return all
}

// Failure is a check that did not pass. The caller shows it as "VERIFICATION
// FAILED: <check>: <item>" and no number.
type Failure struct {
	Check string // "signature", "inclusion", "CLOSE" …
	Item  string // what it failed on: "ANSWER by gateway/gw-2 (leaf 17)"
	Err   error  // why
}

// Error implements error.
func (f *Failure) Error() string {
	return fmt.Sprintf("%s: %s: %v", f.Check, f.Item, f.Err)
}

// Unwrap implements errors.Unwrap.
func (f *Failure) Unwrap() error { return f.Err }

func fail(check, item, format string, args ...any) error {
	return &Failure{Check: check, Item: item, Err: fmt.Errorf(format, args...)}
}

// AsFailure finds a Failure in err's tree.
func AsFailure(err error) (*Failure, bool) {
	var f *Failure
	ok := errors.As(err, &f)
	return f, ok
}

// Report is what a receipt that passed every check says.
type Report struct {
	Query      *fsm.Query // with answers, sum, shares, exclusions, outcome
	Key        *fsm.Key   // the collective key under which it was asked
	Checkpoint note.Signed
	FaultModel string // "byzantine f=1, not live"

	Lines      []string // one a check, in order
	Warnings   []string // passed, but worth a look: clocks apart, gateways that were not asked
	NotChecked []string // what this receipt cannot show

	Courses []stat.PatientCourse // of a course, if the receipt has its key: by patient

	HandedIn [][]byte // SHA-256 of the accepted ANSWERs, under which verifiers give them out with their blobs

	always  []Blob           // that every receipt of the question holds
	older   bool             // the question is of rules 1 to 4, see old.go
	logged  []record.Payload // what its answers open: SAMPLEs and BATCHes, in their order
	state   *fsm.State       // behind the last record
	cluster *config.Cluster
	asker   [32]byte // the querier's record key at the QUERY
	origin  string
}

// leaves lists the leaf indexes that a receipt of q needs, in no order: GENESIS,
// ROSTERs and POLICY, the key generation it names, the query's records, and the CUTs
// that moved it. What was committed to is not among them: see DESIGN.md of chain/fsm
// for what a reader knows without it.
func leaves(q *fsm.Query, key *fsm.Key) []uint64 {
	return slices.Concat([]uint64{0}, key.Leaves, q.Leaves, q.Cuts, q.Basis, q.Policies)
}

// lists follows the ledger's lists of verifiers through a receipt's records:
// GENESIS -> ROSTER, each approved by enough of the one before. It stops where a
// record is missing; replay then says so.
func (r *Receipt) lists(origin string) ([]fsm.Roster, error) {
	if len(r.Records) == 0 || r.Records[0].Index != 0 {
		return nil, fail("GENESIS", "leaf 0", "missing")
	}
	e, err := record.Decode(r.Records[0].Leaf)
	if err != nil {
		return nil, &Failure{Check: "record", Item: "leaf 0", Err: err}
	}
	g, ok := e.Payload.(*record.Genesis)
	if !ok || record.Origin(g.Name, r.Records[0].Leaf) != origin {
		return nil, fail("GENESIS", "leaf 0", "is not the first record of %s", origin)
	}
	out := fsm.FirstRoster(g)
	for _, rec := range r.Records[1:] {
		out = fsm.NextRosters(origin, out, rec.Index, rec.Leaf)
	}
	return out, nil
}

// verifyNote checks a note by the list of verifiers of its size.
func (r *Receipt) verifyNote(origin string, data []byte) (note.Signed, note.Policy, error) {
	cp, err := note.Unsigned(data)
	if err != nil {
		return note.Signed{}, note.Policy{}, err
	}
	lists, err := r.lists(origin)
	if err != nil {
		return note.Signed{}, note.Policy{}, err
	}
	p := fsm.PolicyAt(origin, lists, cp.Size)
	s, err := p.Verify(data)
	return s, p, err
}

// Collect gathers a receipt from a ledger that the caller follows. leaf returns
// a leaf, prove its inclusion proof in the ledger of size leaves, those of the checkpoint
// in signedNote. basis is the ledger's State.Basis: changes of verifiers after the
// query say who signed the note. replies is the list that the question's TALLY names, nil
// for an older one. Nothing is checked here: Check does.
func Collect(q *fsm.Query, key *fsm.Key, replies, cluster, signedNote []byte, policy note.Policy,
	leaf func(index uint64) ([]byte, error), prove func(index, size uint64) ([]record.Hash, error), basis ...uint64) (*Receipt, error) {
	cp, err := note.Unsigned(signedNote)
	if err != nil {
		return nil, &Failure{Check: "checkpoint", Item: "signatures", Err: err}
	}
	r := &Receipt{Cluster: cluster, Policy: policy.Text()}
	if replies != nil {
		r.Blobs = []Blob{{Digest: sha256.Sum256(replies), Data: replies}}
	}
	all := leaves(q, key)
	for _, i := range q.Leaves {
		l, err := leaf(i)
		if err != nil {
			return nil, fmt.Errorf("collect leaf %d: %w", i, err)
		}
		e, _ := record.Decode(l)
		all = append(all, opens(e.Payload)...)
	}
	for _, i := range basis {
		if i < cp.Size {
			all = append(all, i)
		}
	}
	slices.Sort(all)
	for _, i := range slices.Compact(all) {
		l, err := leaf(i)
		if err != nil {
			return nil, fmt.Errorf("collect leaf %d: %w", i, err)
		}
		p, err := prove(i, cp.Size)
		if err != nil {
			return nil, fmt.Errorf("collect proof of leaf %d: %w", i, err)
		}
		r.Records = append(r.Records, Record{Index: i, Leaf: l, Proof: p})
	}
	signed, _, err := r.verifyNote(policy.Origin, signedNote)
	if err != nil {
		return nil, &Failure{Check: "checkpoint", Item: "signatures", Err: err}
	}
	r.Note = signed.Note
	return r, nil
}
