package query

import (
	"testing"

	"github.com/spf13/cobra"

	"statnet/test/must"
	"statnet/test/wardtest"
)

func TestTheRemedyRepeatsTheCommand(t *testing.T) {
	for _, tt := range []struct {
		cmd   *cobra.Command
		typed []string
		want  string
	}{
		{Command(), []string{"--stat", "variance", "--window=24h", "--config", ""}, "statnet query --stat variance --window 24h"},
		{Command(), []string{"--ecg", "--dry-run=false", "--from", "yesterday 8:00", "--patient", "p-1,p-2", "--patient", "p-3", "--timeout", "90s"},
			"statnet query --ecg --from 'yesterday 8:00' --patient p-1,p-2 --patient p-3 --timeout 1m30s"},
		{ReportCommand(), []string{"--output", "json", "1f3a"}, "statnet report 1f3a --output json"},
	} {
		var got string
		tt.cmd.RunE = func(cmd *cobra.Command, _ []string) error {
			got = commandLine(cmd)
			return nil
		}
		_, _, err := wardtest.Type(t.Context(), tt.cmd, tt.typed...)
		must.OK(t, err)
		must.Equal(t, got, tt.want)
	}
}
