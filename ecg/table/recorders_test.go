package table

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// beat is a beat of the synthetic recordings below: its number, the interval that ends with it, and
// its time, both in ms.
type beat struct{ i, rr, at int }

// heart is 60 intervals that vary as in a person at rest.
func heart() (out []beat) {
	at := 0
	for i := range 60 {
		rr := 840 + int(45*math.Sin(float64(i)*0.9)) + i*7%11
		at += rr
		out = append(out, beat{i, rr, at})
	}
	return out
}

func heartIntervals() (rr []int) {
	for _, b := range heart() {
		rr = append(rr, b.rr)
	}
	return rr
}

// rows writes a line for each beat.
func rows(head string, line func(b beat) string) string {
	var b strings.Builder
	b.WriteString(head)
	for _, x := range heart() {
		b.WriteString(line(x) + "\n")
	}
	return b.String()
}

// wrap writes the intervals with so many to a line.
func wrap(perLine int, separator string) string {
	var b strings.Builder
	for _, x := range heart() {
		b.WriteString(fmt.Sprint(x.rr))
		if (x.i+1)%perLine == 0 {
			b.WriteString("\n")
		} else {
			b.WriteString(separator)
		}
	}
	return b.String()
}

// comma writes a number with a decimal comma.
func comma(format string, v float64) string {
	return strings.Replace(fmt.Sprintf(format, v), ".", ",", 1)
}

func seconds(ms int) float64 { return float64(ms) / 1000 }

const unix = 1_773_349_490 // 12 March 2026, 21:04:50 UTC

