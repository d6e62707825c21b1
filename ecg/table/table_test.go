package table

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"statnet/ecg"
	"statnet/test/must"
)

// openFile explores a file and opens it with the first candidate. file returns it from its start.
func openFile(file func() io.Reader, o Options) (*Table, error) {
	s, err := Explore(file(), o)
	if err != nil {
		return nil, err
	}
	return s.Candidates[0].Open(file())
}

// openFirst opens text with its first candidate.
func openFirst(text string, o Options) (*Table, error) {
	return openFile(func() io.Reader { return strings.NewReader(text) }, o)
}

// eachSample calls sink with every sample of an ECG, and with [Missing] for each one in a gap.
func eachSample(t *Table, sink func(int32) error) error {
	return t.Runs(sink, func(n int64) (err error) {
		for ; n > 0 && err == nil; n-- {
			err = sink(Missing)
		}
		return err
	})
}

func beatsOf(text string, startUs int64, o Options) (out []ecg.Beat, says string, err error) {
	t, err := openFirst(text, o)
	if err != nil {
		return nil, "", err
	}
	if !t.Intervals() {
		return nil, t.describeReading(), errors.New("no intervals")
	}
	err = t.Beats(startUs, func(b ecg.Beat) error { out = append(out, b); return nil })
	return out, t.describeReading(), err
}

// intervalsOf are those of beats, ms: the first of a segment has none.
func intervalsOf(beats []ecg.Beat) (rr []int) {
	for _, b := range beats {
		if b.Flags&ecg.First == 0 {
			rr = append(rr, int(b.RR))
		}
	}
	return rr
}

func TestIntervalsAreJudged(t *testing.T) {
	got, says, err := beatsOf("time_ms,rr_ms\n1000,800\n1800,800\n2800,1000\r\n3300,500\n9300,700\n10050,750\n10850,0\n11650,800", 7_000_000, Options{})
	want := []ecg.Beat{
		{At: 7_200_000, Flags: ecg.First}, // the beat that began the first interval
		{At: 8_000_000, RR: 800},
		{At: 8_800_000, RR: 800},
		{At: 9_800_000, RR: 1000, Flags: ecg.Jump},
		{At: 10_300_000, RR: 500, Flags: ecg.Jump | ecg.Early},
		{At: 15_600_000, Flags: ecg.First}, // five seconds are missing
		{At: 16_300_000, RR: 700},
		{At: 17_050_000, RR: 750},
		{At: 17_850_000, Flags: ecg.First}, // interval unknown
		{At: 18_650_000, RR: 800},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("beats = %v, %v\nwant %v", got, err, want)
	}
	if want := "RR intervals in milliseconds, with the times of the beats, column 2, 8 rows, 2 gaps, 1 row without a usable interval"; says != want {
		t.Errorf("says %q, want %q", says, want)
	}
}

// A row that overlaps the one before cannot have begun where it says: its beat
// starts a segment and its interval is not used.
func TestOverlappingIntervalIsNotUsed(t *testing.T) {
	got, _, err := beatsOf("time_ms,rr_ms\n1000,800\n1300,800\n2100,800\n", 0, Options{})
	must.OK(t, err)
	must.Equal(t, len(got), 4)
	must.Equal(t, got[2].Flags, ecg.First)
	must.Equal(t, got[2].RR, 0)
	must.Equal(t, got[3].RR, 800)
}

// intervals of the tests below, in ms; no two neighbours are alike.
var intervals = []int{885, 919, 941, 935, 902, 861, 1012, 998}

// list writes the intervals with one line each.
func list(head, line string) string {
	var b strings.Builder
	b.WriteString(head)
	at := 0
	for _, rr := range intervals {
		at += rr
		r := strings.NewReplacer("{at}", fmt.Sprint(at), "{at_s}", fmt.Sprintf("%.3f", float64(at)/1000), "{at_us}", fmt.Sprint(at*1000), "{from}", fmt.Sprint(at-rr),
			"{unix}", fmt.Sprintf("%d.%03d", 1_700_000_000+at/1000, at%1000), "{sec}", fmt.Sprintf("%02d.%03d", at/1000, at%1000),
			"{rr}", fmt.Sprint(rr), "{rr_s}", fmt.Sprintf("%.3f", float64(rr)/1000), "{rr,s}", fmt.Sprintf("%d,%03d", rr/1000, rr%1000),
			"{groups}", strings.TrimPrefix(fmt.Sprintf("%d.%03d", at/1000, at%1000), "0."), "{grouped}", strings.TrimPrefix(fmt.Sprintf("%d,%03d", rr/1000, rr%1000), "0,"))
		b.WriteString(r.Replace(line))
	}
	return b.String()
}

