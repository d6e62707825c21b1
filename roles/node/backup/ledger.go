package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// The folder ledger has files of [Records], each named by the index of its first leaf. Only the last one gains leaves: it is
// replaced until it is full. A file for every checkpoint would make 200,000 a year.
const (
	fullFile   = 256 << 10 // bytes of leaves and lists
	maxFile    = fullFile + record.MaxLeaf + record.MaxReplies + 1<<20
	fileSuffix = ".age"
)

// Errors of the folder ledger.
var (
	ErrGap   = errors.New("the file before it is missing or outdated")
	ErrAhead = errors.New("it has records that this computer's ledger lacks, so this computer may be an old copy")
)

func (f Folder) ledgerFile(from uint64) string {
	return filepath.Join(f.Dir, ledgerDir, ledgerFileName(from))
}

func ledgerFileName(from uint64) string { return fmt.Sprintf("%012d%s", from, fileSuffix) }

// firstLeafOf returns the index in the name of a file of the ledger.
func firstLeafOf(name string) (from uint64, ok bool) {
	from, err := strconv.ParseUint(strings.TrimSuffix(name, fileSuffix), 10, 64)
	return from, err == nil && name == ledgerFileName(from)
}

// ledgerFiles returns the first leaf of each file, ascending.
func (f Folder) ledgerFiles() (all []uint64, err error) {
	entries, err := listDir(filepath.Join(f.Dir, ledgerDir))
	for _, e := range entries {
		if from, ok := firstLeafOf(e.Name()); ok {
			all = append(all, from)
		}
	}
	return all, err
}

// ReadLedger calls visit with the content of each file, in order. It stops at a file that is damaged, foreign or out of
// place, with an error for which [IsDamage] is true.
func (f Folder) ReadLedger(visit func(Records) error) error {
	files, err := f.ledgerFiles()
	if err != nil {
		return err
	}
	next := uint64(0)
	for _, from := range files {
		r, err := f.readRecords(from)
		if err != nil {
			return err
		}
		if from != next {
			return fmt.Errorf("read %s: %w", f.ledgerFile(from), ErrGap)
		}
		if err := visit(r); err != nil {
			return err
		}
		next = r.end()
	}
	return nil
}

// readRecords returns the content of the file that begins at a leaf.
func (f Folder) readRecords(from uint64) (r Records, err error) {
	err = f.Key.openFile(f.ledgerFile(from), func(plain io.Reader) error {
		if err := cbor.NewDecoder(io.LimitReader(plain, maxFile)).Decode(&r); err != nil || r.From != from {
			return ErrDamaged
		}
		return nil
	})
	return r, err
}

// IsDamage reports whether err is about a file's content, and not about getting it.
func IsDamage(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, ErrSecret) || errors.Is(err, ErrGap)
}

// ErrExpired means that the verifiers have deleted a list of answers, which they do only if nothing needs it.
var ErrExpired = errors.New("the verifiers no longer have it")

// Fetch gets the list or key file with a digest from the verifiers. It may return [ErrExpired].
type Fetch func(ctx context.Context, digest record.Hash, max int64) ([]byte, error)

// Writer keeps the ledger in a backup folder current. After an error the caller must open another one.
type Writer struct {
	// Repaired is the damage from which on the files are written again, or nil.
	Repaired error
	// FetchPack may be set before the first update. Without it, the Writer adds no epoch proofs.
	FetchPack FetchPack

	folder Folder
	ledger Ledger
	fetch  Fetch

	last       Records // the file that grows
	bytes      int     // of its leaves and lists
	hasWritten bool
	pending    []uint64 // first leaves of the files with pending packs, in the order of their retries

	sizes     map[string]int64 // of every file of the ledger and of the proof keys, by path
	manifests []record.Hash    // whose proof keys are saved
}

// OpenWriter reads every file of the ledger, and deletes those from the first damaged one on, so that they are written
// again. The ledger must be current. OpenWriter returns [ErrAhead], and deletes nothing, unless it extends the folder's.
func (f Folder) OpenWriter(l Ledger, fetch Fetch) (*Writer, error) {
	w := &Writer{folder: f, ledger: l, fetch: fetch, sizes: map[string]int64{}}
	if err := f.Check(); err != nil {
		return nil, err
	}
	files, err := f.ledgerFiles()
	if err != nil {
		return nil, err
	}
	if len(files) > 0 && slices.Max(files) >= l.Size() {
		return nil, fmt.Errorf("%s: %w", f.Dir, ErrAhead)
	}
	err = f.ReadLedger(w.resumeAfter)
	if IsDamage(err) {
		w.Repaired, err = err, nil
	}
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(f.Dir, ledgerDir)
	return w, errors.Join(makeDir(dir), removeEntries(dir, func(name string) bool {
		from, ok := firstLeafOf(name)
		return disk.IsTemporary(name) || ok && from >= w.Size()
	}))
}

