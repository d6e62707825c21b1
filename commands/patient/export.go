package patient

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/ecg/table"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/stat"
	"statnet/store"
)

// File describes one exported file, or a series of them.
type File struct {
	Name string `json:"name"` // relative to the folder; DAY and TIME are placeholders
	Rows int    `json:"rows"`
	What string `json:"what"`

	Gateways []Holding `json:"gateways,omitempty"` // the rows of gatewaysFile
}

// gatewaysFile lists every gateway that has held the patient.
const gatewaysFile = "gateways.csv"

// export writes all records of a patient into a new folder. On failure it removes the folder.
func export(ctx context.Context, st records, w whereabouts, dir string) (files []File, err error) {
	id := w.patient
	if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrExist) {
		return nil, cli.Usagef("statnet patient export "+id+" --dir another-folder", "--dir %s: already exists", dir)
	} else if err != nil {
		return nil, cli.Usagef("statnet patient export "+id+" --dir "+cli.QuotePath(filepath.Join(os.TempDir(), "letter")), "--dir: %v", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}()
	files, rows, err := writeRecords(ctx, st, id, dir, "")
	if err == nil && w.hasMisdated {
		var aside []File
		var more int
		aside, more, err = writeRecords(ctx, st, store.MisdatedOf(id), filepath.Join(dir, "misdated"), "dated by a clock that was ahead: ")
		files, rows = append(files, slices.DeleteFunc(aside, func(f File) bool { return f.Rows == 0 })...), rows+more
	}
	if err != nil {
		return nil, explain(id, err)
	}
	if rows == 0 {
		return nil, cli.Usagef(w.lookElsewhere("statnet ledger log --patient "+id), "PATIENT %s: nothing of this patient is kept here any more", id)
	}
	t := &tables{ctx: ctx, dir: dir}
	if err := errors.Join(w.write(t), t.close()); err != nil {
		return nil, err
	}
	files = append(files, File{Name: filepath.Join(dir, gatewaysFile), Rows: t.rows, What: "every gateway that has held the patient", Gateways: w.holdings})
	return files, errors.Join(disk.LikeFolder(dir), disk.KeepOwner(dir))
}

// writeRecords writes the tables of a patient into dir, and returns them with the number of all their rows. caveat precedes
// each description.
func writeRecords(ctx context.Context, st records, id, dir, caveat string) (files []File, rows int, err error) {
	for _, part := range []struct {
		name, what string
		write      func(records, string, *tables) error
	}{
		{"heartbeats/DAY.csv", "each heartbeat that is still kept", writeBeats},
		{"sums.csv", "the sums from which cohort statistics are computed", writeSums},
		{"pauses.csv", "more than 3 s between two heartbeats", writePauses},
		{"events.csv", "what the analysis of the rhythm found; no diagnosis", writeEvents},
		{"interruptions.csv", "when no signal came", writeGaps},
		{"ecg/DAY/TIME.csv", "ECG, 30 s a file", writeStrips},
	} {
		t := &tables{ctx: ctx, dir: dir}
		if err := errors.Join(part.write(st, id, t), t.close()); err != nil {
			return nil, 0, err
		}
		files = append(files, File{Name: filepath.Join(dir, filepath.FromSlash(part.name)), Rows: t.rows, What: caveat + part.what})
		rows += t.rows
	}
	return files, rows, nil
}

func explain(id string, err error) error {
	if !errors.Is(err, store.ErrDamaged) {
		return err
	}
	return &cli.Error{Code: cli.Unexpected, What: "export " + id + ": some of the patient's records are damaged", Cause: err.Error(), Err: err,
		Next: "keep a copy of gateway.db; the other patients' records can be exported"}
}

// formatMicros formats a time in Unix microseconds so that spreadsheets recognise it.
func formatMicros(us int64) string { return time.UnixMicro(us).UTC().Format("2006-01-02 15:04:05.000") }

func epochMicros(k int64) int64 { return k * stat.EpochSeconds * 1e6 }

func writeBeats(st records, id string, t *tables) error {
	head := []string{"time (UTC)", table.ExportInterval, table.ExportExclusion}
	return st.EachBeat(id, func(b ecg.Beat) error {
		at := formatMicros(b.At)
		name := "heartbeats/" + at[:10] + ".csv"
		if b.Flags&ecg.First != 0 {
			return t.add(name, head, at, "", "first after an interruption")
		}
		return t.add(name, head, at, b.RR, exclusionReasons(b.Flags))
	})
}

// exclusionReasons says why a heartbeat is excluded from statistics.
func exclusionReasons(f ecg.Flags) string {
	var out []string
	for _, r := range []struct {
		flag ecg.Flags
		text string
	}{
		{ecg.Range, fmt.Sprintf("not between %d ms and %d ms", ecg.MinRR, ecg.MaxRR)},
		{ecg.Jump, "more than 20 % off the one before"},
		{ecg.Quality, table.ExportBadSignal},
	} {
		if f&r.flag != 0 {
			out = append(out, r.text)
		}
	}
	return strings.Join(out, "; ")
}