func utf16(mark, text string) string {
	for _, c := range text {
		mark += string([]byte{byte(c), 0})
	}
	return mark
}

// TestListsAsPeopleHaveThem checks that the same intervals are read from each format of list.
func TestListsAsPeopleHaveThem(t *testing.T) {
	for name, text := range map[string]string{
		"one column":               list("", "{rr}\n"),
		"with a heading":           list("RR\n", "{rr}\r\n"),
		"seconds":                  list("", "{rr_s}\n"),
		"decimal commas":           list("", "{rr,s}\n"),
		"decimal commas, quoted":   list("\"RR [s]\"\n", "\"{rr,s}\"\n"),
		"groups of thousands":      list("rr_ms\n", "\"{grouped}\"\n"),
		"thousands in times":       list("time_ms;rr_ms\n", "{groups};{rr}\n"),
		"units below the heading":  list("time;RR\n(ms);(ms)\n", "{at};{rr}\n"),
		"byte order mark":          list("\ufefftime_ms,rr_ms\r\n", "{at},{rr}\r\n"),
		"UTF-16":                   utf16("\xff\xfe", list("time_ms\trr_ms\r\n", "{at}\t{rr}\r\n")),
		"old line ends":            list("time_ms,rr_ms\r", "{at},{rr}\r"),
		"semicolons":               list("time_ms;rr_ms\n", "{at};{rr}\n"),
		"semicolons and commas":    list("Zeit [s];RR [s]\n", "{at_s};{rr,s}\n"),
		"blanks":                   list("", " {at_s}   {rr_s}\n"),
		"no heading":               list("", "{at},{rr}\n"),
		"empty rows":               list("\ntime_ms,rr_ms\n", "{at},{rr}\n\n") + ",\n",
		"titles":                   list("Holter of 12 March\nPatient,A B\n\n2024\n\ntime_ms,rr_ms\n", "{at},{rr}\n"),
		"another order":            list("rr_ms,time_ms\n", "{rr},{at}\n"),
		"another column":           list("time_ms,rr_ms,note\n", "{at},{rr},at rest\n"),
		"separators at the end":    list("time_ms,rr_ms\n", "{at},{rr},,\n"),
		"Unix time":                list("timestamp,ibi\n", "{unix},{rr}\n"),
		"time and date":            list("Phone timestamp;RR-interval [ms]\n", "2026-03-12T10:31:{sec};{rr}\n"),
		"time with a zone":         list("date,rr,since start\n", "2026-03-12 10:31:{sec} +0100, {rr}, {at}\n"),
		"time of day":              list("Uhrzeit\tRR\n", "10:31:{sec}\t{rr}\n"),
		"microseconds":             list("t,rr_ms\n", "{at_us},{rr}\n"),
		"times of the beat before": list("time_ms,rr_ms\n", "{from},{rr}\n"),
		"beside heart rates":       list("bpm,rr\n", "71,{rr}\n"),
		"a session of Empatica":    list("1700000000.00, IBI\n", "{at_s},{rr_s}\n"),
		"times of beats":           "0.100\n0.985\n1.904\n2.845\n3.780\n4.682\n5.543\n6.555\n7.553\n",
		"Unix times of beats":      "1763000000.100\n1763000000.985\n1763000001.904\n1763000002.845\n1763000003.780\n1763000004.682\n1763000005.543\n1763000006.555\n1763000007.553\n",
		"as ecg detect writes it":  list("sample,time_s,rr_ms,flags\n0.000,0.000000,,first\n", "1,{at_s},{rr},ok\n"),
		"comments":                 list("# made by hand\n", "{rr}\n"),
	} {
		beats, says, err := beatsOf(text, 1_000_000, Options{})
		if got := intervalsOf(beats); err != nil || !slices.Equal(got, intervals) {
			t.Errorf("%s: %v, %v (%s), want %v", name, got, err, says, intervals)
		}
	}
}

