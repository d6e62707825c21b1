package ecg

import (
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// drawing is what a test reads of an SVG file.
type drawing struct {
	Texts []string `xml:"text"`
	Paths []struct {
		Class string `xml:"class,attr"`
		D     string `xml:"d,attr"`
	} `xml:"path"`
}

func plotOf(t *testing.T, args ...string) (d drawing, printed string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plot.svg")
	printed = mustRun(t, append(args, "--plot", file)...)
	must.OK(t, xml.Unmarshal(testkit.Read(t, file), &d))
	return d, printed
}

func (d drawing) text() string { return strings.Join(d.Texts, " ") }

// firstMarks counts the marks of each class in its first path, which is the tachogram's.
func (d drawing) firstMarks() map[string]int {
	counts := map[string]int{}
	for _, p := range d.Paths {
		if counts[p.Class] == 0 {
			counts[p.Class] = strings.Count(p.D, "M")
		}
	}
	return counts
}

// withPause is a list of 60 intervals: a premature one, a pause of 5 s, and 58 of 800 ms.
var withPause = "RR (ms)\n" + strings.Repeat("800\n", 20) + "500\n" + strings.Repeat("800\n", 19) + "5000\n" + strings.Repeat("800\n", 19)

func TestThePlotHasTheFiguresAndTheirIntervals(t *testing.T) {
	list := written(t, "<rr> & Ä.txt", withPause)
	for flags, tt := range map[string]struct {
		legend       string
		used, pauses int // on the tachogram's axes, and at its edge
	}{
		"--beats clean":                {"variability: 57 intervals not used: 3 intervals 1 pause over 3 s", 57, 1},
		"--beats all":                  {"variability: 60 intervals not used: 0 intervals 1 pause over 3 s", 59, 1},
		"--beats all --limits 600-900": {"variability: 58 intervals not used: 2 intervals", 58, 1},
		"--pause-ms 6000":              {"not used: 3 intervals Poincaré plot", 57, 0},
	} {
		t.Run(flags, func(t *testing.T) {
			d, printed := plotOf(t, append([]string{"hrv", list}, strings.Fields(flags)...)...)
			must.Contains(t, d.text(), tt.legend)
			must.Equal(t, d.firstMarks()["used"], tt.used)
			must.Equal(t, d.firstMarks()["pause"], tt.pauses)
			must.Contains(t, d.text(), "> 3000")
			must.HasPrefix(t, d.text(), strings.Join(strings.Fields(printed), " "))
		})
	}
}

func TestThePlotOfADetectionHasItsStrip(t *testing.T) {
	base := filepath.Join(t.TempDir(), "s")
	mustRun(t, "synth", "--out", base, "--seconds", "20")
	d, _ := plotOf(t, "detect", base)
	for _, want := range []string{"s: first 10 s", "s: tachogram", "rejected: counts in no query", "Poincaré plot", "Histogram"} {
		must.Contains(t, d.text(), want)
	}
}

func TestAPlotWithoutIntervalsSaysSo(t *testing.T) {
	var s sheet
	s.addIntervals("x", nil, nil, nil)
	must.Equal(t, strings.Count(s.String(), "nothing to draw"), 2)
	must.Lacks(t, s.String(), "NaN")
}

func TestAPauseWithoutAnIntervalIsDrawn(t *testing.T) {
	f := hrvAccumulator{pauseMS: stat.MinPause}
	f.addEvents([]stat.Event{{Kind: event.Asystole, From: time.Unix(20, 0), To: time.Unix(60, 0)}})
	p := tachogram("x", []plottedInterval{{interval{us: 20e6, rr: 800}, true}}, f.pauseEnds)
	must.Equal(t, p.x.high, 60)
	must.Equal(t, p.lanes[0].marks[markPause], []chart.Point{{X: 60}})
}

func TestTheAxesHoldEveryIntervalUpToThreeSeconds(t *testing.T) {
	var list []plottedInterval
	for i, rr := range []int32{1000, 190, 2000, ecg.MaxRR, ecg.MaxRR + 1, 1004, 1010} {
		list = append(list, plottedInterval{interval{us: int64(i) * 1e6, rr: rr, joined: i > 0}, rr != 190})
	}
	tacho, poincare, bins := tachogram("x", list, nil), poincarePlot(list), histogram(list)
	for _, a := range []axis{tacho.y, poincare.x, poincare.y} {
		must.Equal(t, [2]float64{a.low, a.high}, [2]float64{49.5, 3140.5}) // a twentieth of the range on both sides
	}
	must.Equal(t, tacho.lanes[0].marks[markUsed], []chart.Point{{X: 4, Y: 3001}})
	must.Equal(t, poincare.marks, map[mark][]chart.Point{
		markUnused: {{X: 1000, Y: 190}, {X: 190, Y: 2000}}, markUsed: {{X: 2000, Y: 3000}, {X: 1004, Y: 1010}}})
	must.Equal(t, bins.title, "Histogram of 6 intervals, 1 of them over 3000 ms")
	must.Equal(t, bins.bars, []chart.Bin{{From: 1000, To: 1050, Count: 3}, {From: 2000, To: 2050, Count: 1}, {From: 3000, To: 3050, Count: 1}})
}

func TestTheTimeAxisCountsAsAClockDoes(t *testing.T) {
	for length, want := range map[time.Duration]string{
		20 * time.Second:            "s: 0 2 4 6 8 10 12 14 16 18 20",
		5 * time.Minute:             "min: 0 0.5 1 1.5 2 2.5 3 3.5 4 4.5 5",
		30 * time.Minute:            "min: 0 5 10 15 20 25 30",
		24*time.Hour + time.Minute:  "h: 0 2 4 6 8 10 12 14 16 18 20 22 24",
		7 * 24 * time.Hour:          "days: 0 1 2 3 4 5 6 7",
		30*24*time.Hour + time.Hour: "days: 0 5 10 15 20 25 30",
	} {
		a, _ := timeAxis(length.Microseconds())
		got := a.label + ":"
		for _, v := range a.ticks() {
			got += " " + formatTick(v)
		}
		must.Equal(t, got, "time since the start, "+want)
	}
}

func TestUnusedIntervalsDoNotCoverTheOthers(t *testing.T) {
	d, _ := plotOf(t, "hrv", written(t, "rr.txt", "RR (ms)\n"+strings.Repeat("800\n800\n800\n500\n", denseFrom/4)))
	must.Equal(t, []string{d.Paths[0].Class, d.Paths[1].Class}, []string{"unused small", "used small"})
}

func TestOnlyTheNameOfAnotherImageFormatIsRefused(t *testing.T) {
	level.SkipIfQuick(t)
	t.Chdir(t.TempDir())
	mustRun(t, "synth", "--out", "s", "--seconds", "20")
	for _, command := range []string{"hrv", "detect"} {
		for _, name := range []string{"a.png", "a.PDF"} {
			_, err := run(command, "s", "--plot", name)
			must.Contains(t, fmt.Sprint(err), "the plot is an SVG file; try a.svg")
			_, err = os.Stat(name)
			must.Is(t, err, os.ErrNotExist)
		}
		for _, name := range []string{"a.SVG", "a", "-", "a.html", "record.100", "a.png.svg"} {
			mustRun(t, command, "s", "--plot", name)
			must.HasPrefix(t, string(testkit.Read(t, name)), "<svg")
		}
	}
}

func TestAListWithDatesIsPlottedFromItsFirstBeat(t *testing.T) {
	list := "Phone timestamp;RR-interval [ms]\n"
	for second := range 40 {
		list += fmt.Sprintf("2026-11-20T08:00:%02d.000;1000\n", second)
	}
	d, _ := plotOf(t, "hrv", written(t, "rr.csv", list))
	must.Contains(t, d.text(), "time since the start, s 0 5 10 15 20 25 30 35 ")
}

func TestAPlotNeverOverwritesItsRecording(t *testing.T) {
	t.Chdir(t.TempDir())
	mustRun(t, "synth", "--out", "s", "--seconds", "20")
	list := written(t, "own.csv", "RR (ms)\n"+strings.Repeat("800\n", 40))
	must.OK(t, os.Symlink(list, "link.svg"))
	for _, command := range []string{"hrv", "detect"} {
		for plot, record := range map[string]string{list: list, "link.svg": list, "./s.hea": "s", "s.dat": "s.hea", "s.atr": "s", "s.hea": "s.dat", "./s.dat": "s.atr"} {
			before := testkit.Read(t, plot)
			_, err := run(command, record, "--plot", plot)
			must.Contains(t, fmt.Sprint(err), "exists, and is not overwritten")
			must.Equal(t, testkit.Read(t, plot), before)
		}
	}
	must.OK(t, os.Rename("s.atr", "s.ecg"))
	_, err := run("hrv", "s.ecg", "--from", "atr", "--annotator", "ecg", "--plot", "s.hea")
	must.Contains(t, fmt.Sprint(err), "exists, and is not overwritten")
}
