package gateway

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/record"
	"statnet/roles/node/health"
	"statnet/test/must"
)

// edit changes a patient's rows while the gateway is off.
func (w *gatewayUnderTest) edit(t *testing.T, patient string, f func(*bolt.Bucket) error) {
	t.Helper()
	w.shut(t)
	db, err := bolt.Open(w.path, 0o600, nil)
	must.OK(t, err)
	err = db.Update(func(tx *bolt.Tx) error { return f(tx.Bucket([]byte("patients")).Bucket([]byte(patient))) })
	must.OK(t, errors.Join(err, db.Close()))
}

// damage overwrites rows of one patient.
func (w *gatewayUnderTest) damage(t *testing.T, patient string, kinds ...string) {
	t.Helper()
	w.edit(t, patient, func(p *bolt.Bucket) (err error) {
		for _, kind := range kinds {
			rows := p.Bucket([]byte(kind))
			if rows == nil {
				err = errors.Join(err, p.Put([]byte(kind), []byte("x")))
				continue
			}
			var keys [][]byte
			_ = rows.ForEach(func(k, _ []byte) error { keys = append(keys, bytes.Clone(k)); return nil })
			for _, k := range keys {
				err = errors.Join(err, rows.Put(k, []byte("none")))
			}
		}
		return err
	})
}

// TestAPatientWhoCannotBeRead checks that damage to any of one patient's rows does not affect
// the others. The answer declares one omission, as verifiers expect, and the log gives the
// pseudonym.
func TestAPatientWhoCannotBeRead(t *testing.T) {
	for _, kinds := range []string{"commits", "sums closed", "state closed segments sums commits beats"} {
		t.Run(kinds, func(t *testing.T) {
			resting(t, func(t *testing.T, w *gatewayUnderTest) {
				w.accept(t, 1)
				must.OK(t, w.committer.syncDecisions(t.Context()))
				w.commit(t)
				w.damage(t, "p-0002", strings.Fields(kinds)...)
				w.atRest(t)
				w.vote(t, record.CodeValid)
				k := w.commit(t)
				w.vote(t, record.CodeValid)
				w.ask(firstEpoch)
				her := record.PseudonymOf(w.Config.Cluster.Name, "p-0002")
				broken := strings.Contains(kinds, "commits") // otherwise earlier commitments can still be opened
				a, wrong := w.judged(t)
				omitted, _ := countLacking(a)
				if wrong != nil || k != firstEpoch+2 || (a.Patients() == 1) != broken || (omitted == 1) != broken {
					t.Errorf("epoch %d is committed; an answer of %d patients without %d, judged %v", k-firstEpoch, a.Patients(), omitted, wrong)
				}
				if log := w.logs.String(); !strings.Contains(log, "patient="+hex.EncodeToString(her[:])) || strings.Contains(log, "p-0002") {
					t.Errorf("the log does not name her by her pseudonym alone:\n%s", log)
				}
				if s := w.patchStates()[1]; strings.HasPrefix(s.State, health.OmittedPrefix) != broken {
					t.Errorf("who may know her hears %+v", s)
				}
			})
		})
	}
}

// TestSumsThatCannotBeRead is the same without proofs. If no patient remains, the query is
// declined with the omissions.
func TestSumsThatCannotBeRead(t *testing.T) {
	for _, damaged := range [][]string{{"p-0002"}, {"p-0001", "p-0002"}} {
		w := newGatewayUnderTest(t, func(w *gatewayUnderTest, _ *Config, _ *record.Query) {
			for _, p := range damaged {
				w.damage(t, p, "sums")
			}
		})
		left := 2 - len(damaged)
		if a := w.answered(t); a.Patients() != left || len(a.Omissions) != len(damaged) || a.Omissions[0].Cause != record.CauseLost || (a.Outcome == record.DeclinedNoData) != (left == 0) {
			t.Errorf("%d damaged: answered %+v", len(damaged), a)
		}
	}
}

// TestADamagedStartIsNotTakenForTheStartOfTheChain damages only the commitment before the window. Opening
// the zero state instead would add that epoch to the sum. Later windows do not need the row.
func TestADamagedStartIsNotTakenForTheStartOfTheChain(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 3)
		w.edit(t, "p-0002", func(p *bolt.Bucket) error {
			return p.Bucket([]byte("commits")).Put(binary.BigEndian.AppendUint64(nil, firstEpoch), []byte("none"))
		})
		w.atRest(t)
		w.expectOmissions(t, firstEpoch+1, "p-0002 lost 1-3")
		w.expectOmissions(t, firstEpoch+2)
	})
}

// deleteCommitment removes one commitment of a patient while the gateway is off.
func (w *gatewayUnderTest) deleteCommitment(t *testing.T, patient string, epoch uint64) {
	t.Helper()
	w.edit(t, patient, func(p *bolt.Bucket) error {
		return p.Bucket([]byte("commits")).Delete(binary.BigEndian.AppendUint64(nil, epoch))
	})
}
