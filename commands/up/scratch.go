package up

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
)

const (
	defaultScratch = "/var/tmp" // unlike /tmp it is on a disk, and a ledger can have gigabytes
	scratchPrefix  = "statnet-check-"

	// wardReserve is the free space below which verifiers refuse the gateways' answers.
	wardReserve = 2 << 30

	chooseScratch = "name a writable folder on a disk with enough room: --dir DIR"
)

// makeScratch creates the private folder in which a rehearsal works, and deletes those that killed rehearsals have left
// beside it. parent is --dir.
func makeScratch(parent string) (dir string, remove func(), err error) {
	parent = cmp.Or(parent, defaultScratch)
	isNew := os.Mkdir(parent, 0o755) == nil // MkdirTemp reports a failure
	removeAbandoned(parent)
	if dir, err = os.MkdirTemp(parent, scratchPrefix); err != nil {
		return "", nil, cli.Usagef(chooseScratch, "--check: create a temporary folder: %v", err)
	}
	unlock, err := disk.TryLockDir(dir)
	if err != nil {
		return "", nil, errors.Join(err, os.Remove(dir))
	}
	return dir, func() {
		_ = os.RemoveAll(dir) // the next rehearsal tries again
		unlock()
		if isNew {
			_ = os.Remove(parent)
		}
	}, nil
}

// removeAbandoned deletes the scratch folders that no process has locked. It spares an empty one, which may be about to get its lock.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), scratchPrefix) {
			continue
		}
		dir := filepath.Join(parent, e.Name())
		if content, _ := os.ReadDir(dir); len(content) == 0 {
			continue
		}
		if unlock, err := disk.TryLockDir(dir); err == nil {
			_ = os.RemoveAll(dir) // it may be another user's
			unlock()
		}
	}
}

// roomFor returns the bytes that must be free in a scratch folder: those of the rebuilt ledger and of one verifier, and
// the reserve of a ward on the same disk.
func roomFor(folder backup.Folder, scratch string) (int64, error) {
	one, err := folder.RebuiltBytes()
	for _, ward := range []string{filepath.Dir(scratch), nodeconfig.SystemWard, nodeconfig.LocalWard} {
		if disk.OnOneFileSystem(scratch, filepath.Join(ward, nodeconfig.ClusterDir)) {
			return 2*one + wardReserve, err
		}
	}
	return 2 * one, err
}

// checkRoom returns an error unless the disk of dir has that many bytes free.
func checkRoom(dir string, need int64) error {
	free, err := disk.Free(dir)
	if err != nil || free >= need {
		return err
	}
	return cli.Usagef(chooseScratch, "--check: %s has %d MiB free, want %d MiB", filepath.Dir(dir), free>>20, need>>20+1)
}
