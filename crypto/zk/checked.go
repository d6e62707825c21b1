package zk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// checksVersion must change whenever checkKey becomes stricter, so that nodes check their keys again.
const checksVersion = "1"

// checkedDir is the folder of [Options.CheckedDir]. It has an empty file for each circuit's keys that passed checkKey.
// It has another for each call of [MarkOwn]. The empty name remembers nothing.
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

// MarkOwn records in checked, the folder of [Options.CheckedDir], that the computer with this
// [Options.BootID] made the keys of a manifest. [Load] then skips their checks and self-test there.
// The checks protect a prover from the keys' author, so only the caller of [OneParty] may call it.
func MarkOwn(checked string, manifest [32]byte, bootID string) error {
	if err := os.MkdirAll(checked, 0o700); err != nil {
		return err
	}
	return os.WriteFile(checkedDir(checked).ownPath(manifest, bootID), nil, 0o600)
}

func (d checkedDir) ownPath(manifest [32]byte, bootID string) string {
	return filepath.Join(string(d), "own-"+hashHex(fmt.Appendf(nil, "%x %s", manifest, bootID)))
}

// isOwn reports whether [MarkOwn] has marked the keys of a manifest with this boot id.
func (d checkedDir) isOwn(manifest [32]byte, bootID string) bool {
	if d == "" {
		return false
	}
	if bootID == "" { // all computers without an id would count as one
		return false
	}
	_, err := os.Stat(d.ownPath(manifest, bootID))
	return err == nil
}
