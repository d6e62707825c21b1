package issuer

import (
	"strings"
	"testing"
	"time"

	"statnet/roles/node/backup"
	"statnet/test/must"
	"statnet/test/wardtest"
)

func TestTokenCreateWarnsOfDeposits(t *testing.T) {
	o, then := startOffice(t), time.Unix(1_800_000_000, 0)
	current := backup.Report{Dir: "/mnt/nas", Saved: then, Deposits: map[string]time.Time{"gw-1": then, "gw-2": {}}}
	for _, c := range []struct {
		name, flags string
		report      backup.Report
		want        []string // nil for no warning
	}{
		{"enrolled again", "--id gw-1", current, []string{"gw-1 has deposits", "sudo statnet restore FILE", "deleted 30 days after"}},
		{"replaced", "--id gw-9 --replaces gw-1", current, []string{"gw-1 has deposits", "sudo statnet restore FILE", "deletes those deposits at once"}},
		{"without deposits", "--id gw-2", current, nil},
		{"new", "--id gw-9", current, nil},
		{"a doctor", "--id gw-1 --role querier", current, nil},
		{"without a backup", "--id gw-1", backup.Report{}, nil},
		{"before the first round", "--id gw-1", backup.Report{Dir: "/mnt/nas"}, []string{"may have deposits of gw-1", "sudo statnet restore FILE"}},
		{"while the NAS is away", "--id gw-1", backup.Report{Dir: "/mnt/nas", Saved: then, Fault: "not mounted"}, []string{"may have deposits of gw-1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			o.keeper.mu.Lock()
			o.keeper.report = c.report
			o.keeper.mu.Unlock()
			token, said, err := statnet(t, "", append(strings.Fields("token create "+c.flags), "--config", wardtest.File(o.Written, "op-1"))...)
			must.OK(t, err)
			must.Equal(t, len(strings.Fields(token)), 1)
			must.Equal(t, strings.Count(said, "warning:"), min(len(c.want), 1))
			for _, want := range c.want {
				if !strings.Contains(said, want) {
					t.Errorf("standard error lacks %q:\n%s", want, said)
				}
			}
		})
	}
}
