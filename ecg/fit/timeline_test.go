package fit

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"statnet/test/must"
)

// watch writes the file of an activity in which the timer stands for ten minutes after 300 heartbeats.
type watch struct {
	spacing    int  // most seconds from a record to the next
	perMessage int  // intervals
	firstAt    int  // seconds to the first record after each start of the timer
	events     bool // of the timer
}

// write returns the file and the true times of the heartbeats, in milliseconds from its start.
func (w watch) write(r *rand.Rand) (data []byte, beats []int64) {
	var messages []message
	timer := func(now int) {
		if m := record(start + uint32(now/1000)); w.events {
			m.number = messageEvent
			messages = append(messages, m)
		}
	}
	for now, part := 0, 0; part < 2; now, part = now+600_000, part+1 {
		timer(now)
		next, held := now/1000+w.firstAt, []uint16(nil)
		for range 300 {
			ms := 700 + r.IntN(200)
			for now += ms; 1000*next < now; next += 1 + r.IntN(w.spacing) {
				messages = append(messages, record(start+uint32(next)))
			}
			if beats, held = append(beats, int64(now)), append(held, uint16(ms)); len(held) == w.perMessage {
				messages, held = append(messages, hrv(held...)), nil
			}
		}
		timer(now)
	}
	return file(messages...), beats
}

func TestHeartbeatsKeepTheirTimesAndGaps(t *testing.T) {
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 65))
		w := watch{spacing: []int{1, 7, 15}[seed%3], perMessage: []int{1, 5}[seed/3%2], firstAt: r.IntN(2), events: r.IntN(2) == 0}
		if w.events {
			w.firstAt = r.IntN(45)
		}
		data, beats := w.write(r)
		csv, warning, err := List(bytes.NewReader(data))
		must.OK(t, err)
		must.Equal(t, warning, "")
		rows := strings.Fields(string(csv))[1:]
		must.Equal(t, len(rows), len(beats))
		last, gaps, misplaced := int64(0), 0, 0
		for i, row := range rows {
			var at, ms int64
			_, err := fmt.Sscanf(row, "%d,%d", &at, &ms)
			must.OK(t, err)
			if i > 0 && at != last+ms {
				gaps++
			}
			if off := at - 1000*(start+epoch) - beats[i]; max(off, -off) > 2000 {
				misplaced++
			}
			last = at
		}
		// Without events, a heartbeat before the first record after a gap may as well precede the gap.
		if gaps != 1 || misplaced > 1 || misplaced > 0 && w.events {
			t.Errorf("seed %d, %+v: %d gaps and %d misplaced heartbeats, want one gap", seed, w, gaps, misplaced)
		}
	}
}

func TestRepeatedIntervalsAreReported(t *testing.T) {
	var messages []message
	for second := range uint32(300) {
		messages = append(messages, record(start+second), hrv(800, 800))
	}
	_, warning, err := List(bytes.NewReader(file(messages...)))
	if err != nil || !strings.Contains(warning, "repeat intervals") {
		t.Errorf("%q, %v, want a warning", warning, err)
	}
}
