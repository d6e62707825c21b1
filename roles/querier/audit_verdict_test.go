package querier

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

// unconfirmed audits a receipt as `ledger verify` does, and returns what remains unconfirmed.
func unconfirmed(t *testing.T, q *Querier, rcpt *receipt.Receipt, acceptsTestKeys bool) string {
	t.Helper()
	var archive bytes.Buffer
	must.OK(t, rcpt.Write(&archive))
	checked, err := receipt.Verify(bytes.NewReader(archive.Bytes()), q.Policy)
	must.OK(t, err)
	if rcpt.HasAddedBlobs(checked) {
		must.OK(t, rcpt.Reverify(checked, q.HE, q.verifyingKeys(t.Context())))
	}
	must.OK(t, errors.Join(rcpt.VerifyEpochs(t.Context(), checked, q.verifyingKeys(t.Context()), t.Logf), AuditResult(rcpt, checked)))
	return checked.Unconfirmed(acceptsTestKeys)
}

// askedVariance runs a query, and returns its result and what `statnet report` does with it.
func askedVariance(t *testing.T, w *provenCluster, q *Querier, withProofs bool) (*Result, StoredQuery, func(Request) *Result) {
	t.Helper()
	ask := lastHour(q)
	ask.Spec.Statistic, ask.WithBlobs, q.Ledger = stat.Variance, withProofs, w.Follower(t)
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	k, err := q.LoadQuery(a.Query.ID)
	must.OK(t, err)
	return a, k, func(again Request) *Result {
		q.Ledger = w.Follower(t)
		a, err := q.Fetch(t.Context(), k, again)
		must.OK(t, err)
		return a
	}
}

var withProofsAndKey = Request{WithBlobs: true, WithKey: true}

func TestEachStepOfAVerdictLeadsToAConfirmedReceipt(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := newProvenCluster(t)
	a, _, report := askedVariance(t, w, q, false)
	step := fmt.Sprintf("`statnet report %x --receipt FILE --with-key`", a.Query.ID[:8])
	must.Contains(t, unconfirmed(t, q, storedReceipt(t, a), true), "the figures and the epochs, because the receipt lacks the proofs. ", step)

	pack := w.Blobs[w.pack]
	delete(w.Blobs, w.pack)
	must.Contains(t, unconfirmed(t, q, report(withProofsAndKey).ReceiptWithKey, true), "the epochs, because no verifier supplied 4 of their 4 proofs. ", step)

	w.Blobs[w.pack] = pack
	a = report(withProofsAndKey)
	must.Contains(t, unconfirmed(t, q, storedReceipt(t, a), true), "the figures, because the receipt lacks the one-time key. ", step)
	must.Equal(t, unconfirmed(t, q, a.ReceiptWithKey, true), "")
	must.Equal(t, unconfirmed(t, q, a.ReceiptWithKey, false),
		"the figures and the epochs, because the proofs rest on test keys, whose creator can forge them. Nothing can confirm them.")
}

// loseProofs lets the verifiers lose the proofs of a result's shares and epochs, and returns the function that brings them back.
func loseProofs(w *provenCluster, q *Querier, a *Result) (restore func()) {
	all, later := maps.Clone(w.Blobs), q.Now().Add(blobRetention+time.Hour)
	q.Now = func() time.Time { return later } // so that it tries only once
	for _, digest := range []record.Hash{w.pack, a.Query.Ending.Shares[0].Proof} {
		delete(w.Blobs, digest)
	}
	return func() { maps.Copy(w.Blobs, all) }
}

func TestAResultOutlastsItsProofs(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := newProvenCluster(t)
	first, k, report := askedVariance(t, w, q, false)
	restore := loseProofs(w, q, first)
	a := report(withProofsAndKey)
	must.Equal(t, a.Result.Value, first.Result.Value)
	must.Equal(t, a.ReceiptWithKey == nil, true)
	must.Contains(t, strings.Join(q.output(a).Verification.Warnings, "\n"), "the receipt lacks the ciphertexts and proofs", "statnet report "+shortID(k.ID))
	must.Contains(t, unconfirmed(t, q, storedReceipt(t, a), true), "the receipt lacks the proofs")
	q.Ledger = w.Follower(t)
	must.Equal(t, q.CompleteReceipt(t.Context(), k) != nil, true)

	restore()
	q.Ledger = w.Follower(t)
	must.OK(t, q.CompleteReceipt(t.Context(), k))
	must.Contains(t, unconfirmed(t, q, storedReceipt(t, a), true), "the figures, because the receipt lacks the one-time key. ")
}

func TestAStoredReceiptNeverLosesItsProofs(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := newProvenCluster(t)
	first, _, report := askedVariance(t, w, q, true)
	report(Request{})
	delete(w.Blobs, w.pack)
	must.Equal(t, unconfirmed(t, q, report(withProofsAndKey).ReceiptWithKey, true), "")
	loseProofs(w, q, first)
	a := report(withProofsAndKey)
	must.Equal(t, unconfirmed(t, q, a.ReceiptWithKey, true), "")
	must.Lacks(t, strings.Join(a.Report.Warnings, "\n"), "the receipt lacks")
}
