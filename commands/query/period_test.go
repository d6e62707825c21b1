package query

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
)

func TestOmittedTimeIsNamed(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 11, 30, 0, time.UTC)
	q, result := partialResult(t)
	result.Incomplete = false
	setup := &nodeconfig.Setup{Node: &config.Node{}, Globals: cli.Globals{Output: cli.JSON}}
	for name, tt := range map[string]struct{ window, from, to, want string }{
		"a length":         {window: "24h"},
		"an odd length":    {from: "17m", to: "now"},
		"a whole day":      {window: "yesterday"},
		"whole epochs":     {from: "8:00", to: "8:10"},
		"the last minutes": {from: "8:00", to: "8:09", want: "22 Dec 08:05 to 08:09 UTC"},
		"both ends":        {from: "7:58", to: "8:09", want: "22 Dec 07:58 to 08:00 UTC and 22 Dec 08:05 to 08:09 UTC"},
		"the present":      {from: "8:00", want: "22 Dec 12:05:00 to 12:11:30 UTC"},
		"the future":       {from: "8:00", to: "2026-12-23 08:00", want: "22 Dec 12:05:00 to 12:11:30 UTC"},
	} {
		t.Run(name, func(t *testing.T) {
			f := &flags{stat: "mean", signal: "rr", window: tt.window, from: tt.from, to: tt.to, timeout: defaultTimeout}
			ask, err := f.parse(now)
			must.OK(t, err)
			f.typed = f.typedPeriod(ask, now)
			result.Window, err = querier.Snap(ask.From, ask.To, now)
			must.OK(t, err)
			var said strings.Builder
			cmd := &cobra.Command{}
			cmd.SetOut(io.Discard)
			cmd.SetErr(&said)
			must.OK(t, f.deliver(cmd, q, setup, func(context.Context) (*querier.Result, error) { return result, nil }))
			if tt.want != "" {
				tt.want = "warning: the window was rounded, so the result leaves out " + tt.want + "\n"
			}
			must.Equal(t, said.String(), tt.want)
		})
	}
}

func TestATableNamesOmittedTimeOnce(t *testing.T) {
	q, result := partialResult(t)
	result.Incomplete = false
	d := delivery{typed: stat.Period{From: time.Unix(result.Window.From-120, 0), To: time.Unix(result.Window.To, 0)}}
	var out, errs strings.Builder
	cmd := &cobra.Command{}
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	setup := &nodeconfig.Setup{Node: &config.Node{}, Globals: cli.Globals{Output: cli.Table}}
	must.OK(t, d.deliver(cmd, q, setup, func(context.Context) (*querier.Result, error) { return result, nil }))
	must.Contains(t, out.String(), "the window was rounded")
	must.Equal(t, errs.String(), "")
}

func TestOnlyALengthMayMoveBackToWholeDays(t *testing.T) {
	now := time.Date(2027, 1, 5, 17, 0, 0, 0, time.UTC)
	for form, want := range map[Form]bool{{Window: "24h"}: true, {From: "2d"}: true, {Window: "yesterday"}: false, {From: "48h", To: "24h"}: false} {
		form.Statistic, form.Signal = "variance", "rr"
		ask, err := form.Ask(now)
		must.OK(t, err)
		must.Equal(t, ask.EndsNow, want)
	}
}
