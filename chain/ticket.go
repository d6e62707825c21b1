package chain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

const (
	ticketVersion = 1
	// MaxTicket bounds a ticket in bytes.
	MaxTicket = 16 << 10
	// maxTicketProof bounds its inclusion proof; 2^40 leaves need 40 hashes.
	maxTicketProof = 64
	// MaxClockSkew is how far this machine's clock may be from the cosigners'.
	MaxClockSkew = 10 * time.Minute
)

// Ticket proves that a query is registered. It holds the QUERY leaf, an
// inclusion proof and a quorum-cosigned checkpoint. Gateways and servers act on
// a query only with a valid ticket.
//
// A QUERY may be larger than a ticket. The ticket then omits it, and its reader
// takes the leaf from its own copy of the ledger. A gateway drops its link to a
// server that sends a larger ticket.
type Ticket struct {
	_       struct{} `cbor:",toarray"`
	Version uint64   // Marshal sets it
	Leaf    []byte   // QUERY; may be empty
	Index   uint64   // of the leaf
	Proof   []merkle.Hash
	Note    []byte // cosigned by a quorum; covers more than Index leaves
}

// Marshal encodes the ticket, without its leaf if that does not fit.
func (t Ticket) Marshal() ([]byte, error) {
	t.Version = ticketVersion
	if t.Proof == nil {
		t.Proof = []merkle.Hash{} // the canonical encoding of an empty proof
	}
	data, err := record.EncodeStrict(t)
	if err != nil {
		return nil, fmt.Errorf("encode ticket: %w", err)
	}
	if len(data) > MaxTicket && len(t.Leaf) > 0 {
		t.Leaf = nil
		return t.Marshal()
	}
	if len(data) > MaxTicket {
		return nil, fmt.Errorf("encode ticket: %d bytes, at most %d", len(data), MaxTicket)
	}
	return data, nil
}

// Ticket returns the encoded [Ticket] of a query in this copy of the ledger:
// query step Q3. It returns [ErrNotCosigned] until a checkpoint covers the QUERY.
func (f *Follower) Ticket(queryID record.Hash) ([]byte, error) {
	return TicketOf(&f.replica, queryID)
}

// TicketOf implements [Follower.Ticket] for any replica of the ledger.
func TicketOf(r *ledger.Replica, queryID record.Hash) ([]byte, error) {
	r.RLock()
	q, ok := r.State.Query(queryID)
	newest := r.Newest
	r.RUnlock()
	if !ok {
		return nil, fmt.Errorf("ticket of query %x: %w", queryID[:8], ErrNotFound)
	}
	if q.Leaf >= newest.Size {
		return nil, fmt.Errorf("ticket of query %x at leaf %d, checkpoint %d: %w", queryID[:8], q.Leaf, newest.Size, ErrNotCosigned)
	}
	leaf, err := r.Leaf(q.Leaf)
	if err != nil {
		return nil, fmt.Errorf("ticket of query %x: %w", queryID[:8], err)
	}
	proof, err := merkle.ProveInclusion(q.Leaf, newest.Size, r.Ledger)
	if err != nil {
		return nil, fmt.Errorf("ticket of query %x: %w", queryID[:8], err)
	}
	return Ticket{Leaf: leaf, Index: q.Leaf, Proof: proof, Note: newest.Note}.Marshal()
}

// ParseTicket decodes what [Ticket.Marshal] writes. It checks the encoding
// only.
func ParseTicket(data []byte) (Ticket, error) {
	var t Ticket
	if len(data) > MaxTicket {
		return t, fmt.Errorf("%w: %d bytes, at most %d", ErrTicket, len(data), MaxTicket)
	}
	if err := record.DecodeStrict(data, &t); err != nil {
		return t, fmt.Errorf("%w: %w", ErrTicket, err)
	}
	if t.Version != ticketVersion || len(t.Proof) > maxTicketProof {
		return t, fmt.Errorf("%w: version %d, %d proof hashes", ErrTicket, t.Version, len(t.Proof))
	}
	if again, err := t.Marshal(); err != nil || !bytes.Equal(again, data) {
		return t, fmt.Errorf("%w: non-canonical encoding", ErrTicket)
	}
	return t, nil
}

