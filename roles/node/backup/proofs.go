package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/internal/disk"
)

// Proof keys are public, and the ledger pins their manifest by its digest. They are stored as they are, each under its digest.

// ManifestsOf returns the manifests whose keys a restore needs: that of cluster.yaml first, if it has one, and that in force.
func ManifestsOf(first *config.Cluster, now *fsm.State) (manifests []record.Hash) {
	if first.Proofs.On() {
		manifests = append(manifests, record.Hash(first.Proofs.Manifest))
	}
	if now.Proofs() {
		manifests = append(manifests, now.Manifest())
	}
	return slices.Compact(manifests)
}

// History is a ledger with its state.
type History interface {
	View(func(*fsm.State))
	Leaf(index uint64) ([]byte, error)
}

// ReplacedManifests returns the manifests that ROSTERs have activated and that are no longer in
// force. Only audits need their verifying keys, so it skips a leaf that it cannot read.
func ReplacedManifests(l History) (manifests []record.Hash) {
	var leaves []uint64
	var current record.Hash
	l.View(func(s *fsm.State) { leaves, current = s.Basis(), s.Manifest() })
	for _, index := range leaves {
		leaf, err := l.Leaf(index)
		if err != nil {
			continue
		}
		e, err := record.Decode(leaf)
		if err != nil {
			continue
		}
		if r, ok := e.Payload.(*record.Roster); ok && r.Body.Kind == record.RosterProofs {
			manifests = append(manifests, record.Hash(r.Body.Manifest))
		}
	}
	return slices.DeleteFunc(manifests, func(m record.Hash) bool { return m == current })
}

func (f Folder) proofFile(digest record.Hash) string {
	return filepath.Join(f.Dir, proofsDir, hex.EncodeToString(digest[:]))
}

// readProofFile returns a key file, or [ErrDamaged] if it has another digest.
func (f Folder) readProofFile(file zk.File) ([]byte, error) {
	path := f.proofFile(file.SHA256)
	data, err := readUncached(path)
	if err == nil && sha256.Sum256(data) != file.SHA256 {
		err = fmt.Errorf("read %s: %w", path, ErrDamaged)
	}
	return data, err
}

// SaveProofKeys fetches those files of a manifest that the folder lacks or that are damaged. It reads them only once in
// the life of a Writer, and [Writer.Update] then watches their sizes.
func (w *Writer) SaveProofKeys(ctx context.Context, manifest record.Hash, fetch Fetch) error {
	if slices.Contains(w.manifests, manifest) {
		return nil
	}
	if err := makeDir(filepath.Join(w.folder.Dir, proofsDir)); err != nil {
		return err
	}
	err := eachProofFile(manifest, zk.Circuits(), func(file zk.File) ([]byte, error) {
		data, err := w.folder.saveProofFile(ctx, file, fetch)
		if err == nil {
			w.sizes[w.folder.proofFile(file.SHA256)] = int64(len(data))
		}
		return data, err
	})
	if err == nil {
		w.manifests = append(w.manifests, manifest)
	}
	return err
}

// SaveVerifyingKeys fetches those of the manifests and their verifying keys that the folder lacks
// or that are damaged. After an error it goes on with the next manifest.
func (f Folder) SaveVerifyingKeys(ctx context.Context, manifests []record.Hash, fetch Fetch) (err error) {
	save := func(file zk.File) ([]byte, error) { return f.saveProofFile(ctx, file, fetch) }
	for _, manifest := range manifests {
		err = errors.Join(err, makeDir(filepath.Join(f.Dir, proofsDir)), eachProofFile(manifest, nil, save))
	}
	return err
}

// saveProofFile returns a key file, which it fetches and stores unless the folder has it whole.
func (f Folder) saveProofFile(ctx context.Context, file zk.File, fetch Fetch) ([]byte, error) {
	data, err := f.readProofFile(file)
	if !isLost(err) {
		return data, err
	}
	if data, err = fetch(ctx, file.SHA256, file.Max); err != nil {
		return nil, fmt.Errorf("fetch the proof key %s: %w", file.Name, err)
	}
	if err := disk.WriteFile(f.proofFile(file.SHA256), data); err != nil {
		return nil, err
	}
	return f.readProofFile(file)
}

// KeyFiles holds files of proof keys by their digests. A restore gets them from the surviving nodes.
type KeyFiles map[record.Hash][]byte

// findProofFile returns a key file from the folder or, if that has no good one, from offered.
func (f Folder) findProofFile(file zk.File, offered KeyFiles) ([]byte, error) {
	data, err := f.readProofFile(file)
	if other, ok := offered[file.SHA256]; ok && err != nil {
		return other, nil
	}
	return data, err
}

// KeyLoss says what a restore lacks of a set of proof keys. Any loss needs a new ceremony.
type KeyLoss int

// The values of [KeyLoss].
const (
	NoKeysLost      KeyLoss = iota
	ProvingKeysLost         // verifiers can still accept what gateways have proven
	AllKeysLost
)

// LossOf returns which keys of a manifest are neither in the folder nor offered. A damaged file is an error, because a
// snapshot may have it.
func (f Folder) LossOf(manifest record.Hash, offered KeyFiles) (KeyLoss, error) {
	find := func(file zk.File) ([]byte, error) { return f.findProofFile(file, offered) }
	loss, err := AllKeysLost, eachProofFile(manifest, nil, find)
	if err == nil {
		loss, err = ProvingKeysLost, eachProofFile(manifest, zk.Circuits(), find)
	}
	if errors.Is(err, os.ErrNotExist) {
		return loss, f.Check() // the whole disk may have gone
	}
	return NoKeysLost, err
}

// RestoreProofKeys writes a manifest, its verifying keys and the proving keys of some circuits to dir.
func (f Folder) RestoreProofKeys(dir string, manifest record.Hash, prove []zk.Circuit, offered KeyFiles) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return eachProofFile(manifest, prove, func(file zk.File) ([]byte, error) {
		data, err := f.findProofFile(file, offered)
		if err != nil {
			return nil, fmt.Errorf("restore the proof key %s: %w", file.Name, err)
		}
		return data, os.WriteFile(filepath.Join(dir, file.Name), data, 0o644)
	})
}

// eachProofFile calls copyFile for a manifest, whose content it must return, and then for the files that this names.
func eachProofFile(manifest record.Hash, prove []zk.Circuit, copyFile func(zk.File) ([]byte, error)) error {
	text, err := copyFile(zk.ManifestFile(manifest))
	if err != nil {
		return err
	}
	files, err := zk.Files(text, prove)
	for _, file := range files {
		if _, err := copyFile(file); err != nil {
			return err
		}
	}
	return err
}
