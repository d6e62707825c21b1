package querier

import (
	"crypto/sha256"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/queriertest"
)

// TestEveryEndIsExplained checks that each outcome without a result names the nodes at fault, says
// that nothing was decrypted, and gives advice.
func TestEveryEndIsExplained(t *testing.T) {
	level.SkipIfQuick(t)
	all := []string{"gateway/gw-1", "gateway/gw-2", "gateway/gw-3"}
	nothing := func(*fsmtest.Ledger, record.Hash) []byte { return nil }
	summed := func(l *fsmtest.Ledger, id record.Hash) []byte {
		return l.Tally(id, queriertest.HonestAnswers(l, id, all[:2]...), record.Hash{1}, record.Hash{2})
	}
	for _, tt := range []struct {
		name    string
		list    func(l *fsmtest.Ledger, id record.Hash) []byte
		outcome record.Outcome
		code    cli.Code
		page    string
		words   []string
	}{
		{"gateways are silent", nothing, record.OutcomeNoAnswers, cli.Unavailable, "No gateway answered in time", []string{"no gateway answered in time", "gw-1: no_answer", "next:  statnet status"}},
		{"no heartbeats", declined(record.DeclinedNoData, all...), record.OutcomeNoAnswers, cli.Unavailable, "Nothing was recorded at that time",
			[]string{"cause: the gateways that were asked have no heartbeats in this window\n", "next:  query another time"}},
		{"gateways are importing", declined(record.DeclinedImporting, all...), record.OutcomeNoAnswers, cli.Unavailable, "The gateways are still preparing their recordings",
			[]string{"cause: gateways are still importing their history, proving it or waiting for the trusted setup; gw-1: declined_importing", "next:  wait, and repeat the query; statnet status shows how far"}},
		{"too few patients without those being imported", func(l *fsmtest.Ledger, id record.Hash) []byte {
			answers := queriertest.HonestAnswers(l, id, all[0])
			answers[all[1]] = &record.Answer{QueryID: id, HomeServer: "server/s2", Outcome: record.DeclinedImporting}
			return l.RepliesOf(id, answers)
		}, record.OutcomeCohortTooSmall, cli.Refused, "Gateway gw-2 is still preparing its recordings, gateway gw-3 did not answer. Too few patients are in the result: 2, and it needs 3",
			[]string{"gateways are still importing their history, proving it or waiting for the trusted setup; gw-2: declined_importing", "next:  wait, and repeat the query; statnet status shows how far"}},
		{"budgets are spent", declined(record.DeclinedBudget, all...), record.OutcomeNoAnswers, cli.Unavailable, "Some of these patients were queried too often today",
			[]string{"the daily budget of queries about at least one of its patients is spent", "gw-3: declined_budget", "after midnight UTC"}},
		{"one is silent, two have no heartbeats", declined(record.DeclinedNoData, all[:2]...), record.OutcomeNoAnswers, cli.Unavailable, "No gateway could answer",
			[]string{"no gateway answered in time", "gw-3: no_answer"}},
		{"too few patients", func(l *fsmtest.Ledger, id record.Hash) []byte { return l.Replies(id, all[0]) }, record.OutcomeCohortTooSmall, cli.Refused,
			"Gateway gw-2 did not answer, gateway gw-3 did not answer. Too few patients are in the result: 2, and it needs 3",
			[]string{"only 2 patients accepted, policy requires 3; nothing was decrypted; gw-2: no_answer; gw-3: no_answer", "next:  repeat the query when statnet status shows that every gateway is online"}},
		{"too few patients have heartbeats", func(l *fsmtest.Ledger, id record.Hash) []byte {
			answers := queriertest.HonestAnswers(l, id, all[0])
			for _, g := range all[1:] {
				answers[g] = &record.Answer{QueryID: id, HomeServer: l.AnswerRecord(id, g).HomeServer, Outcome: record.DeclinedNoData}
			}
			return l.RepliesOf(id, answers)
		}, record.OutcomeCohortTooSmall, cli.Refused, "Too few patients are in the result: 2, and it needs 3", []string{"next:  query more patients, or another time"}},
		{"verifiers differ", nothing, record.OutcomeNoVerdicts, cli.Unavailable, "Too few verifiers checked the answers in time", []string{"fewer than 3 of 4 verifiers gave a verdict\n"}},
		{"a server decrypts nothing", summed, record.OutcomeShareMissing, cli.Unavailable, "A server stopped before the result was complete",
			[]string{"one of [server/s1 server/s2] stopped during threshold decryption; nothing was decrypted; gw-3: no_answer", "next:  repeat the query: the other servers will decrypt"}},
		{"a wrong share", summed, record.OutcomeShareInvalid, cli.VerificationFailed, "A check failed, so there is no number",
			[]string{"VERIFICATION FAILED: share of server/s2: rejected by 3 of 4 verifiers (leaf "}},
		{"the verifiers change", nothing, record.OutcomeRosterChanged, cli.Unavailable, "The cluster changed while the query ran", []string{"the verifiers, a server or the ledger protocol version changed during the query; nothing was decrypted\n"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, q := newFakeCluster(t)
			id := w.L.Ask(w.L.QueryRecord())
			w.ends(id, tt.outcome, record.Hash{}, tt.list(w.L, id))
			err := q.noResultError(t.Context(), w.L.Query(id))
			checkError(t, err, tt.code, tt.words...)
			onPage(t, err, tt.page)
		})
	}
}