func writeSums(st records, id string, t *tables) error {
	head := []string{"from (UTC)", "to (UTC)", "signal (s)", "heartbeats", "mean heart rate (per minute)", "not counted", "pauses over 3 s",
		"rhythm judged (times 5 min)", "irregular (times 5 min)", "sum of intervals (ms)", "sum of their squares (ms²)", "pairs of intervals",
		"sum of squared differences (ms²)", "differences over 50 ms", "differences over 6.25 %", "sum of heart rates (0.1 per minute)", "sum of their squares (0.01 per minute²)"}
	for k := range stat.NumBins {
		head = append(head, fmt.Sprintf("intervals from %d ms", stat.BinEdge(k)))
	}
	head = append(head, "all intervals", "sum of all intervals (ms)", "sum of squares of all intervals (ms²)", "pairs of all intervals",
		"sum of squared differences of all intervals (ms²)")
	return st.EachSum(id, func(sum store.Sum) error {
		from, to, s, rate := sum.From, sum.To, sum.Added, ""
		if s.N > 0 {
			rate = fmt.Sprintf("%.1f", float64(s.H1)/float64(s.N)/10)
		}
		cells := []any{formatMicros(epochMicros(from)), formatMicros(epochMicros(to)), s.OBS, s.N, rate, s.REJ, s.Pauses, s.Analysable, s.Irregular, s.S1, s.S2, s.M, s.D2, s.NN50, s.NIRR, s.H1, s.H2}
		for _, n := range s.Bins {
			cells = append(cells, n)
		}
		return t.add("sums.csv", head, append(cells, allIntervalCells(sum)...)...)
	})
}

// allIntervalCells returns the sums of all intervals. The cells are empty where they were not counted.
func allIntervalCells(sum store.Sum) []any {
	if all := sum.Added.All; sum.HasAll {
		return []any{all.N, all.S1, all.S2, all.M, all.D2}
	}
	return []any{"", "", "", "", ""}
}

func writePauses(st records, id string, t *tables) error {
	head := []string{"end (UTC)", "length (ms)", "ECG in it"}
	return st.EachNote(id, func(notes store.EpochNotes) error {
		k, n := notes.Epoch, notes.Notes
		for _, p := range n.Pauses {
			seen := "quiet"
			if p.Disturbed() {
				seen = "disturbed: heartbeats may be missing"
			} else if p.Moves == strip.NoECG {
				seen = "not recorded"
			}
			if err := t.add("pauses.csv", head, formatMicros(epochMicros(k)+int64(p.End)*1000), p.Ms, seen); err != nil {
				return err
			}
		}
		return nil
	})
}

// writeEvents writes the notes as they are stored: an event that spans several epochs has a row in each.
func writeEvents(st records, id string, t *tables) error {
	head := []string{"from (UTC)", "to (UTC)", "what", "heart rate (per minute)", "count", "duration (s)"}
	return st.EachNote(id, func(notes store.EpochNotes) (err error) {
		k, n := notes.Epoch, notes.Notes
		if n.Events == nil {
			return nil
		}
		add := func(from, to int64, cells ...any) {
			err = errors.Join(err, t.add("events.csv", head, append([]any{formatMicros(from), formatMicros(to)}, cells...)...))
		}
		for _, e := range n.Events.Events {
			rate := ""
			if e.Rate > 0 {
				rate = strconv.Itoa(e.Rate)
			}
			add(e.From, e.To, e.Kind, rate, 1, fmt.Sprintf("%.2f", e.Duration().Seconds()))
		}
		for kind, total := range n.Events.Totals {
			if total.Count > 0 {
				add(epochMicros(k), epochMicros(k+1), "total of "+event.Kind(kind).String(), "", total.Count, total.Seconds)
			}
		}
		if n.Events.Scope != event.IntervalsOnly {
			add(epochMicros(k), epochMicros(k+1), "total of ventricular beats", "", n.Events.VentricularBeats, "")
		}
		if n.Events.Scope == event.WholeECG {
			add(epochMicros(k), epochMicros(k+1), "total of supraventricular beats", "", n.Events.SupraventricularBeats, "")
		}
		return err
	})
}

func writeGaps(st records, id string, t *tables) error {
	return st.EachGap(id, func(g store.Gap) error {
		return t.add("interruptions.csv", []string{"from (UTC)", "to (UTC)", "cause"}, formatMicros(g.From), formatMicros(g.To), g.Cause)
	})
}

func writeStrips(st records, id string, t *tables) error {
	head := []string{"time (UTC)", "ECG (µV)"}
	return st.EachStrip(id, func(s strip.Strip) error {
		at := formatMicros(s.From)
		name := "ecg/" + at[:10] + "/" + strings.ReplaceAll(at[11:19], ":", "-") + ".csv"
		for i, uv := range s.Microvolts {
			us := s.From + int64(i)*1e9/s.RateMilliHz
			if err := t.add(name, head, formatMicros(us), uv); err != nil {
				return err
			}
		}
		return nil
	})
}
