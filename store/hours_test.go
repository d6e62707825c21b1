package store_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

const oneDay = 24 * time.Hour

// days makes beats over some days, of every kind that a row can hold, and their end.
func days(n int, r *rand.Rand) (beats []ecg.Beat, end time.Time) {
	end = time.UnixMicro(start).Add(time.Duration(n) * oneDay)
	for at := start + second; at < end.UnixMicro(); at += int64(r.IntN(60_000_000)) + 1 {
		b := ecg.Beat{At: at, RR: int32(r.IntN(3_000))}
		if r.IntN(10) == 0 {
			b.Flags, b.RR = ecg.Flags(r.IntN(1<<16)), r.Int32()
		}
		beats = append(beats, b)
	}
	return beats, end
}

// history makes n beats of about 75 a minute.
func history(from int64, n int) []ecg.Beat {
	out := make([]ecg.Beat, n)
	at := from
	for i := range out {
		rr := int32(780 + i*7%41)
		at += int64(rr) * 1000
		out[i] = ecg.Beat{At: at, RR: rr}
	}
	return out
}

func tidy(t testing.TB, s *file, now time.Time, keep time.Duration) (steps int) {
	t.Helper()
	for more := true; more; steps++ {
		var err error
		more, err = s.Tidy(now, store.Keep{Beats: keep, Hours: true})
		must.OK(t, err)
	}
	return steps
}

func stored(t testing.TB, s *file, from, to int64) (beats []ecg.Beat) {
	t.Helper()
	must.OK(t, s.Beats(patient, from, to, func(b ecg.Beat) error { beats = append(beats, b); return nil }))
	return beats
}

// TestPackedBeatsAreTheSame checks that packing preserves beats, epochs and sums exactly.
func TestPackedBeatsAreTheSame(t *testing.T) {
	level.SkipIfQuick(t)
	s := open(t)
	beats, end := days(12, rand.New(rand.NewPCG(7, 7)))
	add(t, s, store.PatientBatch{Beats: beats, Until: end.UnixMicro()})
	last := end.UnixMicro()/epochUs - 1
	closeTo(t, s, last)
	sums := window(t, s, 0, last)
	epoch, ok, err := s.Epoch(patient, epoch0+700, store.Chain{})
	if err != nil || !ok {
		t.Fatalf("epoch: %t, %v", ok, err)
	}
	if steps := tidy(t, s, end, 30*oneDay); steps < 4 {
		t.Errorf("%d steps for four days", steps)
	}
	if got := stored(t, s, 0, 1<<62); !slices.Equal(got, beats) {
		t.Fatalf("%d beats after packing, or other ones; want %d", len(got), len(beats))
	}
	from, to := beats[1000].At, beats[9000].At
	if got := stored(t, s, from, to); !slices.Equal(got, beats[1000:9000]) {
		t.Errorf("%d beats from the middle of a packed hour on, want 8000", len(got))
	}
	again, _, err := s.Epoch(patient, epoch0+700, store.Chain{})
	if err != nil || fmt.Sprint(again) != fmt.Sprint(epoch) {
		t.Errorf("a packed epoch is %v, %v; want %v", again, err, epoch)
	}
	if err := s.Check(); err != nil {
		t.Error(err)
	}
	// Long after the patch was taken off everything is packed.
	tidy(t, s, end.Add(20*oneDay), 60*oneDay)
	if b, ok, err := s.LastBeat(patient); err != nil || !ok || b != beats[len(beats)-1] {
		t.Errorf("last beat %v, %t, %v", b, ok, err)
	}
	if got := stored(t, s, 0, 1<<62); !slices.Equal(got, beats) {
		t.Errorf("%d beats when all are packed, want %d", len(got), len(beats))
	}
	if got := window(t, s, 0, last); got != sums {
		t.Error("the sums have changed")
	}
}

