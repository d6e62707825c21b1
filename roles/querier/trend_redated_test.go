package querier

import (
	"context"
	"io"
	"strings"
	"testing"

	"statnet/roles/node/health"
	"statnet/roles/querier/report"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/wire"
)

func TestATrendSaysThatAStudyMayHaveMovedIt(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		isResearch, isLive bool
		state              health.PatchState
		want               bool
	}{
		"moved":              {true, false, health.PatchState{Patient: "p-0003", State: "ended", Redated: true}, true},
		"with its true date": {true, false, health.PatchState{Patient: "p-0003", State: "ended"}, false},
		"without a report":   {true, false, health.PatchState{}, true},
		"beside live ones":   {true, true, health.PatchState{}, false},
		"on a ward":          {false, false, health.PatchState{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, q := newTrends(t, false)
			q.beganAsResearch = tt.isResearch
			q.Patches = func(context.Context) []health.Patch { return []health.Patch{{Gateway: "gw-2", PatchState: tt.state}} }
			if tt.isLive {
				q.ServerDetail = func(context.Context, string) (map[string]string, error) {
					return map[string]string{wire.LivePrefix + "gw-2": "true"}, nil
				}
			}
			a, err := q.Run(t.Context(), trendAsk(q, "p-0003", "p-0004"))
			must.OK(t, err)
			in := q.ReportInput(a)
			stored, err := report.ParseTrend(report.TrendsOf(a.Result)[0].Bytes(), 0)
			must.OK(t, err)
			for _, write := range []func(io.Writer) error{in.WriteHTML, in.WriteCSV, report.Trends{stored}.WriteCSV} {
				var text strings.Builder
				must.OK(t, write(&text))
				must.ContainsIf(t, text.String(), "may not be the true ones", tt.want)
			}
			must.ContainsIf(t, strings.Join(in.Output.Verification.Warnings, ""), "for p-0003 the dates", tt.want)
			must.Equal(t, in.WriteFHIR(io.Discard, "") == report.ErrRedated, tt.want)
		})
	}
}
