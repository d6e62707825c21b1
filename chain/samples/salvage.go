package samples

import (
	"crypto/sha256"
	"errors"
	"os"

	"statnet/chain/record"
	"statnet/internal/disk"
)

// salvagePaths returns where damaged files wait while the index at path is rebuilt. The second is
// for damage during a rebuild, when the first may still hold the only copy of a list.
func salvagePaths(path string) [2]string { return [2]string{path + ".salvage", path + ".salvage-2"} }

// Replace opens an empty index in place of a damaged one, which it keeps for [Index.OpenSalvage].
func Replace(path string) (*Index, error) {
	paths := salvagePaths(path)
	aside := paths[0]
	if _, err := os.Stat(aside); err == nil {
		aside = paths[1]
	}
	if err := os.Rename(path, aside); err != nil {
		return nil, err
	}
	if err := disk.RemoveLog(path); err != nil { // its mark is left
		return nil, err
	}
	return Open(path)
}

// Salvage supplies the intact lists and packs of the files that [Replace] has kept. It is safe for
// concurrent use.
type Salvage struct{ files []*disk.Salvage }

// OpenSalvage opens the damaged files that the index has replaced. Usually there are none.
func (x *Index) OpenSalvage() (s Salvage) {
	for _, path := range salvagePaths(x.path) {
		if f, err := disk.OpenSalvage(path); err == nil {
			s.files = append(s.files, f)
		}
	}
	return s
}

// Close releases the files.
func (s Salvage) Close() {
	for _, f := range s.files {
		_ = f.Close() // it was only read
	}
}

// List returns the list of the BATCH at leaf if it still has the given digest, and otherwise nil.
func (s Salvage) List(leaf uint64, digest record.Hash) []byte {
	for _, f := range s.files {
		indexed, _ := assembleList(f.Get, be64(leaf))
		for _, list := range [][]byte{indexed, salvageKept(f, digest)} {
			if sha256.Sum256(list) == digest {
				return list
			}
		}
	}
	return nil
}

// Pack returns the pack of the BATCH at leaf if it still passes [CheckPack], and otherwise nil.
func (s Salvage) Pack(leaf uint64, list []byte) []byte {
	for _, f := range s.files {
		for _, pack := range [][]byte{f.Get(bucketPack, be64(leaf)), salvageKept(f, PackName(sha256.Sum256(list)))} {
			if len(pack) > 0 && CheckPack(list, pack) == nil {
				return pack
			}
		}
	}
	return nil
}

// salvageKept returns what [Index.KeepList] has stored under a name.
func salvageKept(f *disk.Salvage, name record.Hash) []byte {
	row := f.Get(bucketKept, name[:])
	return row[min(8, len(row)):]
}

// RemoveSalvage deletes each damaged file that lacks the newest indexed BATCH. A file that has it
// may also keep the list of the next one. The index must have caught up with the ledger.
func (x *Index) RemoveSalvage() (failure error) {
	at, _ := x.At()
	if at == 0 {
		return nil
	}
	for _, path := range salvagePaths(x.path) {
		f, err := disk.OpenSalvage(path)
		if err != nil {
			continue
		}
		isOutdated := f.Get(bucketBatch, be64(at)) == nil
		_ = f.Close() // it was only read
		if isOutdated {
			failure = errors.Join(failure, os.Remove(path))
		}
	}
	return failure
}
