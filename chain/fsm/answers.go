package fsm

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"statnet/chain/record"
	"statnet/stat"
)

// ListDigest returns the digest of the list of answers that the query's TALLY or END names, or zero.
func (q *Query) ListDigest() (digest record.Hash) {
	if t := q.LatestTally(); t != nil {
		digest = t.List
	} else if q.Ending != nil {
		digest = q.Ending.List
	}
	return digest
}

// Truncated reports whether the ciphertexts of the query's answers are truncated. The first two proof
// systems need all of a ciphertext.
func (q *Query) Truncated() bool {
	if q.Proven() {
		return q.ProofSystem() == record.ProofAllIntervals
	}
	return q.Has(TruncatedAnswers)
}

// LoadAnswers validates a list of answers and loads it into this copy of the query. If the query has a
// TALLY or END, the list must be the one that it names, and must agree with the TALLY. It does
// not check ciphertexts or proofs, or whether the opened commitments were accepted.
func (q *Query) LoadAnswers(list []byte) error { return q.LoadKnownAnswers(list, nil) }

// KnownAnswer is a result of [Query.ReadAnswer] without an error.
type KnownAnswer struct {
	Gateway string
	Record  *record.Answer
}

// LoadKnownAnswers is [Query.LoadAnswers] for a caller that has read some ANSWERs to this query already.
// known holds them by the SHA-256 of the signed record, and their signatures are not verified again.
func (q *Query) LoadKnownAnswers(list []byte, known map[record.Hash]KnownAnswer) error {
	if _, err := q.loadSettings(); err != nil {
		return err
	}
	digest := record.Hash(sha256.Sum256(list))
	decided := q.LatestTally() != nil || q.Ending != nil
	if decided && q.ListDigest() != digest {
		return refuse(Malformed, "list %x is not the one that the ledger names", digest[:8])
	}
	all, err := record.DecodeReplies(list)
	if err != nil {
		return decodeRefusal(err)
	}
	if !slices.EqualFunc(all, q.Asked, func(r record.Reply, path string) bool { return r.Gateway == path }) {
		return refuse(Malformed, "list: %d gateways, which are not the %d that were asked", len(all), len(q.Asked))
	}
	next, summed := *q, map[record.Hash]bool{}
	next.Answers = map[string]*Answer{}
	for _, r := range all {
		a, err := q.readReply(r, known)
		if err != nil {
			return err
		}
		if a == nil {
			continue
		}
		next.Answers[r.Gateway] = a
		if a.Decision != Accepted {
			continue
		}
		for _, c := range a.Record.Ciphertexts() {
			if summed[c] { // the difference from the correct sum would disclose it
				return refuse(Malformed, "list: a ciphertext of %s is in the sum twice", r.Gateway)
			}
			summed[c] = true
		}
	}
	if q.LatestTally() != nil && len(next.NotCounted()) > 0 {
		return refuse(Malformed, "list: the query has a TALLY, although a gateway lacks the sums of all intervals")
	}
	if q.LatestTally() != nil && len(next.Incomplete()) > 0 {
		return refuse(Malformed, "list: the query has a TALLY, although a gateway has not answered for all of its time")
	}
	if last := q.LatestTally(); last != nil && !last.matches(next.TallyBody(digest)) {
		return refuse(Malformed, "list: has other patients than the TALLY of leaf %d", last.Leaf)
	}
	q.Answers = next.Answers
	return nil
}

