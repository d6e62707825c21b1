package querier

import (
	"context"
	"crypto/sha256"
	"os"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/roles/node/clock"
	"statnet/roles/querier/failure"
	"statnet/wire"
)

const (
	fetchTimeout  = time.Minute        // generous, because the budget is already spent
	blobRetention = 7 * 24 * time.Hour // verifiers keep the blobs of a query for at least 8 days
)

// fetchBlob returns a blob from any verifier. It retries for about a minute, so that a transient
// failure does not lose the result, but tries only once if the blob may have been deleted.
func (q *Querier) fetchBlob(ctx context.Context, query *fsm.Query, digest record.Hash, limit int64) ([]byte, error) {
	return retry(ctx, q.retryLimit(query), func() ([]byte, error) { return q.Verifiers.GetBlob(ctx, digest[:], limit) })
}

func (q *Querier) retryLimit(query *fsm.Query) time.Duration {
	if q.blobsMayBeGone(query.Record) {
		return 0
	}
	return fetchTimeout
}

func (q *Querier) blobsMayBeGone(rec *record.Query) bool {
	return q.Now().Sub(askedAt(rec)) > blobRetention
}

// fetchError returns the error for data of a query that could not be fetched.
func (q *Querier) fetchError(data string, query *fsm.Query, err error) error {
	k := failure.NotFetched{Data: data, Query: query.ID, Asked: askedAt(query.Record), Expired: q.blobsMayBeGone(query.Record)}
	if _, missing := os.Stat(q.ReceiptOf(query.ID)); missing == nil {
		k.Receipt = q.ReceiptOf(query.ID)
	}
	return failure.Wrap(k, err)
}

// The ledger holds only the digest of the list of a query's answers. Verifiers store the list:
//
//	QUERY ─▶ TALLY or END ─▶ list ─▶ signed ANSWERs ─▶ ciphertexts and proofs

// fetchList returns the list of a query's answers, unvalidated, or nil if the ledger names none.
func (q *Querier) fetchList(ctx context.Context, query *fsm.Query) ([]byte, error) {
	digest := query.ListDigest()
	if digest == (record.Hash{}) {
		return nil, nil
	}
	list, err := q.fetchBlob(ctx, query, digest, record.MaxReplies)
	if err != nil {
		return nil, q.fetchError("the list of answers", query, err)
	}
	return list, nil
}

// fetchReplies is [Querier.fetchList], and also validates the list and loads it into query.
func (q *Querier) fetchReplies(ctx context.Context, query *fsm.Query) ([]byte, error) {
	list, err := q.fetchList(ctx, query)
	if err != nil || query.ListDigest() == (record.Hash{}) {
		return nil, err
	}
	if err := query.LoadAnswers(list); err != nil {
		return nil, verificationError("list of answers", "query "+shortID(query.ID), err)
	}
	return list, nil
}

// fetchAnswerBlobs returns the ciphertexts and proofs of the accepted answers, by digest. The map
// is empty for a query from before protocol version 5, whose blobs are stored one by one.
func (q *Querier) fetchAnswerBlobs(ctx context.Context, checked *receipt.Report) (map[record.Hash][]byte, error) {
	blobs := map[record.Hash][]byte{}
	err := q.fetchEachBlob(ctx, checked, func(digest record.Hash, data []byte) { blobs[digest] = data })
	return blobs, err
}

// fetchEachBlob calls got with every blob of the accepted answers, one call at a time. After a failed
// attempt it may repeat a blob.
func (q *Querier) fetchEachBlob(ctx context.Context, checked *receipt.Report, got func(digest record.Hash, data []byte)) error {
	if len(checked.AnswerIDs) == 0 {
		return nil
	}
	_, err := retry(ctx, q.retryLimit(checked.Query), func() (struct{}, error) {
		return struct{}{}, q.Verifiers.Answers(ctx, checked.Query.ID[:], checked.AnswerIDs, func(item wire.Item) error {
			for _, data := range item.Blobs {
				got(sha256.Sum256(data), data)
			}
			return nil
		})
	})
	return err
}

// The pause between retries doubles from firstPause to longestPause.
const (
	firstPause   = 200 * time.Millisecond
	longestPause = 5 * time.Second
)

// retry repeats f, with pauses, until it succeeds, ctx ends, or the next try would
// begin more than limit after the first. The error is that of the last try.
func retry[T any](ctx context.Context, limit time.Duration, f func() (T, error)) (T, error) {
	began := time.Now()
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		v, err := f()
		if err == nil || time.Since(began)+pause > limit {
			return v, err
		}
		if !clock.Sleep(ctx, pause) {
			return v, err
		}
	}
}
