package doctor

import (
	"os"
	"path/filepath"
	"strings"

	"statnet/config"
)

// checkHostNames warns about names under .local that this node would dial. It returns no line if there
// are none.
func (d *Doctor) checkHostNames() []Line {
	problem := config.MDNSProblem(append(d.Cluster.Addresses(), d.Node.Renew.Address)...)
	if problem == "" {
		return nil
	}
	return []Line{{Warn, "host names", problem, config.MDNSAdvice}}
}

// checkWordSize warns if a node must compute proofs with a 32-bit program. It returns no line otherwise.
func (d *Doctor) checkWordSize() []Line {
	if d.bits != 32 {
		return nil
	}
	proves := d.Node.Role == config.RoleGateway || d.Node.Role == config.RoleServer
	hasProofs := d.Cluster.Proofs.On() || d.Node.Proofs.Automatic()
	if !proves || !hasProofs {
		return nil
	}
	return []Line{{Warn, "32 bits", "proofs take several times as long as on a 64-bit system, so answers may miss a query's deadline",
		"install a 64-bit system and the arm64 or amd64 package; a Raspberry Pi needs model 3, Zero 2 W or later"}}
}

// checkJournal warns if the service's log does not survive a reboot, as on Raspberry Pi OS. It returns no
// line otherwise. journald removes the machine's directory below /run once it writes to the disk, so
// that directory shows the effect of all its settings.
func (d *Doctor) checkJournal() []Line {
	id, err := os.ReadFile(filepath.Join(d.root, "/etc/machine-id"))
	machine := strings.TrimSpace(string(id))
	if !d.system || err != nil || machine == "" {
		return nil
	}
	if _, err := os.Stat(filepath.Join(d.root, "/run/log/journal", machine)); err != nil {
		return nil
	}
	return []Line{{Warn, "journal", "is kept in memory only, so a reboot or power cut erases this node's log", keepJournal + " (this writes more to the SD card)"}}
}

// keepJournal is the command of docs/operating.md that makes the journal persistent.
const keepJournal = "sudo install -D -m 0644 /usr/share/statnet/journald.conf /etc/systemd/journald.conf.d/90-statnet.conf" +
	" && sudo systemctl restart systemd-journald && sudo journalctl --flush"
