package receipt_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

const day = 288 // epochs

// TestAnHonestHistoryIsVerified changes the epochs 2 and 3 of a window of six, in a ward of six patients.
func TestAnHonestHistoryIsVerified(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name   string
		middle func(*epochWard)
		want   string
	}{
		{"a move", func(w *epochWard) { w.Place("p-0001", "gw-2"); w.record(2, 4) }, allVerified(36)},
		{"a discharge and readmission", func(w *epochWard) {
			w.Discharge("p-0001")
			w.record(2, 4)
			w.Named = append(w.Named, "p-0001")
			w.Place("p-0001", "gw-1")
		}, allVerified(35)},
		{"a gap", func(w *epochWard) { w.commit(2, "beatless"); w.commit(3, "absent") }, allVerified(35)},
		{"an outage of the ward", func(*epochWard) {}, allVerified(24)},
		{"an outage of a gateway", func(w *epochWard) {
			for _, gateways := range [][]string{w.Gateways[1:], w.Gateways[:1]} {
				w.commit(2, "", gateways...)
				w.commit(3, "", gateways...)
				w.advance(6 * day)
			}
		}, allVerified(36)},
		{"a refused SAMPLE", func(w *epochWard) {
			w.commit(2, "", w.Gateways[1:]...)
			w.Refuse(record.Refused{Gateway: gateway1, Epoch: w.from + 2, Code: record.CodeInvalid})
			w.commit(3, "")
		}, allVerified(34)},
		{"a restored gateway", func(w *epochWard) { w.commit(2, "", w.Gateways[1:]...); w.commit(3, "reset") }, allVerified(32)},
		{"data from before the update", func(w *epochWard) { clear(w.packs); w.record(2, 4) }, "epochs: no verifier supplied 12 of 36 proofs"},
	} {
		forSumsAndTrends(t, tt.name, func(t *testing.T, statistic stat.Statistic) {
			w := newEpochWard(t, nil, fsmtest.Options{})
			w.record(-1, 2)
			tt.middle(w)
			w.record(4, 7)
			must.Equal(t, w.audit(w.ask(w.query(statistic, 6))), tt.want)
		})
	}
}

func TestAnHonestAnswerAboutLessTimeIsVerified(t *testing.T) {
	level.SkipIfQuick(t)
	recorded := func(t *testing.T) *epochWard {
		w := newEpochWard(t, nil, fsmtest.Options{})
		w.record(-1, 6)
		return w
	}
	forSumsAndTrends(t, "an erasure", func(t *testing.T, statistic stat.Statistic) {
		w := recorded(t)
		id := w.Ask(w.query(statistic, 6))
		answers := honest(w.Ledger, id)
		answers[gateway1] = w.AnswerWithout(id, gateway1, record.CauseErased, w.first)
		answers[gateway2] = w.AnswerWithout(id, gateway2, record.CauseErased, w.Own(gateway2)...)
		must.Equal(t, w.audit(w.end(id, answers)), allVerified(18))
	})
	t.Run("suppressed time", func(t *testing.T) {
		w := recorded(t)
		q := w.Want(fsmtest.Doctor, w.query(stat.Mean, 6).Window()) // about the cohort
		q.Without = []record.Gap{{Patient: w.first, From: q.From + 2*300, To: q.From + 4*300}}
		must.Equal(t, w.audit(w.ask(q)), allVerified(34))
	})
	t.Run("thinned sums", func(t *testing.T) {
		w := recorded(t)
		w.record(100*day, 100*day+20)
		must.Equal(t, w.audit(w.ask(w.query(stat.Mean, 12))), allVerified(36))
		must.Equal(t, w.lists, 7) // none of those from after the window's last week
	})
	t.Run("only beatless", func(t *testing.T) {
		w := newEpochWard(t, nil, fsmtest.Options{})
		w.commit(-9, "")
		w.commit(-3, "absent")
		w.commit(0, "beatless")
		must.Equal(t, w.audit(w.ask(w.query(stat.Mean, 6))), allVerified(5))
	})
	t.Run("a reset after a month, in the second of two stays", func(t *testing.T) {
		w := recorded(t)
		w.Discharge("p-0001")
		w.record(6, 8)
		w.Named = append(w.Named, "p-0001")
		w.Place("p-0001", "gw-1")
		w.record(8, 10)
		w.commit(30*day, "reset")
		id := w.Ask(w.query(stat.Mean, 12))
		answers := honest(w.Ledger, id)
		answers[gateway1].Omissions[0].To = (w.from + 10) * 300 // a gateway states only the committed time as lost
		must.Equal(t, w.audit(w.end(id, answers)), allVerified(5*10+7))
	})
}

