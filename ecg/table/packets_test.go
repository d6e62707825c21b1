package table

import (
	"fmt"
	"io"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// wave returns 640 samples at 250 Hz, in microvolts, with a QRS complex and a T wave in every 210.
func wave() (out []int32) {
	bump := func(i, at int, width float64) float64 { return math.Exp(-math.Pow(float64(i%210-at)/width, 2)) }
	for i := range 640 {
		out = append(out, int32(i*5%7-40)+int32(900*bump(i, 60, 3)+200*bump(i, 130, 12)))
	}
	return out
}

// packets writes a row for every n samples of wave; line gets the index of the first, and may return "".
func packets(head string, n int, separator string, line func(i int, samples string) string) string {
	var b strings.Builder
	b.WriteString(head)
	i := 0
	for chunk := range slices.Chunk(wave(), n) {
		if row := line(i, strings.ReplaceAll(strings.Trim(fmt.Sprint(chunk), "[]"), " ", separator)); row != "" {
			b.WriteString(row + "\n")
		}
		i += n
	}
	return b.String()
}

func timed(format string) func(int, string) string {
	return func(i int, samples string) string { return fmt.Sprintf(format, 50_000+4*i, samples) }
}

func untimed(format string) func(int, string) string {
	return func(_ int, samples string) string { return fmt.Sprintf(format, samples) }
}

// without drops the rows of the samples from 320 to 351.
func without(line func(int, string) string) func(int, string) string {
	return func(i int, samples string) string {
		if i >= 320 && i < 352 {
			return ""
		}
		return line(i, samples)
	}
}

func TestSamplesInRows(t *testing.T) {
	level.SkipIfQuick(t)
	gap := func(from, to, n int) []int32 {
		return slices.Replace(wave(), from, to, slices.Repeat([]int32{Missing}, n)...)
	}
	late := func(i int, samples string) string { return fmt.Sprint(unix*1000+int64(4*i+i*7%45), ";", samples) }
	flag := func(from, to int) func(int, string) string {
		return func(i int, sample string) string { return fmt.Sprint(sample, ",", i >= from && i < to) }
	}
	again := func(i int, sample string) string { return strings.Repeat("ECG\n", i/320*(1-min(i%320, 1))) + sample }
	for name, tt := range map[string]struct {
		text string
		hz   float64
		want []int32 // nil for wave
	}{
		"one line":             {text: packets("", 640, " ", untimed("%s")), hz: 250},
		"below its rate":       {text: packets("Sample rate: 250 Hz\nECG\n", 640, ";", untimed("%s"))},
		"one cell":             {text: packets("date,frequency,signal\n", 640, ",", untimed(`"2026-03-12 21:04:50",250,"[%s]"`))},
		"one cell, no quotes":  {text: packets("fs,ecg,note\n", 640, ", ", untimed("250,[%s],rest"))},
		"wrapped lines":        {text: packets("", 12, " ", untimed("%s")), hz: 250},
		"lists in cells":       {text: packets("time_ms,ecg\n", 16, ",", timed(`%d,"[%s]"`))},
		"lists with blanks":    {text: packets("timestamp;samples\n", 16, " ", timed("%d;%s")), hz: 250},
		"columns":              {text: packets("t,s1,s2,s3,s4,s5,s6,s7,s8\n", 8, ",", timed("%d,%s")), hz: 250},
		"one heading for all":  {text: packets("timestamp,ecg\n", 16, ",", timed("%d,%s")), hz: 250},
		"no heading":           {text: packets("", 16, "\t", timed("%d\t%s")), hz: 250},
		"lost packets":         {text: packets("time_ms;ecg\n", 16, ",", without(timed("%d;%s"))), want: gap(320, 352, 32)},
		"lost, without a unit": {text: packets("timestamp;ecg\n", 16, ",", without(timed("%d;%s"))), hz: 250, want: gap(320, 352, 32)},
		"lost columns":         {text: packets("", 16, ",", without(timed("%d,%s"))), hz: 250, want: gap(320, 352, 32)},
		"semicolons in cells":  {text: packets("time_ms,ecg\n", 16, ";", timed("%d,%s"))},
		"times of arrival":     {text: packets("time;ecg\n", 16, " ", late), hz: 250},
		"late and lost":        {text: packets("time;ecg\n", 16, " ", without(late)), hz: 250, want: gap(320, 352, 32)},
		"times that jitter":    {text: packets("time_ms,ecg\n", 1, "", func(i int, v string) string { return fmt.Sprint(4*i+i/73%2*15, ",", v) }), hz: 250},
		"negative times":       {text: packets("s,uV\n", 1, "", func(i int, v string) string { return fmt.Sprintf("%.3e,%s", float64(i-200)*0.004, v) })},
		"a mean below":         {text: packets("time_ms,ecg\n", 1, "", timed("%d,%s")) + "Mean,3.5\nMax,860\n"},
		"a repeated heading":   {text: packets("ECG\n", 1, "", again), hz: 250, want: gap(320, 320, 1250)},
		"a flagged row":        {text: packets("ecg,gap\n", 1, "", flag(320, 321)), hz: 250, want: gap(320, 320, 1250)},
		"many flagged samples": {text: packets("ecg,missing\n", 1, "", flag(320, 352)), hz: 250, want: gap(320, 352, 32)},
	} {
		table, err := openFirst(tt.text, Options{RateHz: tt.hz})
		if err != nil || table.Intervals() {
			t.Errorf("%s: no samples: %v", name, err)
			continue
		}
		var got []int32
		err = eachSample(table, func(uv int32) error { got = append(got, uv); return nil })
		if tt.want == nil {
			tt.want = wave()
		}
		if err != nil || !slices.Equal(got, tt.want) || table.RateMilliHz() != 250_000 {
			t.Errorf("%s: %d samples, %v (%s), want %d at 250 Hz", name, len(got), err, table.describeReading(), len(tt.want))
		}
	}
}

func TestLeadsAreNoPackets(t *testing.T) {
	leads := func(format string) string {
		var b strings.Builder
		for _, v := range wave() {
			fmt.Fprintf(&b, format, v, v/2, -v/3)
		}
		return b.String()
	}
	if got, says, err := samplesOf(leads("%d,%d,%d\n"), Options{RateHz: 250}); err != nil || !slices.Equal(got, wave()) {
		t.Errorf("columns: %d samples, %v (%s), want the first lead", len(got), err, says)
	}
	if _, _, err := samplesOf("id;ecg\n"+leads("7;[%d %d %d]\n"), Options{RateHz: 250}); err == nil || !strings.Contains(err.Error(), "several leads") {
		t.Errorf("cells: %v, want a refusal that names the leads", err)
	}
}

func TestLongSeriesInFlatMemory(t *testing.T) {
	level.SkipIfQuick(t)
	const samples = 600_000
	for _, around := range [][2]string{{"", "\n"}, {"id,ecg\n7,\"[", "]\"\n"}} {
		table, err := openFile(func() io.Reader {
			numbers := io.LimitReader(&endless{lines: strings.Repeat("10,-10,21,", 400)}, samples/3*10-1)
			return io.MultiReader(strings.NewReader(around[0]), numbers, strings.NewReader(around[1]))
		}, Options{RateHz: 250})
		must.OK(t, err)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		n := 0
		err = eachSample(table, func(int32) error { n++; return nil })
		runtime.ReadMemStats(&after)
		if kb := (after.TotalAlloc - before.TotalAlloc) >> 10; err != nil || n != samples || kb > 1024 {
			t.Errorf("%q: %d of %d samples, %v, %d KB allocated", around[0], n, samples, err, kb)
		}
	}
}
