package verifier

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"statnet/chain/answers"
	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// soleApprover is verifier v1 with one open query. Nothing runs in the background, so a test puts
// records on the ledger and moves the clock itself.
type soleApprover struct {
	*cluster // without members
	id       record.Hash
	box      *inbox
}

// withSoleApprover runs a test in a synctest bubble, where the verifier's timeouts cannot expire early.
func withSoleApprover(t *testing.T, test func(*testing.T, *soleApprover)) {
	synctest.Test(t, func(t *testing.T) { test(t, newSoleApprover(t)) })
}

func newSoleApprover(t *testing.T) *soleApprover {
	t.Helper()
	b := newVerifierOf(t, fsmtest.Options{})
	b.Peers, b.KeepAnswers = emptyPeers{b.Peers}, consensus.DefaultRetention
	b.key = b.keyOf(t, 1)
	b.l.Keygen()
	b.querierKey = orFatal(b.HE.NewQuerierKey(1))(t)
	a := &soleApprover{cluster: &cluster{t: t, verifierUnderTest: b, live: b.ledger.Live, now: b.ledger.now}}
	a.register()
	return a
}

// register opens a new query in place of the current one.
func (a *soleApprover) register() {
	a.id = a.ask(nil)
	a.box = orFatal(a.inboxFor(a.query(a.id)))(a.t)
}

// emptyPeers are verifiers that have no answers or shares to hand over.
type emptyPeers struct{ Peers }

// Handed implements Peers.
func (emptyPeers) Handed(context.Context, string, record.Hash) ([]record.Hash, error) {
	return nil, nil
}

// GetHanded implements Peers.
func (emptyPeers) GetHanded(context.Context, string, record.Hash, []record.Hash, func(wire.Item) error) error {
	return nil
}

// receive submits items that the verifier must accept.
func (a *soleApprover) receive(items ...answers.Item) {
	a.t.Helper()
	for _, item := range items {
		must.OK(a.t, a.box.receiveItem(a.t.Context(), item))
	}
}

// receiveAnswers submits a valid answer for the given gateways and one that declines for the others.
// It returns the verifier's list.
func (a *soleApprover) receiveAnswers(gateways ...string) (lines []record.Reply) {
	a.t.Helper()
	for _, g := range a.l.Gateways {
		if slices.Contains(gateways, g) {
			a.receive(a.answer(a.id, g, 1))
		} else {
			a.receive(a.declined(a.id, g, record.DeclinedNoData))
		}
	}
	_, lines, err := a.box.buildList()
	must.OK(a.t, err)
	return lines
}

// storeList stores a list of answers and returns its digest.
func (a *soleApprover) storeList(lines []record.Reply) record.Hash {
	return a.put(a.t, orFatal(record.EncodeReplies(lines))(a.t))
}

// logTally puts the TALLY of a list on the ledger. It names servers 1 and 2.
func (a *soleApprover) logTally(lines []record.Reply) {
	a.storeList(lines)
	c := orFatal(a.box.sumAnswers(orFatal(record.EncodeReplies(lines))(a.t), lines))(a.t)
	c.body.C0, c.body.C1 = c.sum.Hashes()
	c.body.Newest, c.body.Servers = a.l.State.LastTally(), []byte{1, 2}
	a.l.Must("verifier/v2", a.l.TallyOf(c.body))
}

// approves reports whether the verifier signs a proposal of v2.
func (a *soleApprover) approves(kind record.Type, body any) bool {
	_, err := a.approveRecord(a.t.Context(), "v2", kind, orFatal(record.EncodeStrict(body))(a.t))
	return err == nil
}

// approvesEnd reports whether the verifier signs an END of the current query.
func (a *soleApprover) approvesEnd(b record.EndBody) bool {
	b.QueryID = a.id
	if tally := a.query(a.id).LatestTally(); tally != nil {
		b.Tally = tally.Leaf
	}
	return a.approves(record.TypeEnd, b)
}

// validShares submits a valid share of servers 1 and 2, and returns them as an END names them.
func (a *soleApprover) validShares() []record.EndShare {
	a.t.Helper()
	q := a.query(a.id)
	must.OK(a.t, q.LoadAnswers(orFatal(a.localBlob(q.ListDigest()))(a.t)))
	var ciphertexts [][]byte
	for _, digest := range q.AcceptedCiphertexts() {
		ct, _ := a.sent.Load(digest)
		ciphertexts = append(ciphertexts, ct.([]byte))
	}
	var shares []record.EndShare
	for _, server := range q.LatestTally().Servers {
		data := a.key.Share(a.t, int(server), q, a.querierKey.Public(), nil, ciphertexts...).Data
		a.receive(a.shareOf(q, int(server), data, nil))
		shares = append(shares, record.EndShare{Server: server, Share: sha256.Sum256(data)})
	}
	return shares
}

