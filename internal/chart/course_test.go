package chart

import (
	"encoding/xml"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// shapes lists the elements of a drawing, which must be whole XML, with the class or the text that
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

// TestCourse: a gap is hatched and breaks the line; what is known is not orange.
func TestCourse(t *testing.T) {
	from := time.Date(2026, 12, 17, 8, 0, 0, 0, time.UTC)
	c := Course{From: from, To: from.Add(24 * time.Hour), Irregular: []Span{{from.Add(14 * time.Hour), from.Add(18 * time.Hour)}}}
	for i := range 288 {
		f := FiveMinutes{From: from.Add(time.Duration(i) * five), Rate: 70}
		switch {
		case i == 60:
			f.Rate = 146
		case i == 61:
			f.Rate = 38
		case i == 220:
			f.Pauses = 2
		case i >= 100 && i < 110:
			continue
		case i == 150:
			f.Rate = 0 // hardly recorded
		}
		c.Five = append(c.Five, f)
	}
	row := shapes(t, string(c.Row(62, true)))
	for what, want := range map[string]int{"polyline rate": 3, "rect url(#void)": 2, "rect band": 1, "rect night": 1, "rect comb": 1, "146": 1, "38": 1, "2 pauses": 1} {
		if got := count(row, what); got != 2*want { // wide and narrow
			t.Errorf("%d times %q, want %d twice: %q", got, what, want, row)
		}
	}
	c.Pauses = []Pause{{from.Add(15 * time.Hour), 3.1, false}, {from.Add(16 * time.Hour), 5.9, false}, {from.Add(17 * time.Hour), 9, true}}
	if row := string(c.Row(62, true)); !strings.Contains(row, `height="19.7" class="comb"`) || count(shapes(t, row), "4 pauses") != 2 || count(shapes(t, row), "rect unclear") != 2 {
		t.Errorf("pauses of 3.1, 5.9 and perhaps 9 s: %q", row)
	}
	if part := shapes(t, string(c.Part(Mark{from.Add(16 * time.Hour), 1}))); count(part, "circle comb") != 4 || count(part, "5") != 2 || count(part, "Pauses, seconds") != 2 {
		t.Errorf("their lengths: %q", part)
	}
	c.Known = true
	if row := shapes(t, string(c.Row(34, false))); count(row, "rect band") != 0 || count(row, "rect known") != 2 || count(row, "146") != 0 {
		t.Errorf("known, without marks: %q", row)
	}
	if day := shapes(t, string(c.Day([]Mark{{from, 1}}))); count(day, "svg chart onpaper") != 1 || count(day, "1") != 3 || count(day, "22") != 2 {
		t.Errorf("the day: %q", day)
	}
}

// TestClockOfALongNight: hours are those of the wall on a day of 25 hours.
func TestClockOfALongNight(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Skip(err)
	}
	from := time.Date(2026, 10, 24, 8, 0, 0, 0, zone)
	got := strings.Join(shapes(t, string(Course{From: from, To: from.Add(24 * time.Hour)}.RowAxis())), " ")
	if !strings.Contains(got, "text k 00 text k 02 text k 04 text k 06") {
		t.Errorf("the clock reads %s", got)
	}
}

var places = regexp.MustCompile(` (?:x|x1|x2|cx|width)="([^"]*)"`)

// TestNothingLeavesTheChart, whatever was recorded.
func TestNothingLeavesTheChart(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from := time.Unix(300*rapid.Int64Range(0, 1e7).Draw(t, "from"), 0).UTC()
		c := Course{From: from, To: from.Add(time.Duration(rapid.IntRange(0, 2100).Draw(t, "length")) * five)}
		at := from.Add(-time.Hour)
		for _, skip := range rapid.SliceOfN(rapid.IntRange(1, 40), 0, 60).Draw(t, "gaps") {
			at = at.Add(time.Duration(skip) * five)
			c.Five = append(c.Five, FiveMinutes{From: at, Rate: rapid.Float64Range(0, 400).Draw(t, "rate"), Pauses: skip % 3})
			c.Pauses = append(c.Pauses, Pause{at, float64(skip), skip%2 == 0})
			c.Irregular = append(c.Irregular, Span{at, at.Add(time.Duration(skip) * five)})
		}
		for name, drawing := range map[string]string{"row": string(c.Row(62, true)), "day": string(c.Day([]Mark{{at, 1}, {from, 2}})), "part": string(c.Part(Mark{at, 1}))} {
			shapes(t, drawing)
			for _, m := range places.FindAllStringSubmatch(drawing, -1) {
				if x, err := strconv.ParseFloat(m[1], 64); err != nil || x < -1 || x > dayWidth {
					t.Fatalf("%s: a shape at %s", name, m[1])
				}
			}
		}
	})
}
