package issuer

import (
	"context"
	"fmt"
	"io"
	"strings"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/wire"
)

// warnOfDeposits tells the operator of `statnet restore` before a gateway that has deposits is enrolled again or replaced.
func warnOfDeposits(ctx context.Context, w io.Writer, n *node.Node, j wire.JoinRequest) {
	role, id, _ := strings.Cut(j.Node, "/")
	if role != config.RoleGateway {
		return
	}
	report := askForBackupReport(ctx, n)
	warn := func(gateway, consequence string) {
		if has := describeDeposits(report, gateway); has != "" {
			fmt.Fprintf(w, "warning: %s. If its card has died, run on the new card: sudo statnet restore FILE\n"+
				"Use this token there only with --again, if the restored certificate has expired.\n%s\n", has, consequence)
		}
	}
	warn(id, fmt.Sprintf("A card that is enrolled instead starts without the recordings, and those deposits are deleted %d days after its approval.", backup.FormerDays))
	if j.Replaces != "" {
		warn(j.Replaces, fmt.Sprintf("Those deposits are deleted %d days after the approval of %s.", backup.FormerDays, id))
	}
}

// askForBackupReport returns the issuer's report. Without an answer it has only the folder that node.yaml names.
func askForBackupReport(ctx context.Context, n *node.Node) backup.Report {
	if n.Config.Renew.On() {
		ctx, cancel := context.WithTimeout(ctx, issuerWait)
		defer cancel()
		if status, err := n.Issuer().Status(ctx); err == nil {
			return backup.ReportIn(status.Detail)
		}
	}
	return backup.Report{Dir: n.Config.BackupDir}
}

// describeDeposits says that a gateway has deposits or may have some. It returns "" if the report shows that there are none.
func describeDeposits(r backup.Report, id string) string {
	isCurrent := !r.Saved.IsZero() && r.Fault == ""
	switch {
	case !r.Deposits[id].IsZero():
		return id + " has deposits"
	case r.Dir == "" || isCurrent:
		return ""
	}
	return "the issuer's backup cannot be checked now, and may have deposits of " + id
}
