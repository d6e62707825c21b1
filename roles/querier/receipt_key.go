package querier

import (
	"io"

	"statnet/chain/receipt"
)

// The warnings of a sum whose receipt must not have the one-time key.
const (
	keyNeedsProofs = "the receipt lacks the key, because this result has no proofs, and a cheating gateway could then recover the collective key with it; " +
		"query time that was recorded with proofs"
	keyShowsCounts = "the receipt lacks the key, because it would show counts that this result hides; " +
		"query a statistic without bins, such as variance or rmssd"
	keyShowsCohort = "the receipt lacks the key, because it would show the figures of too few patients; " +
		"query a larger cohort or a longer window"
)

// decideOnKey reports whether a sum's one-time key was requested and may leave the querier. If it may not,
// the result gets a warning.
func (a *Result) decideOnKey() bool {
	var warning string
	switch {
	case !a.Ask.WithKey, a.Query.Course(): // every receipt of a trend has its key
		return false
	case !a.Report.IsDecryptionProven():
		warning = keyNeedsProofs
	case a.Result.Patients.Hidden(), a.hidesAll():
		warning = keyShowsCohort
	case a.Result.HidesBins():
		warning = keyShowsCounts
	default:
		return true
	}
	a.Report.Warnings = append(a.Report.Warnings, warning)
	return false
}

// copyWithKey returns a signed copy of a sum's receipt that has the one-time key, and depends on no file.
func (q *Querier) copyWithKey(rcpt receipt.Receipt, key resultKey) (*receipt.Receipt, error) {
	secret, err := key.secret()
	if err != nil {
		return nil, err
	}
	if rcpt.Result, err = io.ReadAll(rcpt.ResultReader()); err != nil {
		return nil, err
	}
	rcpt.ResultFile = nil
	rcpt.AddKey(secret)
	return &rcpt, rcpt.Sign(q.Origin, q.Signer)
}
