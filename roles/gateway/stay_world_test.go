package gateway

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// The helpers of this file move p-0002 around gw-1, which keeps p-0001. They count epochs from
// firstEpoch, except for the start of a window.

// onAWard runs a test with and without proofs, on a gateway at rest. The epochs 0 to 2 of both patients
// are closed and committed, and epoch 3 has begun.
func onAWard(t *testing.T, test func(t *testing.T, w *gatewayUnderTest)) {
	for name, proofs := range map[string]bool{"with proofs": true, "without proofs": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := fsmtest.Keyed(t, fsmtest.Options{Proofs: proofs, Patients: 2, Gateways: 2})
				w := newCommitWorldOf(t, l, []string{"p-0001", "p-0002"})
				w.roster = w.inForce
				w.atRest(t)
				w.place("gw-1")
				w.passTo(t, 3)
				test(t, w)
			})
		})
	}
}

// place logs a POLICY that gives p-0002 to a gateway, or discharges her if gateway is empty.
func (w *gatewayUnderTest) place(gateway string) {
	first, second, all := "p-0001", "p-0003, p-0004", "p-0001, p-0002, p-0003, p-0004"
	switch gateway {
	case "gw-1":
		first += ", p-0002"
	case "gw-2":
		second += ", p-0002"
	default:
		all = first + ", " + second
	}
	policy := policyOf(first, second, all)
	if gateway != "" {
		policy += "  - {querier: dr-a, statistics: [course], signals: [rr], patients: [p-0002], min_cohort: 1, purpose: clinical}\n"
	}
	w.enact(policy)
	w.ledger.change(func() { w.ledger.l.Cut(1) })
}

// upgrade starts this build's protocol version.
func (w *gatewayUnderTest) upgrade() {
	w.ledger.change(func() {
		l := w.ledger.l
		l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
	})
}

// skipTo advances the ledger and the clock to the first minute of an epoch.
func (w *gatewayUnderTest) skipTo(epoch int64) {
	at := endOf(firstEpoch + epoch - 1).Add(time.Minute)
	pass(at.Sub(w.Config.Clock.Machine()))
	w.cutAt(at)
}

// passTo is skipTo, after which the gateway commits all that it can.
func (w *gatewayUnderTest) passTo(t *testing.T, epoch int64) {
	t.Helper()
	if w.skipTo(epoch); w.ledgerSatisfies(commitsEnabled) {
		must.OK(t, w.committer.refresh(t.Context(), anyAge))
		w.commitAll(t)
		w.takeBatch(t)
	}
}

func (w *gatewayUnderTest) idOf(p record.Pseudonym) (id string) {
	w.ledger.View(func(s *fsm.State) { id, _ = s.PatientID(p) })
	return id
}

func (w *gatewayUnderTest) staysOfSecond() []stay {
	return slices.DeleteFunc(w.stays(), func(s stay) bool { return s.id != "p-0002" })
}

// epochsOf lists the epochs of the SAMPLEs that name a patient, with "b" after a beatless one and "r"
// after a reset.
func (w *gatewayUnderTest) epochsOf(id string) string {
	var epochs []string
	p := w.memberOf(id).pseudonym
	for _, s := range w.samples() {
		i := slices.IndexFunc(s.Patients, func(c record.Commitment) bool { return c.Patient == p })
		if i < 0 {
			continue
		}
		text := fmt.Sprint(int64(s.Epoch) - firstEpoch)
		if s.BeatlessAt(i) != 0 {
			text += "b"
		}
		if s.ResetsChain(p) {
			text += "r"
		}
		epochs = append(epochs, text)
	}
	return strings.Join(epochs, " ")
}

var causeNames = map[record.Cause]string{record.CauseLost: "lost", record.CauseErased: "erased", record.CauseNotCommitted: "not committed", record.CauseNoBeats: "no beats"}

// expectOmissions queries the cohort from an epoch on, and requires an answer that verifiers accept, with
// exactly the given omissions, such as "p-0002 lost 0-3".
func (w *gatewayUnderTest) expectOmissions(t *testing.T, from int64, want ...string) *record.Answer {
	t.Helper()
	w.ask(from)
	a, wrong := w.judged(t)
	must.OK(t, wrong)
	var got []string
	for _, o := range a.Omissions {
		got = append(got, fmt.Sprintf("%s %s %d-%d", w.idOf(o.Patient), causeNames[o.Cause], epochAt(o.From)-firstEpoch, epochAt(o.To)-firstEpoch))
	}
	slices.Sort(got)
	must.Equal(t, got, want)
	return a
}

// beats returns the number of a patient's stored beats in some closed epochs.
func (w *gatewayUnderTest) beats(t *testing.T, id string, from, to int64) uint64 {
	t.Helper()
	sums, err := w.Store.Window(id, firstEpoch+from, firstEpoch+to)
	must.OK(t, err)
	return sums.N
}

// expectBeats queries the cohort from an epoch on, and requires an answer that verifiers accept, with the
// given number of beats.
func (w *gatewayUnderTest) expectBeats(t *testing.T, from int64, want uint64, change ...func(*record.Query)) {
	t.Helper()
	w.ask(from, change...)
	_, wrong := w.judged(t)
	must.OK(t, wrong)
	p, err := w.planAnswer(w.ledger.l.Query(w.id))
	must.OK(t, err)
	all, _, err := w.collectSums(t.Context(), p)
	must.OK(t, err)
	var sum stat.Totals
	for _, x := range all {
		sum.Add(x.window)
	}
	must.Equal(t, sum.N, want)
}