// declined returns the list of answers in which the given gateways decline and the others are
// unresponsive.
func declined(why record.AnswerOutcome, gateways ...string) func(l *fsmtest.Ledger, id record.Hash) []byte {
	return func(l *fsmtest.Ledger, id record.Hash) []byte {
		answers := map[string]*record.Answer{}
		for _, g := range gateways {
			answers[g] = &record.Answer{QueryID: id, HomeServer: l.AnswerRecord(id, g).HomeServer, Outcome: why}
		}
		return l.RepliesOf(id, answers)
	}
}

// onPage checks the text that a page shows for an error.
func onPage(t *testing.T, err error, want string) {
	t.Helper()
	if got := explain.Page(err); got.What != want || got.Cause != "" {
		t.Errorf("a page says %+v, want %q", got, want)
	}
}

// ends closes a query without a result, and stores its list if there is one.
func (w *fakeCluster) ends(id record.Hash, why record.Outcome, near record.Hash, list []byte) {
	b := record.EndBody{QueryID: id, Outcome: why, Near: near}
	if list != nil {
		b.List = sha256.Sum256(list)
		w.Blobs[b.List] = list
	}
	if t := w.L.Query(id).LatestTally(); t != nil {
		b.List, b.Tally = record.Hash{}, t.Leaf
	}
	if why == record.OutcomeShareInvalid {
		b.Shares = w.L.EndRecord(id).Body.Shares[1:]
	}
	w.L.EndAs(b)
}

// TestAskedBeforeTheUpdate checks that a query from before protocol version 5 keeps the exit code
// of its outcome, although its answers are no longer known.
func TestAskedBeforeTheUpdate(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Protocol: fsm.TallyVersion - 1})
	l.Keygen()
	id := l.Ask(l.QueryRecord())
	l.Must("verifier/v1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.TallyVersion, Size: l.State.Size(), Root: make([]byte, 32)}))
	w, q := fakeClusterOf(t, l)
	w.CatchUp(t, q.Ledger)
	query := *l.Query(id)
	if query.Outcome != record.OutcomeRosterChanged {
		t.Errorf("an open query ended as %s", query.Outcome)
	}
	for outcome, code := range map[record.Outcome]cli.Code{
		record.OutcomeCohortTooSmall: cli.Refused, record.OutcomeTooClose: cli.Refused, record.OutcomeCellTooSmall: cli.Refused,
		record.OutcomeSumInvalid: cli.VerificationFailed, record.OutcomeShareInvalid: cli.VerificationFailed,
		record.OutcomeNoAnswers: cli.Unavailable, record.OutcomeNoVerdicts: cli.Unavailable, record.OutcomeSumMissing: cli.Unavailable,
		record.OutcomeShareMissing: cli.Unavailable, record.OutcomeResultMissing: cli.Unavailable, record.OutcomeRosterChanged: cli.Unavailable,
	} {
		query.Outcome = outcome
		err := q.noResultError(t.Context(), &query)
		checkError(t, err, code, " was asked before the network was updated", outcome.String(), "nothing was decrypted\n")
		if code == cli.VerificationFailed {
			onPage(t, err, "A check failed, so there is no number")
		} else {
			onPage(t, err, "This was asked before the network was updated")
		}
	}
}