// TestWhereAListBegins: relative times count from the start that is given, dates
// are kept without one and begin there with one.
func TestWhereAListBegins(t *testing.T) {
	const start, unix = 1_000_000_000, 1_700_000_000_000_000
	for name, tt := range map[string]struct {
		text        string
		start, want int64
	}{
		"no times":               {list("", "{rr}\n"), start, start + 885_000},
		"relative":               {list("time_ms,rr_ms\n", "{at},{rr}\n"), start, start + 885_000},
		"relative, without":      {list("time_ms,rr_ms\n", "{at},{rr}\n"), 0, 885_000},
		"dates":                  {list("time,rr\n", "{unix},{rr}\n"), 0, unix + 885_000},
		"dates and a start":      {list("time,rr\n", "{unix},{rr}\n"), start, start + 885_000},
		"a day, in another zone": {list("time,rr\n", "2023-11-14T23:13:{sec}+01:00,{rr}\n"), 0, unix - 20_000_000 + 885_000},
		"time of day":            {list("time,rr\n", "10:31:{sec},{rr}\n"), start, start + 885_000},
	} {
		beats, says, err := beatsOf(tt.text, tt.start, Options{})
		if err != nil || len(beats) != len(intervals)+1 || beats[1].At != tt.want {
			t.Errorf("%s: %v, %v (%s), want the first interval to end at %d", name, beats, err, says, tt.want)
		}
	}
}

// TestTimesOfArrival: they cost no interval, and beats that are missing are seen.
func TestTimesOfArrival(t *testing.T) {
	var b strings.Builder
	b.WriteString("time_s,rr_ms\n")
	at := 0 // ms
	for i := range 600 {
		rr := 640 + 13*(i%17)
		at += rr
		if i == 300 {
			at += 20_000
		}
		fmt.Fprintf(&b, "%d,%d\n", at/2000*2+2, rr) // once in two seconds
	}
	beats, says, err := beatsOf(b.String(), 0, Options{})
	n, last := len(intervalsOf(beats)), int64(0)
	first := len(beats) - n
	for _, b := range beats {
		if b.At <= last && last > 0 {
			t.Errorf("beat at %d after %d", b.At, last)
		}
		last = b.At
	}
	must.OK(t, err)
	must.Equal(t, n, 600)
	must.Equal(t, first, 2)
	if last/1000 < int64(at)-2000 || last/1000 > int64(at)+2000 {
		t.Errorf("last beat at %d ms, want within 2 s of %d", last/1000, at)
	}
	if want := "RR intervals in milliseconds, with times of arrival, column 2, 600 rows, 1 gap"; says != want {
		t.Errorf("says %q, want %q", says, want)
	}
}

// TestMidnight: times of day go on.
func TestMidnight(t *testing.T) {
	beats, _, err := beatsOf("time,rr\n23:59:58.2,800\n23:59:59.0,800\n23:59:59.9,900\n00:00:00.7,800\n00:00:01.5,800\n", 0, Options{})
	if err != nil || len(beats) != 6 || beats[5].At != 4_100_000 {
		t.Errorf("beats = %v, %v, want five intervals until 4.1 s", beats, err)
	}
}

func TestGapMark(t *testing.T) {
	beats, says, err := beatsOf("800\n810\n# gap\n820\n830\n", 0, Options{})
	if err != nil || len(beats) != 6 || beats[3].Flags != ecg.First || !strings.Contains(says, "1 gap") {
		t.Errorf("beats = %v, %v (%s), want two segments", beats, err, says)
	}
}

// TestUnknownInterval: a strap's mark for an artefact, or a program's for none, ends a segment.
func TestUnknownInterval(t *testing.T) {
	for _, mark := range []string{"0", "n/a", "NaN", "--"} {
		beats, says, err := beatsOf("800\n810\n"+mark+"\n820\n830\n", 0, Options{})
		if err != nil || len(beats) != 6 || beats[3].Flags != ecg.First || beats[5].RR != 830 || !strings.Contains(says, "1 row without") {
			t.Errorf("%s: beats = %v, %v (%s), want four intervals", mark, beats, err, says)
		}
	}
}

