package server

import (
	"bytes"
	"crypto/sha256"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// relist has a TALLY name another list.
func (q *query) relist(b *record.TallyBody, change func(all []record.Reply)) {
	all, err := record.DecodeReplies(q.Blobs[b.List])
	must.OK(q.ledger.T, err)
	change(all)
	list, err := record.EncodeReplies(all)
	must.OK(q.ledger.T, err)
	b.List = sha256.Sum256(list)
	q.Blobs[b.List] = list
}

// TestAQuorumOfLiarsGetsNoShare checks that a server validates everything that the verifiers have
// accepted before it makes a share.
func TestAQuorumOfLiarsGetsNoShare(t *testing.T) {
	type lie struct {
		name   string
		proofs bool // only these show it
		answer func(q *query, a, old *answer)
		tally  func(q *query, b *record.TallyBody)
		after  func(q *query, b *record.TallyBody) // when the TALLY is there
		want   string
	}
	lies := []lie{
		{name: "a malformed ciphertext", want: "answer of gateway/gw-2, which the verifiers accepted: part 0: ", answer: func(_ *query, a, _ *answer) {
			a.blobs[0] = bytes.Repeat([]byte{0xff}, len(a.blobs[0]))
			a.name()
		}},
		{name: "a ciphertext with a large error", proofs: true, want: "answer of gateway/gw-2, which the verifiers accepted: proof", answer: func(_ *query, a, _ *answer) {
			a.blobs[0] = bytes.Clone(a.blobs[0])
			a.blobs[0][len(a.blobs[0])-20] ^= 1
			a.name()
		}},
		{name: "a wrong proof", proofs: true, want: "answer of gateway/gw-2, which the verifiers accepted: proof", answer: func(_ *query, a, _ *answer) {
			a.blobs[1] = bytes.Repeat([]byte{1}, record.ProofSize)
			a.name()
		}},
		{name: "a ciphertext and proof of another query", proofs: true, want: "which the verifiers accepted: proof", answer: func(q *query, a, _ *answer) {
			a.blobs = q.ask(q.ledger.T).answers[1].blobs
			a.name()
		}},
		{name: "a ciphertext that was decrypted before", want: "ciphertext 1 ", answer: func(q *query, a, old *answer) {
			a.blobs[0] = old.blobs[0]
			a.name()
			if len(a.blobs) > 1 { // a gateway that knows the plaintext can make a new proof for it
				a.blobs[1] = answerProof(q.id, a.gateway, q.key.ID(), a.record.Parts[0].Ciphertext)
				a.name()
			}
		}},
		{name: "other bytes than the ANSWER names", want: "ciphertext has another digest", after: func(q *query, _ *record.TallyBody) {
			for id, item := range q.Items {
				item.Blobs = append([][]byte{q.answers[0].blobs[0]}, item.Blobs[1:]...)
				q.Items[id] = item
			}
		}},
		{name: "a list that the TALLY does not name", want: "is not the one that the ledger names", after: func(q *query, b *record.TallyBody) {
			named, other := b.List, *b
			q.relist(&other, leaveOut)
			q.Blobs[named] = q.Blobs[other.List]
		}},
		{name: "a list without a gateway that is in the sum", want: "other patients than the TALLY", tally: func(q *query, b *record.TallyBody) {
			q.relist(b, leaveOut)
		}},
		{name: "an answer that its gateway has not signed", want: "an ANSWER of gateway/gw-3 in the line of gateway/gw-2", tally: func(q *query, b *record.TallyBody) {
			q.relist(b, func(all []record.Reply) { all[1].Answers = all[2].Answers })
		}},
		{name: "a wrong c0", want: "differs from the certified one", tally: func(_ *query, b *record.TallyBody) { b.C0[0] ^= 1 }},
		{name: "a wrong c1", want: "differs from the certified one", tally: func(_ *query, b *record.TallyBody) { b.C1[0] ^= 1 }},
	}
	for _, proofs := range []bool{false, true} {
		if level.Quick() && !proofs { // every lie is also told with proofs
			continue
		}
		r := newRoom(t, fsmtest.Options{Proofs: proofs})
		old := r.ask(t)
		old.tally(t, nil, 1, 2)
		old.steps(t, old.workers()...)
		for _, tt := range lies {
			if tt.proofs && !proofs {
				continue
			}
			name := tt.name
			if proofs {
				name += ", with proofs"
			}
			t.Run(name, func(t *testing.T) {
				q := r.ask(t)
				if tt.answer != nil {
					tt.answer(q, q.answers[1], old.answers[1])
				}
				q.tally(t, tt.tally, 1, 2)
				if tt.after != nil {
					tt.after(q, q.ledger.Query(q.id).LatestTally().TallyBody)
				}
				q.refused(t, tt.want)
			})
		}
	}
}

// leaveOut omits the second gateway's answer.
func leaveOut(all []record.Reply) {
	all[1] = record.Reply{Gateway: all[1].Gateway, Code: record.ExcludedMissing}
}

// refused requires that the servers in the decryption set refuse with the given reason, and that no
// share exists.
func (q *query) refused(t *testing.T, want string) {
	t.Helper()
	q.Handed = nil
	for i, o := range q.workers()[:2] {
		before, err := o.s.Vault.Decryptions(1)
		must.OK(t, err)
		if err := q.step(t, o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("s%d: %v, want %q", i+1, err, want)
		}
		if after, err := o.s.Vault.Decryptions(1); after != before || err != nil {
			t.Errorf("s%d has stored a share, %v", i+1, err)
		}
	}
	if len(q.Handed) > 0 {
		t.Errorf("%d shares have left", len(q.Handed))
	}
}

// TestNoShareBelowTheOwnMinimum checks that no quorum can make a server decrypt a sum of fewer
// patients than its own cluster.yaml allows.
func TestNoShareBelowTheOwnMinimum(t *testing.T) {
	q := newRoom(t, fsmtest.Options{}).ask(t)
	for _, s := range q.servers {
		s.Cluster = stricter(s.Cluster, 5)
	}
	q.answers[2].blobs = nil
	q.tally(t, nil, 1, 2)
	q.refused(t, "4 patients accepted, own policy requires 5")
}
