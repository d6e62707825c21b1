package contributor

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/internal/disk"
	"statnet/wire"
)

// inbox returns the directory in which uploaded files wait, named by digest, until a request
// gives them their names.
func (c *Contributor) inbox() string { return filepath.Join(c.Dir, "ceremony.files") }

func (c *Contributor) inboxPath(digest []byte) string {
	return filepath.Join(c.inbox(), fmt.Sprintf("%x", digest))
}

// placeFiles moves uploaded files to their names in dir, and returns the digests of those that
// have not arrived.
func (c *Contributor) placeFiles(dir string, files []wire.CeremonyFile, mayBe func(wire.CeremonyFile) bool) (missing [][]byte, err error) {
	placed := map[[32]byte]string{}
	for _, f := range files {
		if !mayBe(f) {
			return nil, wire.NewError(wire.CodeMalformed, "%.100q is not a file of this ceremony", f.Name)
		}
		path := filepath.Join(dir, filepath.FromSlash(f.Name))
		if b, err := os.ReadFile(path); err == nil && sha256.Sum256(b) == f.Digest {
			placed[f.Digest] = path
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return nil, err
		}
		if twin, ok := placed[f.Digest]; ok { // files with equal content arrive once
			err = copyFile(twin, path)
		} else {
			err = os.Rename(c.inboxPath(f.Digest[:]), path)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
			missing = append(missing, f.Digest[:])
		case err != nil:
			return nil, err
		default:
			placed[f.Digest] = path
		}
	}
	return missing, nil
}

func copyFile(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return writeIfRoom(to, data)
}

// placeTestKeys moves uploaded keys to the folder of their manifest, and returns the digests of those
// that have not arrived. It accepts only the manifest and the files that the manifest lists.
func (c *Contributor) placeTestKeys(manifest record.Hash, files []wire.CeremonyFile) (missing [][]byte, err error) {
	folder, own := c.Keys.Folder(manifest), zk.ManifestFile(manifest)
	missing, err = c.placeFiles(folder, []wire.CeremonyFile{{Name: own.Name, Digest: manifest}}, func(wire.CeremonyFile) bool { return true })
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 { // no name can be judged yet, so all files wait in the inbox
		for _, f := range files {
			if f.Digest != manifest {
				missing = append(missing, f.Digest[:])
			}
		}
		return missing, nil
	}
	text, err := os.ReadFile(filepath.Join(folder, own.Name))
	if err != nil {
		return nil, err
	}
	listed, err := zk.Files(text, zk.Circuits())
	if err != nil {
		return nil, toWireError(err)
	}
	digests := map[string][32]byte{}
	for _, f := range append(listed, own) {
		digests[f.Name] = f.SHA256
	}
	return c.placeFiles(folder, files, func(f wire.CeremonyFile) bool { digest, ok := digests[f.Name]; return ok && digest == f.Digest })
}

// spare is the disk space, in bytes, that uploads must leave free for heartbeats and records.
const spare = 512 << 20

// PutBlob implements wire.CeremonyHandler.
func (c *Contributor) PutBlob(ctx context.Context, digest, data []byte) error {
	if _, err := c.admit(ctx); err != nil {
		return err
	}
	path := c.inboxPath(digest)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return writeIfRoom(path, data)
}

// writeIfRoom writes a file unless that would leave less than the spare disk space.
func writeIfRoom(path string, data []byte) error {
	if free, err := disk.Free(filepath.Dir(path)); err == nil && free < spare+int64(len(data)) {
		return wire.NewError(wire.CodeDiskLow, "%d MB are free, and %d must stay so", free>>20, spare>>20)
	}
	return disk.WriteFile(path, data)
}

// GetBlob implements [wire.CeremonyHandler]. It serves the files that this node's newest turn
// wrote.
func (c *Contributor) GetBlob(ctx context.Context, digest []byte) ([]byte, error) {
	if _, err := c.admit(ctx); err != nil {
		return nil, err
	}
	var found []byte
	err := filepath.WalkDir(c.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if sum := sha256.Sum256(data); err == nil && string(sum[:]) == string(digest) {
			found = data
			return fs.SkipAll
		}
		return err
	})
	if err == nil && found == nil {
		err = wire.NewError(wire.CodeNotFound, "file %x is not here", digest[:8])
	}
	return found, err
}