// TestOldBeatsAreForgotten checks that retention deletes old beats but nothing that an answer
// needs.
func TestOldBeatsAreForgotten(t *testing.T) {
	level.SkipIfQuick(t)
	s := open(t)
	beats, end := days(14, rand.New(rand.NewPCG(8, 8)))
	add(t, s, store.PatientBatch{Beats: beats, Until: end.UnixMicro(), Segments: []store.Segment{{From: start, To: start + 3600*second}, {From: start + 7200*second, To: end.UnixMicro()}},
		Gaps: []store.Gap{{From: start + 3600*second, To: start + 7200*second, Cause: "radio"}}})
	last := end.UnixMicro()/epochUs - 1
	closeTo(t, s, last)
	sums := window(t, s, 0, last)
	tidy(t, s, end, 10*oneDay)
	cut := end.Add(-10 * oneDay).UnixMicro()
	keep := slices.IndexFunc(beats, func(b ecg.Beat) bool { return b.At >= cut })
	if got := stored(t, s, cut, 1<<62); !slices.Equal(got, beats[keep:]) {
		t.Errorf("%d beats of the last ten days, want %d", len(got), len(beats)-keep)
	}
	if got := stored(t, s, 0, cut-3600*second); len(got) > 0 {
		t.Errorf("%d beats are older", len(got))
	}
	if got := window(t, s, 0, last); got != sums {
		t.Error("the sums have changed")
	}
	if gaps, err := s.Gaps(patient); err != nil || len(gaps) > 0 {
		t.Errorf("gaps %v, %v; want none so old", gaps, err)
	}
	if more, err := s.Tidy(end, store.Keep{Beats: 10 * oneDay}); more || err != nil {
		t.Errorf("nothing is left to do, but more = %t, %v", more, err)
	}
}

// tidyAll packs day after day and says so.
func tidyAll(path string) error {
	s, err := store.Open(path, store.Options{Cluster: "ward.example/00"})
	if err != nil {
		return err
	}
	defer s.Close()
	for more := true; more; {
		if more, err = s.Tidy(time.UnixMicro(start).Add(60*oneDay), store.Keep{Beats: 3650 * oneDay}); err != nil {
			return err
		}
		fmt.Println(1)
	}
	return nil
}

