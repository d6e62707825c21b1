package querier

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/wire"
)

const (
	fetchTimeout  = time.Minute        // what an answer needs to be fetched: it is paid for
	blobRetention = 7 * 24 * time.Hour // verifiers keep everything of a question for 8 days or more
)

// fetchBlob gets a blob from any verifier. One failure does not cost the answer: the
// verifiers are asked again for about a minute. What may have been deleted is
// asked for once.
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

// explainFetchError says how to try again, or what is left when it is too late for that.
func (q *Querier) explainFetchError(what string, query *fsm.Query, err error) error {
	next := reportCommand(query.ID)
	if q.blobsMayBeGone(query.Record) {
		err = fmt.Errorf("%w; verifiers delete this after 90 days, or as their keep_blobs says, and the question is of %s",
			err, askedAt(query.Record).Format(time.DateOnly))
		if _, missing := os.Stat(q.ReceiptOf(query.ID)); missing == nil {
			next = "the answer as it was read then: tar -xOf " + q.ReceiptOf(query.ID) + " result.json"
		}
	}
	return unavailableError(what, err, next)
}

// The ledger names a list of who answered a question and who did not, by its digest, and
// verifiers keep it:
//
//	QUERY ─▶ TALLY or END ─▶ list ─▶ signed ANSWERs ─▶ ciphertexts and proofs

// fetchReplies fetches the list and reads it into query, so that it says who answered. It is nil if
// nobody could say.
func (q *Querier) fetchReplies(ctx context.Context, query *fsm.Query) ([]byte, error) {
	digest := query.List()
	if digest == (record.Hash{}) {
		return nil, nil
	}
	list, err := q.fetchBlob(ctx, query, digest, record.MaxReplies)
	if err != nil {
		return nil, q.explainFetchError("fetch who answered", query, err)
	}
	if err := query.Take(list); err != nil {
		return nil, verificationError("list of answers", "query "+shortID(query.ID), err)
	}
	return list, nil
}

// fetchAnswerBlobs fetches the ciphertexts and proofs of the accepted answers, by digest. Of an older
// question each is a blob of its own.
func (q *Querier) fetchAnswerBlobs(ctx context.Context, checked *receipt.Report) (map[record.Hash][]byte, error) {
	blobs := map[record.Hash][]byte{}
	if len(checked.HandedIn) == 0 {
		return blobs, nil
	}
	return retry(ctx, q.retryLimit(checked.Query), func() (map[record.Hash][]byte, error) {
		return blobs, q.Verifiers.Answers(ctx, checked.Query.ID[:], checked.HandedIn, func(item wire.Item) error {
			for _, data := range item.Blobs {
				blobs[sha256.Sum256(data)] = data
			}
			return nil
		})
	})
}