// TestEndCannotDenyValidShares checks that a proposer can neither accuse a server of a valid share
// nor call the shares missing once all have arrived.
func TestEndCannotDenyValidShares(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		a.logTally(a.receiveAnswers(gw1, gw2, gw3))
		a.clock = a.box.deadline(sharesEnd)
		missing := record.EndBody{Outcome: record.OutcomeShareMissing}
		must.Equal(t, a.approvesEnd(missing), true)

		shares := a.validShares()
		must.Equal(t, a.approvesEnd(missing), false)
		must.Equal(t, a.approvesEnd(record.EndBody{Outcome: record.OutcomeShareInvalid, Shares: shares[:1]}), false)
		must.Equal(t, a.approvesEnd(record.EndBody{Outcome: record.OutcomeComplete, Shares: shares}), true)
	})
}

// TestEndCannotAcceptAnInvalidShare checks that an invalid share supports only the END that reports it.
func TestEndCannotAcceptAnInvalidShare(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		a.logTally(a.receiveAnswers(gw1, gw2, gw3))
		var shares []record.EndShare
		for _, server := range []byte{1, 2} {
			data := make([]byte, 32)
			err := a.box.receiveItem(t.Context(), a.shareOf(a.query(a.id), int(server), data, nil))
			must.Equal(t, codeOf(err), fsm.Malformed)
			shares = append(shares, record.EndShare{Server: server, Share: sha256.Sum256(data)})
		}
		must.Equal(t, a.approvesEnd(record.EndBody{Outcome: record.OutcomeComplete, Shares: shares}), false)
		must.Equal(t, a.approvesEnd(record.EndBody{Outcome: record.OutcomeShareInvalid, Shares: shares}), true)
	})
}

// TestServerThatSignsTwoShares checks that the second share of a server becomes evidence, and that
// a third one is refused.
func TestServerThatSignsTwoShares(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		a.logTally(a.receiveAnswers(gw1, gw2, gw3))
		submit := func(data string) fsm.Code {
			return codeOf(a.box.receiveItem(t.Context(), a.shareOf(a.query(a.id), 1, []byte(data), nil)))
		}
		must.Equal(t, submit("first"), fsm.Malformed)
		must.Equal(t, submit("second"), fsm.Malformed)
		must.Equal(t, len(a.evidenceQueue), 1)
		must.Equal(t, (<-a.evidenceQueue).Accused, "server/s1")
		must.Equal(t, submit("third"), fsm.Conflict)
	})
}

// TestReissueWaitsForTheFirstServers checks that a sum is not given to a second decryption set
// before the first one has run out of time.
func TestReissueWaitsForTheFirstServers(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		a.logTally(a.receiveAnswers(gw1, gw2, gw3))
		q := a.query(a.id)
		again := *q.LatestTally().TallyBody
		again.Attempt, again.Servers = record.AttemptReissue, []byte{1, 3}
		must.Equal(t, a.approves(record.TypeTally, again), false)
		a.clock = a.clock.Add(timeoutPart(q, reissueAfter))
		must.Equal(t, a.approves(record.TypeTally, again), true)
	})
}

// TestEndWithoutAListIsATimeout checks that no other outcome is approved without answers that show it.
func TestEndWithoutAListIsATimeout(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		a.clock = a.box.deadline(tallyEnd)
		must.Equal(t, a.approvesEnd(record.EndBody{Outcome: record.OutcomeTooClose}), false)
		must.Equal(t, a.approvesEnd(record.EndBody{Outcome: record.OutcomeNoVerdicts}), true)
	})
}

// TestEndNamesTheTrueReason checks the outcome and the earlier query in the END of a sum that
// disclosure control withholds.
func TestEndNamesTheTrueReason(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		a.logTally(a.receiveAnswers(gw1, gw2, gw3))
		earlier := a.id
		a.l.Finish(earlier)

		a.register()
		list := a.storeList(a.receiveAnswers(gw1, gw2))
		must.Equal(t, a.approvesEnd(record.EndBody{List: list, Outcome: record.OutcomeTooClose}), false)
		must.Equal(t, a.approvesEnd(record.EndBody{List: list, Outcome: record.OutcomeTooClose, Near: earlier}), true)

		a.register()
		list = a.storeList(a.receiveAnswers(gw1))
		must.Equal(t, a.approvesEnd(record.EndBody{List: list, Outcome: record.OutcomeTooClose}), false)
		must.Equal(t, a.approvesEnd(record.EndBody{List: list, Outcome: record.OutcomeCohortTooSmall}), true)
	})
}

// TestObjectionMustFitTheQuery checks that a signed objection counts only for its own query, and
// only against a gateway that was asked.
func TestObjectionMustFitTheQuery(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		read := func(query record.Hash, place int) error {
			_, err := a.box.readObjection(a.l.Seal("verifier/v2", record.Objection(query, place, record.Hash{1}, record.CodeInvalid, "none/1")))
			return err
		}
		must.OK(t, read(a.id, 2))
		must.Equal(t, codeOf(read(a.id, 3)), fsm.Malformed)
		must.Equal(t, codeOf(read(record.Hash{2}, 2)), fsm.Malformed)
	})
}

