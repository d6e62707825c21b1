package zk

import (
	"os"
	"path/filepath"
	"strings"
)

// checksVersion must change whenever checkKey becomes stricter, so that nodes check their keys again.
const checksVersion = "1"

// checkedDir is the folder of [Options.CheckedDir]. It has an empty file for each circuit's keys that passed checkKey.
// The empty name remembers nothing.
type checkedDir string

func (d checkedDir) path(e manifestEntry) string {
	return filepath.Join(string(d), hashHex([]byte(strings.Join([]string{checksVersion, e.CCS, e.PK, e.VK, e.Lagrange}, " "))))
}

func (d checkedDir) has(e manifestEntry) bool {
	if d == "" {
		return false
	}
	_, err := os.Stat(d.path(e))
	return err == nil
}

// add ignores errors: a full or read-only disk must not stop a node, which then only repeats the checks.
func (d checkedDir) add(e manifestEntry) {
	if d != "" && os.MkdirAll(string(d), 0o700) == nil {
		_ = os.WriteFile(d.path(e), nil, 0o600)
	}
}