// TestIntervalsOfRecorders checks that the same intervals are read from the export formats of
// recorders, apps and Holter programs.
func TestIntervalsOfRecorders(t *testing.T) {
	rr := func(b beat) string { return fmt.Sprint(b.rr) }
	for name, text := range map[string]string{
		// One scale for time.
		"Unix time in ms":             rows("t;rr\n", func(b beat) string { return fmt.Sprintf("%d%03d;%d", unix+b.at/1000, b.at%1000, b.rr) }),
		"days of a spreadsheet":       rows("Zeit;RR\n", func(b beat) string { return comma("%.10f", 46093.878+seconds(b.at)/86400) + ";" + rr(b) }),
		"parts of a day":              rows("time\tRR\n", func(b beat) string { return fmt.Sprintf("%.9f\t%d", 0.4+seconds(b.at)/86400, b.rr) }),
		"numbers of rows":             rows("nr,rr\n", func(b beat) string { return fmt.Sprintf("%d,%d", b.i+1, b.rr) }),
		"numbers without a heading":   rows("", func(b beat) string { return fmt.Sprintf("%d\t%d", b.i, b.rr) }),
		"whole seconds":               rows("", func(b beat) string { return fmt.Sprintf("%d %.3f", unix+b.at/1000, seconds(b.rr)) }),
		"microseconds since a start":  rows("clock,ibi\n", func(b beat) string { return fmt.Sprintf("%d,%d", 1_300_000_000+b.at*1000, b.rr) }),
		"samples at a rate in German": rows("Abtastrate: 250 Hz\n\n", func(b beat) string { return fmt.Sprint(b.at / 4) }),
		"samples with a heading":      rows("fs = 1000\nR-peaks\n", func(b beat) string { return fmt.Sprint(b.at) }),
		"samples with labels":         rows("# sampling rate: 500\n", func(b beat) string { return fmt.Sprintf("%d\tN", b.at/2) }),
		"times of the beat before":    rows("time_ms,rr_ms\n", func(b beat) string { return fmt.Sprintf("%d,%d", b.at-b.rr, b.rr) }),
		// Sections.
		"a summary above":                    "Patient 17\n\nSummary\nMean HR;71\nSDNN;45\nRMSSD;38\n\nIntervals\nTime (s);RR (ms)\n" + rows("", func(b beat) string { return fmt.Sprintf("%.3f;%d", seconds(b.at), b.rr) }),
		"a summary below":                    rows("[RR]\n", rr) + "[Zones]\n182\n164\n148\n",
		"a longer section of something else": rows("RR intervals (ms)\n", rr) + "\nSpectrum of it\nHz\tms2\n" + strings.Repeat("0.01\t200\n", 300),
		"a number above":                     "4711\n" + rows("", func(b beat) string { return fmt.Sprintf("%.3f\tN", seconds(b.at+2000)) }),
		// Several in a line, cell or row.
		"ten in a line":       wrap(10, " "),
		"six with semicolons": wrap(6, ";"),
		"all in a line":       wrap(60, ", "),
		"a JSON array":        "[" + strings.TrimSpace(wrap(60, ",")) + "]",
		"a JSON object":       `{"device": "x", "rr": [` + strings.TrimSpace(wrap(60, ", ")) + `], "rate": 71}`,
		"two in a cell":       "time,rr\n" + pairs(`%d,"%d %d"`),
		"a list in a cell":    "timestamp;rr_ms\n" + pairs("%d;[%d, %d]"),
		"one or two in a row": "RR-1,RR-2\n" + messages(),
		"three columns":       "t,RR-1,RR-2,RR-3\n" + pairs("%d,%d,%d,"),
		"twice the same":      rows("", func(b beat) string { return fmt.Sprintf("%d %d", b.rr, b.rr+b.i%9/8) }),
		"of two people":       rows("RR 1;RR 2\n", func(b beat) string { return fmt.Sprintf("%d;%d", b.rr, 1700-b.rr) }),
		"beside times":        rows("t_ms;RR 1;RR 2\n", func(b beat) string { return fmt.Sprintf("%d;%d;%d", b.at, b.rr, 1700-b.rr) }),
		// Blank lines and cells.
		"a blank line after each":   rows("RR\n", func(b beat) string { return rr(b) + "\n" }),
		"blank lines with commas":   rows("time_ms,rr_ms\n", func(b beat) string { return fmt.Sprintf("%d,%d\n,", b.at, b.rr) }),
		"an empty first cell":       rows("note;RR\n", func(b beat) string { return ";" + rr(b) }),
		"a mark in some first ones": rows("\tRR\n", func(b beat) string { return strings.Repeat("x", b.i%20/19) + "\t" + rr(b) }),
	} {
		beats, says, err := beatsOf(text, 1_000_000, Options{})
		got, want := intervalsOf(beats), heartIntervals()
		near := func(a, b int) bool { return a-b <= 4 && b-a <= 4 } // samples are that long
		if err != nil || !slices.EqualFunc(got, want, near) && !(strings.Contains(says, "samples") || strings.Contains(says, "times of")) || !slices.EqualFunc(got[max(len(got)-59, 0):], want[1:], near) {
			t.Errorf("%s: %v, %v (%s), want %v", name, got, err, says, want)
		}
	}
}

// TestSecondsWithCommas: a heart that never needs a second is 0,812 in every line.
func TestSecondsWithCommas(t *testing.T) {
	text := rows("", func(b beat) string { return comma("%.3f", seconds(b.rr)) })
	if beats, says, err := beatsOf(text+text, 0, Options{}); err != nil || len(beats) != 121 || beats[1].RR != int32(heart()[0].rr) {
		t.Errorf("%d beats, %v (%s), want 120 intervals", len(beats), err, says)
	}
}

// TestSectionIsNamed: which one of a report was read.
func TestSectionIsNamed(t *testing.T) {
	text := "Summary\nMean HR;71\nSDNN;45\nRMSSD;38\n\nRR (ms)\n"
	if _, says, err := beatsOf(rows(text, func(b beat) string { return fmt.Sprint(b.rr) }), 0, Options{}); err != nil || !strings.Contains(says, "the section with line 7") {
		t.Errorf("says %q, %v, want the section with line 7", says, err)
	}
}

