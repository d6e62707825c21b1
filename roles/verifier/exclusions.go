package verifier

import (
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// checkExclusions returns an error unless this verifier can confirm the reason for every gateway
// that the proposer's list excludes from the sum. The caller must also pass the list to
// [fsm.Query.LoadAnswers], which verifies the signatures of the ANSWERs in it and the codes of those that
// decline.
func (b *inbox) checkExclusions(ctx context.Context, proposer string, lines []record.Reply) error {
	b.fetchExcluded(ctx, proposer, lines)
	if slices.ContainsFunc(lines, needsDeadline) {
		// The proposer's clock may be a little ahead, and a refusal would cost it a retry.
		if left := b.deadlineOfList(lines).Sub(b.v.Now()); left > 0 && left <= ledgerWait && !clock.Sleep(ctx, left) {
			return ctx.Err()
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[record.Hash]bool{} // ciphertexts of the lines so far, as in buildList
	for _, line := range lines {
		if !b.confirmsLine(line, seen) {
			return wire.NewError(wire.CodePhase, "the list excludes %s as %s, which this verifier cannot confirm", line.Gateway, line.Code)
		}
	}
	return nil
}

// needsDeadline reports whether a line says that no answer could be checked in time.
func needsDeadline(line record.Reply) bool {
	unanswered := line.Code == record.ExcludedMissing && len(line.Answers) == 0
	unchecked := line.Code == record.CodeUnavailable && len(line.Answers) == 1
	return unanswered || unchecked
}

// deadlineOfList returns the latest deadline that the exclusions of a list need.
func (b *inbox) deadlineOfList(lines []record.Reply) (last time.Time) {
	for _, line := range lines {
		if !needsDeadline(line) {
			continue
		}
		if len(line.Answers) > 0 {
			return b.deadline(answersEnd)
		}
		last = later(last, b.deadlineOf(line.Gateway))
	}
	return last
}

// fetchExcluded fetches and validates the excluded answers that have not arrived here, and records
// the objections to them.
func (b *inbox) fetchExcluded(ctx context.Context, proposer string, lines []record.Reply) {
	var ids []record.Hash
	for _, line := range lines {
		if line.Code != record.CodeValid && len(line.Answers) == 1 {
			ids = append(ids, sha256.Sum256(line.Answers[0]))
		}
	}
	b.fetchItems(ctx, ids, proposer)
	for _, line := range lines {
		for _, leaf := range line.Objections {
			if err := b.receiveObjection(leaf); err != nil {
				b.v.Log.Debug("objection not accepted", "verifier", proposer, "err", err)
			}
		}
	}
}

// confirmsLine reports whether a line includes its gateway, or excludes it for a reason that holds
// here. It adds the ciphertexts of a valid answer to seen. b.mu is held.
func (b *inbox) confirmsLine(line record.Reply, seen map[record.Hash]bool) bool {
	own := b.replies[line.Gateway]
	answeredOnTime := len(own) == 1 && own[0].onTime
	timedOut := needsDeadline(line) && b.passed(answersEnd) && !answeredOnTime
	switch len(line.Answers) {
	case 0:
		gone := needsDeadline(line) && len(own) == 0 && b.reached(b.deadlineOf(line.Gateway))
		return timedOut || gone
	case maxPerSigner:
		return line.Code == record.CodeMalformed
	}
	id := record.Hash(sha256.Sum256(line.Answers[0]))
	r := b.findReply(line.Gateway, id)
	valid := r != nil && r.code == record.CodeValid
	switch {
	case line.Code == record.CodeValid: // includedIDs checks it
		if valid {
			noteCiphertexts(r.record, seen)
		}
		return true
	case line.Code > record.ExcludedDeclined:
		return valid || !b.mustStateOmissions(record.AnswerOutcome(line.Code-record.ExcludedDeclined))
	case !line.Code.Rejects() && line.Code != record.CodeUnavailable:
		return false
	case timedOut, len(own) == maxPerSigner, b.hasEnoughObjections(id, line.Objections):
		return true
	case valid:
		return line.Code == record.CodeMalformed && noteCiphertexts(r.record, seen)
	case r == nil:
		return false
	}
	// A verifier records CodeUnavailable only after the deadline, and has then objected itself.
	return r.code == line.Code || r.code == record.CodeUnavailable
}