// TestObjectionsExcludeAValidAnswer checks that f+1 objections exclude an answer that is valid
// here, and that a verifier which could not check the answer is not accused.
func TestObjectionsExcludeAValidAnswer(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		answer := record.Hash(sha256.Sum256(a.receiveAnswers(gw1, gw2, gw3)[0].Answers[0]))
		object := func(by string) []record.Reply {
			a.receive(answers.Item{Leaf: a.l.Seal(by, record.Objection(a.id, 0, answer, record.CodeUnavailable, "none/1"))})
			_, lines, err := a.box.buildList()
			must.OK(t, err)
			return lines
		}
		must.Equal(t, object("verifier/v2")[0].Code, record.CodeValid)
		lines := object("verifier/v3")
		must.Equal(t, lines[0].Code, record.CodeUnavailable)
		must.OK(t, a.box.checkExclusions(t.Context(), "v2", lines))
		must.Equal(t, len(a.evidenceQueue), 0)
	})
}

// TestRetryNeedsAWithheldAttempt checks that only a query which disclosure control withheld can
// serve as the first attempt of another.
func TestRetryNeedsAWithheldAttempt(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		list := a.storeList(a.receiveAnswers(gw1))
		a.l.Must("verifier/v2", a.l.EndOf(record.EndBody{QueryID: a.id, Outcome: record.OutcomeCohortTooSmall, List: list}))
		_, err := a.firstAttempt(t.Context(), a.id)
		must.Equal(t, codeOf(err), fsm.Malformed)
	})
}

// TestBatchRefusalMustMatchTheVerdict checks that a BATCH refuses a SAMPLE only under the epoch and
// the reason that this verifier has found.
func TestBatchRefusalMustMatchTheVerdict(t *testing.T) {
	b := batchBench(t)
	epoch := b.l.LastEpoch()
	_, err := b.submitSample(b.signed(t, gw1, epoch, 0, true))
	must.OK(t, err)
	b.round(t)
	matches := func(epoch uint64, code record.Code) bool {
		return b.pool.matchesBatch(nil, &record.BatchBody{Refused: []record.Refused{{Gateway: gw1, Epoch: epoch, Code: code}}})
	}
	must.Equal(t, matches(epoch, record.CodeInvalid), true)
	must.Equal(t, matches(epoch-1, record.CodeInvalid), false)
	must.Equal(t, matches(epoch, record.CodeMalformed), false)
}

// signingPeers are verifiers that answer every request with a fixed approval, by verifier id.
type signingPeers struct {
	Peers
	approvals map[string]record.Approval
}

// Approve implements Peers.
func (p signingPeers) Approve(_ context.Context, id string, _ uint16, _ []byte) ([]byte, error) {
	approval, ok := p.approvals[id]
	if !ok {
		return nil, errors.New("connection refused")
	}
	return record.EncodeStrict(approval)
}

// TestQuorumCountsOnlyValidApprovals checks that a peer counts towards a quorum only with its own
// signature on the proposed body.
func TestQuorumCountsOnlyValidApprovals(t *testing.T) {
	body := record.EndBody{QueryID: record.Hash{1}, Outcome: record.OutcomeNoVerdicts}
	other := record.EndBody{QueryID: record.Hash{2}, Outcome: record.OutcomeNoVerdicts}
	for _, tt := range []struct {
		name   string
		signer string // of the approval that v3 returns
		body   record.EndBody
		quorum bool
	}{
		{"valid", "verifier/v3", body, true},
		{"of another body", "verifier/v3", other, false},
		{"copied from another verifier", "verifier/v2", body, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newVerifierOf(t, fsmtest.Options{})
				b.Peers = signingPeers{approvals: map[string]record.Approval{
					"v2": b.l.Approve(record.TypeEnd, body, "verifier/v2")[0],
					"v3": b.l.Approve(record.TypeEnd, tt.body, tt.signer)[0],
				}}
				_, err := b.collectApprovals(t.Context(), record.TypeEnd, body, approveTimeout)
				must.Equal(t, err == nil, tt.quorum)
			})
		})
	}
}

// TestShareWithoutItsProof checks that a share under a proven key is refused if it names no proof.
func TestShareWithoutItsProof(t *testing.T) {
	b := newVerifierUnderTest(t)
	b.l.Keygen()
	q := b.l.Query(b.l.Ask(b.l.QueryRecord()))
	_, err := newInbox(b.Verifier, q).validateShare(t.Context(), q, share{}, [][]byte{[]byte("share")})
	must.Equal(t, codeOf(err), fsm.Malformed)
}
