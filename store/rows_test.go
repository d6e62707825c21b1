package store_test

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/testkit"
)

// uses lists every operation of a store, in a form that succeeds on the store of oneOfEachRow,
// with the kinds of rows that it must read.
var uses = []struct {
	name, reads string
	do          func(*store.Store) error
}{
	{"Window", "closed sums rhythm", func(s *store.Store) error { _, err := s.Window(patient, epoch0, epoch0+1); return err }},
	{"Gaps", "gaps", func(s *store.Store) error { _, err := s.Gaps(patient); return err }},
	{"EachSum", "sums rhythm", func(s *store.Store) error {
		return s.EachSum(patient, func(store.Sum) error { return nil })
	}},
	{"Notes", "notes", func(s *store.Store) error { _, _, err := s.Notes(patient, epoch0); return err }},
	{"Strip", "strips", func(s *store.Store) error { _, err := s.Strip(patient, epoch0); return err }},
	{"ClosedThrough", "closed", func(s *store.Store) error { _, err := s.ClosedThrough(patient); return err }},
	{"Beats", "beats", func(s *store.Store) error {
		return s.Beats(patient, 0, start+epochUs, func(ecg.Beat) error { return nil })
	}},
	{"LastBeat", "beats", func(s *store.Store) error { _, _, err := s.LastBeat(patient); return err }},
	{"Epoch", "beats sums rhythm", func(s *store.Store) error { _, _, err := s.Epoch(patient, epoch0, store.Chain{}); return err }},
	{"State", "state", func(s *store.Store) error { _, err := s.State(patient); return err }},
	{"Commitment", "commits", func(s *store.Store) error { _, _, err := s.Commitment(patient, epoch0); return err }},
	{"Newest", "commits samples", func(s *store.Store) error { _, _, err := s.Newest(patient, epoch0+1); return err }},
	{"Sample", "samples", func(s *store.Store) error { _, _, err := s.Sample(epoch0); return err }},
	{"Samples", "samples", func(s *store.Store) error { return s.Samples(0, func(int64, store.Sample) error { return nil }) }},
	{"Answer", "answers", func(s *store.Store) error { _, _, err := s.Answer([32]byte{1}); return err }},
	{"OpenQueries", "answers", func(s *store.Store) error { _, err := s.OpenQueries(); return err }},
	{"Spent", "budget", func(s *store.Store) error { _, err := s.Spent(patient, 0); return err }},

	{"Append beats", "closed", func(s *store.Store) error {
		return appendTo(s, store.Batch{patient: {Beats: []ecg.Beat{{At: start + 9*epochUs, RR: 800}}}})
	}},
	{"Append a late beat", "closed", func(s *store.Store) error {
		return appendTo(s, store.Batch{patient: {Beats: []ecg.Beat{{At: start + 250*second, RR: 800}}}})
	}},
	{"Append a segment", "closed segments", func(s *store.Store) error {
		return appendTo(s, store.Batch{patient: {Segments: []store.Segment{{start + 9*epochUs, start + 9*epochUs + second}}}})
	}},
	{"CloseEpochs", "closed sums rhythm segments", func(s *store.Store) error { return s.CloseEpochs(patient, epoch0+11) }},
	{"Commit", "", func(s *store.Store) error {
		return s.Commit(epoch0+4, map[string]store.Commitment{patient: commitment(epoch0+4, epoch0+3)})
	}},
	{"SealSample", "samples", func(s *store.Store) error { return s.SealSample(epoch0+3, []byte("record")) }},
	{"AcceptSample", "samples", func(s *store.Store) error { return s.AcceptSample(epoch0, 7) }},
	{"CutSamples", "samples", func(s *store.Store) error { return s.CutSamples(epoch0 + 1) }},
	{"SaveAnswer again", "answers", func(s *store.Store) error { return s.SaveAnswer([32]byte{1}, smallAnswer) }},
	{"SaveAnswer", "budget", func(s *store.Store) error { return s.SaveAnswer([32]byte{2}, smallAnswer) }},
	{"CloseQuery", "answers budget", func(s *store.Store) error { return s.CloseQuery([32]byte{1}, false) }},
}

// appendTo is Append for one patient, whom the report may name as skipped.
func appendTo(s *store.Store, b store.Batch) error {
	r, err := s.Append(b)
	if len(r.Unreadable) > 0 {
		return store.ErrDamaged
	}
	return err
}

var smallAnswer = store.Answer{Leaf: []byte("leaf"), Spent: []store.Spending{{Patient: patient, Units: 1}}}