// TestRefused checks that an error names its cause and never quotes the file's content.
func TestRefused(t *testing.T) {
	for name, tt := range map[string]struct{ text, cause string }{
		"nothing":                {"\n\n", "empty"},
		"words":                  {"Dear colleague,\nsecret\nregards\n", "no column of numbers"},
		"a picture":              {"\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR", "no text"},
		"heart rates":            {"71\n72\n70\n73\n75\n71\n", "heart rates"},
		"a word among intervals": {"812\n830\n841\nsecret\n800\n", "line 4: column 1 holds no number"},
		"a spreadsheet's error":  {"time_ms,rr_ms\n1000,800\n#REF!,900\n2800,900\n3700,900\n", "line 3: column 1 holds no number"},
		"a word in the first":    {"time_ms,rr_ms\nsecret,800\n1900,900\n2800,900\n3700,900\n", "line 2: column 1 holds no number"},
		"negative":               {"time_ms,rr_ms\n1000,-800\n1900,-900\n", "not intervals"},
		"no time":                {"time_ms,rr_ms\n1000,800\n,900\n2800,900\n", "line 3: column 1 holds no time"},
		"time not rising":        {"time_ms,rr_ms\n1000,800\n1000,800\n1800,800\n2600,800\n", "line 3: its time does not rise"},
		"beyond the year 2255":   {"time_ms,rr_ms\n1000,800\n100000000000001,800\n", "line 3"},
		"a long line":            {"time_ms,rr_ms\n1,1\n" + strings.Repeat("1", 70_000), "line 3"},
		"commas in every way":    {"time_s,rr_s\n1,800,0,800\n2,600,0,800\n", "line 2: more cells"},
		"times and nothing else": {"time_s,ecg_mV\n0.000,\n0.004,\n0.008,\n", "column 1 holds times, but"},
		"an ECG without a rate":  {"3.5\n-17.25\n4.5\n", ErrRate.Error()},
	} {
		if _, _, err := beatsOf(tt.text, 0, Options{}); err == nil || !strings.Contains(err.Error(), tt.cause) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %q", name, err, tt.cause)
		}
	}
	if _, _, err := beatsOf("812\n", 0, Options{Unit: "h"}); err == nil || !strings.Contains(err.Error(), "ms, s, uV, mV") {
		t.Errorf("an unknown unit: %v", err)
	}
}

// TestFirstRowThatIsNone checks that the user is warned of an unreadable first row below a heading,
// which may be a title or a fault.
func TestFirstRowThatIsNone(t *testing.T) {
	for text, told := range map[string]bool{
		list("rr_ms\n#DIV/0!\n", "{rr}\n"):           true,
		list("rr_ms\nabout 908\n", "{rr}\n"):         true,
		list("time_ms,rr_ms\n,908\n", "{at},{rr}\n"): true,
		list("time,RR\n(ms),(ms)\n", "{at},{rr}\n"):  false,
		list("Patient 17\nrr_ms\n", "{rr}\n"):        false,
		list("Patient 17\nof this ward\n", "{rr}\n"): false,
	} {
		if _, says, err := beatsOf(text, 0, Options{}); err != nil || strings.Contains(says, "line 2 taken for a title") != told {
			t.Errorf("%.24q: says %q, %v; want line 2 named: %t", text, says, err, told)
		}
	}
}

// TestOptionsOverruleTheGuess: a column of counts can look like intervals.
func TestOptionsOverruleTheGuess(t *testing.T) {
	counts := list("", "{rr}\n")
	for _, tt := range []struct {
		o    Options
		says string
	}{
		{Options{}, "RR intervals in milliseconds, no times"},
		{Options{RateHz: 1000}, "RR intervals in milliseconds, no times"}, // eight samples are no ECG
		{Options{RateHz: 1000, Unit: "uV"}, "ECG in microvolts, 1000 Hz"},
		{Options{Unit: "s"}, "RR intervals in seconds, no times"},
	} {
		table, err := openFirst(counts, tt.o)
		if err != nil || table.describeReading() != tt.says {
			t.Errorf("%+v: %v, %v, want %q", tt.o, table, err, tt.says)
		}
	}
	long := strings.Repeat(counts, 400)
	if table, err := openFirst(long, Options{RateHz: 250}); err != nil || table.Intervals() {
		t.Errorf("13 s of samples at 250 Hz are taken for intervals: %v", err)
	}
}

