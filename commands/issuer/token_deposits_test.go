package issuer

import (
	"context"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/backup"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/wardtest"
	"statnet/wire"
)

// startOfficeThatReports serves an issuer whose status has the given report of the backup.
func startOfficeThatReports(t *testing.T, report backup.Report) *office {
	t.Helper()
	o, nodes := openOffice(t)
	server := wire.NewServer(o.node.Credentials, o.node.Log, o.node.Known)
	server.RegisterIssuer(o.Issuer)
	server.RegisterStatus(func(context.Context) (wire.NodeStatus, error) {
		status := wire.NodeStatus{Path: o.node.Config.Path(), Role: o.node.Config.Role, Health: "ok", Detail: map[string]string{}}
		report.AddTo(status.Detail)
		return status, nil
	})
	wardtest.Serve(t, server, nodes)
	return o
}

func TestTokenCreateWarnsOfDeposits(t *testing.T) {
	level.SkipIfQuick(t)
	then := time.Unix(1_800_000_000, 0)
	current := backup.Report{Dir: "/mnt/nas", Saved: then, Deposits: map[string]time.Time{"gw-1": then, "gw-2": {}}}
	for _, c := range []struct {
		name, flags string
		report      backup.Report
		want        []string // nil for no warning
	}{
		{"enrolled again", "--id gw-1", current, []string{"gw-1 has deposits", "sudo statnet restore FILE", "deleted 30 days after"}},
		{"replaced", "--id gw-9 --replaces gw-1", current, []string{"gw-1 has deposits", "sudo statnet restore FILE", "deleted 30 days after the approval of gw-9"}},
		{"without deposits", "--id gw-2", current, nil},
		{"new", "--id gw-9", current, nil},
		{"a doctor", "--id gw-1 --role querier", current, nil},
		{"without a backup", "--id gw-1", backup.Report{}, nil},
		{"before the first round", "--id gw-1", backup.Report{Dir: "/mnt/nas"}, []string{"may have deposits of gw-1", "sudo statnet restore FILE"}},
		{"while the NAS is away", "--id gw-1", backup.Report{Dir: "/mnt/nas", Saved: then, Fault: "not mounted"}, []string{"may have deposits of gw-1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := startOfficeThatReports(t, c.report)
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
