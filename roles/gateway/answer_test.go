package gateway

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// TestRefusalComputesNothing checks that a query which the gateway's own cluster.yaml forbids is
// not encrypted, even though a quorum registered it.
func TestRefusalComputesNothing(t *testing.T) {
	policy := func(change func(*config.Rule)) option {
		return withCluster(func(c *config.Cluster) { change(&c.Policy[0]) })
	}
	for name, opt := range map[string]option{
		"querier not listed":   withCluster(func(c *config.Cluster) { c.Policy = nil }),
		"statistic not listed": policy(func(r *config.Rule) { r.Statistics = []string{"variance"} }),
		"signal not listed":    policy(func(r *config.Rule) { r.Signals = []string{"hr"} }),
		"cohort not listed":    policy(func(r *config.Rule) { r.Cohorts = []string{"room-1"} }),
		"other purpose":        policy(func(r *config.Rule) { r.Purpose = "research" }),
		"cohort too small":     policy(func(r *config.Rule) { r.MinCohort = 7 }),
		"cohort changed":       withCluster(func(c *config.Cluster) { c.Cohorts[0].Patients = c.Cohorts[0].Patients[:5] }),
		"parameter set":        withCluster(func(c *config.Cluster) { c.Params = make([]byte, 32) }),
	} {
		t.Run(name, func(t *testing.T) {
			w := newGatewayUnderTest(t, opt)
			if a := w.answered(t); a.Outcome != record.DeclinedPolicy || len(a.Parts) != 0 || a.HomeServer != "server/s1" {
				t.Errorf("answer = %+v, want declined for policy", a)
			}
			if n := w.keys.count(); n != 0 || len(w.sent()) != 0 {
				t.Errorf("%d encryptions, %d blobs sent, want none", n, len(w.sent()))
			}
			if w.logs.Count("p-0001") > 0 {
				t.Error("the log names a patient")
			}
		})
	}
}

func TestDeclines(t *testing.T) {
	for name, tt := range map[string]struct {
		opt  option
		want record.AnswerOutcome
	}{
		"no data of any patient": {func(w *gatewayUnderTest, _ *Config, _ *record.Query) { w.path += ".new" }, record.DeclinedNoData},
		"encryption fails": {func(w *gatewayUnderTest, _ *Config, _ *record.Query) {
			w.keys.encrypt = func([]uint16) ([]byte, error) { return nil, errBroken }
		}, record.DeclinedInternal},
	} {
		w := newGatewayUnderTest(t, tt.opt)
		if a := w.answered(t); a.Outcome != tt.want {
			t.Errorf("%s: answer = %+v, want outcome %d", name, a, tt.want)
		}
	}
}

// TestAnAnswerThatCannotBeKept checks that an answer which cannot be stored is neither sent nor
// replaced by a refusal.
func TestAnAnswerThatCannotBeKept(t *testing.T) {
	level.SkipIfQuick(t)
	for name, spoil := range map[string]func(*gatewayUnderTest){
		"earlier answers cannot be read": func(w *gatewayUnderTest) { w.Store.Close() },
		"it cannot be stored": func(w *gatewayUnderTest) {
			w.keys.encrypt = func([]uint16) ([]byte, error) { return []byte("ciphertext"), w.Store.Close() }
		},
		"nothing can be signed":              func(w *gatewayUnderTest) { w.Signer = brokenSigner{w.Signer} },
		"another machine may have its place": func(w *gatewayUnderTest) { w.link.lost = errBroken },
	} {
		w := newGatewayUnderTest(t)
		spoil(w)
		if err := w.answer(t.Context(), w.task()); err == nil || len(w.sent()) != 0 || w.given() != nil {
			t.Errorf("%s: answer = %v, %d blobs sent, answered %+v; want an error and nothing sent", name, err, len(w.sent()), w.given())
		}
	}
}

// brokenSigner cannot sign.
type brokenSigner struct{ record.Signer }

func (brokenSigner) Sign([]byte) ([]byte, error) { return nil, errBroken }

func TestNotAskedSaysNothing(t *testing.T) {
	w := newGatewayUnderTest(t, func(_ *gatewayUnderTest, cfg *Config, q *record.Query) { // about another gateway's patient
		cfg.ID = "gw-2"
		q.Cohort, q.MinCohort = "", 1
		q.Pseudonyms = []record.Pseudonym{record.PseudonymOf(cfg.Cluster.Name, "p-0001")}
		q.CohortHash = record.CohortDigest(q.Pseudonyms)
	})
	if err := w.answer(t.Context(), w.task()); !errors.Is(err, errNotAsked) || w.given() != nil {
		t.Errorf("answer = %v, %+v, want %v", err, w.given(), errNotAsked)
	}
}

