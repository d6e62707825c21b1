package disclosure

import (
	"statnet/chain/fsm"
	"statnet/chain/record"
)

const hour = 3600 / record.WindowGrain // epochs

// hourlyBefore returns the epoch before which gateways store only hourly sums.
func (a *audit) hourlyBefore() uint64 { return fsm.HourlyBefore(a.query.Record) / record.WindowGrain }

// dropPartialHours removes every hour of which s has only some of a patient's epochs, in the period
// for which gateways store only hourly sums.
func (a *audit) dropPartialHours(s Sum) Sum {
	old := Span{epochsOf(a.query.Record.Window()).From, a.hourlyBefore()}
	if old.empty() {
		return s
	}
	out := make(Sum, len(s))
	for p, spans := range s {
		var hours []Span
		for _, x := range minus(clip(a.possible[p], old), spans) {
			hours = appendSpan(hours, Span{x.From / hour * hour, (x.To + hour - 1) / hour * hour})
		}
		out.set(p, minus(spans, hours))
	}
	return out
}

// gaps returns the gaps that restrict the query's answers to the sum s, which must have no partial
// hours. Time for which no gateway is asked needs no gap.
func (a *audit) gaps(s, unresponsive Sum) (out []record.Gap) {
	window := epochsOf(a.query.Record.Window())
	for _, p := range a.query.Patients {
		for _, gap := range minus([]Span{window}, s[p]) {
			if gap = a.shrinkToHours(gap, window); len(overlapping(unresponsive[p], gap))+len(overlapping(a.possible[p], gap)) > 0 {
				out = append(out, record.Gap{Patient: p, From: gap.From * record.WindowGrain, To: gap.To * record.WindowGrain})
			}
		}
	}
	return out
}

// shrinkToHours moves the edges of a gap inwards to a full hour where gateways store only hourly
// sums. An edge that is also the window's stays.
func (a *audit) shrinkToHours(gap, window Span) Span {
	old := a.hourlyBefore()
	if gap.From < old && gap.From != window.From {
		gap.From = (gap.From + hour - 1) / hour * hour
	}
	if gap.To < old && gap.To != window.To {
		gap.To = gap.To / hour * hour
	}
	return gap
}
