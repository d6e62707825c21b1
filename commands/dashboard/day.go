package dashboard

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/roles/querier/report"
	"statnet/roles/querier/report/names"
	"statnet/stat"
)

// day is the result of a trend, joined with the doctor's own names and readings.
type day struct {
	entry
	Patients   []row    // by urgency
	Trouble    []string // errors in reading read.json and other results
	NameFaults []string // they may name any patient, so no patient's printout has them
	Of         string   // query string of its pages' addresses; empty for the page Today

	known       names.Persons
	read        map[string][]reading // by patient
	readingsErr error
}

// From returns the start of the window in the local time zone.
func (d day) From() time.Time { return d.begin() }

// To returns the end of the window in the local time zone.
func (d day) To() time.Time { return d.end() }

// Window describes the window.
func (d day) Window() string {
	return cli.FormatClock(d.From(), "Mon 2 Jan, 15:04") + " to " + d.To().Format("Mon 2 Jan 2006, 15:04 MST")
}

// Queried returns the time of the query.
func (d day) Queried() string { return web.FormatDateTime(d.Asked(), time.Now()) }

// Old returns a warning if the window ended at least 12 hours ago, and otherwise "".
func (d day) Old() string {
	if hours := int(time.Since(d.To()).Hours()); hours >= 12 {
		return fmt.Sprintf("%d hours old: repeat the query", hours)
	}
	return ""
}

// Age says how old the newest data is.
func (d day) Age() string {
	now := time.Now()
	age := max(now.Sub(d.To()).Truncate(time.Minute), querier.EpochDelay) // no epoch can be queried sooner
	return "data until " + web.FormatDayTime(d.To(), now) + ", " + event.FormatDuration(age) + " ago"
}

// Home returns the address of the list of its patients, or of Today if it has only one.
func (d day) Home() string {
	if d.Of == "" || len(d.covered) == 1 {
		return "/"
	}
	return "/answers/" + d.ID
}

// Page returns the stored page, or the zero value if there is none.
func (d day) Page() report.Page {
	if d.Shown.Page == nil {
		return report.Page{}
	}
	return d.Shown.Page.ForDisplay()
}

// begin and end return the bounds of the window in the local time zone.
func (e entry) begin() time.Time { return time.Unix(int64(e.Record.From), 0) }
func (e entry) end() time.Time   { return time.Unix(int64(e.Record.To), 0) }

func (e entry) window() span                { return span{e.begin().Unix(), e.end().Unix()} }
func (e entry) windowLength() time.Duration { return e.end().Sub(e.begin()) }

// includes reports whether the entry is a result with a trend of the patient, even one without data.
func (e entry) includes(patient string) bool {
	_, ok := e.covered[patient]
	return ok
}

// included returns the patients of whom the entry has a trend.
func (e entry) included() []string {
	return slices.SortedFunc(maps.Keys(e.covered), web.CompareNatural)
}

func (e entry) isTrend() bool { return e.Record.Statistic == string(stat.Trend) }

// hasTrends reports whether the entry is a trend with a verified result.
func (e entry) hasTrends() bool { return e.isTrend() && e.Readable() && !e.Shown.Page.Stopped() }

// loadDay loads a trend with all its patients, ordered by urgency, and compares their AF with that of other entries.
func (d *workspace) loadDay(e entry, others []entry) (*day, error) {
	whole, err := d.results.whole(d.querier, e.StoredQuery)
	if err != nil {
		return nil, err
	}
	e.Shown = &whole.Stored
	out := &day{entry: e, read: map[string][]reading{}}
	files := d.readNames()
	out.known, out.NameFaults = files.All(), files.Faults()
	read, err := d.readings.all()
	if err != nil {
		out.readingsErr = err
		out.Trouble = append(out.Trouble, "Your earlier readings could not be loaded: "+err.Error()+". Every event counts as new until you restore or remove that file.")
	}
	for _, r := range read {
		out.read[r.Patient] = append(out.read[r.Patient], r)
	}
	out.Patients = whole.rows.current(*out)
	for i, p := range out.Patients {
		out.Patients[i].day, out.Patients[i].EarlierAF = out, p.describeEarlierAF(others, out.To())
	}
	slices.SortStableFunc(out.Patients, byUrgency)
	return out, nil
}

// unpack returns the patient of one of the day's trends. A trend without ECG may be given strips.
func (d day) unpack(c report.Trend, strips ...stat.ECG) patient {
	id := c.Summary.Patient
	whole := c.Unpack()
	whole.ECG = append(whole.ECG, strips...)
	return patientOf(whole, d.known.Of(id), d.read[id], d.From(), d.To())
}
