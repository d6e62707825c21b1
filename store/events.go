package store

import (
	"github.com/fxamacker/cbor/v2"

	"statnet/ecg/event"
	"statnet/ecg/strip"
)

// found is the row that holds all findings of an open epoch. Unlike a summary it is complete, so
// that a source restarted within the epoch can add to it.
type found struct {
	Since            int64        `cbor:"Since"`
	Events           []foundEvent `cbor:"Events"`
	VentricularBeats []int64      `cbor:"VentricularBeats"`
}

type foundEvent struct {
	Kind      event.Kind `cbor:"Kind"`
	From      int64      `cbor:"From"`
	To        int64      `cbor:"To"`
	Rate      int        `cbor:"Rate"`
	Continued bool       `cbor:"Continued"`
	Continues bool       `cbor:"Continues"`
}

// putFound stores the findings of a trace until its epoch is closed.
func (p patient) putFound(t strip.Trace) error {
	if t.Found == nil {
		return nil
	}
	row := found{Since: t.Since, VentricularBeats: t.Found.VentricularBeats}
	for _, e := range t.Found.Events {
		row.Events = append(row.Events, foundEvent(e))
	}
	return p.table(kindFound).putCBOR(t.Epoch, row)
}

// readFound returns a trace with the stored findings of open epoch k. A damaged row counts as none:
// the epoch is then not analysed, and recording goes on.
func (p patient) readFound(k int64) strip.Trace {
	var row found
	if body, _ := p.table(kindFound).get(timeKey(k)); body == nil || cbor.Unmarshal(body, &row) != nil {
		return strip.Trace{Epoch: k}
	}
	t := strip.Trace{Epoch: k, Since: row.Since, Found: &event.Epoch{Number: k, VentricularBeats: row.VentricularBeats}}
	for _, e := range row.Events {
		t.Found.Events = append(t.Found.Events, event.Event(e))
	}
	return t
}

// closeEvents replaces the findings of epoch k with their summary, which is final.
func (p patient) closeEvents(k int64) error {
	if t := p.readFound(k); t.Found != nil {
		if err := p.table(kindEvents).put(timeKey(k), strip.EncodeSummary(strip.Summarise(*t.Found))); err != nil {
			return err
		}
	}
	return p.table(kindFound).delete(timeKey(k), timeKey(k+1))
}

// readEvents returns the event summary of closed epoch k, or nil if its ECG was not analysed.
func (p patient) readEvents(k int64) (*event.Summary, error) {
	rows := p.table(kindEvents)
	row, err := rows.get(timeKey(k))
	if row == nil {
		return nil, err
	}
	s, err := strip.DecodeSummary(row, k)
	if err != nil {
		return nil, rows.damaged(timeKey(k), "")
	}
	return s, nil
}
