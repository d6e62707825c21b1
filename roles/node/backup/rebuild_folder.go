package backup

import (
	"io"
	"path/filepath"
	"slices"

	"github.com/fxamacker/cbor/v2"
)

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
