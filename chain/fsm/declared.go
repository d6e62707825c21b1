package fsm

import (
	"fmt"

	"statnet/chain/record"
)

// Without proofs there are no commitments that show a patient's recorded epochs, so an ANSWER
// declares them. A TALLY names the list of ANSWERs by its digest, which makes that list the record
// of its sum's content. Declarations are trusted like the unproven sums themselves.

// Limits of declarations in bytes. They leave room for the rest of an ANSWER and of a list.
const (
	maxDeclaredInAnswer = 40 << 10
	maxDeclaredInList   = record.MaxReplies / 4 * 3
)

// Declares reports whether the answers to q declare their recorded epochs. They do so only where a
// verifier needs them: for disclosure control, and to count the patients in a profile's cells.
func (q *Query) Declares() bool {
	if q.Proven() || q.Blind() {
		return false
	}
	return q.Audited() || q.Profile()
}

// MaxDeclared returns the number of bytes that the declarations of one answer to q may have.
func (q *Query) MaxDeclared() int {
	return min(maxDeclaredInAnswer, maxDeclaredInList/max(len(q.Asked), 1))
}

// checkDeclared checks that an answer has declarations exactly if the query needs them, and that
// each lies within a segment of its patient at the gateway.
func (q *Query) checkDeclared(signer string, a *record.Answer, own []Segment) error {
	if declares := len(a.Recorded) > 0; declares != q.Declares() {
		return refuse(Malformed, "ANSWER by %s: declares recorded epochs: %t, want %t", signer, declares, q.Declares())
	}
	if size := a.DeclaredSize(); size > q.MaxDeclared() {
		return refuse(TooLarge, "ANSWER by %s: declares recorded epochs in %d bytes, limit %d", signer, size, q.MaxDeclared())
	}
	for p, epochs := range a.Declared() {
		if !allWithin(epochs.Spans(), record.Join(spansOf(own, p))) {
			return refuse(Malformed, "ANSWER by %s: declares epochs that the query does not cover", signer)
		}
	}
	return nil
}

// Declared returns the recorded epochs that the accepted answers declare, by patient.
func (q *Query) Declared() map[record.Pseudonym]record.Epochs {
	out := map[record.Pseudonym]record.Epochs{}
	for _, a := range q.Answers {
		if a.Decision == Accepted {
			addDeclared(out, a.Record)
		}
	}
	return out
}

// addDeclared adds the declarations of an answer. A patient who has moved is in several answers.
func addDeclared(to map[record.Pseudonym]record.Epochs, a *record.Answer) {
	for p, epochs := range a.Declared() {
		if to[p] != nil {
			epochs = record.EncodeEpochs(record.Join(append(to[p].Spans(), epochs.Spans()...)))
		}
		to[p] = epochs
	}
}

// DeclaredIn is [Query.Declared] for a list that a TALLY names. It checks no signature, because a
// quorum of verifiers has approved the list.
func DeclaredIn(list []byte) (map[record.Pseudonym]record.Epochs, error) {
	lines, err := record.DecodeReplies(list)
	if err != nil {
		return nil, err
	}
	out := map[record.Pseudonym]record.Epochs{}
	for _, line := range lines {
		if line.Code != record.CodeValid {
			continue
		}
		e, err := record.Decode(line.Answers[0])
		if err != nil {
			return nil, fmt.Errorf("decode the answer of %s: %w", line.Gateway, err)
		}
		a, ok := e.Payload.(*record.Answer)
		if !ok {
			return nil, fmt.Errorf("decode the answer of %s: got %s, want ANSWER", line.Gateway, e.Type)
		}
		addDeclared(out, a)
	}
	return out, nil
}
