package report

import (
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

func TestTerminalOutput(t *testing.T) {
	for _, question := range []stat.Question{
		{Statistic: stat.Mean, Signal: stat.RR},
		{Statistic: stat.Variance, Signal: stat.RR},
		{Statistic: stat.Histogram, Signal: stat.RR, Bins: 16},
		{Statistic: stat.Arrhythmia, Signal: stat.RR},
		{Statistic: stat.Series, Signal: stat.RR},
	} {
		t.Run(string(question.Statistic), func(t *testing.T) {
			in := inputOf(t, question)
			if question.Statistic == stat.Series {
				hours, err := stat.Hours(in.Output.Window.From.Unix(), in.Output.Window.To.Unix())
				must.OK(t, err)
				joined, err := stat.Join(hours, []*stat.Result{&in.Output.Result, nil})
				must.OK(t, err)
				in.setResult(joined)
			}
			golden(t, string(question.Statistic)+".txt", printedAs(t, cli.Table, in.Output))
		})
	}
}

// TestSeriesWithoutAnHour: every gateway was there, but an hour has no answer.
func TestSeriesWithoutAnHour(t *testing.T) {
	if got, want := DescribeMissing(Output{Providers: Providers{Asked: 3, Included: 3}}), "some of the time asked for is missing: see the warnings"; got != want {
		t.Errorf("missing = %q, want %q", got, want)
	}
}
