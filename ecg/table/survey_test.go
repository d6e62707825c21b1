package table

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/test/level"
	"statnet/test/must"
)

// readCandidate reads text to its end, and returns its intervals in ms if it has any.
func readCandidate(text string, c Candidate) (rr []int, f Facts, err error) {
	t, err := c.Open(strings.NewReader(text))
	if err != nil {
		return nil, f, err
	}
	var beats []ecg.Beat
	if t.Intervals() {
		err = t.Beats(1_000_000, func(b ecg.Beat) error { beats = append(beats, b); return nil })
	} else {
		err = eachSample(t, func(int32) error { return nil })
	}
	return intervalsOf(beats), t.Facts(), err
}

func readFirst(t *testing.T, text string, o Options) ([]int, Facts) {
	t.Helper()
	s, err := Explore(strings.NewReader(text), o)
	must.OK(t, err)
	rr, f, err := readCandidate(text, s.Candidates[0])
	must.OK(t, err)
	return rr, f
}

// spikes writes 1,200 rows with a spike in every 210, as counts of a converter around 512.
func spikes(head string, line func(i, count int) string) string {
	var b strings.Builder
	b.WriteString(head)
	for i := range 1200 {
		b.WriteString(line(i, 512+i%7+int(300*math.Exp(-math.Pow(float64(i%210-100)/4, 2)))) + "\n")
	}
	return b.String()
}

func bareCount(_, count int) string { return fmt.Sprint(count) }
func bareInterval(b beat) string    { return fmt.Sprint(b.rr) }
func inTicks(b beat) int            { return (b.rr*1024 + 500) / 1000 }

