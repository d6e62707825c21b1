package receipt

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/test/must"
)

// TestNoEpochIsOpenedTwice gives a patient two parts at one gateway, as after a readmission.
func TestNoEpochIsOpenedTwice(t *testing.T) {
	const gateway = "gateway/gw-1"
	key, err := trend.NewKey()
	must.OK(t, err)
	for second, want := range map[uint32]string{2: "<nil>", 1: "gw-1 has opened the same five minutes twice"} {
		r, blobs := &patientRecord{segments: []fsm.Segment{{Gateway: gateway, From: 300, To: 900}}}, []Blob{}
		for _, epoch := range []uint32{1, second} {
			plain, err := trend.NotesV1.Encode(trend.Trend{Points: []trend.Point{{}, {State: trend.StateOf(epoch, stat.Totals{N: 1})}}}, 2, false)
			must.OK(t, err)
			sealed, err := trend.Seal(key.Public(), plain, trend.Context{Gateway: gateway})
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
	c := trend.Trend{Points: []trend.Point{{}}}
	for _, from := range []int64{1 << 62, 400e6} {
		c.Strips = append(c.Strips, strip.Strip{From: from, RateMilliHz: 130_000, Microvolts: []int32{0}}.Encode())
	}
	got := describeTrend(stat.PatientTrend{}, []trend.Trend{c}, &record.Query{From: 300, To: 600})
	must.Equal(t, got.ECG, []stat.ECG{{From: unixTime(400), RateHz: 130, Microvolts: []int32{0}}})
}