// resumeAfter makes r the file that grows, if the ledger has its leaves.
func (w *Writer) resumeAfter(r Records) error {
	if r.end() > w.ledger.Size() {
		return fmt.Errorf("%s: %w", w.folder.Dir, ErrAhead)
	}
	w.last, w.bytes = r, r.contentBytes()
	for i, leaf := range r.Leaves {
		own, err := w.ledger.Leaf(r.From + uint64(i))
		if err != nil {
			return err
		}
		if !bytes.Equal(own, leaf) {
			return fmt.Errorf("%s: %w", w.folder.Dir, ErrAhead)
		}
	}
	if len(r.pendingLists()) > 0 {
		w.queuePending(r.From)
	}
	return w.noteSize(r.From)
}

// noteSize remembers the size of the file that begins at a leaf.
func (w *Writer) noteSize(from uint64) error {
	file := w.folder.ledgerFile(from)
	info, err := os.Stat(file)
	if err == nil {
		w.sizes[file] = info.Size()
	}
	return err
}

// Size returns the number of leaves in the folder.
func (w *Writer) Size() uint64 { return w.last.end() }

// IsBehind reports whether the ledger has a checkpoint that the folder lacks.
func (w *Writer) IsBehind() bool { return !bytes.Equal(w.last.Note, w.ledger.Checkpoint()) }

// ErrChanged means that a file is no longer as the Writer left it, after damage or when two disks take turns. The next
// Writer repairs it.
var ErrChanged = errors.New("it is missing or has another size, and is being written again")

// Update checks the size of every file, and adds the leaves under the ledger's newest checkpoint, with their lists
// and packs. A pack that it cannot get is no error.
func (w *Writer) Update(ctx context.Context) error {
	if err := w.folder.Check(); err != nil {
		return err
	}
	if err := w.checkSizes(); err != nil {
		return err
	}
	newest := w.ledger.Checkpoint()
	to, err := note.ParseUnverified(newest) // the ledger has verified it
	if err != nil {
		return fmt.Errorf("read the newest checkpoint: %w", err)
	}
	if w.hasWritten && !w.IsBehind() {
		return w.retryPending(ctx)
	}
	for w.Size() < to.Size {
		if err := w.addLeaf(ctx); err != nil {
			return err
		}
	}
	w.last.Note = newest
	if err := w.write(w.last); err != nil {
		return err
	}
	return w.retryPending(ctx)
}

func (w *Writer) checkSizes() error {
	for _, file := range slices.Sorted(maps.Keys(w.sizes)) {
		info, err := os.Stat(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err != nil || info.Size() != w.sizes[file] {
			return fmt.Errorf("%s: %w", file, ErrChanged)
		}
	}
	return nil
}

// addLeaf adds the next leaf and its list, in a new file if the last one is full.
func (w *Writer) addLeaf(ctx context.Context) error {
	if w.bytes >= fullFile {
		if err := w.write(w.last); err != nil {
			return err
		}
		w.last, w.bytes = Records{From: w.Size()}, 0
	}
	leaf, err := w.ledger.Leaf(w.Size())
	if err != nil {
		return err
	}
	if err := w.addListOf(ctx, leaf); err != nil {
		return fmt.Errorf("fetch the list of leaf %d: %w", w.Size(), err)
	}
	w.last.Leaves, w.bytes = append(w.last.Leaves, leaf), w.bytes+len(leaf)
	return nil
}

func (w *Writer) addListOf(ctx context.Context, leaf []byte) error {
	digest, isBatch := listOf(leaf)
	if digest == (record.Hash{}) || w.last.list(digest) != nil { // an END names the list of its TALLY
		return nil
	}
	data, err := w.fetch(ctx, digest, max(record.MaxList, record.MaxReplies))
	if errors.Is(err, ErrExpired) && !isBatch {
		return nil
	}
	if err != nil {
		return err
	}
	w.last.Lists, w.bytes = append(w.last.Lists, List{digest, data}), w.bytes+len(data)
	if isBatch {
		w.addPackOf(ctx, List{digest, data})
	}
	return nil
}

// list returns the list that the ledger names by a digest, or nil.
func (r *Records) list(digest record.Hash) *List {
	if i := slices.IndexFunc(r.Lists, func(l List) bool { return l.Digest == digest }); i >= 0 {
		return &r.Lists[i]
	}
	return nil
}

// write replaces a file, and reads it back.
func (w *Writer) write(r Records) error {
	file := w.folder.ledgerFile(r.From)
	if err := w.folder.Key.sealFile(file, func(plain io.Writer) error { return cbor.NewEncoder(plain).Encode(r) }); err != nil {
		return err
	}
	if err := w.folder.Key.openFile(file, func(io.Reader) error { return nil }); err != nil {
		return err
	}
	w.hasWritten = true
	return w.noteSize(r.From)
}