// readReply validates one entry of the list. It returns nil for a gateway that did not answer, and
// the last ANSWER of one that equivocated.
func (q *Query) readReply(r record.Reply, known map[record.Hash]KnownAnswer) (last *Answer, err error) {
	if r.Code == record.DeclinedNotCounted.Exclusion() && len(r.Answers) != 1 {
		return nil, refuse(Malformed, "list: %d answers of %s, which is excluded with code %d", len(r.Answers), r.Gateway, r.Code)
	}
	for _, leaf := range r.Answers {
		id := sha256.Sum256(leaf)
		gateway, a := known[id].Gateway, known[id].Record
		if a == nil {
			var e record.Envelope
			if e, err = record.Decode(leaf); err != nil {
				return nil, decodeRefusal(err)
			}
			gateway, a, err = q.authenticateAnswer(e)
		}
		switch {
		case err != nil:
			return nil, err
		case gateway != r.Gateway:
			return nil, refuse(Malformed, "list: an ANSWER of %s in the line of %s", gateway, r.Gateway)
		case r.Code == record.CodeValid && a.Declined(), r.Code > record.ExcludedDeclined && r.Code != record.ExcludedDeclined+record.Code(a.Outcome):
			return nil, refuse(Malformed, "list: %s is %s, its ANSWER says otherwise", gateway, r.Code)
		}
		last = &Answer{Decision: Rejected, Reason: r.Code, Record: a, ID: id}
		if r.Code == record.CodeValid {
			last.Decision, last.Reason = Accepted, 0
		}
		statesOmissions := last.Stands() && q.Has(Stays)
		if last.Decision == Accepted || statesOmissions {
			if err := q.checkForm(gateway, a); err != nil {
				return nil, err
			}
		}
	}
	return last, nil
}

// TallyBody returns the body of a TALLY for the loaded answers. The caller adds the sum, the
// previous TALLY and the decrypting servers and, with proofs, the counts from [State.CellPatients].
func (q *Query) TallyBody(list record.Hash) record.TallyBody {
	cells := q.answeredCells()
	if q.Proven() {
		cells = q.CellPatients()
	}
	return record.TallyBody{QueryID: q.ID, Attempt: record.AttemptTotal, List: list, Patients: record.PatientBitmap(q.Patients, q.acceptedPatients()),
		Cells: cells, Gateways: uint64(len(q.AcceptedGateways())), Without: q.unsummedTime()}
}

// matches reports whether a TALLY agrees with the body derived from the answers.
func (t *Tally) matches(b record.TallyBody) bool {
	samePatients := slices.Equal(t.Patients, b.Patients) && slices.Equal(t.Without, b.Without)
	sameCounts := slices.Equal(t.Cells, b.Cells) && t.Gateways == b.Gateways
	return samePatients && sameCounts
}

// ReadAnswer decodes a signed ANSWER and validates it against the query, as far as the record and
// the ledger up to the QUERY allow.
func (q *Query) ReadAnswer(leaf []byte) (gateway string, a *record.Answer, err error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return "", nil, decodeRefusal(err)
	}
	return q.ReadDecodedAnswer(e)
}

// ReadDecodedAnswer is [Query.ReadAnswer] for a record that the caller has decoded.
func (q *Query) ReadDecodedAnswer(e record.Envelope) (gateway string, a *record.Answer, err error) {
	if gateway, a, err = q.authenticateAnswer(e); err == nil {
		err = q.checkForm(gateway, a)
	}
	return gateway, a, err
}

// authenticateAnswer verifies that a record is an ANSWER to q, and that an asked gateway signed it.
func (q *Query) authenticateAnswer(e record.Envelope) (gateway string, a *record.Answer, err error) {
	a, ok := e.Payload.(*record.Answer)
	_, asked := slices.BinarySearch(q.Asked, e.Signer)
	switch {
	case !ok || a.QueryID != q.ID:
		return "", nil, refuse(Malformed, "%s by %s is not an ANSWER to this query", e.Type, e.Signer)
	case !asked:
		return "", nil, refuse(WrongRole, "ANSWER by %s, which was not asked", e.Signer)
	case a.Outcome == record.DeclinedImporting && !q.Has(ImportingOutcome):
		return "", nil, refuse(Unsupported, "ANSWER by %s: outcome %d needs protocol version %d", e.Signer, a.Outcome, ImportingOutcome.Since())
	case a.Outcome == record.DeclinedNotCounted && !q.mayLackAll():
		return "", nil, refuse(Malformed, "ANSWER by %s: outcome %d does not apply to this query", e.Signer, a.Outcome)
	}
	key := q.settings().keys[e.Signer]
	if err := e.Verify(q.settings().origin, key[:]); err != nil {
		return "", nil, refuse(BadSignature, "%v", err)
	}
	return e.Signer, a, nil
}

