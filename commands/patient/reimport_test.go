package patient

import (
	"crypto/sha256"
	"path/filepath"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/ecg/strip"
	"statnet/ecg/synth"
	"statnet/store"
	"statnet/test/must"
)

// troubledBeats returns 280 heartbeats with interruptions, premature beats, a pause and bad signal.
func troubledBeats(t *testing.T, start int64) (beats []ecg.Beat) {
	var clean ecg.Cleaner
	at := start + 123_000
	for i := range int64(280) {
		var p ecg.Peak
		switch ms := 780 + i*i*37%60; {
		case i%100 == 0:
			p.Flags, at = ecg.First, at+9*second
		case i == 50:
			at += 4 * second
		case i%17 == 0:
			at += ms * 6 / 10 * 1000
		case i%23 == 0:
			p.Flags, at = ecg.Quality, at+ms*1000
		default:
			at += ms * 1000
		}
		b, err := clean.Put(p, at*1000, at)
		must.OK(t, err)
		beats = append(beats, b)
	}
	return beats
}

// TestAnExportIsReadWithoutFlags in a time zone that is not the export's.
func TestAnExportIsReadWithoutFlags(t *testing.T) {
	defer func(local *time.Location) { time.Local = local }(time.Local)
	time.Local = time.FixedZone("east", 5*3600)
	w, start := ward(t), epoch0*300*second
	g, err := synth.New(synth.Config{RateMilliHz: 130_000, Rhythm: synth.Sinus, Seed: 1})
	must.OK(t, err)
	s := strip.Strip{From: start + second, RateMilliHz: 130_000}
	for range 30 * 130 {
		s.Microvolts = append(s.Microvolts, g.Next())
	}
	st, beats, packed := opened(t, w), troubledBeats(t, start), s.Encode()
	_, err = st.Append(store.Batch{"p-0001": {Beats: beats, Segments: []store.Segment{{From: start, To: start + 290*second}}, Until: start + 301*second,
		Traces: []strip.Trace{{Epoch: epoch0, Strip: packed, Notes: strip.Notes{Strip: sha256.Sum256(packed)}}}}})
	must.OK(t, err)
	must.OK(t, st.Close())
	_, err = run(t, w, "export", "p-0001")
	must.OK(t, err)

	list, err := file.Open(filepath.Join("p-0001", "heartbeats", "2026-11-23.csv"), file.Options{})
	must.OK(t, err)
	must.Equal(t, len(list.Warnings), 0)
	var got []ecg.Beat
	must.OK(t, list.Beats(0, func(b ecg.Beat) error { got = append(got, b); return nil }))
	must.Equal(t, got, beats)

	signal, err := file.Open(filepath.Join("p-0001", "ecg", "2026-11-23", "00-00-01.csv"), file.Options{})
	must.OK(t, err)
	must.Equal(t, len(signal.Warnings), 0)
	must.Equal(t, signal.Start.UnixMicro(), s.From)
	must.Equal(t, signal.ECG.Rate(0), s.RateMilliHz)
	must.Equal(t, signal.ECG.Length(0), 30*time.Second)
}
