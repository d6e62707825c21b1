package ecg

import (
	"encoding/json"
	"errors"
	"math"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
)

// testFile returns the path of one of the generated recordings.
func testFile(name string) string { return filepath.Join("testdata", "files", name) }

// fileCase is the right outcome of `ecg hrv` for a file that was once misread or refused.
type fileCase struct {
	args      string  // the file and flags
	intervals int     // of a list, exactly
	beats     int     // of an ECG; the detector may miss one at either end
	meanMS    float64 // of the intervals
	says      string  // a pattern that standard error or the refusal must match
	refused   bool
}

var fileCases = []fileCase{
	{args: "counts_above_zero.txt", refused: true, says: "--content ecg .*--rate HZ"},
	{args: "counts_above_zero.txt --rate 250", beats: 17, meanMS: 855},
	{args: "leads_as_headings.csv", refused: true, says: "--content ecg .*--rate HZ"},
	{args: "leads_as_headings.csv --rate 250", beats: 17, meanMS: 855},
	{args: "millivolts_above_zero.csv", refused: true, says: "--content ecg .*--rate HZ"},
	{args: "millivolts_above_zero.csv --rate 250", beats: 17, meanMS: 855},
	{args: "rate_and_label_in_comments.txt", beats: 17, meanMS: 855, says: "250 Hz"},
	{args: "ecg_in_one_cell.csv", beats: 17, meanMS: 855, says: "300 Hz"},
	{args: "ecg_in_packets.json --rate 125", beats: 18, meanMS: 855},
	{args: "ecg_on_one_line.txt --rate 250", beats: 17, meanMS: 855},
	{args: "heading_then_one_line.csv", intervals: 120, meanMS: 841.5},
	{args: "rate_above_long_rr.txt", intervals: 1100, meanMS: 839.6},
	{args: "rate_above_long_rr.txt --unit ms", intervals: 1100, meanMS: 839.6},
	{args: "rr_behind_other_arrays.json", intervals: 60, meanMS: 844.1},
	{args: "two_readings.json", beats: 14, meanMS: 860, says: "warning"},
	{args: "1024hz.edf", beats: 14, meanMS: 860, says: "1024 Hz"},
	{args: "2000hz.csv", beats: 9, meanMS: 851, says: "2000 Hz"},
	{args: "1024ths_beside_ms.csv", intervals: 60, meanMS: 844.1, says: "column 4"},
	{args: "events_of_two_kinds.csv", intervals: 60, meanMS: 844.1},
	{args: "intervals_in_samples.csv --rate 250", intervals: 60, meanMS: 844.1},
	{args: "pulse_wave_first.csv", beats: 23, meanMS: 856, says: "column 3"},
	{args: "slow_channel_first.edf", beats: 17, meanMS: 855, says: "signal 1"},
	{args: "two_people.csv", refused: true, says: "column 1"},
	{args: "empty_annotations.edf", beats: 17, meanMS: 855},
	{args: "more_records_than_said.edf", beats: 35, meanMS: 844},
	{args: "small_mv.hea", beats: 17, meanMS: 855},
	{args: "wrong_unit.edf --unit mV", beats: 17, meanMS: 855},
	{args: "end_of_summer_time.csv", intervals: 60, meanMS: 844.1},
	{args: "gap_flag.json", intervals: 52, meanMS: 846.6, says: "1 gap"},
	{args: "heading_again.csv", intervals: 60, meanMS: 844.1, says: "1 gap"},
	{args: "newest_first.csv", intervals: 60, meanMS: 844.1},
	{args: "times_below_zero.csv", beats: 17, meanMS: 855, says: "250 Hz"},
	{args: "rr.csv.gz", intervals: 60, meanMS: 844.1},
	{args: "rr.xlsx", intervals: 60, meanMS: 844.1},
	{args: "rr_in_xml.sml", refused: true, says: "XML"},
}

// The files are synthetic. The expected figures are those of the series that they were written from.
func TestAwkwardFiles(t *testing.T) {
	level.SkipIfQuick(t)
	berlin, err := time.LoadLocation("Europe/Berlin")
	must.OK(t, err)
	defer func(local *time.Location) { time.Local = local }(time.Local)
	time.Local = berlin // one file spans the end of its summer time
	for _, want := range fileCases {
		t.Run(want.args, func(t *testing.T) { want.check(t, "hrv") })
	}
}