func samplesOf(text string, o Options) (out []int32, says string, err error) {
	t, err := openFirst(text, o)
	if err != nil {
		return nil, "", err
	}
	if t.Intervals() {
		return nil, t.describeReading(), errors.New("no samples")
	}
	err = eachSample(t, func(uv int32) error { out = append(out, uv); return nil })
	return out, t.describeReading(), err
}

// TestSamplesAsPeopleHaveThem checks that the same ECG, in microvolts, is read from each format.
func TestSamplesAsPeopleHaveThem(t *testing.T) {
	want := []int32{3, -19, 1204, Missing, -310, 12}
	for name, tt := range map[string]struct {
		text string
		hz   float64
	}{
		"one column":      {"3\n-19\n1204\n\n-310\n12\n\n\n", 250},
		"a heading":       {"uV\n3\n-19\n1204\n\n-310\n12\n", 250},
		"millivolts":      {"0.003\n-0.019\n1.204\nNaN\n-0.310\n0.012\n", 250},
		"another minus":   {"ECG (m V)\n0.003\n−0.019\n1.204\n\n−0.310\n0.012\n", 250},
		"decimal commas":  {"ECG (mV)\n0,003\n-0,019\n1,204\n\n-0,310\n0,012\n", 250},
		"volts":           {"V\n3e-06\n-1.9e-05\n0.001204\n\n-0.00031\n1.2e-5\n", 250},
		"times":           {"time_s,ECG\n0.000,3\n0.004,-19\n0.008,1204\n0.012,\n0.016,-310\n0.020,12\n", 0},
		"a time is left":  {"t;MLII [mV];V5 [mV]\n0;0.003;1\n4;-0.019;1\n8;1.204;1\n16;-0.310;1\n20;0.012;1\n", 0},
		"whole seconds":   {"time_s,uV\n10,3\n10,-19\n10,1204\n11,\n11,-310\n11,12\n", 250},
		"a watch":         {"Name,A B\nSample Rate,250 hertz\nLead,Lead I\nUnit,µV\n\n3\n-19\n1204\n\n-310\n12\n", 0},
		"in Windows-1252": {"Sample Rate: 250.0 Hz\nEKG [\xb5V]\n3\n-19\n1204\n\n-310\n12\n", 0},
	} {
		got, says, err := samplesOf(tt.text, Options{RateHz: tt.hz})
		if err != nil || !slices.Equal(got, want) || !strings.Contains(says, "250 Hz") {
			t.Errorf("%s: %v, %v (%s), want %v at 250 Hz", name, got, err, says, want)
		}
	}
	for _, bad := range []string{"-1\nx\n2\n", "-1\nInf\n2\n", "-1\n1e10\n2\n", "time,ecg_mV\n0,0.1\n0.004,0.2\n0.008,0.3\n9e6,0.2\n"} {
		if _, _, err := samplesOf(bad, Options{RateHz: 250}); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestDiskThatFails(t *testing.T) {
	if _, err := Explore(iotest.TimeoutReader(iotest.OneByteReader(strings.NewReader("1\n2\n"))), Options{}); !errors.Is(err, iotest.ErrTimeout) {
		t.Errorf("a disk that fails is read as the end of the file: %v", err)
	}
}

// endless repeats its lines.
type endless struct {
	lines string
	at    int
}

func (e *endless) Read(b []byte) (int, error) {
	n := copy(b, e.lines[e.at:])
	e.at = (e.at + n) % len(e.lines)
	return n, nil
}

// TestTenDaysInFlatMemory checks that allocations do not grow with the length of a list or an ECG.
func TestTenDaysInFlatMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("reads ten days of data")
	}
	for _, tt := range []struct {
		lines string
		rows  int
		o     Options
	}{
		{"780\n820\n800\n", 240 * 3600 * 10 / 8, Options{}},
		{"0.10\n-0.1\n0.21\n", 3_000_000, Options{RateHz: 250}},
	} {
		table, err := openFile(func() io.Reader { return io.LimitReader(&endless{lines: tt.lines}, int64(len(tt.lines)*tt.rows/3)) }, tt.o)
		must.OK(t, err)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		n := 0
		if table.Intervals() {
			err = table.Beats(0, func(ecg.Beat) error { n++; return nil })
		} else {
			err = eachSample(table, func(int32) error { n++; return nil })
		}
		runtime.ReadMemStats(&after)
		if mb := (after.TotalAlloc - before.TotalAlloc) >> 20; err != nil || n < tt.rows || mb > 8 {
			t.Errorf("%q: %d of %d rows, %v, %d MB allocated", tt.lines, n, tt.rows, err, mb)
		}
	}
}