func TestTicketDecides(t *testing.T) {
	w := newGatewayUnderTest(t)
	other := w.ledger.l.Ask(w.ledger.l.QueryRecord())
	for name, task := range map[string]Task{
		"none":              {QueryID: w.id},
		"forged":            {QueryID: w.id, Ticket: make([]byte, 32)},
		"of another query":  {QueryID: w.id, Ticket: other[:]},
		"of no query there": {QueryID: [32]byte{1}, Ticket: w.id[:]},
	} {
		if err := w.answer(t.Context(), task); err == nil || w.keys.count() != 0 {
			t.Errorf("%s: answer = %v after %d encryptions, want a refusal", name, err, w.keys.count())
		}
	}
}

// behind is a ledger whose copy lacks the leaf of a ticket.
type behind struct {
	*ledger
	leaf uint64
	rec  *record.Query
}

func (b behind) CheckTicket(context.Context, []byte, time.Time) (*record.Query, uint64, error) {
	return b.rec, b.leaf, nil
}

// TestATicketAheadOfTheLedger checks that the gateway waits a bounded time for its copy of the
// ledger, and that the ticket's leaf must be the query.
func TestATicketAheadOfTheLedger(t *testing.T) {
	for _, tt := range []struct {
		name string
		id   record.Hash // that the task names; zero for the registered query
		next time.Duration
		want string
		took time.Duration
	}{
		{"never comes", record.Hash{1}, time.Hour, "deadline exceeded", defaultTimeout},
		{"is no query", record.Hash{1}, 20 * time.Second, "is not the task's query 01", 20 * time.Second},
		{"belongs to another query", record.Hash{}, time.Hour, "not for query", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newGatewayUnderTest(t), time.Now()
			w.Ledger = behind{w.ledger, w.ledger.l.State.Size(), w.ledger.l.QueryRecord()}
			task := w.task()
			if tt.id != (record.Hash{}) {
				task.QueryID = tt.id
			}
			time.AfterFunc(tt.next, func() { w.ledger.change(func() { w.ledger.l.Cut(1) }) })
			_, err := w.awaitQuery(t.Context(), task)
			if err == nil || !strings.Contains(err.Error(), tt.want) || time.Since(start) != tt.took {
				t.Errorf("%s: after %v: %v, want %q after %v", tt.name, time.Since(start), err, tt.want, tt.took)
			}
		})
	}
}

func TestKeyMustBeTheLedgers(t *testing.T) {
	w := newGatewayUnderTest(t)
	q := w.ledger.l.Query(w.id)
	rec := *q.Record
	q.Record = &rec
	running, _ := w.ledger.l.State.NextKeyGeneration()
	first := w.ledger.l.KeygenRound(running, record.RoundCommit)[0]
	w.ledger.l.Must(first.Path, first.Record)
	for name, key := range map[string]struct{ generation, leaf uint64 }{
		"another leaf":       {q.KeyGeneration, rec.KeyLeaf + 1},
		"does not exist":     {9, rec.KeyLeaf},
		"is being generated": {running, 0},
	} {
		q.KeyGeneration, rec.KeyLeaf = key.generation, key.leaf
		if _, err := w.cipherFor(t.Context(), q); err == nil {
			t.Errorf("%s: no error, want a refusal", name)
		}
	}
}

func TestTooLateAnswersNothing(t *testing.T) {
	w := newGatewayUnderTest(t)
	w.ledger.l.Must("verifier/v1", w.ledger.l.TallyRecord(w.id, "gateway/gw-2", "gateway/gw-3"))
	if err := w.answer(t.Context(), w.task()); err == nil || !strings.Contains(err.Error(), "too late") || w.keys.count() != 0 {
		t.Errorf("answer after the TALLY = %v after %d encryptions, want an error", err, w.keys.count())
	}
}

