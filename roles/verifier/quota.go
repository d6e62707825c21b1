package verifier

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"statnet/chain/blob"
	"statnet/chain/consensus"
	"statnet/config"
)

// MeasureQuota returns how much of its blob_quota a verifier's files use. It changes nothing, and
// the verifier may be running.
func MeasureQuota(n *config.Node) (blob.Usage, error) {
	usage := blob.Usage{Quota: consensus.BlobQuota(n.BlobQuota.Bytes())}
	for _, folder := range []string{"blobs", "answers"} {
		dir := filepath.Join(n.DataDir, folder)
		size, err := sizeOfFiles(dir)
		if err != nil {
			return blob.Usage{}, fmt.Errorf("measure %s: %w", dir, err)
		}
		usage.Used += size
	}
	return usage, nil
}

// sizeOfFiles returns the bytes of all files below dir, which may be a link.
func sizeOfFiles(dir string) (size int64, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist): // not created yet, or deleted meanwhile
		case err != nil:
			return err
		case !info.IsDir():
			size += info.Size()
		}
		return nil
	})
	return size, err
}
