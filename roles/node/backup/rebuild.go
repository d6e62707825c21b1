package backup

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain"
	"statnet/chain/blob"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
)

// The files that a [Rebuild] makes, under the names that they have in a verifier's data directory.
const (
	rebuiltLedger = "ledger.db"
	rebuiltIndex  = "commitments.db"
	rebuiltBlobs  = "blobs"
)

// Rebuild makes the ledger, the index of commitments and the lists of answers with which the verifiers of a lost
// computer start again. It is not safe for concurrent use.
//
//	backup folder ─▶ StartRebuild ─▶ AddCopy, for each surviving node ─▶ AddTails ─▶ RebuildLists ─▶ Close
type Rebuild struct {
	Ledger *chain.Merger
	Saved  uint64 // leaves that the folder had

	// Partial has the lists that lack a lost gateway's SAMPLEs, of this restore and of earlier ones.
	Partial []List

	// Keys has the files of proof keys that came with the copies.
	Keys KeyFiles

	index  *samples.Index
	blobs  *blob.Store
	copies map[string]Records // by path; their leaves are only those that no checkpoint covers
}

// StartRebuild reads a backup folder into the empty folder dir. See [IsDamage] for its errors, after which
// the caller must delete dir.
func StartRebuild(ctx context.Context, dir string, from Folder, genesis []byte, cluster *config.Cluster) (_ *Rebuild, err error) {
	r := &Rebuild{Keys: KeyFiles{}, copies: map[string]Records{}}
	if r.blobs, err = blob.Open(filepath.Join(dir, rebuiltBlobs), 0); err != nil {
		return nil, err
	}
	if r.index, err = samples.Open(filepath.Join(dir, rebuiltIndex)); err != nil {
		return nil, err
	}
	if r.Ledger, err = chain.OpenMerger(filepath.Join(dir, rebuiltLedger), genesis, cluster); err != nil {
		return nil, errors.Join(err, r.index.Close())
	}
	err = errors.Join(from.Check(), r.index.Begin(nil))
	if err == nil {
		err = r.Ledger.AddUnder(from.newestNote(), func() error {
			return from.ReadLedger(func(file Records) error {
				if err := ctx.Err(); err != nil { // a year's files take minutes
					return err
				}
				return r.addSaved(file)
			})
		})
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	r.Saved = r.Ledger.Size()
	return r, nil
}

// Close releases the files.
func (r *Rebuild) Close() error { return errors.Join(r.Ledger.Close(), r.index.Close()) }

// CopyLedger copies the ledger of a closed Rebuild in dir to a new file, with the state and the mark beside it. It does
// not sync them.
func CopyLedger(file, dir string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	to, from := strings.TrimSuffix(file, ".db"), strings.TrimSuffix(filepath.Join(dir, rebuiltLedger), ".db")
	for _, suffix := range []string{".db", ".db.check", ".state"} {
		err := copyFile(to+suffix, from+suffix)
		if isOptional := suffix != ".db" && errors.Is(err, fs.ErrNotExist); err != nil && !isOptional {
			return fmt.Errorf("copy the rebuilt ledger: %w", err)
		}
	}
	return nil
}

func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// addSaved adds a file of the backup folder.
func (r *Rebuild) addSaved(file Records) error {
	if err := r.Ledger.Add(file.From, file.Leaves, file.Note); err != nil {
		return err
	}
	var batches []samples.Batch
	for i, leaf := range file.Leaves {
		digest, isBatch := listOf(leaf)
		list := file.list(digest)
		if isBatch {
			batch := r.batchOf(file.From+uint64(i), leaf, list)
			batch.Pack = file.packOf(list)
			batches = append(batches, batch)
		} else if list != nil {
			if err := r.blobs.PutBeyondQuota(list.Digest, list.Data); err != nil {
				return err
			}
		}
	}
	return r.index.AddAll(batches...)
}

// batchOf returns the BATCH in a leaf with its list, which is nil if it accepted no SAMPLE.
func (r *Rebuild) batchOf(index uint64, leaf []byte, list *List) samples.Batch {
	e, _ := record.Decode(leaf) // the ledger has accepted it
	b := samples.Batch{Leaf: index, Previous: e.Payload.(*record.Batch).Body.Previous}
	if list == nil {
		return b
	}
	if list.isPartial() {
		r.Partial = append(r.Partial, *list)
	}
	b.List = list.Data
	return b
}

// AddCopy adds what a node has sent, as far as its checkpoint covers it. An error leaves the Rebuild as it was.
func (r *Rebuild) AddCopy(path string, c Records) error {
	if c.From != r.Saved {
		return fmt.Errorf("it begins at leaf %d, want %d", c.From, r.Saved)
	}
	covered := 0
	if claimed, err := note.ParseUnverified(c.Note); err == nil && claimed.Size > c.From {
		covered = int(min(claimed.Size-c.From, uint64(len(c.Leaves))))
	}
	if err := r.Ledger.Add(c.From, c.Leaves[:covered], c.Note); err != nil {
		return err
	}
	r.copies[path] = Records{From: c.From + uint64(covered), Leaves: slices.Clone(c.Leaves[covered:]), Signed: c.Signed}
	if c.Keys != nil {
		for _, file := range c.Keys.Files {
			r.Keys[sha256.Sum256(file)] = file
		}
	}
	return nil
}

// Committed returns the end of the newest epoch to which a gateway has committed, or the zero Time.
func (r *Rebuild) Committed(path string) time.Time {
	epoch := r.index.Last(path)
	if epoch == 0 {
		return time.Time{}
	}
	return time.Unix(int64(epoch+1)*record.WindowGrain, 0)
}

// HasCopy reports whether [Rebuild.AddCopy] has accepted a node's copy.
func (r *Rebuild) HasCopy(path string) bool {
	_, has := r.copies[path]
	return has
}

// AddTails adds the leaves that a node holds beyond its checkpoint, as it does while it catches up. They are validated like
// new records. They come last, so that no node can use them to keep out another one's cosigned leaves. AddTails forgets the
// copy of a node whose leaves are invalid, and returns the causes by path.
func (r *Rebuild) AddTails() (refused map[string]error) {
	refused = map[string]error{}
	for _, path := range slices.Sorted(maps.Keys(r.copies)) {
		if err := r.Ledger.Add(r.copies[path].From, r.copies[path].Leaves, nil); err != nil {
			refused[path] = err
			delete(r.copies, path)
		}
	}
	return refused
}

// LedgerSize returns the number of leaves at which the folder's newest file ends. Only a holder of the backup key can
// make it grow.
func (f Folder) LedgerSize() (uint64, error) {
	files, err := f.ledgerFiles()
	if err != nil || len(files) == 0 {
		return 0, err
	}
	var newest Records
	err = f.Key.openFile(f.ledgerFile(slices.Max(files)), func(plain io.Reader) error {
		return cbor.NewDecoder(io.LimitReader(plain, maxFile)).Decode(&newest)
	})
	if err != nil {
		return 0, err
	}
	return newest.end(), nil
}

// newestNote returns the checkpoint of the last file that has one, unverified. A file that was filled by one update
// has none. It passes over unreadable files, which [Folder.ReadLedger] reports in their order.
func (f Folder) newestNote() []byte {
	files, _ := f.ledgerFiles()
	for _, from := range slices.Backward(files) {
		if r, err := f.readRecords(from); err == nil && len(r.Note) > 0 {
			return r.Note
		}
	}
	return nil
}

// rebuiltGrowth bounds the bytes of a rebuilt ledger, with its index, for each byte in the folder ledger.
const rebuiltGrowth = 4

// RebuiltBytes estimates the disk space that one verifier takes for the folder's ledger and proof keys.
func (f Folder) RebuiltBytes() (sum int64, err error) {
	for dir, growth := range map[string]int64{ledgerDir: rebuiltGrowth, proofsDir: 1} {
		entries, err := listDir(filepath.Join(f.Dir, dir))
		if err != nil {
			return 0, err
		}
		for _, e := range entries {
			if info, err := e.Info(); err == nil { // or it was replaced meanwhile
				sum += growth * info.Size()
			}
		}
	}
	return sum, nil
}

// LinkKeys is like [ReadKeys], but keeps each file in this process's memory, and puts only a link to it into the folder.
// No key is left on a disk, however the process ends. The caller must call release, also after an error, which breaks the links.
func LinkKeys(dir string, passphrase Secret, into string) (release func(), err error) {
	var l linker
	if l.root, err = os.OpenRoot(into); err != nil {
		return l.release, err
	}
	defer l.root.Close()
	err = passphrase.openFile(filepath.Join(dir, keysFile), l.linkAll)
	return l.release, err
}

// linker unpacks an archive into files in memory.
type linker struct {
	root  *os.Root // gets the links
	files []*os.File
}

func (l *linker) linkAll(r io.Reader) error {
	for archive := tar.NewReader(io.LimitReader(r, maxArchive)); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return errors.Join(ErrDamaged, err)
		}
		if err := l.link(filepath.FromSlash(header.Name), fs.FileMode(header.Mode).Perm(), archive); err != nil {
			return err
		}
	}
}

func (l *linker) link(name string, mode fs.FileMode, content io.Reader) error {
	f, path, err := createInMemory()
	if err != nil {
		return err
	}
	l.files = append(l.files, f)
	if _, err := io.Copy(f, content); err != nil {
		return err
	}
	if err := errors.Join(f.Chmod(mode), l.root.MkdirAll(filepath.Dir(name), 0o700)); err != nil {
		return err
	}
	if _, err := l.root.Lstat(name); err == nil { // nodes may share a file, which the archive then has twice
		return nil
	}
	return l.root.Symlink(path, name)
}

func (l *linker) release() {
	for _, f := range l.files {
		_ = f.Close()
	}
}