// TestAuditsAgreeWithTheVerifiersIndex audits random windows of random honest histories.
func TestAuditsAgreeWithTheVerifiersIndex(t *testing.T) {
	level.SkipIfQuick(t)
	for seed := range level.Seeds(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		w := newEpochWard(t, nil, fsmtest.Options{})
		for at := range 24 {
			w.commit(at, pick("", "", "absent", "absent", "beatless", "beatless", "reset"))
			if random.IntN(6) == 0 {
				w.Place("p-0001", pick("gw-1", "gw-2"))
			}
		}
		start := w.from
		for range 6 {
			w.from = start + random.Uint64N(16)
			f := w.ask(w.query(stat.Statistic(pick("mean", "course")), 1+random.IntN(8)))
			q, want := w.Query(f.id), 0
			for _, b := range w.State.Bounds(q, q.Segments()) {
				want += len(w.State.Links(q, b)) - 1
			}
			if got := w.audit(f); got != allVerified(want) {
				t.Errorf("seed %d: %s, want %d verified", seed, got, want)
			}
		}
	}
}

func TestEpochsUnderReplacedKeys(t *testing.T) {
	level.SkipIfQuick(t)
	cluster := fsmtest.ClusterOf(t, fsmtest.Options{Proofs: true})
	cluster = orFatal(config.ParseCluster("cluster.yaml", fmt.Append(cluster.Raw, "shared_computer: [server/s1, server/s2, server/s3]\n")))(t)
	l := fsmtest.NewCluster(t, cluster)
	l.Keygen()
	w := epochWardOf(l, nil)
	w.record(-1, 2)
	w.advance(3)
	old := w.replaceKeys()
	w.manifest = old // the verifiers had validated these SAMPLEs before the ROSTER
	w.commit(2, "")
	w.manifest = w.State.Manifest()
	w.record(3, 6)
	f := w.ask(w.query(stat.Mean, 6))
	must.Equal(t, strings.Split(w.audit(f), "\n"), []string{allVerified(36),
		"replaced proof keys: 18 of 36 epoch proofs verified under them",
		fmt.Sprintf("epochs: the replaced proof keys %x are INSECURE TEST KEYS: whoever made them can forge every proof", old[:8]),
		fmt.Sprintf("epochs: the replaced proof keys %x were made on one computer, whose administrator could forge proofs", old[:8])})

	w.lacks = old
	must.Equal(t, strings.Split(w.verify(f), "\n"), []string{"epochs: 18 of 36 proofs were not verified, for lack of their keys",
		fmt.Sprintf("epochs: the proof keys of manifest %x are missing: nobody has it", old[:8])})

	w.from += 4 // a later window neither needs nor accepts the replaced keys
	must.Equal(t, w.audit(w.ask(w.query(stat.Mean, 2))), allVerified(12))
	w.lacks, w.manifest = record.Hash{}, old
	w.commit(2, "")
	must.Equal(t, strings.HasSuffix(w.audit(w.ask(w.query(stat.Mean, 3))), "does not verify"), true)
}

// givesUp requires that the querier is told why an audit is incomplete, and that an auditor is warned.
func (w *epochWard) givesUp(f *fixture, why string) {
	w.T.Helper()
	report := orFatal(w.collect(f))(w.T)
	must.OK(w.T, f.receipt.VerifyEpochs(w.T.Context(), report, w.keysOf, silently))
	if got := strings.Join(report.Epochs.Warnings(), "\n"); !strings.Contains(got, why) || report.Epochs.IsCounted() {
		w.T.Errorf("the querier reads %q, want %q", got, why)
	}
	must.Equal(w.T, w.verify(f), "epochs: not checked: the querier could not collect the proofs; the warnings in result.json say why")
}

func TestAnAuditGivesUpAtItsLimits(t *testing.T) {
	level.SkipIfQuick(t)
	w := newEpochWard(t, nil, fsmtest.Options{})
	w.record(-2, 10)
	ask := func() *fixture { return w.ask(w.query(stat.Mean, 2)) }
	list := len(w.Index.List(samples.PackName(w.last)))
	receipt.LimitAudits(t, 12, 3*list) // the eight lists after the window do not count
	must.Equal(t, w.audit(ask()), allVerified(12))
	receipt.LimitAudits(t, 11, 3*list)
	w.givesUp(ask(), "over 11 epoch proofs")
	receipt.LimitAudits(t, 12, 3*list-1)
	w.givesUp(ask(), "MiB of commitments")
	w.lacks = samples.PackName(w.last)
	w.givesUp(ask(), "is unavailable: nobody has it")
}

func TestAnAuditGivesUpAtTheUpgradeToStays(t *testing.T) {
	level.SkipIfQuick(t)
	w := newEpochWard(t, nil, fsmtest.Options{Protocol: int(fsm.BeatlessEpochs.Since())})
	w.record(-1, 1)
	w.givesUp(w.ask(w.query(stat.Mean, 1)), "before ledger protocol version 7")
	w.Must(w.Verifiers[0], w.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
	w.record(1, 4)
	w.from++
	w.givesUp(w.ask(w.query(stat.Mean, 2)), "before ledger protocol version 7")
	w.from++
	must.Equal(t, w.audit(w.ask(w.query(stat.Mean, 2))), allVerified(12))
}
