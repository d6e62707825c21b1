package table

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestWatches: the intervals and samples of JSON exports, wherever they stand.
func TestWatches(t *testing.T) {
	join := func(line func(b beat) string) string {
		return strings.ReplaceAll(strings.TrimSpace(rows("", line)), "\n", ",\n")
	}
	for name, text := range map[string]string{
		"durations": `{"name": "x", "exercises": [{"averageHeartRate": 71, "samples": {"rr": [` + join(func(b beat) string { return fmt.Sprintf(`{"duration": "PT%.3fS"}`, seconds(b.rr)) }) + `]}}]}`,
		"days of pulses": `[{"date": "2026-03-12", "samples": [` + join(func(b beat) string {
			return fmt.Sprintf(`{"sampleDateTime": "2026-03-12T10:31:%06.3f", "pulseLength": %d}`, seconds(b.at), b.rr)
		}) + `]}]`,
		"lines": strings.ReplaceAll(join(func(b beat) string {
			return fmt.Sprintf(`{"hr": 71, "rr": [%d], "t": %d%03d}`, b.rr, unix+b.at/1000, b.at%1000)
		}), ",\n", "\n"),
		"a null":       `{"rr": [null, ` + join(func(b beat) string { return fmt.Sprint(b.rr) }) + `], "unit": "ms"}`,
		"missing keys": `{"ibi_ms": [` + join(func(b beat) string { return fmt.Sprintf(`{"rr": %d%s}`, b.rr, strings.Repeat(`, "note": "x"`, b.i%2)) }) + `]}`,
	} {
		beats, says, err := beatsOf(text, 1_000_000, Options{})
		if got, want := intervalsOf(beats), heartIntervals(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v (%s), want %v", name, got, err, says, want)
		}
	}
	var counts, pairs, objects []string
	for i := range 600 {
		counts = append(counts, fmt.Sprint(i%50*10-100))
		pairs = append(pairs, fmt.Sprintf("[%.6f, %.8f]", float64(i)/500, float64(i%50-10)/1e5))
		objects = append(objects, fmt.Sprintf(`{"voltage": %d, "date": "2026-03-12 10:31:%02d +0100", "units": "mcV"}`, i%50*10-100, i/200))
	}
	for name, tt := range map[string]struct {
		text, says string
		at11       int32
	}{
		"a scaling factor behind the samples": {`{"ecgReadings": [{"averageHeartRate": 70, "waveformSamples": [` + strings.Join(counts, ",") + `], "samplingFrequencyHz": "250", "scalingFactor": 10000}]}`, "250 Hz", 1},
		"pairs of time and volts":             {`[{"samplingFrequency": 500.0, "voltageMeasurements": [` + strings.Join(pairs, ", ") + `]}]`, "ECG in volts, 500 Hz", 10},
		"objects":                             {`{"data": {"ecg": [{"samplingFrequency": 200, "voltageMeasurements": [` + strings.Join(objects, ", ") + `]}]}}`, "ECG in microvolts, 200 Hz", 10},
	} {
		got, says, err := samplesOf(tt.text, Options{})
		if err != nil || len(got) != 600 || got[11] != tt.at11 || !strings.Contains(says, tt.says) {
			t.Errorf("%s: %d samples, %v (%s), want 600 with %d, %s", name, len(got), err, says, tt.at11, tt.says)
		}
	}
	for _, text := range []string{`{"rr": [812, 830`, `{"hrv": [{"value": 45, "time": "2026-03-12T10:00:00"}]}`, strings.Repeat("[", 99), "{}"} {
		if got, says, err := beatsOf(text, 0, Options{}); err == nil {
			t.Errorf("%.20s: %v (%s), want an error", text, got, says)
		}
	}
}

