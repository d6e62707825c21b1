package gateway

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/health"
	"statnet/test/must"
)

// The policies of these tests. p-0009 is the newcomer.
var (
	newcomerAbsent    = policyOf("p-0001, p-0002", "p-0003, p-0004", "p-0001, p-0002, p-0003, p-0004")
	newcomerHere      = policyOf("p-0001, p-0002, p-0009", "p-0003, p-0004", "p-0001, p-0002, p-0003, p-0004, p-0009")
	newcomerElsewhere = policyOf("p-0001, p-0002", "p-0003, p-0004, p-0009", "p-0001, p-0002, p-0003, p-0004, p-0009")
)

func (w *gatewayUnderTest) enact(policy string) {
	w.ledger.change(func() { w.ledger.l.Must("operator/op-1", w.ledger.l.Policy(policy)) })
}

// chainChecker adds a check that the test ledger omits: it verifies each proof against the
// commitment that verifiers would use.
type chainChecker struct {
	*gatewayUnderTest
	from map[[32]byte][32]byte // by commitment: the one that its proof starts from
}

func checkChains(w *gatewayUnderTest) chainChecker {
	c := chainChecker{w, map[[32]byte][32]byte{}}
	w.rec.onEpoch = func(st zk.EpochStatement) error { c.from[st.ComNew] = st.ComOld; return nil }
	return c
}

// commitValid has the next epoch of these patients committed, and wants every proof to be valid.
func (c chainChecker) commitValid(t *testing.T, k int64, patients ...string) {
	t.Helper()
	c.beatIn(t, k, patients...)
	tips := map[record.Pseudonym]fsm.Link{}
	for _, s := range c.staysIn(k) {
		tips[s.pseudonym] = c.ledger.tip(c.ledger.l.State.ChainAt(s.pseudonym, uint64(k)))
	}
	before := len(c.samples())
	for range 2 { // the first attempt may be taken back before it is signed
		if len(c.samples()) == before {
			c.commit(t)
		}
	}
	s := c.expectSamples(t, before+1, "after a change")[before]
	if s.Epoch != uint64(k) || len(s.Patients) != len(patients) {
		t.Fatalf("a SAMPLE of epoch %+d with %d patients, want %v", int64(s.Epoch)-k, len(s.Patients), patients)
	}
	for _, x := range s.Patients {
		tip, from := tips[x.Patient], c.from[[32]byte(x.Commitment)]
		begins := tip.Epoch == 0 || s.ResetsChain(x.Patient)
		if begins != (from == zk.GenesisCommitment()) || !begins && tip.Commitment != (record.Hash{}) && from != tip.Commitment {
			t.Fatalf("epoch %d: the proof of %x does not start where verifiers expect, so the whole SAMPLE is invalid", k-firstEpoch, x.Patient)
		}
	}
}

// expectValidAnswer requires an answer that verifiers accept, with the given number of patients.
func (w *gatewayUnderTest) expectValidAnswer(t *testing.T, when string, patients int) {
	t.Helper()
	w.ask(firstEpoch)
	if a, wrong := w.judged(t); wrong != nil || a.Patients() != patients {
		t.Fatalf("%s: an answer about %d patients, judged %v, want %d\n%s", when, a.Patients(), wrong, patients, w.logs)
	}
}

// TestAMoveUnderVersion6ResetsTheChain admits a patient to a running gateway, and moves the patient
// away and back. The other gateway's last SAMPLE is accepted only after the return. After the upgrade,
// the answer states the time before the reset as lost.
func TestAMoveUnderVersion6ResetsTheChain(t *testing.T) {
	restingUnder(t, 6, func(t *testing.T, w *gatewayUnderTest) {
		c, k, l := checkChains(w), int64(firstEpoch+3), w.ledger.l
		w.accept(t, 3)
		w.enact(newcomerHere)
		c.commitValid(t, k, "p-0001", "p-0002", "p-0009")
		w.vote(t, record.CodeValid)

		w.enact(newcomerElsewhere)
		c.commitValid(t, k+1, "p-0001", "p-0002")
		w.vote(t, record.CodeValid)

		late := l.SampleOf("gateway/gw-2", uint64(k+1), w.memberOf("p-0009").pseudonym)
		late.Anew = []record.Pseudonym{late.Patients[0].Patient}
		w.enact(newcomerHere)
		must.OK(t, w.committer.refresh(t.Context(), anyAge))
		l.Accept("gateway/gw-2", late)
		for i := range int64(2) {
			c.commitValid(t, k+2+i, "p-0001", "p-0002", "p-0009")
			w.vote(t, record.CodeValid)
		}
		w.upgrade()
		w.expectOmissions(t, firstEpoch, "p-0009 lost 3-5")
	})
}

