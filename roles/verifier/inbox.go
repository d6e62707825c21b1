package verifier

import (
	"context"
	"sync"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
)

// inbox is what was handed in for one question: ANSWERs with their ciphertexts, KEYSWITCHes
// with their shares, VERDICTs of who objects to an answer.
//
//	HandIn ─▶ judge ─▶ store ─▶ take note ─▶ acknowledged
type inbox struct {
	v     *Verifier
	q     *fsm.Query // as it was when its time began; read only
	start time.Time  // of its timeout; see startOf

	signing sync.Mutex    // held while this verifier objects to an answer; taken before mu
	unread  []record.Hash // shares of an earlier run, to be judged again; its tallier owns it

	planning sync.Mutex
	planned  *planCheck // see asPlanned; guarded by planning

	mu      sync.Mutex
	changed chan struct{} // closed and replaced when something came in
	last    time.Time     // when something came last

	replies map[string][]*reply               // by gateway: what it has signed, one if it is honest
	against map[record.Hash]map[string][]byte // by id of an ANSWER: VERDICTs of those who object, by verifier
	seen    []time.Time                       // when this verifier saw each TALLY
	shares  []share
	ready   map[string]time.Time // servers that can open: when they last said so
}

// reply is a signed ANSWER, judged.
type reply struct {
	id     record.Hash
	leaf   []byte
	record *record.Answer
	code   record.Code // CodeValid, what is wrong with it, or CodeUnavailable: it could not be checked here
	text   string      // of code
	early  bool        // acknowledged while gateways had time to answer: no list may leave it out without a reason
}

// refusal tells a gateway what is wrong with its answer; nil for nothing.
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

// maxSigned is how many ANSWERs of one gateway are kept: two show what it is.
const maxSigned = 2

// answer takes a gateway's ANSWER. The error is a refusal if the gateway is to blame, else it
// may come again. An invalid one is stored, too: others want to see for themselves.
func (b *inbox) answer(ctx context.Context, item answers.Item) error {
	gateway, rec, err := b.q.ReadAnswer(item.Leaf)
	if err != nil {
		return err
	}
	r := &reply{id: item.ID(), leaf: item.Leaf, record: rec}
	b.mu.Lock()
	old, signed := b.find(gateway, r.id), len(b.replies[gateway])
	b.mu.Unlock()
	if old != nil && b.v.Answers.Has(b.q.ID, r.id) {
		return old.refusal()
	}
	if old == nil && signed == maxSigned {
		return errTwo
	}
	// Who hands it in may go away: that says nothing about the answer.
	unknown := b.judge(context.WithoutCancel(ctx), gateway, r, item)
	if unknown != nil {
		if _, refused := fsm.AsRefusal(unknown); refused || !b.passed(blindFrom) {
			return unknown
		}
		r.code, r.text = record.CodeUnavailable, unknown.Error()
	}
	if r.code != record.CodeValid {
		if err := b.object(gateway, r.id, r.code); err != nil {
			return err
		}
	}
	if unknown == nil {
		if err := b.v.Answers.Add(b.q.ID, item); err != nil {
			return err
		}
	}
	if err := b.keep(gateway, r); err != nil {
		return err
	}
	if unknown != nil {
		return unknown
	}
	return r.refusal()
}

var errTwo = refusal(fsm.Conflict, "another ANSWER of the gateway is here")

// find is a judged ANSWER, or nil. b.mu is held.
func (b *inbox) find(gateway string, id record.Hash) *reply {
	for _, r := range b.replies[gateway] {
		if r.id == id {
			return r
		}
	}
	return nil
}

// keep takes note of a judged answer. The error refuses a gateway that has signed two.
func (b *inbox) keep(gateway string, r *reply) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	old, own := b.find(gateway, r.id), b.replies[gateway]
	switch {
	case old == nil && len(own) == maxSigned:
		return errTwo
	case old == nil:
		r.early = !b.passed(answersEnd)
		own = append(own, r)
		b.replies[gateway] = own
		b.wake()
	case old.code == record.CodeUnavailable && r.code != old.code:
		*old = *r
		b.wake()
	}
	if len(own) > 1 {
		b.v.accuseOfTwo(own[0].leaf, own[1].leaf)
		return errTwo
	}
	return nil
}

// wake lets those go on who wait for something new. It must be new: verifiers give the first
// one a head start from the last one on. b.mu is held.
func (b *inbox) wake() {
	b.last = b.v.Now()
	close(b.changed)
	b.changed = make(chan struct{})
}

// news is closed when something comes in.
func (b *inbox) news() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}

// complete reports whether every asked gateway has replied here, and since when.
func (b *inbox) complete() (since time.Time, all bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.last, len(b.replies) == len(b.q.Asked)
}