// BenchmarkBeats reads a list of 302,400 rows.
func BenchmarkBeats(b *testing.B) {
	var list bytes.Buffer
	list.WriteString("time_ms,rr_ms\n")
	at := 0
	for i := range 302_400 {
		rr := 760 + i%97
		at += rr
		fmt.Fprintf(&list, "%d,%d\n", at, rr)
	}
	b.SetBytes(int64(list.Len()))
	for b.Loop() {
		n := 0
		t, err := openFirst(list.String(), Options{})
		must.OK(b, err)
		err = t.Beats(0, func(b ecg.Beat) error {
			if b.Flags&ecg.First == 0 {
				n++
			}
			return nil
		})
		if err != nil || n != 302_400 {
			b.Fatal(n, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add("time_ms,rr_ms\n1000,800\n1800,800\n", 0.0)
	f.Add("Unit: mV\nt;EKG\n0,004;-0,2\n0,008;1,1\n", 250.0)
	f.Add("10:31:02.5 0.812\n10:31:03.3 0.8\n# gap\n", 0.0)
	f.Add("812 830 841 820 800", 0.0)
	f.Add("4711\n81;N\n493;N\n937;N\n\n[Zones]\n182\n", 500.0)
	f.Add("RR\n843,870,878,843,860\nTotal,4294\n", 0.0)
	f.Add("fs,signal\n300,\"["+strings.Repeat("3,-7,", 9)+"1]\"\n", 0.0)
	f.Add("t,ecg\n0,\"[1,-2,3,4]\"\n16,\"[5,6,-7,8]\"\n48,\"[1,2,3,4]\"\n", 250.0)
	f.Add("time;rr\n02:59:59.2;800\n02:00:00.0;800\ntime;rr\n02:00:09.1;810\nMean;803\n", 0.0)
	f.Add("t,rr,gap\n9.7,790,0\n1.6,810,1\n0.8,800,0\n-0.0,805,0\n", 0.0)
	f.Add("s,mV,missing\n-0.004,0.1,0\n0,0,1\n0.004,0,1\n0.008,-0.2,0\n", 0.0)
	f.Fuzz(func(t *testing.T, text string, hz float64) { readAll(t, text, Options{RateHz: hz}) })
}

// readAll checks the invariants of any accepted text: heartbeats are in order, and samples have a rate
// and a size that the detector accepts. It returns nil if the text is refused.
func readAll(t *testing.T, text string, o Options) *Table {
	table, err := openFirst(text, o)
	if err != nil {
		return nil
	}
	if table.Intervals() {
		last := int64(-1)
		_ = table.Beats(0, func(b ecg.Beat) error {
			if b.At <= last || b.RR < 0 || b.RR == 0 && b.Flags&ecg.First == 0 {
				t.Errorf("beat %+v after %d", b, last)
			}
			last = b.At
			return nil
		})
		return table
	}
	n, rate := 0, table.RateMilliHz()
	_ = eachSample(table, func(uv int32) error {
		if uv != Missing && (uv < -1e9 || uv > 1e9) || rate < 1000*minRate || rate > 1000*maxRate {
			t.Errorf("%d microvolts at %d mHz", uv, rate)
		}
		if n++; n > 1e6 {
			return io.EOF // two rows can be a month of missing samples apart
		}
		return nil
	})
	return table
}
