package chart

import (
	"encoding/xml"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/test/property"
	"statnet/test/testkit"

	"pgregory.net/rapid"
)

// shapes lists the elements of a drawing, which must be well-formed XML, with the class or the text that
// tells them apart.
func shapes(t interface{ Fatalf(string, ...any) }, drawing string) (out []string) {
	d := xml.NewDecoder(strings.NewReader("<p>" + drawing + "</p>"))
	for {
		token, err := d.Token()
		if err == io.EOF {
			return out
		}
		if err != nil {
			t.Fatalf("%v in %s", err, drawing)
		}
		switch e := token.(type) {
		case xml.StartElement:
			for _, a := range e.Attr {
				if a.Name.Local == "class" || a.Name.Local == "fill" {
					out = append(out, e.Name.Local+" "+a.Value)
				}
			}
		case xml.CharData:
			out = append(out, string(e))
		}
	}
}

func count(list []string, what string) (n int) {
	for _, s := range list {
		if s == what {
			n++
		}
	}
	return n
}

// TestTrend checks that a gap is hatched and breaks the line, and that known events are not orange.
func TestTrend(t *testing.T) {
	from := time.Date(2026, 12, 17, 8, 0, 0, 0, time.UTC)
	c := Trend{From: from, To: from.Add(24 * time.Hour), Events: []Event{
		{Span: Span{from.Add(time.Hour), from.Add(time.Hour + 3*time.Second)}, Lane: "VT"},
		{Span: Span{from.Add(14 * time.Hour), from.Add(18 * time.Hour)}, Lane: "AF", Quiet: true},
		{Span: Span{from.Add(20 * time.Hour), from.Add(21 * time.Hour)}, Lane: "Artefact", Quiet: true, Technical: true},
	}}
	for i := range 288 {
		f := FiveMinutes{From: from.Add(time.Duration(i) * five), Rate: 70}
		switch {
		case i == 60:
			f.Rate = 146
		case i == 61:
			f.Rate = 38
		case i >= 100 && i < 110:
			continue
		case i == 150:
			f.Rate = 0 // hardly recorded
		}
		c.Five = append(c.Five, f)
	}
	row := shapes(t, string(c.Row(62, true)))
	for what, want := range map[string]int{"polyline rate": 3, "rect url(#void)": 2, "rect band": 1, "rect night": 1, "rect comb": 1, "146": 1, "38": 1, "rect known": 1, "rect unclear": 1} {
		if got := count(row, what); got != 2*want { // wide and narrow
			t.Errorf("%d times %q, want %d twice: %q", got, what, want, row)
		}
	}
	if row := shapes(t, string(c.Row(34, false))); count(row, "146") != 0 {
		t.Errorf("without marks: %q", row)
	}
	day := string(c.Day([]Mark{{At: from, Number: 1}}))
	for what, want := range map[string]int{"svg chart onpaper": 1, "1": 3, "VT": 3, "AF": 3, "Artefact": 3, "rect comb": 3, "rect unclear": 6} {
		if got := count(shapes(t, day), what); got != want {
			t.Errorf("the day has %q %d times, want %d", what, got, want)
		}
	}
	c.From, c.To = from.Add(15*time.Hour), from.Add(17*time.Hour)
	if part := shapes(t, string(c.Part(Mark{At: c.From, Number: 1}))); count(part, "AF") != 2 || count(part, "VT") != 0 {
		t.Errorf("two hours within the AF: %q", part)
	}
}

// TestTheAxisReachesEveryRate: 31/min is not drawn at 40, nor 212/min at 150.
func TestTheAxisReachesEveryRate(t *testing.T) {
	from := time.Date(2026, 12, 17, 8, 0, 0, 0, time.UTC)
	c := Trend{From: from, To: from.Add(time.Hour), Five: []FiveMinutes{{from, 31}, {from.Add(five), 70}},
		Events: []Event{{Span: Span{from, from.Add(time.Minute)}, Rate: 212}}}
	a := c.newArea(&canvas{w: dayWidth})
	a.bottom = 100
	if a.y(31) <= a.y(40) || a.y(31) > a.bottom || a.y(212) >= a.y(200) || a.y(212) < a.top {
		t.Errorf("31, 40, 200 and 212/min are drawn at %g, %g, %g and %g of 100", a.y(31), a.y(40), a.y(200), a.y(212))
	}
	day := shapes(t, string(c.Day(nil)))
	for _, label := range []string{"30", "220", "31", "212"} {
		if count(day, label) != 3 {
			t.Errorf("the three drawings do not each say %s: %q", label, day)
		}
	}
	if hours := shapes(t, string(Profile([]Hour{{From: from, Known: true, Mean: 31, Low: 31, High: 31}}))); count(hours, "30") != 2 {
		t.Errorf("the axis of the hourly chart does not reach 30: %q", hours)
	}
}

// TestClockOfALongNight: hours are those of the wall on a day of 25 hours.
func TestClockOfALongNight(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		testkit.Unavailable(t, "the time zones are not installed: %v", err)
	}
	from := time.Date(2026, 10, 24, 8, 0, 0, 0, zone)
	got := strings.Join(shapes(t, string(Trend{From: from, To: from.Add(24 * time.Hour)}.RowAxis())), " ")
	if !strings.Contains(got, "text k 00 text k 02 text k 04 text k 06") {
		t.Errorf("the clock reads %s", got)
	}
}

var places = regexp.MustCompile(` (?:x|x1|x2|cx|width)="([^"]*)"`)

// TestNothingLeavesTheChart checks that extreme data is drawn inside the chart.
func TestNothingLeavesTheChart(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		from := time.Unix(300*rapid.Int64Range(0, 1e7).Draw(t, "from"), 0).UTC()
		c := Trend{From: from, To: from.Add(time.Duration(rapid.IntRange(0, 2100).Draw(t, "length")) * five)}
		at := from.Add(-time.Hour)
		for _, skip := range rapid.SliceOfN(rapid.IntRange(1, 40), 0, 60).Draw(t, "gaps") {
			at = at.Add(time.Duration(skip) * five)
			c.Five = append(c.Five, FiveMinutes{From: at, Rate: rapid.Float64Range(0, 400).Draw(t, "rate")})
			c.Events = append(c.Events, Event{Span: Span{at, at.Add(time.Duration(skip-1) * five)}, Lane: strconv.Itoa(skip % 3), Rate: float64(7 * skip)})
		}
		for name, drawing := range map[string]string{"row": string(c.Row(62, true)), "day": string(c.Day([]Mark{{At: at}, {At: from}})), "part": string(c.Part(Mark{At: at}))} {
			shapes(t, drawing)
			for _, m := range places.FindAllStringSubmatch(drawing, -1) {
				if x, err := strconv.ParseFloat(m[1], 64); err != nil || x < -1 || x > dayWidth {
					t.Fatalf("%s: a shape at %s", name, m[1])
				}
			}
		}
	})
}
