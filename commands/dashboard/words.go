package dashboard

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"statnet/roles/querier"
	"statnet/stat"
)

// Head is what a doctor reads of a patient first.
func (p patient) Head() string {
	last, silent := p.silentSince()
	switch f := p.first(); {
	case f != nil:
		return p.headOf(*f)
	case p.Missing != "":
		return p.missing().Title
	case p.Finding.Doubt != "" && silent:
		return "Nothing recorded since " + p.clock(last)
	case p.Finding.Doubt != "":
		return querier.Capital(p.Finding.Doubt)
	case len(p.Found) > 0:
		return p.headOf(p.Found[0])
	}
	return "Nothing found"
}

func (p patient) headOf(f found) string {
	switch f.Kind {
	case pauses:
		return p.headOfPauses(f)
	case irregular:
		return "Irregular " + long(p.irregularTime())
	case fast:
		return fmt.Sprintf("Fast, up to %.0f /min", p.rateOf(p.Fastest))
	}
	return fmt.Sprintf("Slow, down to %.0f /min", p.rateOf(p.Slowest))
}

// rateOf an extreme; that of the whole window if no five minutes were recorded well enough.
func (p patient) rateOf(x *stat.Extreme) float64 {
	if x == nil {
		return rateOf(p.HeartRate)
	}
	return rateOf(x.HeartRate)
}

// Text follows Head.
func (p patient) Text() string {
	if p.Missing != "" {
		return p.missing().Text
	}
	first := p.first()
	var out []string
	for i, f := range p.Found {
		switch {
		case first != nil && f.Kind == first.Kind:
			out = append(out, querier.Capital(p.where(f)))
		case first == nil && i == 0 && p.group() == nothingNew: // it is the head
			out = append(out, querier.Capital(f.known(p.person)))
		case f.New:
			out = append(out, p.headOf(f))
		default:
			out = append(out, p.headOf(f)+": "+f.known(p.person))
		}
	}
	if doubt := p.Finding.Doubt; doubt != "" && p.Head() != querier.Capital(doubt) {
		out = append(out, querier.Capital(doubt))
	}
	if p.Finding.Doubt != "" && len(p.Found) == 0 {
		out = append(out, "Nothing was found in that time")
	}
	if p.Known != "" && (first != nil || !p.hasKnownAF()) {
		out = append(out, p.Background())
	}
	if len(out) == 0 {
		return ""
	}
	return strings.Join(out, ". ") + "."
}

// where says when a finding was.
func (p patient) where(f found) string {
	switch e := p.fastestEpisode(); {
	case f.Kind == pauses:
		return p.wherePauses(f)
	case f.Kind == irregular && len(p.Episodes) > 1:
		return fmt.Sprintf("%d episodes, the fastest from %s at %.0f /min", len(p.Episodes), p.clock(e.from), e.rate)
	case f.Kind == irregular && len(p.Episodes) == 1:
		return fmt.Sprintf("from %s at %.0f /min", p.clock(e.from), e.rate)
	case f.Kind == fast:
		return "over 100 /min for " + long(time.Duration(len(f.Times))*five)
	case f.Kind == slow:
		return "under 50 /min for " + long(time.Duration(len(f.Times))*five)
	}
	return p.span(f.Times)
}

// known says why a finding is not new.
func (f found) known(who person) string {
	if f.Kind == irregular && who.hasKnownAF() {
		return "known: " + who.Known
	}
	return f.Reading.String()
}

// String says what was read, and when.
func (r *reading) String() string {
	if r == nil {
		return ""
	}
	return r.Verdict + ", " + dayOf(r.Read, time.Now())
}

// Ago is when it was read.
func (r *reading) Ago() string { return "read " + dayOf(r.Read, time.Now()) }

// button is one of the words that a doctor may say of a finding. Pressed again it takes that back.
type button struct {
	Title, Value string
	Pressed      bool
}

// Buttons are those of a finding.
func (f found) Buttons() (out []button) {
	for _, v := range verdicts {
		b := button{v, v, f.Reading != nil && f.Reading.Verdict == v}
		if b.Pressed {
			b.Value = ""
		}
		out = append(out, b)
	}
	return out
}

// reasons why nothing is known of a patient, by stat.PatientCourse.Missing.
var reasons = map[string]need{
	"no_answer":          {"Gateway %s did not answer", "See under Ward what it needs, then ask again."},
	"no_data":            {"Nothing was recorded", "See under Ward whether the patch is worn and heard."},
	"declined_no_data":   {"Nothing was recorded", "See under Ward whether the patch is worn and heard."},
	"declined_importing": {"Gateway %s is still importing its recordings", "See under Ward how far it is, then ask again."},
	"check_failed":       {"A check failed", "So no number is shown. Tell an operator that it was the answer of gateway %s."},
	"declined_budget":    {"Asked about too often today", "Gateway %s answers again after midnight UTC."},
	"suspended":          {"Gateway %s is suspended", "It contradicted itself. Ask an operator."},
}

func (p patient) missing() need {
	why, ok := reasons[p.Missing]
	if !ok {
		why = need{"No answer of gateway %s", "The reason: " + strings.ReplaceAll(p.Missing, "_", " ") + ". Ask an operator."}
	}
	gateway := cmp.Or(p.Gateway, "unknown")
	return need{strings.ReplaceAll(why.Title, "%s", gateway), strings.ReplaceAll(why.Text, "%s", gateway)}
}

// Range is the slowest and the fastest five minutes.
func (p patient) Range() string {
	if p.Slowest == nil || p.Fastest == nil {
		return ""
	}
	slowest, fastest := fmt.Sprintf("%.0f", rateOf(p.Slowest.HeartRate)), fmt.Sprintf("%.0f", rateOf(p.Fastest.HeartRate))
	if slowest == fastest {
		return slowest
	}
	return slowest + "–" + fastest
}

// Recorded is for how long there is something of her.
func (p patient) Recorded() string { return fmt.Sprintf("%.1f h", float64(p.RecordedSeconds)/3600) }

// Mean is the heart rate of all beats.
func (p patient) Mean() string { return fmt.Sprintf("%.0f", rateOf(p.HeartRate)) }
