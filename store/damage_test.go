package store_test

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// oneOfEachRow makes a store with a row of each kind.
func oneOfEachRow(t *testing.T) *file {
	t.Helper()
	s := open(t)
	add(t, s, store.PatientBatch{Beats: train(start+second, 800, 800), Segments: []store.Segment{{start, start + 5*second}}, State: []byte("x"),
		Traces: []strip.Trace{{Epoch: epoch0, Strip: []byte("packed")}}})
	must.OK(t, errors.Join(s.CloseEpochs(patient, epoch0+2), s.CloseEpochs(other, epoch0+2), s.SaveAnswer([32]byte{1}, smallAnswer),
		s.Commit(epoch0, map[string]store.Commitment{patient: commitment(epoch0, 0)}), s.Check()))
	return s
}

// TestTheOthersGoOn checks that a patient with damaged rows is skipped and the rest of the batch
// is stored. That patient's SAMPLEs can still be accepted and withdrawn.
func TestTheOthersGoOn(t *testing.T) {
	s := oneOfEachRow(t)
	s.restart(t, func(tx *bolt.Tx) error {
		p := bucketOf(tx, patient)
		return errors.Join(p.Put([]byte("closed"), []byte("x")), rowsOf(tx, "commits", func(b *bolt.Bucket, _ string, key, _ []byte) error { return b.Put(key, []byte("none")) }))
	})
	beat := store.PatientBatch{Beats: []ecg.Beat{{At: start + 9*epochUs, RR: 800}}}
	got, err := s.Append(store.Batch{patient: beat, "p-0002": beat})
	must.OK(t, err)
	must.Equal(t, got, store.Report{Stored: 1, Unreadable: []string{patient}})
	if _, err := s.Tidy(time.UnixMicro(start).Add(100*24*time.Hour), store.Keep{Hours: true}); err != nil {
		t.Errorf("Tidy = %v", err)
	}
	if _, _, err := s.Commitment(patient, epoch0); !store.IsUnreadable(err) || !errors.Is(err, store.ErrDamaged) {
		t.Errorf("her commitment: %v", err)
	}
	if err := errors.Join(s.SealSample(epoch0, []byte("record")), s.CutSamples(epoch0)); err != nil || statusOf(t, s, epoch0) != "rejected" {
		t.Errorf("her SAMPLE is %s, %v; want it rejected", statusOf(t, s, epoch0), err)
	}
}

// saysNoHeartbeat: errors of a store reach logs. They may name an epoch, but
// neither a patient nor the time of a beat, in whatever digits.
func saysNoHeartbeat(t *testing.T, path string, err error) {
	t.Helper()
	text := strings.ReplaceAll(err.Error(), path, "")
	for _, id := range []string{patient, "p-0002"} {
		if strings.Contains(text, id) || strings.Contains(text, hex.EncodeToString([]byte(id))) {
			t.Errorf("error names a patient: %s", text)
		}
	}
	if long := regexp.MustCompile(`[0-9a-f]{10,}`).FindString(text); long != "" {
		t.Errorf("error has a time, %s: %s", long, text)
	}
}

// TestErrorsNameNoPatient covers an unknown patient and data that is not stored.
func TestErrorsNameNoPatient(t *testing.T) {
	s := open(t)
	_, _, epoch := s.NextEpoch(patient, 0)
	_, window := s.Window(patient, epoch0, epoch0+1)
	_, segment := s.Append(store.Batch{patient: {Segments: []store.Segment{{start + 812_345, start}}}})
	_, gap := s.Append(store.Batch{patient: {Gaps: []store.Gap{{From: start + 812_345, To: start, Cause: "x"}}}})
	for _, err := range []error{epoch, window, segment, gap} {
		if err == nil {
			t.Error("no error")
			continue
		}
		saysNoHeartbeat(t, s.path, err)
	}
}

// TestDamagedFiles checks that truncated or overwritten files are refused without a crash.
func TestDamagedFiles(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: train(start+second, slices.Repeat([]int32{800}, 5000)...)})
	closeTo(t, s, epoch0+20)
	s.Close()
	whole, page := testkit.Read(t, s.path), os.Getpagesize()
	for name, damaged := range map[string][]byte{
		"cut to one page":   whole[:page],
		"cut to four pages": whole[:4*page],
		"cut in half":       whole[:len(whole)/2],
		"both metas zero":   append(make([]byte, 2*page), whole[2*page:]...),
		"data zero":         append(slices.Clone(whole[:2*page]), make([]byte, len(whole)-2*page)...),
		"data noise":        append(slices.Clone(whole[:2*page]), slices.Repeat([]byte{0xa5}, len(whole)-2*page)...),
	} {
		s, err := store.Open(testkit.Write(t, filepath.Join(t.TempDir(), "gateway.db"), damaged), store.Options{})
		if err == nil {
			err = s.Check()
			s.Close()
		}
		if err == nil {
			t.Errorf("%s: opened and checked without error", name)
		}
	}
}

// TestPowerCutWhileWriting checks that an unacknowledged transaction with a torn last page is
// undone, and that the store opens in its previous state.
func TestPowerCutWhileWriting(t *testing.T) {
	s := open(t)
	for i := range int64(2) {
		add(t, s, store.PatientBatch{Beats: train(start+second+i*100*second, 800, 800, 800)})
	}
	s.Close()
	b := testkit.Read(t, s.path)
	const txid = 16 + 48 // of a meta page
	newest := 0
	if page := os.Getpagesize(); binary.NativeEndian.Uint64(b[page+txid:]) > binary.NativeEndian.Uint64(b[txid:]) {
		newest = page
	}
	clear(b[newest : newest+512])
	testkit.Write(t, s.path, b)
	s = openAt(t, s.path)
	if err := s.Check(); err != nil {
		t.Error(err)
	}
	if b, _, err := s.LastBeat(patient); err != nil || b.At != start+second+3*800_000 {
		t.Errorf("last beat at %d, %v; want the last one of the transaction before", b.At-start, err)
	}
}

// TestDamagedStores covers files that bbolt can read but that are not a complete store.
func TestDamagedStores(t *testing.T) {
	for _, name := range []string{"budget", "patients"} {
		s := open(t)
		add(t, s, store.PatientBatch{Beats: train(start+second, 800, 700)})
		closeTo(t, s, epoch0+1)
		s.edit(t, func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte(name)) })
		if s, err := store.Open(s.path, store.Options{}); !errors.Is(err, store.ErrDamaged) {
			t.Errorf("without bucket %s: Open = %v, %v, want ErrDamaged", name, s, err)
		}
	}
}
