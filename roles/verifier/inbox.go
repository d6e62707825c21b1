package verifier

import (
	"context"
	"sync"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
)

// inbox holds the items submitted for one query: ANSWERs with their ciphertexts, KEYSWITCHes with
// their shares, and the VERDICTs of verifiers that object to an answer.
//
//	submit ─▶ validate ─▶ store on disk ─▶ add ─▶ record in memory ─▶ acknowledge
type inbox struct {
	v     *Verifier
	q     *fsm.Query // the query as it was when it started; read only
	start time.Time  // start of its timeout; see startOf

	signing         sync.Mutex    // held while this verifier objects to an answer; taken before mu
	uncheckedShares []record.Hash // shares stored before a restart, to be validated again; owned by the tallier

	running runningSum

	planning sync.Mutex
	planned  *planCheck // see checkPlan; guarded by planning

	mu      sync.Mutex
	changed chan struct{} // closed and replaced when an item arrives
	last    time.Time     // when the last item arrived

	replies    map[string][]*reply               // by gateway; an honest one signs only one
	against    map[record.Hash]map[string][]byte // signed VERDICTs, by ANSWER id and verifier
	tallyTimes []time.Time                       // when this verifier saw each TALLY
	shares     []share
	ready      map[string]time.Time // when each server last showed that it can decrypt
}

// reply is a signed ANSWER with this verifier's verdict on it.
type reply struct {
	id     record.Hash
	leaf   []byte
	record *record.Answer
	code   record.Code // CodeValid, the fault, or CodeUnavailable if it could not be checked here
	text   string      // explains code
	onTime bool        // acknowledged before the gateways' deadline, so no list may call it missing
}

// refusal returns the error that tells a gateway what is wrong with its answer, or nil.
func (r *reply) refusal() error {
	if r.code == record.CodeValid {
		return nil
	}
	return refusal(fsm.Malformed, r.text)
}

func newInbox(v *Verifier, q *fsm.Query) *inbox {
	return &inbox{v: v, q: q, start: v.startOf(q), changed: make(chan struct{}), replies: map[string][]*reply{},
		against: map[record.Hash]map[string][]byte{}, ready: map[string]time.Time{}}
}

// maxPerSigner is how many different ANSWERs of a gateway, or shares of a server for one TALLY, are
// retained. Two are enough to prove equivocation.
const maxPerSigner = 2

// receiveAnswer validates and stores a gateway's ANSWER. The error is an [fsm.Refusal] if the
// sender is at fault; after any other error it may try again. An invalid answer is stored too, so
// that other verifiers can confirm its exclusion.
func (b *inbox) receiveAnswer(ctx context.Context, e record.Envelope, item answers.Item) error {
	gateway, rec, err := b.q.ReadDecodedAnswer(e)
	if err != nil {
		return err
	}
	r := &reply{id: item.ID(), leaf: item.Leaf, record: rec}
	b.mu.Lock()
	old, signed := b.findReply(gateway, r.id), len(b.replies[gateway])
	b.mu.Unlock()
	if old != nil && b.v.Answers.Has(b.q.ID, r.id) {
		return old.refusal()
	}
	if old == nil && signed == maxPerSigner {
		return errEquivocation
	}
	// A sender that disconnects must not affect the verdict on the answer.
	unchecked := b.validateAnswer(context.WithoutCancel(ctx), gateway, r, item)
	if unchecked != nil {
		if _, refused := fsm.AsRefusal(unchecked); refused || !b.passed(uncheckedFrom) {
			return unchecked
		}
		r.code, r.text = record.CodeUnavailable, unchecked.Error()
	}
	if r.code != record.CodeValid {
		if err := b.signObjection(gateway, r.id, r.code); err != nil {
			return err
		}
	}
	if unchecked == nil {
		if err := b.v.Answers.Add(b.q.ID, item); err != nil {
			return err
		}
	}
	if r.code == record.CodeValid {
		if err := b.addToRunningSum(r.id, item.Blobs); err != nil {
			return err
		}
	}
	if err := b.recordReply(gateway, r); err != nil {
		return err
	}
	if unchecked != nil {
		return unchecked
	}
	return r.refusal()
}

var errEquivocation = refusal(fsm.Conflict, "the gateway has already submitted a different ANSWER")

// findReply returns the gateway's ANSWER with the given id, or nil. b.mu is held.
func (b *inbox) findReply(gateway string, id record.Hash) *reply {
	for _, r := range b.replies[gateway] {
		if r.id == id {
			return r
		}
	}
	return nil
}

// recordReply adds a validated answer to the inbox. If the gateway has signed two, it reports the
// equivocation and returns errEquivocation.
func (b *inbox) recordReply(gateway string, r *reply) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	old, own := b.findReply(gateway, r.id), b.replies[gateway]
	switch {
	case old == nil && len(own) == maxPerSigner:
		return errEquivocation
	case old == nil:
		r.onTime = !b.passed(answersEnd)
		own = append(own, r)
		b.replies[gateway] = own
		b.notifyChange()
	case old.code == record.CodeUnavailable && r.code != old.code:
		*old = *r
		b.notifyChange()
	}
	if len(own) > 1 {
		b.v.reportEquivocation(own[0].leaf, own[1].leaf)
		return errEquivocation
	}
	return nil
}

// notifyChange wakes the goroutines that wait for an item. It must not be called for a duplicate,
// because the verifiers' turns are counted from the last arrival. b.mu is held.
func (b *inbox) notifyChange() {
	b.last = b.v.Now()
	close(b.changed)
	b.changed = make(chan struct{})
}

// nextChange returns a channel that is closed when the next item arrives.
func (b *inbox) nextChange() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}

// progress returns when the last item arrived and whether every queried gateway has replied.
func (b *inbox) progress() (since time.Time, all bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.last, len(b.replies) == len(b.q.Asked)
}
