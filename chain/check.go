package chain

import (
	"statnet/chain/internal/ledger"
	"statnet/internal/disk"
)

// CheckLedgerFile checks every page and every leaf of a stored ledger, and
// changes nothing. It returns [disk.ErrLocked] if a process has the file open,
// and a [*disk.DamageError] for damage. checkPages is [disk.CheckBolt] for a
// verifier, and [disk.CheckAfterCut] for a reader's copy.
func CheckLedgerFile(path string, checkPages disk.PageCheck) error {
	return ledger.CheckFile(path, checkPages)
}