// TestListThatIsGone checks that nothing is claimed about any patient once the list is gone.
func TestListThatIsGone(t *testing.T) {
	w, q := newFakeCluster(t)
	id := w.L.Ask(w.L.QueryRecord())
	w.ends(id, record.OutcomeCohortTooSmall, record.Hash{}, w.L.RepliesOf(id, nil))
	clear(w.Blobs)
	w.L.Cut(10 * 24 * 3600_000)
	checkError(t, q.noResultError(t.Context(), w.L.Query(id)), cli.Unavailable, "fetch the list of answers", "verifiers delete this after 90 days")
}

// TestTooCloseToAnEarlierQuery checks that the retry is planned without the unresponsive
// gateways, and that the refusal names them.
func TestTooCloseToAnEarlierQuery(t *testing.T) {
	w, q := newFakeCluster(t)
	first := w.Complete()
	w.OnQuery = func(id record.Hash) {
		w.Change(func(l *fsmtest.Ledger) {
			w.ends(id, record.OutcomeTooClose, first, l.RepliesOf(id, queriertest.HonestAnswers(l, id, "gateway/gw-1", "gateway/gw-3")))
		})
	}
	ask, asked := lastHour(q), w.L.Query(first).Record
	ask.From, ask.To = unixTime(asked.From), unixTime(asked.To)
	w.L.Cut(300_000)
	_, err := q.Run(t.Context(), ask)
	if len(w.Taken) != 1 {
		t.Errorf("%d queries, want the plan of the retry to be refused", len(w.Taken))
	}
	checkError(t, err, cli.Refused, "refused by disclosure control: overlaps query "+shortID(first), "gateway gw-2 is offline now, and too much of the data would have to be suppressed", "repeat the query when gw-2 can answer")
	err = q.noResultError(t.Context(), w.L.Query(theQuery(t, q).ID))
	checkError(t, err, cli.Refused, "too_close_to_earlier: refused by disclosure control: overlaps query "+shortID(first),
		"gateway gw-2 is offline now, and the difference from your result of Wed 18 Nov, 11:10 could identify a few patients; nothing was decrypted",
		"next:  repeat the query when gw-2 can answer; or wait until Wed 18 Nov, 11:18, and then query cohort ward-a from Wed 18 Nov, 11:10 on")
	onPage(t, err, "Gateway gw-2 is offline now, and the difference from your result of Wed 18 Nov, 11:10 could identify a few patients")
}

// TestProfileComesAgainWithoutSmallCells covers a cluster without proofs, where only the answers to
// the first attempt show which hours have too few patients.
func TestProfileComesAgainWithoutSmallCells(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := fakeClusterOf(t, fsmtest.New(t, fsmtest.Options{Statistics: "mean, series"}))
	w.L.Keygen()
	w.OnQuery = func(id record.Hash) {
		w.Change(func(l *fsmtest.Ledger) {
			if len(w.Taken) > 1 {
				w.ends(id, record.OutcomeNoAnswers, record.Hash{}, nil)
				return
			}
			middle := l.Query(id).Record.From/record.WindowGrain + 12
			l.Worn = func(p record.Pseudonym, epoch uint64) bool {
				return epoch < middle || epoch >= middle+12 || p == l.Own("gateway/gw-1")[0]
			}
			w.ends(id, record.OutcomeTooClose, record.Hash{}, l.RepliesOf(id, queriertest.HonestAnswers(l, id, l.Gateways...)))
		})
	}
	ask := lastHour(q)
	ask.Spec.Statistic, ask.From = stat.Profile, ask.To.Add(-3*time.Hour)
	_, err := q.Run(t.Context(), ask)
	checkError(t, err, cli.Unavailable, "no gateway answered in time")
	var cells []uint32
	for _, rec := range w.Taken {
		spec, _ := stat.ParseSpec(rec.Statistic, rec.Params)
		cells = append(cells, spec.Cells)
	}
	if !slices.Equal(cells, []uint32{0b111, 0b101}) {
		t.Errorf("asked about cells %b, want 111 and 101", cells)
	}
}