// pairs writes two intervals to a row, with the whole second in which they came.
func pairs(format string) string {
	var b strings.Builder
	for x := heart(); len(x) > 0; x = x[2:] {
		fmt.Fprintf(&b, format+"\n", unix+x[1].at/1000, x[0].rr, x[1].rr)
	}
	return b.String()
}

// messages writes one interval to a row, or two.
func messages() string {
	var b strings.Builder
	for x := heart(); len(x) > 0; {
		n := min(1+len(x)%5%2, len(x))
		fmt.Fprint(&b, x[0].rr, ",")
		if n == 2 {
			fmt.Fprint(&b, x[1].rr)
		}
		fmt.Fprintln(&b)
		x = x[n:]
	}
	return b.String()
}

// TestNoIntervals checks that values that do not behave like RR intervals are refused with the cause.
func TestNoIntervals(t *testing.T) {
	for name, tt := range map[string]struct{ text, cause string }{
		"one a day, in days":         {rows("date,rr\n", func(b beat) string { return fmt.Sprintf("%d,%d", 46093+b.i, b.rr) }), "24h0m0s"},
		"one in 15 minutes":          {rows("time,mean\n", func(b beat) string { return fmt.Sprintf("%d,%.3f", unix+900*b.i, seconds(b.rr)) }), "15m0s"},
		"one in an hour":             {rows("", func(b beat) string { return fmt.Sprintf("2026-03-%02d %02d:00:00\t%d", 1+b.i/24, b.i%24, b.rr) }), "1h0m0s"},
		"a constant":                 {rows("id;value\n", func(beat) string { return "x;1000" }), "do not vary"},
		"a constant in seconds":      {rows("", func(beat) string { return "1.000" }), "do not vary"},
		"coverage":                   {rows("time;coverage\n", func(b beat) string { return fmt.Sprintf("2026-03-12 %02d:%02d:00;0.9%d", b.i/6, b.i%6*10, b.i%10) }), "10m0s"},
		"samples without a rate":     {rows("", func(b beat) string { return fmt.Sprint(b.at / 2) }), ErrRate.Error()},
		"samples in three columns":   {rows("peak;type;x\n", func(b beat) string { return fmt.Sprintf("%d;N;", b.at/4) }), ErrRate.Error()},
		"samples on a line":          {strings.Join(strings.Fields(rows("", func(b beat) string { return fmt.Sprint(b.at) })), ","), ErrRate.Error()},
		"heart rates, one a second":  {rows("time_s,hr\n", func(b beat) string { return fmt.Sprintf("%d,%d", b.i, 70+b.i%3) }), "column 2 holds heart rates"},
		"a report without intervals": {"Results\n\nMean RR;845\nSDNN;45\n\nSpectrum\nHz;ms2\n0.01;3\n0.02;5\n0.03;4\n", ""},
	} {
		got, says, err := beatsOf(tt.text, 0, Options{})
		if err == nil || !strings.Contains(err.Error(), tt.cause) {
			t.Errorf("%s: %d beats, %v (%s), want %q", name, len(got), err, says, tt.cause)
		}
	}
}