// rowsOf calls f for every row of a kind, with the patient that it belongs to.
func rowsOf(tx *bolt.Tx, kind string, f func(b *bolt.Bucket, id string, key, place []byte) error) error {
	b, id := tx.Bucket([]byte(kind)), ""
	if b == nil {
		b, id = bucketOf(tx, patient), patient
		if rows := b.Bucket([]byte(kind)); rows != nil {
			b = rows
		} else {
			return f(b, id, []byte(kind), nil) // one of the patient's own values
		}
	}
	var keys [][]byte
	if err := b.ForEach(func(k, _ []byte) error { keys = append(keys, slices.Clone(k)); return nil }); err != nil {
		return err
	}
	for _, k := range keys {
		if err := f(b, id, k, k); err != nil {
			return err
		}
	}
	return nil
}

// withChecksum is a row as the store writes it: its checksum covers kind, patient and key, in this form.
func withChecksum(kind, id string, key, body []byte) []byte {
	sum := crc32.Checksum(slices.Concat([]byte(kind), []byte{0, byte(len(id))}, []byte(id), key, body), crc32.MakeTable(crc32.Castagnoli))
	return binary.BigEndian.AppendUint32(slices.Clone(body), sum)
}

// TestDamageReachesEveryUse checks that exactly the operations which need a row report its
// damage. Rows get a flipped bit, or a wrong length with a valid checksum.
func TestDamageReachesEveryUse(t *testing.T) {
	whole := oneOfEachRow(t)
	add(t, whole, store.PatientBatch{Beats: []ecg.Beat{{At: start + 200*second, RR: 800}}, Gaps: []store.Gap{{From: start + 10*second, To: start + 20*second, Cause: "radio"}}})
	// SAMPLEs that are sealed, sealed, proven and proven.
	commit(t, whole, epoch0+1, epoch0+2, epoch0+3)
	send(t, whole, epoch0, epoch0+1)
	kinds := []string{"", "closed", "sums", "rhythm", "notes", "strips", "gaps", "beats", "segments", "state", "commits", "samples", "answers", "budget"}
	for _, kind := range kinds {
		for how, damage := range map[string]func(kind, id string, place, row []byte) []byte{
			"flipped": func(_, _ string, _, row []byte) []byte { row[len(row)-1] ^= 1; return row },
			"short":   func(kind, id string, place, _ []byte) []byte { return withChecksum(kind, id, place, []byte{0}) },
		} {
			if how == "short" && slices.Contains([]string{"", "state", "strips", "gaps", "answers"}, kind) {
				continue // their bytes may be any number
			}
			s := openAt(t, testkit.Write(t, filepath.Join(t.TempDir(), "gateway.db"), testkit.Read(t, whole.path)))
			if kind != "" {
				s.restart(t, func(tx *bolt.Tx) error {
					return rowsOf(tx, kind, func(b *bolt.Bucket, id string, key, place []byte) error {
						row := b.Get(key)
						if row == nil {
							t.Fatalf("no row of %s", kind)
						}
						return b.Put(key, damage(kind, id, place, slices.Clone(row)))
					})
				})
			}
			if err := s.Check(); how == "flipped" && (errors.Is(err, store.ErrDamaged) != (kind != "") || err != nil && !strings.Contains(err.Error(), kind+" row")) {
				t.Errorf("Check with rows of %q: %v", kind, err)
			}
			for _, use := range uses {
				err := use.do(s.Store)
				want := kind != "" && slices.Contains(strings.Fields(use.reads), kind)
				if errors.Is(err, store.ErrDamaged) != want || kind == "" && err != nil {
					t.Errorf("%s with %s rows of %q: %v, want it to notice: %v", use.name, how, kind, err, want)
				}
				if err != nil {
					saysNoHeartbeat(t, s.path, err)
				}
			}
		}
	}
}

// TestClosedStore checks that no operation on a closed store reports success.
func TestClosedStore(t *testing.T) {
	s := oneOfEachRow(t)
	s.edit(t)
	for _, use := range uses {
		if use.do(s.Store) == nil {
			t.Errorf("%s of a closed store: no error", use.name)
		}
	}
	_, patients := s.Patients()
	_, last := s.LastSample()
	_, _, next := s.NextEpoch(patient, 0)
	for what, err := range map[string]error{"Patients": patients, "LastSample": last, "NextEpoch": next, "Check": s.Check()} {
		if err == nil {
			t.Errorf("%s of a closed store: no error", what)
		}
	}
}

// TestChecksumOfARow pins the checksum over a row's kind, patient and key. Any change would make
// existing stores unreadable.
func TestChecksumOfARow(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: train(start+second, 800)})
	s.edit(t, func(tx *bolt.Tx) error {
		return rowsOf(tx, "beats", func(b *bolt.Bucket, id string, key, _ []byte) error {
			row := b.Get(key)
			if want := withChecksum("beats", id, key, row[:len(row)-4]); !slices.Equal(row, want) {
				t.Errorf("row %x is %x, want %x", key, row, want)
			}
			return nil
		})
	})
}