// TestKilledWhilePacking at random moments: no beat is lost or doubled.
func TestKilledWhilePacking(t *testing.T) {
	level.SkipIfQuick(t)
	s := open(t)
	r := rand.New(rand.NewPCG(9, 9))
	beats, end := days(16, r)
	add(t, s, store.PatientBatch{Beats: beats, Until: end.UnixMicro()})
	closeTo(t, s, end.UnixMicro()/epochUs)
	s.edit(t)
	for round := range 4 {
		runAndKill(t, tidyEnv, s.path, time.Duration(r.IntN(20_000))*time.Microsecond)
		s := openAt(t, s.path)
		if got := stored(t, s, 0, 1<<62); !slices.Equal(got, beats) {
			t.Fatalf("round %d: %d beats, want %d", round, len(got), len(beats))
		}
		if err := errors.Join(s.Check(), s.Close()); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
}

// TestFullStore checks that every kind of write stops before the size limit, and resumes once
// beats are deleted.
func TestFullStore(t *testing.T) {
	if testing.Short() {
		t.Skip("fills a whole store")
	}
	const most = 24 << 20
	full := filepath.Join(t.TempDir(), "full.db")
	s, err := store.Open(full, store.Options{MaxSize: most})
	must.OK(t, err)
	defer func() { _ = s.Close() }()
	small := func(after string) {
		t.Helper()
		if info, err := os.Stat(full); err != nil || info.Size() > most {
			t.Fatalf("after %s the file has %d bytes, %v; want %d at most", after, info.Size(), err, most)
		}
	}
	end := start
	for err == nil && end < start+int64(100*oneDay/time.Microsecond) {
		beats := history(end, 20_000)
		end = beats[len(beats)-1].At
		_, err = s.Append(store.Batch{patient: {Beats: beats, Until: end}})
		small("heartbeats")
	}
	if used, limit := s.Size(); !errors.Is(err, store.ErrFull) || used > limit || limit != most {
		t.Fatalf("%v at %d of %d bytes, want a full store", err, used, limit)
	}
	answers := 0
	for err = nil; err == nil && answers < 1000; answers++ {
		err = s.SaveAnswer([32]byte{byte(answers), byte(answers >> 8)}, store.Answer{Parts: []store.Part{{Ciphertext: make([]byte, 130_000)}}})
		small("answers")
	}
	if !errors.Is(err, store.ErrFull) || answers < 10 {
		t.Fatalf("%v after %d answers, want some, and a full store", err, answers)
	}
	for i, limit := range []int64{most / 2, most} { // the first limit is below the space in use
		must.OK(t, errors.Join(s.Close(), os.Truncate(full, most+1<<20))) // as earlier releases let it grow
		s, err = store.Open(full, store.Options{MaxSize: limit})
		must.OK(t, err)
		small("opening")
		if err := s.CloseQuery([32]byte{byte(i)}, true); err != nil {
			t.Errorf("what makes room is refused: %v", err)
		}
	}
	tidy(t, &file{Store: s}, time.UnixMicro(end).Add(20*oneDay), 8*oneDay)
	if _, err := s.Append(store.Batch{patient: {Beats: history(end, 1000)}}); err != nil {
		t.Errorf("after old beats were forgotten: %v", err)
	}
	small("all")
}

// TestThinnedOutByTheHour checks that after 91 days each hour keeps its last sums and
// commitment, and that answers about whole hours do not change.
func TestThinnedOutByTheHour(t *testing.T) {
	level.SkipIfQuick(t)
	s := open(t)
	const n = 14 * 288 // epochs
	const first = (epoch0/12 + 1) * 12
	now := time.UnixMicro(first * epochUs).Add(100 * oneDay)
	var beats []ecg.Beat
	for k := range int64(n) {
		beats = append(beats, ecg.Beat{At: (first+k)*epochUs + second, RR: 800}, ecg.Beat{At: (first+k)*epochUs + 2*second, RR: 1000})
	}
	add(t, s, store.PatientBatch{Beats: beats})
	closeTo(t, s, first+n)
	accepted := func(k int64) {
		t.Helper()
		before, _, err := s.Newest(patient, k)
		if err == nil {
			err = s.Commit(k, map[string]store.Commitment{patient: {Epoch: k, Previous: before.Epoch, State: []byte{1}, Value: []byte(fmt.Sprint(k))}})
		}
		err = errors.Join(err, s.SealSample(k, []byte{1}), s.AcceptSample(k, uint64(k)))
		must.OK(t, err)
	}
	for k := int64(first); k < first+60; k++ {
		if k != first+23 { // the last one of its hour was never committed
			accepted(k)
		}
	}
	type look struct {
		sums   stat.Totals
		commit int64
	}
	at := func(k int64) (l look) {
		t.Helper()
		c, _, _, err := s.NewestAccepted(patient, k, 1<<60)
		must.OK(t, err)
		return look{window(t, s, 0, k), c.Epoch}
	}
	var want []look
	for k := int64(first + 12); k < first+n; k += 12 {
		want = append(want, at(k))
	}
	tidy(t, s, now, 3650*oneDay)
	for i, k := 0, int64(first+12); k < first+n; i, k = i+1, k+12 {
		if got := at(k); got != want[i] {
			t.Fatalf("hour %d: %+v, want %+v", i, got, want[i])
		}
	}
	old, recent := 0, 0
	if err := s.Samples(0, func(int64, store.Sample) error { old++; return nil }); err != nil || old != 6 {
		t.Errorf("%d SAMPLEs are left, %v; want the first and one of each of five hours", old, err)
	}
	for k := int64(-1); ; recent++ {
		next, ok, err := s.NextEpoch(patient, k+1)
		must.OK(t, err)
		if k = next; !ok {
			break
		}
	}
	if keep := 9*24 + 1 + 5*288; recent != keep {
		t.Errorf("%d sums are left, want %d", recent, keep)
	}
	if err := s.Check(); err != nil {
		t.Error(err)
	}
}

// TestThinningKeepsTheCommitmentBeforeAnUndecidedSample has a gateway return after 100 days. The ledger then refuses its last SAMPLE.
func TestThinningKeepsTheCommitmentBeforeAnUndecidedSample(t *testing.T) {
	s := open(t)
	const first, undecided = (epoch0/12 + 1) * 12, (epoch0/12+1)*12 + 3
	add(t, s, store.PatientBatch{Beats: history(first*epochUs, 1500)})
	closeTo(t, s, first+12)
	for k, previous := int64(first), int64(0); k <= undecided; k, previous = k+1, k {
		must.OK(t, s.Commit(k, map[string]store.Commitment{patient: {Epoch: k, Previous: previous, State: []byte{1}, Value: []byte{1}}}))
		if must.OK(t, s.SealSample(k, []byte{1})); k < undecided {
			must.OK(t, s.AcceptSample(k, uint64(k)))
		}
	}
	tidy(t, s, time.UnixMicro(first*epochUs).Add(100*oneDay), 30*oneDay)
	must.OK(t, s.CutSamples(undecided))
	head, _, err := s.Newest(patient, first+12)
	must.OK(t, err)
	must.Equal(t, head.Epoch, undecided-1)
}
