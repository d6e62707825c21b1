package dashboard

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"statnet/roles/querier"
	"statnet/stat"
)

// patient is one of a doctor's, with what a course says and what she knows herself.
type patient struct {
	person
	stat.PatientCourse
	Finding  querier.CourseFinding
	Found    []found // most urgent first
	from, to time.Time
}

// found is a finding, and the five minutes that it is in.
type found struct {
	Kind    string
	Times   []time.Time
	Pauses  uint64
	Unclear bool     // an electrode may have moved in all of these pauses
	Reading *reading // her last one
	New     bool     // neither read nor known
}

func patientOf(c stat.PatientCourse, who person, read []reading, from, to time.Time) patient {
	p := patient{person: who, PatientCourse: c, Finding: querier.FindingOf(c, to.Sub(from)), from: from, to: to}
	if c.Missing != "" {
		return p
	}
	for _, f := range []struct {
		kind string
		is   bool
		in   func(stat.FiveMinutes) bool
	}{
		{pauses, p.Finding.Pauses > 0, func(f stat.FiveMinutes) bool { return f.Pauses > 0 }},
		{irregular, p.Finding.Irregular, func(f stat.FiveMinutes) bool { return f.Irregular }},
		{fast, p.Finding.Fast, func(f stat.FiveMinutes) bool { return rateOf(f.HeartRate) > 100 }},
		{slow, p.Finding.Slow, func(f stat.FiveMinutes) bool { r := rateOf(f.HeartRate); return r > 0 && r < 50 }},
	} {
		if !f.is {
			continue
		}
		this := found{Kind: f.kind, Reading: find(read, c.Patient, f.kind)}
		for _, five := range c.FiveMinutes {
			if f.in(five) {
				this.Times, this.Pauses = append(this.Times, five.From), this.Pauses+five.Pauses
			}
		}
		this.New = !this.Reading.covers(this.Times) && (f.kind != irregular || !who.hasKnownAF())
		this.Unclear = f.kind == pauses && this.Pauses <= p.unclear()
		p.Found = append(p.Found, this)
	}
	slices.SortStableFunc(p.Found, func(a, b found) int { return cmp.Compare(a.urgency(), b.urgency()) })
	return p
}

func rateOf(d stat.Decimal) float64 {
	x, _ := d.Float()
	return x
}

// Title is what a doctor calls her patient.
func (p patient) Title() string { return cmp.Or(p.Name, p.Patient) }

// About is what else she knows of him, in a line.
func (p patient) About() string { return about(p.person.age(p.to), p.Place) }

// Whole is what identifies a patient, on paper too.
func (p patient) Whole() string {
	age := p.person.age(p.to)
	if age != "" && !strings.HasSuffix(age, p.Born) {
		age += ", born " + p.Born
	}
	id := p.Patient
	if p.Name == "" {
		id = ""
	}
	return about(age, p.Place, id)
}

func about(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " · ")
}

// Groups of patients, in their order.
const (
	lookFirst = iota
	unjudged
	nothingNew
)

// first is the finding to look at; nil if there is nothing new.
func (p patient) first() *found {
	i := slices.IndexFunc(p.Found, func(f found) bool { return f.New })
	if i < 0 {
		return nil
	}
	return &p.Found[i]
}

func (p patient) group() int {
	switch {
	case p.first() != nil:
		return lookFirst
	case p.Missing != "" || p.Finding.Doubt != "":
		return unjudged
	}
	return nothingNew
}

// urgency is the place of a finding among others.
func (f found) urgency() int {
	if f.Unclear {
		return math.MaxInt
	}
	return slices.Index([]string{pauses, irregular, fast, slow}, f.Kind)
}

// byUrgency: the longest pause, then irregular rhythm by the heart rate in it, then a fast and a
// slow heart, then pauses that may be none; who cannot be judged; who has nothing new, those with something known first.
func byUrgency(a, b patient) int {
	if c := cmp.Compare(a.group(), b.group()); c != 0 {
		return c
	}
	if f, g := a.first(), b.first(); f != nil && g != nil {
		c := cmp.Compare(f.urgency(), g.urgency())
		if l, m := a.longest(), b.longest(); c == 0 && f.Kind == pauses {
			if l != nil && m != nil {
				c = cmp.Compare(m.Ms, l.Ms)
			}
			c = cmp.Or(c, cmp.Compare(g.Pauses, f.Pauses))
		}
		if c = cmp.Or(c, cmp.Compare(b.fastestEpisode().rate, a.fastestEpisode().rate)); c != 0 {
			return c
		}
	}
	return cmp.Or(cmp.Compare(len(b.Found), len(a.Found)), strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), inOrder(a.Patient, b.Patient))
}

// episode is one of irregular rhythm, in her own time.
type episode struct {
	from, to time.Time
	rate     float64 // of all beats in it
}

func (p patient) fastestEpisode() (out episode) {
	for _, e := range p.Episodes {
		if rate := rateOf(e.HeartRate); out.from.IsZero() || rate > out.rate {
			out = episode{e.From.Local(), e.To.Local(), rate}
		}
	}
	return out
}

// irregularTime is how long its episodes are together.
func (p patient) irregularTime() (sum time.Duration) {
	for _, e := range p.Episodes {
		sum += e.To.Sub(e.From)
	}
	return sum
}

// silentSince is when the last heartbeat was recorded, if that is long before the window's end.
func (p patient) silentSince() (last time.Time, silent bool) {
	if len(p.FiveMinutes) == 0 {
		return last, false
	}
	last = p.FiveMinutes[len(p.FiveMinutes)-1].From.Add(five).Local()
	return last, p.to.Sub(last) >= 30*time.Minute
}

const five = stat.EpochSeconds * time.Second

// long writes a length as people say it.
func long(d time.Duration) string {
	switch {
	case d < time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d%time.Hour == 0:
		return fmt.Sprintf("%d h", int(d.Hours()))
	}
	return fmt.Sprintf("%d h %02d min", int(d.Hours()), int(d.Minutes())%60)
}

// clock is a time of a window of one or a few days.
func (p patient) clock(t time.Time) string {
	if p.to.Sub(p.from) > 25*time.Hour {
		return t.Local().Format("Mon 15:04")
	}
	return t.Local().Format("15:04")
}

// span are the first and the last of some five minutes.
func (p patient) span(times []time.Time) string {
	if len(times) == 1 {
		return "at " + p.clock(times[0])
	}
	return "from " + p.clock(times[0]) + " to " + p.clock(times[len(times)-1].Add(five))
}
