package up

import (
	"context"
	"fmt"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/backup"
)

// diskClockSlack is how far the clock of the backup's disk, which dates the deposits, may be behind the ledger's.
const diskClockSlack = 2 * time.Minute

// reportGateway prints up to when a gateway would return, and returns an error unless that is about the end of the ledger.
func (r *rehearsal) reportGateway(ctx context.Context, m config.Member, c *console) error {
	held, err := r.folder.DepositsOf(m.ID, m.RecordKey).ReadBack(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		c.print("%s is NOT checked: %v", m.Path(), err)
		return &cli.Error{Code: cli.Unavailable, What: "read the deposits of " + m.ID, Cause: err.Error(), Err: err,
			Next: "check that the backup's disk answers and that this user may read it, and repeat this check"}
	}
	line, err := r.judgeDeposits(m, held)
	c.print("%s %s", m.Path(), line)
	return err
}

// judgeDeposits returns what a restore would make of a gateway's deposits, as the rest of a sentence about that gateway.
func (r *rehearsal) judgeDeposits(m config.Member, held backup.Held) (line string, fault error) {
	what, until := m.ID+" would not return with all its recordings", formatTime(held.IntactUntil)
	switch {
	case held.Count == 0:
		return "would NOT return with its recordings: it has no deposits.",
			&cli.Error{Code: cli.Unavailable, What: what, Cause: "the backup has no deposits of it", Next: "on that gateway: sudo statnet backup FILE"}
	case held.HasGap():
		cause := "the deposit " + backup.DepositName(held.Series, held.Intact) + " is missing or damaged"
		line = "would NOT return with its recordings: " + cause + "."
		if held.Intact > 0 {
			line = "would return ONLY until " + until + ": " + cause + "."
		}
		return line, &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: backup: " + what, Cause: cause,
			Next: "put that file back from a snapshot of the NAS; or, while the ward and the gateway run, move it away, wait until the gateway has deposited everything again, and repeat this check"}
	case r.committed[m.Path()].Sub(held.IntactUntil) > diskClockSlack:
		return "would return ONLY until " + until + ", before its last commitment, so the past of its patients could only be exported.", stoppedDeposits(what, until)
	case r.until.Sub(held.IntactUntil) > backup.MaxDepositAge:
		return "would return ONLY until " + until + ", when its deposits stopped.", stoppedDeposits(what, until)
	case held.IntactUntil.Sub(r.until) > backup.MaxDepositAge:
		return "would return until an UNKNOWN time: its deposits are dated long after the ledger's end.",
			&cli.Error{Code: cli.Unavailable, What: "tell until when " + m.ID + " would return", Cause: "its last deposit is dated " + until + ", and the ledger ends at " + formatTime(r.until),
				Next: "if this is a copy of the backup, make it with the files' times (cp -a); otherwise the ledger's backup has stopped: see statnet status"}
	}
	line = fmt.Sprintf("would return until %s, from %s.", until, cli.Count(held.Intact, "deposit"))
	if held.Undigested > 0 {
		line += fmt.Sprintf(" An older statnet has stored %d of them without a digest, so this check does not find one that is truncated or altered.", held.Undigested)
	}
	return line, nil
}

func stoppedDeposits(what, since string) error {
	return &cli.Error{Code: cli.Unavailable, What: what, Cause: "no deposit has come from it since " + since,
		Next: "start the gateway; if it runs, on its machine: journalctl -u statnet-gateway. " +
			"If statnet status shows a current backup, check the clock of the NAS, which dates the deposits"}
}
