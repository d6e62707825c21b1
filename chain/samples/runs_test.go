package samples_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestRecordedEpochs compares random windows with a list of epochs, also in a file that an older
// build wrote and after the newest BATCHes were dropped.
func TestRecordedEpochs(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	r := rand.New(rand.NewPCG(1, 2))
	x, path := begun(t, nil)
	own := l.Own(gw1)
	recorded := map[record.Pseudonym][]uint64{} // epochs
	at := map[uint64]uint64{}                   // BATCH by epoch
	anew := uint64(0)                           // of the first patient, in the last third
	const first, last = 1000, 1120
	previous := uint64(0)
	for epoch := uint64(first); epoch < last; epoch++ {
		s := l.SampleOf(gw1, epoch, own...)
		if s.Patients = s.Patients[r.IntN(3)/2:]; r.IntN(4) == 0 {
			continue
		}
		if anew == 0 && epoch > first+80 && s.Patients[0].Patient == own[0] {
			s.Anew, anew = own[:1], epoch
		}
		for _, c := range s.Patients {
			recorded[c.Patient] = append(recorded[c.Patient], epoch)
		}
		at[epoch] = epoch * 10
		must.OK(t, x.Add(at[epoch], previous, listOf(t, l.Seal(gw1, s))))
		previous = at[epoch]
	}
	check := func(when string, upTo uint64) {
		t.Helper()
		for range 200 {
			p, from, asOf := own[r.IntN(2)], first-5+r.Uint64N(130), first+r.Uint64N(130)
			window := record.Span{From: from, To: from + 1 + r.Uint64N(60)}
			chain := slices.DeleteFunc(slices.Clone(recorded[p]), func(e uint64) bool {
				return e >= min(upTo, asOf) || p == own[0] && e < anew && anew < min(upTo, asOf)
			})
			var wantKnown record.Span
			if len(chain) > 0 {
				wantKnown = window.Intersect(record.Span{From: chain[0], To: chain[len(chain)-1] + 1})
			}
			want := slices.DeleteFunc(chain, func(e uint64) bool { return e < window.From || e >= window.To })
			runs, known, err := x.Recorded(l.State.ChainAt(p, from), window, asOf*10)
			var got []uint64
			for _, run := range runs {
				for e := run.From; e < run.To; e++ {
					got = append(got, e)
				}
			}
			if err != nil || !slices.Equal(got, want) || known != wantKnown && !(known.Empty() && wantKnown.Empty()) {
				t.Fatalf("%s: window %v as of epoch %d: got %v in %v, %v; want %v in %v", when, window, asOf, got, known, err, want, wantKnown)
			}
		}
	}
	check("as they came", last)
	must.OK(t, x.Close())
	db, err := bolt.Open(path, 0o600, nil)
	if err == nil {
		err = errors.Join(db.Update(func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte("run")) }), db.Close())
	}
	must.OK(t, err)
	x = open(t, path)
	check("of an earlier release", last)
	must.OK(t, x.RollBack((first+50)*10))
	check("with the newest forgotten", first+51)
}

var _ fsm.Commitments = (*samples.Index)(nil)
