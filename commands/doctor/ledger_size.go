package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
)

const (
	// maxLedger32 is the largest file in bytes that a 32-bit program can rely on mapping. For a larger one bbolt asks for
	// 2 GiB in one piece, which the 3 GiB of a process do not have beside gateway.db.
	maxLedger32 = 1 << 30

	day           = 24 * time.Hour
	ledgerWarning = 365 * day // warn this long before the ledger reaches maxLedger32
	minLedgerAge  = 30 * day  // a younger ledger counts as this old, because its first records say little about its growth

	// fastGrowth is the ledger's growth in bytes per day with rounds every five minutes. The mean growth would hide a
	// recent change to them.
	fastGrowth = 0.6e9 / 365
)

// checkLedgerSize warns a 32-bit gateway whose ledger may be too large within a year, at fastGrowth or at the mean growth
// since GENESIS, whichever is greater. It returns no line otherwise.
func (d *Doctor) checkLedgerSize() []Line {
	const check = "ledger size"
	const remedy = "to move the gateway to a 64-bit system, first run sudo statnet backup FILE. " +
		`The other steps are in "A 32-bit gateway is full" in docs/troubleshooting.md`
	if d.bits != 32 || d.Node.Role != config.RoleGateway {
		return nil
	}
	info, err := os.Stat(filepath.Join(d.Node.DataDir, node.LedgerFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	created, genesisErr := readCreation(d.Node.Genesis)
	if err := errors.Join(err, genesisErr); err != nil {
		return []Line{{Warn, check, "not checked: " + oneLine(err), "run this as the node's user, or with sudo"}}
	}
	size := info.Size()
	found := fmt.Sprintf("ledger.db has %d MiB, and a 32-bit system can use %d", size>>20, maxLedger32>>20)
	if size >= maxLedger32 {
		return []Line{{Fail, check, found, remedy}}
	}
	age := max(d.now().Sub(created), minLedgerAge)
	meanGrowth := float64(size) / (age.Hours() / 24)
	daysLeft := float64(maxLedger32-size) / max(meanGrowth, fastGrowth)
	if daysLeft > float64(ledgerWarning/day) {
		return nil
	}
	return []Line{{Warn, check, fmt.Sprintf("%s; the gateway may stop in as few as %.0f days", found, daysLeft), remedy}}
}

// readCreation returns the time in a GENESIS file.
func readCreation(file string) (time.Time, error) {
	leaf, err := os.ReadFile(file)
	if err != nil {
		return time.Time{}, err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return time.Time{}, fmt.Errorf("read %s: %w", file, err)
	}
	g, ok := e.Payload.(*record.Genesis)
	if !ok {
		return time.Time{}, fmt.Errorf("read %s: it is %s, want GENESIS", file, e.Type)
	}
	return time.UnixMilli(int64(g.UnixMS)), nil
}
