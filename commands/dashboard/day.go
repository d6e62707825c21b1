package dashboard

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/roles/querier"
	"statnet/stat"
)

// day is an answer about a doctor's patients, with what she knows of them herself.
type day struct {
	entry
	Patients []patient // by urgency
	Trouble  []string  // with her own files
	Of       string    // ends the addresses of its pages; empty: it is that of Today
}

// From and To are those of the window, in her own time.
func (d day) From() time.Time { return time.Unix(int64(d.Record.From), 0) }

// To is the end of the window.
func (d day) To() time.Time { return time.Unix(int64(d.Record.To), 0) }

// Window says which time the answer is about.
func (d day) Window() string {
	return d.From().Format("Mon 2 Jan, 15:04") + " to " + d.To().Format("Mon 2 Jan 2006, 15:04 MST")
}

// Old warns that the answer is not about today; else it is empty.
func (d day) Old() string {
	if hours := int(time.Since(d.To()).Hours()); hours >= 12 {
		return fmt.Sprintf("%d hours old: ask again", hours)
	}
	return ""
}

// Home is the address of the list of its patients.
func (d day) Home() string {
	if d.Of == "" {
		return "/"
	}
	return "/answers/" + d.ID
}

// Page is what is told of every answer.
func (d day) Page() report.Page {
	if d.Shown.Page == nil {
		return report.Page{}
	}
	return *d.Shown.Page
}

// in counts the patients of a group.
func (d day) in(group int) (n int) {
	for _, p := range d.Patients {
		if p.group() == group {
			n++
		}
	}
	return n
}

// Heading says what there is to do.
func (d day) Heading() string {
	look, dark, all := d.in(lookFirst), d.in(unjudged), cli.Count(len(d.Patients), "patient")
	switch {
	case look > 0:
		return fmt.Sprintf("%d of %s to look at", look, all)
	case dark > 0:
		return fmt.Sprintf("Nothing new; %d of %s cannot be judged", dark, all)
	}
	return "Nothing new in " + all
}

// named lists the patients whose course a doctor may ask for in one question. A question must
// fit one rule of the policy: of several, that which names most.
func named(c *config.Cluster, id string) (patients []string) {
	for _, r := range c.Rules(id) {
		if len(r.Patients) > len(patients) && slices.Contains(r.Signals, string(stat.RR)) && fsm.Covers(r, stat.Question{Statistic: stat.Course, Signal: stat.RR}) {
			patients = r.Patients
		}
	}
	return slices.Compact(slices.SortedFunc(slices.Values(patients), inOrder))
}

// newestDay is the last answer about as many of the patients as any.
func newestDay(entries []entry, patients []string) (out entry, ok bool) {
	most := 0
	for _, e := range entries {
		n := 1 // one that nobody may be named of any more
		for _, p := range e.Patients {
			if slices.Contains(patients, p) {
				n++
			}
		}
		if e.isCourse() && e.Readable() && !e.Shown.Page.Stopped() && n > most {
			out, most = e, n
		}
	}
	return out, most > 0
}

func (e entry) isCourse() bool { return e.Record.Statistic == string(stat.Course) }

// day reads an answer with all that it says of each patient.
func (d *desk) day(e entry) (day, error) {
	whole, err := d.querier.Shown(e.Kept)
	if err != nil {
		return day{}, err
	}
	e.Shown = &whole
	out := day{entry: e}
	known, err := readNames(filepath.Join(d.querier.Dir, namesFile))
	if err != nil {
		out.Trouble = append(out.Trouble, namesFile+": "+err.Error()+".")
	}
	read, err := d.readings.all()
	if err != nil {
		out.Trouble = append(out.Trouble, "What you have read before is not known: "+err.Error()+".")
	}
	for _, c := range whole.Courses {
		out.Patients = append(out.Patients, patientOf(c, known.of(c.Patient), read, out.From(), out.To()))
	}
	slices.SortStableFunc(out.Patients, byUrgency)
	return out, nil
}

// summaryOf is what the list of answers says of a course.
func summaryOf(s querier.Shown) *report.Page {
	look := 0
	for _, c := range s.Courses {
		if c.Missing == "" && report.FindingOf(c, s.To.Sub(s.From)).Look {
			look++
		}
	}
	r := report.Page{Whom: cli.Count(len(s.Courses), "patient"), Figures: []report.Figure{{Name: "Patients with a finding", Value: fmt.Sprint(look), Unit: fmt.Sprintf("of %d", len(s.Courses))}}}
	if s.Page != nil {
		r.Badge, r.Partial, r.Handling = s.Page.Badge, s.Page.Partial, s.Page.Handling
	}
	return &r
}