// mayLackAll reports whether a gateway may answer q with [record.DeclinedNotCounted].
func (q *Query) mayLackAll() bool {
	spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
	return err == nil && spec.All && q.Has(AllIntervals)
}

// NotCounted returns the gateways that lack the sums of all intervals, by path. The answers must be
// loaded. If there is one, the query has no TALLY and ends with [record.OutcomeNoAnswers].
func (q *Query) NotCounted() (gateways []string) {
	for _, e := range q.Excluded() {
		if e.Code == record.DeclinedNotCounted.Exclusion() {
			gateways = append(gateways, e.Path)
		}
	}
	return gateways
}

func (q *Query) checkForm(signer string, a *record.Answer) error {
	if a.HomeServer != q.HomeServer(signer) {
		return refuse(Malformed, "ANSWER by %s: home server is %s, not %s", signer, q.HomeServer(signer), a.HomeServer)
	}
	own := q.SegmentsAt(signer)
	if err := q.checkOmissions(signer, a, own); err != nil || a.Declined() {
		return err
	}
	cells, _ := q.cells()
	switch {
	case q.Blind() && len(a.Cells) != len(cells):
		return refuse(Malformed, "ANSWER by %s: counts the patients of %d cells, want %d", signer, len(a.Cells), len(cells))
	case !q.Blind() && len(a.Cells) > 0:
		return refuse(Malformed, "ANSWER by %s: counts the patients of its cells, which verifiers do", signer)
	case len(a.Samples) > 0 || a.LogRows != 0:
		return refuse(Unsupported, "ANSWER by %s names leaves or rows, which protocol version %d removed", signer, TallyRecords.Since())
	case q.Proven() != (len(a.Opened) > 0):
		return refuse(Malformed, "ANSWER by %s: commitments that proofs open: %t, want %t", signer, !q.Proven(), q.Proven())
	}
	if err := cmp.Or(q.checkParts(signer, a, own), q.checkDeclared(signer, a, own)); err != nil {
		return err
	}
	return q.checkProofSystem(signer, a)
}

// checkParts checks the size of each part, and that each of its patients has a segment at the
// gateway.
func (q *Query) checkParts(signer string, a *record.Answer, own []Segment) error {
	for i, p := range a.Parts {
		if len(p.Patients) > q.PartSize {
			return refuse(Malformed, "ANSWER by %s: part %d sums %d patients, at most %d fit", signer, i, len(p.Patients), q.PartSize)
		}
		for _, patient := range p.Patients {
			if len(spansOf(own, patient)) == 0 {
				return refuseByPolicy("P1", "ANSWER by %s: part %d is about a patient who was not asked for or is not its own", signer, i)
			}
		}
	}
	return nil
}

// AnswerList is the list of a query's answers.
type AnswerList struct {
	Leaf   uint64 // of the TALLY or END that first names it
	Digest record.Hash
}

// AnswerLists returns the lists that are named below leaf, in that order, for the sums under one key
// generation that started after a time in Unix milliseconds. Verifiers use them to detect a replayed
// ciphertext. Trends are left out, because no server decrypts their answers.
func (s *State) AnswerLists(generation, leaf, after uint64) (lists []AnswerList) {
	for _, q := range s.d.Queries {
		if q.Trend() || q.KeyGeneration != generation || q.T0 <= after {
			continue
		}
		if list := q.answerList(); list.Digest != (record.Hash{}) && list.Leaf < leaf {
			lists = append(lists, list)
		}
	}
	slices.SortFunc(lists, func(a, b AnswerList) int { return cmp.Compare(a.Leaf, b.Leaf) })
	return lists
}

// answerList returns the query's list, or the zero value if it has none.
func (q *Query) answerList() AnswerList {
	switch {
	case len(q.Tallies) > 0:
		return AnswerList{q.Tallies[0].Leaf, q.Tallies[0].List}
	case q.Ending != nil:
		return AnswerList{q.CloseLeaf, q.Ending.List}
	}
	return AnswerList{}
}
