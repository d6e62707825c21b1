package samples_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
)

// TestEpochsAreCounted, also of a file that an older build wrote, and after some were forgotten.
func TestEpochsAreCounted(t *testing.T) {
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
		if err := x.Add(at[epoch], previous, listOf(t, l.Seal(gw1, s))); err != nil {
			t.Fatal(err)
		}
		previous = at[epoch]
	}
	check := func(when string, upTo uint64) {
		t.Helper()
		for _, p := range own {
			for e := uint64(first - 1); e < last+2; e++ {
				want := 0
				for _, x := range recorded[p] {
					if x < e && x < upTo {
						want++
					}
				}
				if got := x.Before(p, e); got != want {
					t.Fatalf("%s: %d epochs before %d, want %d", when, got, e, want)
				}
			}
		}
	}
	check("as they came", last)
	newest := func(leaf uint64) (epoch uint64) {
		for _, e := range recorded[own[0]] {
			if at[e] < leaf {
				epoch = e
			}
		}
		return epoch
	}
	for _, tt := range []struct {
		name           string
		from, to, leaf uint64
		wantFrom       uint64
		wantTo         uint64
	}{
		{"all of it", first, last, last * 10, anew, newest(last*10) + 1},
		{"as of the fortieth epoch", first, last, (first + 40) * 10, recorded[own[0]][0], newest((first+40)*10) + 1},
		{"before anything", first, last, first * 10, recorded[own[0]][0], 1},
	} {
		if from, to := x.Takes(own[0], tt.from, tt.to, tt.leaf); from != tt.wantFrom || to != tt.wantTo {
			t.Errorf("%s: epochs %d to %d, want %d to %d", tt.name, from, to, tt.wantFrom, tt.wantTo)
		}
	}
	if err := x.Close(); err != nil {
		t.Fatal(err)
	}
	db, err := bolt.Open(path, 0o600, nil)
	if err == nil {
		err = errors.Join(db.Update(func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte("run")) }), db.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	x = open(t, path)
	check("of an older build", last)
	if err := x.Back((first + 50) * 10); err != nil {
		t.Fatal(err)
	}
	check("with the newest forgotten", first+51)
}

var _ fsm.Commitments = (*samples.Index)(nil)
