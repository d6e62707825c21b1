package backup

import (
	"path/filepath"
	"slices"
)

// KeepDeposits deletes the deposits of all other gateways.
func (f Folder) KeepDeposits(kept []Deposits) error {
	return removeEntries(filepath.Join(f.Dir, depositsDir), func(name string) bool {
		return !slices.ContainsFunc(kept, func(d Deposits) bool { return d.name == name })
	})
}