func (want fileCase) check(t *testing.T, command string) {
	t.Helper()
	args := strings.Fields(want.args)
	out, notes, err := execute(append([]string{command, testFile(args[0]), "--output", "json"}, args[1:]...)...)
	if (err != nil) != want.refused {
		t.Fatalf("error = %v, want a refusal: %t; standard error: %s", err, want.refused, notes)
	}
	if refusal, ok := errors.AsType[*cli.Error](err); ok {
		notes += refusal.What + "\n" + strings.Join(refusal.After, "\n")
	} else if command == "hrv" {
		want.checkFigures(t, out)
	}
	if notes = strings.ReplaceAll(notes, testFile(args[0]), ""); !regexp.MustCompile(want.says).MatchString(notes) {
		t.Errorf("it says %q, want %q", notes, want.says)
	}
}

func (want fileCase) checkFigures(t *testing.T, out string) {
	t.Helper()
	var got hrvResult
	must.OK(t, json.Unmarshal([]byte(out), &got))
	n, tolerance := int(got.Raw.N), 0.5
	counted := got.From == "list" && n == want.intervals
	if want.beats > 0 {
		counted, tolerance = got.From == "detect" && got.Counts.Detected >= want.beats-1 && got.Counts.Detected <= want.beats, 5
	}
	if mean := float64(got.Raw.S1) / float64(n); !counted || !(math.Abs(mean-want.meanMS) <= tolerance) || got.Screening.Pauses != 0 {
		t.Errorf("from %s: %d beats, %d intervals of %.1f ms, %d pauses; want %+v and no pause", got.From, got.Counts.Detected, n, mean, got.Screening.Pauses, want)
	}
}

// These files are generated, too. `ecg events` must accept or refuse them as `ecg hrv` does.
func TestMisleadingFiles(t *testing.T) {
	level.SkipIfQuick(t)
	for _, want := range []fileCase{
		{args: "rr_held.csv", refused: true, says: "rows repeat intervals"},
		{args: "ecg_zero_tail.csv", beats: 17, meanMS: 777, says: "amplitude.*--unit"},
		{args: "ecg_comma_value.csv", refused: true, says: "decimal comma"},
		{args: "ecg_blank_cells.csv", beats: 25, meanMS: 780.5, says: "gaps: 119 samples"},
		{args: "rr_256ths.csv", intervals: 120, meanMS: 780},
		{args: "fhir.json", beats: 25, meanMS: 780.5, says: "250 Hz"},
		{args: "ecg_45hz.txt", refused: true, says: "look like an ECG"},
		{args: "drift.txt", intervals: 260, meanMS: 2495.4, says: "warning.*nothing declares"},
		{args: "hrv_summary.csv", refused: true, says: "holds statistics"},
		{args: "rr_pairs.csv", intervals: 120, meanMS: 780.4},
		{args: "ecg_wide.csv", beats: 40, meanMS: 500},
		{args: "ecg_nan_time.csv", beats: 13, meanMS: 780.8},
	} {
		for _, command := range []string{"hrv", "events"} {
			t.Run(command+" "+want.args, func(t *testing.T) { want.check(t, command) })
		}
	}
}

// A declaration outranks a guess in these files.
func TestDeclaredFiles(t *testing.T) {
	level.SkipIfQuick(t)
	for _, want := range []fileCase{
		{args: "emg.txt", refused: true, says: "another signal .EMG"},
		{args: "rr_title_max.csv", intervals: 120, meanMS: 801.1},
		{args: "rr_initials.csv", intervals: 120, meanMS: 801.1},
		{args: "rr_sighs.txt", intervals: 600, meanMS: 809, says: "warning"},
		{args: "rr_paced_search.txt", intervals: 900, meanMS: 1003.1, says: "warning"},
		{args: "rr_child.csv", intervals: 900, meanMS: 524.8, says: "warning"},
		{args: "ecg_padded.csv", beats: 26, meanMS: 804.5},
		{args: "pause.fit", intervals: 300, meanMS: 799.7, says: "1 gap"},
		{args: "sparse_records.fit", intervals: 600, meanMS: 800.2, says: "600 rows\n"},
		{args: "eeg_ekg_label.edf", beats: 26, meanMS: 804.5},
		{args: "rounded_onsets.edf", beats: 26, meanMS: 804.5},
		{args: "rr_two_in_a_row.csv", refused: true, says: "--content rr --column 3-4"},
		{args: "rr_two_in_a_row.csv --content rr --column 3-4", intervals: 120, meanMS: 798.9},
		{args: "rr_comma_seconds.csv", refused: true, says: "decimal comma"},
	} {
		t.Run(want.args, func(t *testing.T) { want.check(t, "hrv") })
	}
}
