package store_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/must"
)

const lastUs = 1<<24*epochUs - 1 // the last microsecond that a row may have

// TestAtTheLimits checks values exactly at their limits. Values beyond them are covered by
// TestAppendRefuses, TestSaveAnswerRefusesWhatIsTooLarge and the tests below.
func TestAtTheLimits(t *testing.T) {
	s := open(t)
	id := strings.Repeat("p", 64)
	batch := func(d store.PatientBatch) error { _, err := s.Append(store.Batch{id: d}); return err }
	whole := store.Commitment{Epoch: 1<<24 - 1, State: make([]byte, 4<<10), Value: make([]byte, 160), Proof: make([]byte, 4<<10)}
	for _, tt := range []struct {
		name string
		err  error
	}{
		{"first and last beat", batch(store.PatientBatch{Beats: []ecg.Beat{{At: 1}, {At: second, RR: 800}, {At: lastUs}}})},
		{"segments", batch(store.PatientBatch{Segments: []store.Segment{{1, 1}, {lastUs - 1, lastUs}}})},
		{"gap and cause", batch(store.PatientBatch{Gaps: []store.Gap{{1, lastUs, strings.Repeat("x", 64)}}})},
		{"state", batch(store.PatientBatch{State: make([]byte, 1<<20)})},
		{"ciphertext, proof and record", s.SaveAnswer([32]byte{1}, store.Answer{Parts: []store.Part{{Ciphertext: make([]byte, 1<<20), Proof: make([]byte, 128<<10)}}, Leaf: make([]byte, 64<<10)})},
		{"50 parts", s.SaveAnswer([32]byte{2}, store.Answer{Parts: make([]store.Part, 50)})},
		{"budget of the last day", s.SaveAnswer([32]byte{3}, store.Answer{Spent: []store.Spending{{Patient: id, Day: 1 << 31, Units: 1, Limit: 1}}})},
		{"commitment", s.Commit(whole.Epoch, map[string]store.Commitment{id: whole})},
		{"record of a SAMPLE", s.SealSample(whole.Epoch, make([]byte, 64<<10))},
		{"all epochs", s.CloseEpochs(id, 1<<24)},
		{"no epoch", s.CloseEpochs(id, 0)},
	} {
		if tt.err != nil {
			t.Errorf("%s: %v", tt.name, tt.err)
		}
	}
	if w, err := s.Window(id, 0, 1<<24); err != nil || w.N != 1 {
		t.Errorf("all epochs: %+v, %v; want the one interval, of the first epoch", w, err)
	}
	edit := func(f func(*store.Commitment)) error {
		c := commitment(9, 0)
		f(&c)
		return s.Commit(c.Epoch, map[string]store.Commitment{id: c})
	}
	for name, err := range map[string]error{
		"value of 161 bytes":     edit(func(c *store.Commitment) { c.Value = make([]byte, 161) }),
		"proof of 4,097 bytes":   edit(func(c *store.Commitment) { c.Proof = make([]byte, 4<<10+1) }),
		"a dead one":             edit(func(c *store.Commitment) { c.Dead = true }),
		"epoch 2^24":             edit(func(c *store.Commitment) { c.Epoch = 1 << 24 }),
		"behind itself":          edit(func(c *store.Commitment) { c.Previous = c.Epoch }),
		"behind epoch -1":        edit(func(c *store.Commitment) { c.Previous = -1 }),
		"record of 65,537 bytes": s.SealSample(whole.Epoch, make([]byte, 64<<10+1)),
		"proof of an answer":     s.SaveAnswer([32]byte{9}, store.Answer{Parts: []store.Part{{Proof: make([]byte, 128<<10+1)}}}),
		"budget of a long name":  s.SaveAnswer([32]byte{9}, store.Answer{Spent: []store.Spending{{Patient: id + "p"}}}),
	} {
		if !errors.Is(err, store.ErrBatch) {
			t.Errorf("%s: %v, want ErrBatch", name, err)
		}
	}
	for _, upTo := range []int64{-1, 1<<24 + 1} {
		if err := s.CloseEpochs(id, upTo); err == nil {
			t.Errorf("epochs below %d were closed", upTo)
		}
	}
}