// TestOpenSignals: the comment says which column is an ECG, and its range.
func TestOpenSignals(t *testing.T) {
	const head = "# OpenSignals Text File Format\n# {\"x\": {%s, \"sampling rate\": %d}}\n# EndOfHeader\n"
	for name, tt := range map[string]struct {
		comment string
		hz      int
		row     string
		says    string
		first   int32
	}{
		"BITalino":             {`"device": "bitalino_rev", "sensor": ["EMG", "ECGBIT"], "column": ["nSeq", "A1", "A2"], "label": ["A1", "A2"], "resolution": [4, 10, 10]`, 1000, "%d\t600\t%d\t", "column 3", 1465},
		"PLUX, 16 bit":         {`"device": "biosignalsplux", "sensor": ["ECG"], "column": ["nSeq", "DI", "CH1"], "label": ["CH1"], "resolution": [16, 1, 16]`, 500, "%d\t0\t%d", "column 3", 23},
		"PLUX, bits by sensor": {`"device": "biosignalsplux", "sensor": ["ECG"], "column": ["nSeq", "DI", "CH1"], "label": ["CH1"], "resolution": [16]`, 500, "%d\t0\t%d", "column 3", 23},
		"an ECG before others": {`"device": "bitalino", "sensor": ["ECG", "EDA"], "column": ["nSeq", "A3", "A4"], "label": ["A3", "A4"], "resolution": [4, 6, 10]`, 100, "%d\t%d\t512", "column 2", 23438},
	} {
		var b strings.Builder
		fmt.Fprintf(&b, head, tt.comment, tt.hz)
		for i := range 400 {
			fmt.Fprintf(&b, tt.row+"\n", i%16, 500+i%7)
		}
		got, says, err := samplesOf(b.String(), Options{})
		if err != nil || len(got) != 400 || got[0] != tt.first || !strings.Contains(says, tt.says) || !strings.Contains(says, fmt.Sprint(tt.hz, " Hz")) {
			t.Errorf("%s: %d samples, %v, %v (%s), want 400 from %d on at %d Hz, %s", name, len(got), got[:min(len(got), 1)], err, says, tt.first, tt.hz, tt.says)
		}
	}
	none := fmt.Sprintf(head, `"device": "bitalino", "sensor": ["EDA"], "column": ["nSeq", "A3"], "label": ["A3"], "resolution": [4, 10]`, 100) + strings.Repeat("1\t500\n2\t510\n", 50)
	if got, says, err := samplesOf(none, Options{}); err == nil {
		t.Errorf("a file without an ECG: %v (%s)", slices.Max(got), says)
	}
}

// FuzzJSON checks that no input that package json accepts is reported as damaged.
func FuzzJSON(f *testing.F) {
	f.Add(`{"unit": "ms", "rr": [[1, 812], [2, 830], [3, [841]]], "samplingFrequency": "250"}`)
	f.Add(`[{"date": "2026-03-12", "samples": [{"duration": "PT0.812S"}, {"duration": "PT0.83S", "x": null}]}]`)
	f.Add(`{"waveformSamples": [-100, 20, 900], "samplingFrequencyHz": 250, "scalingFactor": 10000}`)
	f.Fuzz(func(t *testing.T, text string) {
		shallow := strings.Count(text, "[")+strings.Count(text, "{") < maxDepth
		if _, err := fromJSON(strings.NewReader(text)); err != nil && shallow && json.Valid([]byte(text)) {
			t.Error(err)
		}
		readAll(t, text, Options{})
	})
}

// FuzzOpenSignals: of a file with such a comment, only a column with an ECG is read.
func FuzzOpenSignals(f *testing.F) {
	f.Add(`{"device": "bitalino", "sensor": ["ECG"], "column": ["nSeq", "A1"], "label": ["A1"], "resolution": [4, 10], "sampling rate": 100}`, "0\t513\n1\t510\n")
	f.Add(`{"device": "plux", "sensor": ["EDA", "ECG"], "column": ["CH1", "CH2"], "label": ["CH1", "CH2"], "resolution": [16, 16], "sampling rate": 500}`, "812\t3\n830\t9\n")
	f.Fuzz(func(t *testing.T, device, rows string) {
		comment := `# {"x": ` + device + "}"
		table := readAll(t, comment+"\n"+rows, Options{})
		if sensors := openSignals([][]byte{[]byte(comment)}); table != nil && sensors != nil && !strings.Contains(device, "\n") && !(sensors[table.values.places[0]] > 0) {
			t.Errorf("read as %s; the ECG is in %v", table.describeReading(), sensors)
		}
	})
}
