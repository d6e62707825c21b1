package report

import (
	"reflect"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
	"statnet/test/must"
)

func TestAPrintedExcerptShowsTheRhythmBeforeAF(t *testing.T) {
	s := chart.Strip{From: time.Unix(0, 0), RateHz: 100, Microvolts: make([]int32, 3000)}
	p := pane{event: &stat.Event{Kind: event.AtrialFibrillation, From: time.Unix(10, 0), To: time.Unix(600, 0)}}
	must.Equal(t, reflect.DeepEqual(p.printedPart(s), s.Excerpt(3, 17)), true)
}
