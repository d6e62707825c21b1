package ledger

import (
	"context"
	"errors"
	"slices"
	"time"

	"statnet/chain/record"
)

// A patient trend (--stat trend) has no TALLY, so no record lists its patients. Its END has the
// outcome and the digest of a list of the answers, which verifiers store for keep_blobs. The state
// drops the query after 90 days; the END stays in the ledger.

// listTimeout bounds the fetching of one list.
const listTimeout = 10 * time.Second

// trend is a trend query about the patient, with its row in the output.
type trend struct {
	row   int
	asked *record.Query
}

// resolveTrends decides for each trend, from its END and its list, whether the patient is in the
// result. A trend without an END keeps what the state says.
func (l *Ledger) resolveTrends(ctx context.Context, all []Query, trends map[record.Hash]trend, patient record.Pseudonym) error {
	if len(trends) == 0 {
		return nil
	}
	lists := listFetcher{get: l.node.Verifiers.GetBlob}
	for i := all[0].Index; i < l.Signed.Size && len(trends) > 0; i++ {
		leaf, err := l.Leaf(i)
		if err != nil {
			return err
		}
		_, e, err := describeLeaf(i, leaf)
		if err != nil {
			return err
		}
		end, isEnd := e.Payload.(*record.End)
		c, wanted := trends[e.QueryID()]
		if !isEnd || !wanted {
			continue
		}
		delete(trends, e.QueryID())
		text, certain := inclusionByOutcome(c.asked, end.Body.Outcome)
		if !certain {
			if replies, ok := lists.fetch(ctx, end.Body.List); ok {
				text = inclusionByReplies(replies, end.Body.Outcome, patient)
			}
		}
		all[c.row].Within = text
	}
	return ctx.Err()
}

// inclusionByOutcome says what the outcome of a trend query shows about one of its patients. It
// says that there was no answer only if no gateway gave one, because a verifier can pass on an
// encrypted answer whatever the outcome.
func inclusionByOutcome(asked *record.Query, outcome record.Outcome) (text string, certain bool) {
	switch {
	case outcome == record.OutcomeNoAnswers:
		return "no answer: " + outcome.String(), true
	case outcome.Opened() && len(asked.Pseudonyms) == 1:
		return "yes", true
	case outcome == record.OutcomeComplete: // a gateway omits patients for whom it has no data
		return "yes, if recorded", false
	}
	return "perhaps: " + outcome.String(), false
}

// inclusionByReplies says whether a gateway has encrypted the patient's data to the querier.
func inclusionByReplies(replies []record.Reply, outcome record.Outcome, patient record.Pseudonym) string {
	text := "no"
	for _, r := range replies {
		for _, leaf := range r.Answers {
			e, err := record.Decode(leaf)
			a, ok := e.Payload.(*record.Answer)
			switch readable := err == nil && ok; {
			case readable && !slices.Contains(a.AllPatients(), patient):
			case readable && r.Code == record.CodeValid && outcome.Opened():
				return "yes"
			default:
				text = "perhaps: " + outcome.String()
			}
		}
	}
	return text
}

// listFetcher fetches lists of answers until the verifiers fail to respond in time.
type listFetcher struct {
	get          func(ctx context.Context, digest []byte, limit int64) ([]byte, error) // checks the digest
	unresponsive bool
}

func (f *listFetcher) fetch(ctx context.Context, digest record.Hash) (replies []record.Reply, ok bool) {
	if f.unresponsive || digest == (record.Hash{}) {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	list, err := f.get(ctx, digest[:], record.MaxReplies)
	if f.unresponsive = errors.Is(ctx.Err(), context.DeadlineExceeded); err != nil {
		return nil, false
	}
	replies, err = record.DecodeReplies(list)
	return replies, err == nil
}