// TestTheStricterLimitCounts checks that the stricter of the limits in cluster.yaml and on the
// ledger applies.
func TestTheStricterLimitCounts(t *testing.T) {
	for _, tt := range []struct {
		own  int
		want uint64
	}{{7, 7}, {5000, config.DefaultBudget}, {0, 1}} { // 0 would be no limit
		w := newGatewayUnderTest(t, withCluster(func(c *config.Cluster) { c.Policy[0].Budget = tt.own }))
		if p, err := w.planAnswer(w.ledger.l.Query(w.id)); err != nil || p.budget != tt.want {
			t.Errorf("own budget %d: plan %+v, %v, want a budget of %d", tt.own, p, err, tt.want)
		}
	}
}

// TestWindowOfALivePatchIsAwaited checks that an answer uses only closed epochs. The gateway
// waits for one that closes within seconds, and otherwise declines.
func TestWindowOfALivePatchIsAwaited(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		after time.Duration // until the patch passes the window's end
		want  record.AnswerOutcome
	}{"in the buffer": {0, record.Answered}, "in 5 s": {5 * time.Second, record.Answered}, "not in time": {time.Hour, record.DeclinedNoData}} {
		synctest.Test(t, func(t *testing.T) {
			w := newGatewayUnderTest(t, func(w *gatewayUnderTest, cfg *Config, _ *record.Query) {
				w.path += ".new"
				w.fill(t, firstEpoch, 2, cfg.Cluster.Gateways[0].Patients...) // of the window's three
			})
			w.withRunning(patient)
			time.AfterFunc(tt.after, func() {
				_ = w.Buffer.Add(store.Batch{patient: {Until: (firstEpoch+3)*microsPerEpoch + microsPerSecond}})
			})
			synctest.Wait()
			if a := w.answered(t); a.Outcome != tt.want {
				t.Errorf("%s: answer = %+v, want outcome %d", name, a, tt.want)
			}
		})
	}
}

// TestOnlyHeartbeatsMakeAParticipant checks that unworn patches, which observe time and may
// detect noise, do not count. They would make one patient's sum look like a cohort's.
func TestOnlyHeartbeatsMakeAParticipant(t *testing.T) {
	for name, tt := range map[string]struct {
		sums stat.Totals
		want bool
	}{
		"heartbeats":                            {stat.Totals{OBS: 3600, N: 1}, true},
		"nothing but observed seconds":          {stat.Totals{OBS: 3600}, false},
		"rejected beats only":                   {stat.Totals{OBS: 3600, REJ: 900}, false},
		"a heart that beats every four seconds": {stat.Totals{OBS: 3600, REJ: 900, Pauses: 900}, true},
		"one pause":                             {stat.Totals{OBS: 3600, Pauses: 1}, true},
	} {
		if hasBeats(tt.sums) != tt.want {
			t.Errorf("%s: takes part is %t", name, !tt.want)
		}
	}
	w := newWorldOf(t, fsmtest.Options{Patients: stat.MaxPatients + 1}, func(w *gatewayUnderTest, cfg *Config, _ *record.Query) {
		w.path += ".new" // the gateway is counted in the first part that is left
		w.fill(t, firstEpoch, 1, patient)
	})
	if a := w.answered(t); len(a.Parts) != 1 || a.Patients() != 1 || w.keys.plain[0][0] != 1 {
		t.Errorf("answer = %+v, want one part of one patient that counts the gateway", a)
	}
	if a, _, err := w.Store.Answer(w.id); err != nil || len(a.Spent) != 1 {
		t.Errorf("%d patients' budgets are charged (%v), want 1", len(a.Spent), err)
	}
}

// TestPatchesTrustTheLedger checks that the ledger vouches for the machine's clock only while
// the link is up.
func TestPatchesTrustTheLedger(t *testing.T) {
	for _, tt := range []struct {
		name   string
		behind time.Duration
		down   bool
		want   bool
	}{
		{"right", 0, false, true},
		{"right, but the ledger may be old", 0, true, false},
		{"behind the ledger", time.Hour, false, false},
	} {
		w := newGatewayUnderTest(t)
		machine := time.UnixMilli(w.ledger.LedgerTime()).Add(-tt.behind)
		w.Config.Clock.Machine = func() time.Time { return machine }
		w.link.down.Store(tt.down)
		clock := patchClock{w.Gateway}
		if got := clock.Trusted(); got != tt.want || !clock.Now().Equal(machine) {
			t.Errorf("%s: trusted %t at %v, want %t at %v", tt.name, got, clock.Now(), tt.want, machine)
		}
	}
}