// CheckTicket returns the QUERY that a ticket proves, and its leaf index. It
// checks that:
//   - a quorum cosigned a checkpoint that includes the leaf and is consistent
//     with this copy;
//   - an enrolled querier signed the QUERY;
//   - now is before the query's NotAfter plus its timeout, and within
//     [MaxClockSkew] of the cosigners' median time.
//
// If this copy already holds the leaf, its own checkpoint serves as the proof.
// If it lags, CheckTicket waits for it until ctx ends. Every refusal wraps
// [ErrTicket], and a contradiction also wraps a [*ForkError].
//
// It does not check that the policy allows the query; [fsm.State.Authorise] does.
func (f *Follower) CheckTicket(ctx context.Context, ticket []byte, now time.Time) (*record.Query, uint64, error) {
	t, err := ParseTicket(ticket)
	if err != nil {
		return nil, 0, err
	}
	if q, err := f.queryInCopy(t, now); err == nil {
		return q, t.Index, nil
	}
	// The rosters up to the note's size determine its quorum, so its signatures are verified after the wait.
	cp, err := note.ParseUnverified(t.Note)
	if err == nil && cp.Origin != ledger.NoteOrigin(t.Note, f.replica.Origin) {
		err = fmt.Errorf("note of %q: %w", cp.Origin, note.ErrOrigin)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrTicket, err)
	}
	if err := f.replica.Await(ctx, func() bool { return f.replica.Tree.Size() >= cp.Size }); err != nil {
		return nil, 0, fmt.Errorf("check ticket: follow the ledger to %d leaves: %w", cp.Size, err)
	}
	if q, err := f.queryInCopy(t, now); err == nil {
		return q, t.Index, nil
	}
	if len(t.Leaf) == 0 {
		if t.Leaf, err = f.Leaf(t.Index); err != nil {
			return nil, 0, fmt.Errorf("%w: %w", ErrTicket, err)
		}
	}
	q, s, err := f.openTicket(t, now)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrTicket, err)
	}
	if err = f.checkConsistent(s); errors.Is(err, ErrFork) {
		err = f.reportFork(fmt.Errorf("%w: %w", ErrTicket, err))
	}
	return q, t.Index, err
}

// queryInCopy returns the ticket's query if this copy holds the same leaf under
// its own checkpoint. The ticket's note and proof are then not needed.
func (f *Follower) queryInCopy(t Ticket, now time.Time) (*record.Query, error) {
	leaf, err := f.Leaf(t.Index)
	if err != nil {
		return nil, err
	}
	f.replica.RLock()
	defer f.replica.RUnlock()
	if f.replica.Newest.Size <= t.Index {
		return nil, ErrTicket
	}
	if len(t.Leaf) > 0 && !bytes.Equal(leaf, t.Leaf) {
		return nil, ErrTicket
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	// This copy's state machine has verified the signature and the role, but the key may have left the roster since.
	q, isQuery := e.Payload.(*record.Query)
	if key, enrolled := f.replica.State.RecordKey(e.Signer); !isQuery || !enrolled || record.KeyID(key[:]) != e.Kid {
		return nil, ErrTicket
	}
	return q, checkTimes(q, f.replica.Newest, now)
}

// openTicket verifies a ticket against the rosters of this copy, which must
// have reached the size of the ticket's note.
func (f *Follower) openTicket(t Ticket, now time.Time) (*record.Query, note.Signed, error) {
	f.replica.RLock()
	defer f.replica.RUnlock()
	s, err := f.replica.VerifyNote(t.Note)
	if err != nil {
		return nil, s, err
	}
	if err := merkle.VerifyInclusion(t.Index, s.Size, s.Root, merkle.LeafHash(t.Leaf), t.Proof); err != nil {
		return nil, s, err
	}
	q, err := queryOf(f.replica.Origin, f.replica.State.RecordKey, t.Leaf)
	if err == nil {
		err = checkTimes(q, s, now)
	}
	return q, s, err
}

// queryOf decodes a QUERY and verifies that an enrolled querier signed it. The
// verifiers have checked this already, but the reader need not trust them for
// it.
func queryOf(origin string, keyOf func(path string) ([32]byte, bool), leaf []byte) (*record.Query, error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	q, ok := e.Payload.(*record.Query)
	if !ok {
		return nil, fmt.Errorf("leaf is %s, not QUERY", e.Type)
	}
	role, _, err := record.SplitPath(e.Signer)
	if err != nil || role != record.RoleQuerier {
		return nil, fmt.Errorf("QUERY signed by %s, want a querier", e.Signer)
	}
	pub, ok := keyOf(e.Signer)
	if !ok {
		return nil, fmt.Errorf("not enrolled: %s", e.Signer)
	}
	if err := e.Verify(origin, pub[:]); err != nil {
		return nil, err
	}
	return q, nil
}

// checkTimes checks the query's deadline and the cosigners' median time against
// the local clock.
func checkTimes(q *record.Query, s note.Signed, now time.Time) error {
	if end := time.UnixMilli(int64(q.NotAfter + q.TimeoutMS)); !now.Before(end) { // package record bounds both, so the sum cannot overflow
		return fmt.Errorf("expired: ended at %s", end.UTC().Format(time.RFC3339))
	}
	skew := now.Sub(time.Unix(int64(s.MedianTime()), 0))
	if skew > MaxClockSkew || skew < -MaxClockSkew {
		return fmt.Errorf("clock: the cosigners' median is %s away from this machine's, at most %s", skew, MaxClockSkew)
	}
	return nil
}