// TestDeletedSyntheticDataCostsTheOthersNothing replaces a synthetic source with a real one,
// once after the patient's last SAMPLE is accepted and once while the only one is still pending.
func TestDeletedSyntheticDataCostsTheOthersNothing(t *testing.T) {
	for _, waits := range []bool{false, true} {
		resting(t, func(t *testing.T, w *gatewayUnderTest) {
			c, k := checkChains(w), int64(firstEpoch+3)
			w.accept(t, 3)
			w.enact(newcomerHere)
			c.commitValid(t, k, "p-0001", "p-0002", "p-0009")
			if !waits {
				w.vote(t, record.CodeValid)
			}
			must.OK(t, (forgettingStore{w.Store, w.Gateway}).Forget("p-0009"))
			w.expectValidAnswer(t, "after the deletion", 2)
			c.commitValid(t, k+1, "p-0001", "p-0002", "p-0009")
			w.vote(t, record.CodeValid)
			w.expectOmissions(t, firstEpoch, "p-0009 erased 3-4")
		})
	}
}

// TestNothingIsSignedUnderAnOutdatedPolicy covers a POLICY that ends a stay before the epoch, and that
// reaches this copy of the ledger only when the gateway catches up. If the patient has returned since,
// the proof continues the wrong chain.
func TestNothingIsSignedUnderAnOutdatedPolicy(t *testing.T) {
	for _, returns := range []bool{false, true} {
		resting(t, func(t *testing.T, w *gatewayUnderTest) {
			w.accept(t, 3)
			const k = firstEpoch + 6
			w.record(t, k, 1, "p-0002")
			w.at(k, time.Minute)
			w.CatchUp = func(context.Context) error {
				if w.place(""); returns {
					w.cutAt(endOf(k - 2))
					w.place("gw-1")
				}
				w.cutAt(endOf(k))
				return nil
			}
			must.OK(t, w.committer.proveEpoch(t.Context(), k, w.staysOfSecond()))
			_, err := w.committer.seal(t.Context(), w.row(t, k))
			must.Is(t, err, errMoved)
		})
	}
}

// TestAPatchOfAnotherGatewaysPatientWaits starts a gateway with such a patch, admits and discharges
// its patient, and starts the gateway again. The other patient is recorded throughout.
func TestAPatchOfAnotherGatewaysPatientWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		w.roster = w.inForce
		cfg := w.config()
		for _, id := range []string{"p-0001", "p-0009"} {
			cfg.Patches = append(cfg.Patches, config.Patch{ID: "of-" + id, Patient: id, Source: config.Source{Kind: config.SourceSynth, RateHz: 100, Rhythm: "sinus", Live: true}})
		}
		start := func() (stop func() error) {
			w.build(t, cfg, w.openStore(t))
			return w.run(t)
		}
		expect := func(when string, recorded bool) {
			t.Helper()
			synctest.Wait()
			from := w.Config.Clock.Machine()
			pass(20 * time.Second)
			must.OK(t, w.collector.Flush())
			states := w.patchStates()
			hers := states[slices.IndexFunc(states, func(s health.PatchState) bool { return s.Patient == "p-0009" })]
			if hers.Waits() == recorded || hers.LastBeat.After(from) != recorded || states[0].State != string(intake.Running) || !states[0].LastBeat.After(from) {
				t.Errorf("%s: %+v, want p-0001 recorded, and p-0009 %t", when, states, recorded)
			}
		}
		stop := start()
		expect("before the admission", false)
		w.enact(newcomerHere)
		expect("admitted", true)
		w.enact(newcomerAbsent)
		expect("discharged", false)
		err := stop()
		stop = start()
		expect("after a restart", false)
		if err := errors.Join(err, stop()); err != nil || w.logs.Count("patch waits") != 3 {
			t.Errorf("Run = %v, and the log says %d times that the patch waits, want 3", err, w.logs.Count("patch waits"))
		}
	})
}

// TestAnEnrolledGatewayStarts covers a gateway that is in the ledger but not in cluster.yaml.
func TestAnEnrolledGatewayStarts(t *testing.T) {
	w := newGatewayUnderTest(t, withCluster(func(c *config.Cluster) { c.Gateways = c.Gateways[1:] }),
		func(w *gatewayUnderTest, cfg *Config, _ *record.Query) { cfg.Live = w.inForce })
	if got, want := w.assignedIDs(), []string{"p-0001", "p-0002"}; !slices.Equal(got, want) {
		t.Errorf("the gateway has the patients %v, want %v", got, want)
	}
	if a := w.answered(t); a.Patients() != 2 {
		t.Errorf("the answer has %d patients, want 2", a.Patients())
	}
}