// TestSamplesOfRecorders checks that an ECG of 2000 samples is read regardless of the headers and
// columns around it.
func TestSamplesOfRecorders(t *testing.T) {
	wave := func(i int) float64 {
		return math.Round(1000*math.Exp(-math.Pow(float64(i%210-100)/4, 2)) + 30*math.Sin(float64(i)/9))
	}
	var want []int32
	for i := range 2000 {
		want = append(want, int32(wave(i)))
	}
	samples := func(head string, line func(i int, mv float64) string) string {
		var b strings.Builder
		b.WriteString(head)
		for i := range want {
			b.WriteString(line(i, wave(i)/1000) + "\n")
		}
		return b.String()
	}
	plain := func(_ int, mv float64) string { return fmt.Sprintf("%.3f", mv) }
	german := func(_ int, mv float64) string { return comma("%.3f", mv) }
	for name, tt := range map[string]struct {
		text string
		hz   string
	}{
		"a rate in French":      {samples("Fréquence d'échantillonnage : 250 Hz\nmV\n", plain), "250"},
		"an interval":           {samples("Interval= 4 ms\nmV\n", plain), "250"},
		"an interval in a cell": {samples("'sample interval','MLII'\n'0.004 sec','mV'\n", func(i int, mv float64) string { return fmt.Sprintf("%d,%.3f", i, mv) }), "250"},
		"an interval alone":     {samples("n;ECG\n0,002 s;mV\n", func(i int, mv float64) string { return fmt.Sprintf("%d;", i) + comma("%.3f", mv) }), "500"},
		"an interval a sample":  {samples("0.005 sec/sample\nECG mV\n", plain), "200"},
		"a rate with a comma":   {samples("Messrate;511,5 Hertz\nEinheit;mV\n", german), "511.5"},
		"kilohertz":             {samples("Sampling: 1 kHz\nEKG (mV)\n", plain), "1000"},
		"a rate in a comment":   {samples("# {\"fs\": 250, \"filter\": \"0.5-150 Hz\"}\nmV\n", plain), "250"},
		"a filter beside it":    {samples("Low pass 150 Hz\nMains 50 Hz\nSample rate 500\nmV\n", plain), "500"},
		"decimal commas":        {samples("Rate: 250 Hz\nmV\n", german), "250"},
		"commas beside times":   {samples("t (s);mV\n", func(i int, mv float64) string { return comma("%.3f", float64(i)/250) + ";" + comma("%.3f", mv) }), "250"},
		"quoted commas": {samples("time,ECG (mV)\n", func(i int, mv float64) string {
			return fmt.Sprintf(`"%s","%s"`, comma("%.3f", float64(i)/250), comma("%.3f", mv))
		}), "250"},
		"a second's rows":      {samples("time;ecg_mV\n", func(i int, mv float64) string { return fmt.Sprintf("21:04:%02d;%.3f", i/250, mv) }), "250"},
		"a second's Unix time": {samples("", func(i int, mv float64) string { return fmt.Sprintf("%d\t%.3f", unix+(i+77)/250, mv) }), "250"},
		"a second in its first": {samples("time,mV\n", func(i int, mv float64) string {
			return strings.Repeat(fmt.Sprintf("21:04:%02d", i/250), max(1-i%250, 0)) + fmt.Sprintf(",%.3f", mv)
		}), "250"},
		"numbers of rows":         {samples("250 samples/s\nn,mV\n", func(i int, mv float64) string { return fmt.Sprintf("%d,%.3f", i, mv) }), "250"},
		"a blank line after all":  {samples("time_s,mV\n", func(i int, mv float64) string { return fmt.Sprintf("%.3f,%.3f", float64(i)/250, mv) }) + "\n\n", "250"},
		"a blank line after each": {samples("250 Hz\nmV\n", func(_ int, mv float64) string { return fmt.Sprintf("%.3f\n", mv) }), "250"},
		"times in whole ms":       {samples("512 values\nt_ms;mV\n", func(i int, mv float64) string { return fmt.Sprintf("%d;%.3f", i*1000/512, mv) }), "512"},
		"a number below":          {samples("msec\tCH1\n\t2000\n", func(i int, mv float64) string { return fmt.Sprintf("%d\t%.3f", i*4, mv) }), "250"},
	} {
		got, says, err := samplesOf(tt.text, Options{})
		if err != nil || !slices.Equal(got, want) || !strings.Contains(says, " "+tt.hz+" Hz") {
			t.Errorf("%s: %d samples, %v (%s), want %d at %s Hz", name, len(got), err, says, len(want), tt.hz)
		}
	}
}