func TestCandidatesSayWhoDeclaredThem(t *testing.T) {
	level.SkipIfQuick(t)
	leads := spikes("time,PLETH,II,V5\ns,mV,mV,mV\n", func(i, v int) string { return fmt.Sprintf("%.4f,%d,%d,%d", float64(i)/2000, i%90, v, v/2) })
	for name, tt := range map[string]struct {
		text string
		o    Options
		want string
	}{
		"bare numbers":                   {spikes("", bareCount), Options{}, "rr 1 guessed"},
		"a rate above them":              {spikes("Sampling rate: 128 Hz\n", bareCount), Options{}, "ecg 1 guessed, rr 1 guessed"},
		"a rate from the user":           {spikes("", bareCount), Options{RateHz: 250}, "ecg 1 guessed"},
		"a rate and a label":             {spikes("# Sampling Rate (Hz):= 250.00\n# Labels:= ECG\n", bareCount), Options{}, "ecg 1 file"},
		"a unit from the user":           {spikes("Sampling rate: 128 Hz\n", bareCount), Options{Unit: "ms"}, "rr 1 user"},
		"a short list below such a unit": {rows("Rate: 250 Hz\nUnit: mV\nExport\n", bareInterval), Options{}, "rr 1 guessed, ecg 1 guessed"},
		"a pulse wave before two leads":  {leads, Options{}, "ecg 3 file, ecg 4 file"},
		"a signal":                       {leads, Options{Signal: 2}, "ecg 4 file"},
		"a column by its heading":        {leads, Options{Column: "v5"}, "ecg 4 file"},
		"the pulse wave, if chosen":      {leads, Options{Column: "2", Content: ECG}, "ecg 2 user"},
		"content against a heading":      {spikes("RR\n", bareCount), Options{Content: ECG, RateHz: 250}, "ecg 1 user"},
		"intervals that are headed ECG":  {rows("ECG\n", bareInterval), Options{Content: RR}, "rr 1 user"},
		"intervals that are headed time": {rows("time\n", bareInterval), Options{Content: RR}, "rr 1 user"},
		"the times beside intervals":     {list("time_ms,rr_ms\n", "{at},{rr}\n"), Options{Content: Beats}, "beats 1 user"},
		"intervals across a line":        {wrap(6, ";"), Options{}, "rr 1-6 guessed"},
	} {
		s, err := Explore(strings.NewReader(tt.text), tt.o)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var got []string
		for _, c := range s.Candidates {
			got = append(got, fmt.Sprint(c.Options.Content, " ", c.Options.Column, " ", []string{"guessed", "file", "user"}[c.Basis]))
		}
		if got := strings.Join(got, ", "); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}

func TestIntervalsInOtherUnits(t *testing.T) {
	samples := func(hz int) func(beat) string {
		return func(b beat) string { return fmt.Sprint((b.rr*hz + 500) / 1000) }
	}
	for name, tt := range map[string]struct {
		text    string
		o       Options
		warning string
	}{
		"1/1024 s beside milliseconds":  {rows("rrs,rrsMs\n", func(b beat) string { return fmt.Sprint(inTicks(b), ",", b.rr) }), Options{}, "column 2 is read"},
		"1/1024 s by the heading":       {rows("RR (1/1024 s)\n", samples(1024)), Options{}, ""},
		"1/1024 s by the times":         {rows("time_ms,rr\n", func(b beat) string { return fmt.Sprint(b.at, ",", inTicks(b)) }), Options{}, "counts 1/1024 s"},
		"1/1024 s from the user":        {rows("rr_ms\n", samples(1024)), Options{Unit: "1/1024s"}, ""},
		"samples by the heading":        {rows("rr_samples\n", samples(1024)), Options{RateHz: 1024}, ""},
		"samples and a rate above":      {rows("fs = 500\nRR (samples)\n", samples(500)), Options{}, ""},
		"samples by the rate":           {rows("rr\n", samples(250)), Options{RateHz: 250}, ""},
		"samples by the times":          {rows("time_ms,rr\n", func(b beat) string { return fmt.Sprint(b.at, ",", samples(500)(b)) }), Options{RateHz: 500}, ""},
		"samples from the user":         {rows("rr_ms\n", samples(500)), Options{Unit: "samples", RateHz: 500}, ""},
		"milliseconds beside a rate":    {rows("rr\n", bareInterval), Options{RateHz: 500}, "500 Hz is not used"},
		"milliseconds beside a signal":  {rows("rr\n", bareInterval), Options{Signal: 1}, "signal 1 is not used"},
		"events of two kinds":           {rows("event,value\n", func(b beat) string { return fmt.Sprint("InterBeatInterval,", b.rr, "\nSteps,", 500+b.i) }), Options{}, "60 rows of other kinds"},
		"classes of beats are no kinds": {rows("", func(b beat) string { return fmt.Sprint(b.rr, ",", "NNNNV"[b.i%5:][:1]) }), Options{}, ""},
		"behind a long section":         {"[altitude]\n" + strings.Repeat("674\n695\n", 9000) + rows("[R-R]\nR-R\n", bareInterval), Options{}, "other sections"},
	} {
		t.Run(name, func(t *testing.T) {
			got, f := readFirst(t, tt.text, tt.o)
			if !slices.EqualFunc(got, heartIntervals(), func(a, b int) bool { return a-b <= 2 && b-a <= 2 }) {
				t.Errorf("%v (%s), want %v", got, f.Says, heartIntervals())
			}
			if all := strings.Join(f.Warnings, "\n"); !strings.Contains(all, tt.warning) || tt.warning == "" && all != "" {
				t.Errorf("warnings %q, want %q", all, tt.warning)
			}
		})
	}
}

func TestEveryOfferedReadingWorks(t *testing.T) {
	for name, tt := range map[string]struct {
		text string
		o    Options
		want string
	}{
		"an ECG without a rate":     {spikes("ECG\n", bareCount), Options{}, "ecg 1"},
		"whole numbers that rise":   {rows("", func(b beat) string { return fmt.Sprint(b.at / 2) }), Options{}, "beats 1 samples, beats 1 ms"},
		"samples without a rate":    {rows("rr_samples\n", func(b beat) string { return fmt.Sprint(b.rr / 4) }), Options{}, "rr 1 samples"},
		"samples or a fast heart":   {rows("rr\n", func(b beat) string { return fmt.Sprint(b.rr / 2) }), Options{RateHz: 500}, "rr 1 samples, rr 1 ms"},
		"a constant":                {strings.Repeat("1000\n", 20), Options{}, "rr 1 ms"},
		"a column that is missing":  {list("time_ms,rr_ms\n", "{at},{rr}\n"), Options{Column: "ibi"}, "rr 2 ms"},
		"a section that is missing": {rows("[a]\n", bareInterval) + rows("[b]\n", bareInterval), Options{Column: "1@3"}, "rr 1@1 ms, rr 1@2 ms"},
		"heart rates":               {rows("", func(b beat) string { return fmt.Sprint(60000 / b.rr) }), Options{}, ""},
	} {
		_, err := Explore(strings.NewReader(tt.text), tt.o)
		var d *Ambiguity
		if !errors.As(err, &d) || len(d.Columns) == 0 {
			t.Errorf("%s: %v, want an ambiguity with columns", name, err)
			continue
		}
		var got []string
		for _, r := range d.Readings {
			got = append(got, strings.TrimSpace(fmt.Sprint(r.Options.Content, " ", r.Options.Column, " ", r.Options.Unit)))
			checkOffer(t, tt.text, r, tt.o)
		}
		if got := strings.Join(got, ", "); got != tt.want {
			t.Errorf("%s: offers %q, want %q", name, got, tt.want)
		}
	}
}

// checkOffer checks that the options of a reading select it.
func checkOffer(t *testing.T, text string, r Reading, given Options) {
	t.Helper()
	o := r.Over(given)
	if r.NeedsRate {
		o.RateHz = 250
	}
	s, err := Explore(strings.NewReader(text), o)
	if err != nil {
		t.Errorf("%s, %+v: %v", r.Meaning, o, err)
	} else if c := s.Candidates[0]; c.Basis != ByUser || c.Options.Content != o.Content || c.Options.Column != o.Column {
		t.Errorf("%+v selects %+v", o, c.Reading)
	}
}

// TestNothingIsLeftOutSilently changes each file behind its first 64 KiB, or in a later section.
func TestNothingIsLeftOutSilently(t *testing.T) {
	level.SkipIfQuick(t)
	many := func(line string) string { return strings.Repeat(list("", line), 1100) }
	people := "subject,rr_ms\n" + many("secret-1,{rr}\n") + list("", "secret-2,{rr}\n")
	for name, tt := range map[string]struct {
		text              string
		o                 Options
		question, warning string
	}{
		"a second person":            {text: people, question: "column 1 names 2 people"},
		"a second person, if chosen": {text: people, o: Options{Column: "2"}, warning: "column 1 names 2 people"},
		"people as numbers":          {text: list("patient;rr\n", "1;{rr}\n") + list("", "2;{rr}\n"), question: "names 2 people"},
		"labels without a heading":   {text: list("", "secret-1,{rr}\n") + list("", "secret-2,{rr}\n"), warning: "2 different labels"},
		"a column that fills later":  {text: "note,RR 1,RR 2\n" + many("1111,{rr},\n") + "1111,800,810\n", warning: "1 number ignored"},
		"a second section":           {text: rows("RR\n", bareInterval) + rows("\nafter the pause\n", bareInterval), warning: "60 rows could be read"},
		"two unnamed sections":       {text: rows("[a]\n", bareInterval) + rows("[b]\n", bareInterval), question: "section 1 has 60 rows"},
		"a much longer section":      {text: "[a]\nRR\n" + strings.Repeat(list("", "{rr}\n"), 2100) + "[b]\nIBI\n" + strings.Repeat(list("", "{rr}\n"), 4300), question: "other sections"},
	} {
		t.Run(name, func(t *testing.T) {
			_, f := readFirst(t, tt.text, tt.o)
			all := strings.Join(f.Warnings, "\n")
			if !strings.Contains(f.Question, tt.question) || (tt.question == "") != (f.Question == "") || !strings.Contains(all, tt.warning) || strings.Contains(all+f.Question, "secret") {
				t.Errorf("question %q and warnings %q, want %q and %q", f.Question, all, tt.question, tt.warning)
			}
		})
	}
}

func TestOptionsThatContradictEachOther(t *testing.T) {
	if _, err := Explore(strings.NewReader("812\n"), Options{Content: RR, Unit: "mV"}); err == nil || !strings.Contains(err.Error(), "does not apply") {
		t.Errorf("intervals in millivolts: %v", err)
	}
}

// FuzzExplore checks that the options of every candidate and of every offer select it.
func FuzzExplore(f *testing.F) {
	f.Add("time_ms,rr_ms\n1000,800\n1800,800\n", "", uint8(0), uint16(0))
	f.Add("Label: ECG\nt;a;b\n0,004;-0,2;1\n0,008;1,1;3\n", "b", uint8(1), uint16(250))
	f.Add("[a]\n812 830 841\n820 800 790\n[b]\nrr_samples\n211\n220\n", "1-3@1", uint8(2), uint16(0))
	f.Add("subject,kind,v\na,RR,800\na,RR,810\nb,HR,70\nb,RR,790\n", "", uint8(0), uint16(500))
	f.Add("81;N\n493;N\n937;N\n", "1", uint8(3), uint16(0))
	f.Add("t;b\n4;,2", "b", uint8(96), uint16(250))               // an interval below a microsecond
	f.Add(",RR,0\n,RR,810\n,,0\n,RR", "", uint8(68), uint16(722)) // labels select the rows of beats, too
	f.Fuzz(func(t *testing.T, text, column string, declared uint8, hz uint16) {
		o := Options{Column: column, Content: append([]Content{""}, Contents...)[declared%4], Unit: append([]string{""}, Units...)[int(declared/4)%(len(Units)+1)]}
		if hz >= MinRateHz && hz <= MaxRateHz {
			o.RateHz = float64(hz)
		}
		readAll(t, text, o)
		s, err := Explore(strings.NewReader(text), o)
		var d *Ambiguity
		if err == nil {
			d = s.Ambiguity("", s.Candidates...)
		} else if !errors.As(err, &d) {
			return
		}
		for _, r := range d.Readings {
			checkOffer(t, text, r, o)
		}
	})
}