// TestBeatsInARange checks that the range is half open, and that beats come in order until the
// caller stops.
func TestBeatsInARange(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: []ecg.Beat{{At: start + 3, RR: 3}, {At: start + 1, RR: 1}, {At: start + 2, RR: 2}}})
	enough := errors.New("enough")
	for _, tt := range []struct {
		from, to int64
		stop     int // after so many
		want     []int32
		err      error
	}{
		{0, start + 9, 9, []int32{1, 2, 3}, nil}, {start + 1, start + 3, 9, []int32{1, 2}, nil}, {-5, start + 1, 9, nil, nil},
		{0, start + 9, 2, []int32{1, 2}, enough},
	} {
		var got []int32
		err := s.Beats(patient, tt.from, tt.to, func(b ecg.Beat) error {
			if got = append(got, b.RR); len(got) == tt.stop {
				return enough
			}
			return nil
		})
		if !slices.Equal(got, tt.want) || !errors.Is(err, tt.err) {
			t.Errorf("[start%+d, start%+d): %v, %v; want %v, %v", tt.from-start, tt.to-start, got, err, tt.want, tt.err)
		}
	}
	if err := s.Beats("p-9999", 0, 1, nil); !errors.Is(err, store.ErrPatient) {
		t.Errorf("beats of nobody: %v, want ErrPatient", err)
	}
}

// TestSamplesInOrder checks that SAMPLEs come in order from a given epoch until the caller stops.
func TestSamplesInOrder(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, 5, 6, 7)
	enough := errors.New("enough")
	for _, tt := range []struct {
		from int64
		stop int64
		want []int64
		err  error
	}{{-1, 0, []int64{5, 6, 7}, nil}, {6, 0, []int64{6, 7}, nil}, {8, 0, nil, nil}, {0, 6, []int64{5, 6}, enough}} {
		var got []int64
		err := s.Samples(tt.from, func(k int64, sm store.Sample) error {
			if got = append(got, k); k == tt.stop {
				return enough
			}
			return nil
		})
		if !slices.Equal(got, tt.want) || !errors.Is(err, tt.err) {
			t.Errorf("from %d: %v, %v; want %v, %v", tt.from, got, err, tt.want, tt.err)
		}
	}
	for status, want := range map[store.SampleStatus]string{store.SampleProven: "proven", store.SampleRefused: "refused", store.SampleRefused + 1: "status 6"} {
		if got := status.String(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestEachSum checks that the exported sums cover everything exactly once, by the hour for old
// data.
func TestEachSum(t *testing.T) {
	s := open(t)
	beats, end := days(2, rand.New(rand.NewPCG(3, 3)))
	add(t, s, store.PatientBatch{Beats: beats, Until: end.UnixMicro()})
	last := end.UnixMicro()/epochUs - 1
	closeTo(t, s, last)
	for _, thinned := range []bool{false, true} {
		var all stat.Totals
		before, rows, hours := int64(0), 0, 0
		must.OK(t, s.EachSum(patient, func(sum store.Sum) error {
			from, to, added := sum.From, sum.To, sum.Added
			if from < before || from >= to || from/12 != (to-1)/12 {
				t.Errorf("[%d, %d) after %d", from, to, before)
			}
			if to-from > 1 {
				hours++
			}
			before, rows = to, rows+1
			all.Add(added)
			return nil
		}))
		if want := window(t, s, 0, last); all != want {
			t.Errorf("thinned %t: %+v, want %+v", thinned, all, want)
		}
		if thinned != (hours > 40) || thinned != (rows < 60) {
			t.Errorf("thinned %t: %d rows, %d of more than an epoch", thinned, rows, hours)
		}
		tidy(t, s, end.Add(100*oneDay), 3650*oneDay)
	}
	stop := errors.New("stop")
	if err := s.EachSum(patient, func(store.Sum) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("EachSum = %v, want the error of its caller", err)
	}
}
