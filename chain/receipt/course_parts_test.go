package receipt

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/test/must"
)

// TestNoEpochIsOpenedTwice gives a patient two parts at one gateway, as after a readmission.
func TestNoEpochIsOpenedTwice(t *testing.T) {
	const gateway = "gateway/gw-1"
	key, err := course.NewKey()
	must.OK(t, err)
	for second, want := range map[uint32]string{2: "<nil>", 1: "gw-1 has opened the same five minutes twice"} {
		r, blobs := &patientRecord{segments: []fsm.Segment{{Gateway: gateway, From: 300, To: 900}}}, []Blob{}
		for _, epoch := range []uint32{1, second} {
			plain, err := course.NotesV1.Encode(course.Course{Points: []course.Point{{}, {State: course.StateOf(epoch, stat.Totals{N: 1})}}}, 2, false)
			must.OK(t, err)
			sealed, err := course.Seal(key.Public(), plain, course.Context{Gateway: gateway})
			must.OK(t, err)
			blobs = append(blobs, Blob{Digest: sha256.Sum256(sealed), Data: sealed})
			r.parts = append(r.parts, sealedPart{record.Part{Ciphertext: sha256.Sum256(sealed), Patients: make([]record.Pseudonym, 1)}, gateway})
		}
		slices.SortFunc(blobs, byDigest)
		_, _, err := decryptStays(&fsm.Query{}, key, blobs, r)
		must.Equal(t, fmt.Sprint(err), want)
	}
}

// TestAStripOfAnImpossibleYearIsSkipped keeps one gateway from making the whole result unprintable.
func TestAStripOfAnImpossibleYearIsSkipped(t *testing.T) {
	c := course.Course{Points: []course.Point{{}}}
	for _, from := range []int64{1 << 62, 400e6} {
		c.Strips = append(c.Strips, strip.Strip{From: from, RateMilliHz: 130_000, Microvolts: []int32{0}}.Encode())
	}
	got := describeCourse(stat.PatientCourse{}, []course.Course{c}, &record.Query{From: 300, To: 600})
	must.Equal(t, got.ECG, []stat.ECG{{From: unixTime(400), RateHz: 130, Microvolts: []int32{0}}})
}
