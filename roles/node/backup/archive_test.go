package backup

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

func TestOnlyAnOptionalFileMayVanish(t *testing.T) {
	gone := File{Name: "gone", Path: filepath.Join(t.TempDir(), "gone")}
	must.Is(t, WriteArchive(io.Discard, NewKey(), []File{gone}), os.ErrNotExist)
	gone.IsOptional = true
	must.OK(t, WriteArchive(io.Discard, NewKey(), []File{gone}))
}

func TestARecordStaysInItsFolder(t *testing.T) {
	key := NewKey()
	archive := testkit.Written(t, func(w io.Writer) error {
		return WriteArchive(w, key, []File{{Name: RecordsPrefix + "../outside", Text: "text"}})
	})
	must.Is(t, ReadRecords(bytes.NewReader(archive), key, func(string, io.Reader) error { return nil }), ErrDamaged)
}

func TestRecordsMayExceedTheLimitOfAnArchive(t *testing.T) {
	if testing.Short() {
		t.Skip("encrypts a gigabyte")
	}
	key, sparse := NewKey(), testkit.Write(t, filepath.Join(t.TempDir(), "receipt.tar"), "")
	must.OK(t, os.Truncate(sparse, maxArchive+1))
	unpack := func(name string) (dir string, err error) {
		r, w := io.Pipe()
		written := make(chan struct{})
		go func() {
			defer close(written)
			w.CloseWithError(WriteArchive(w, key, []File{{Name: name, Path: sparse}, {Name: "node.yaml", Text: "id: dr-a"}}))
		}()
		dir = t.TempDir()
		err = ReadArchive(r, key, dir)
		r.Close()
		<-written
		return dir, err
	}
	dir, err := unpack(RecordsPrefix + "receipt.tar")
	must.OK(t, err)
	must.Equal(t, string(testkit.Read(t, dir, "node.yaml")), "id: dr-a")
	_, err = unpack("receipt.tar")
	must.Is(t, err, ErrDamaged)
}

func TestAStreamComesBackWholeAndIsNotUnpacked(t *testing.T) {
	const name = RecordsPrefix + "dump"
	key, content := NewKey(), bytes.Repeat([]byte("0123456"), pieceSize/3)
	archive := testkit.Written(t, func(w io.Writer) error {
		return WriteArchive(w, key, []File{{Name: name, Stream: func(w io.Writer) (err error) {
			for part := range slices.Chunk(content, 1000) {
				_, err = w.Write(part)
			}
			return err
		}}})
	})
	var got bytes.Buffer
	must.OK(t, CopyStream(&got, bytes.NewReader(archive), key, name))
	must.Equal(t, bytes.Equal(got.Bytes(), content), true)
	must.Is(t, CopyStream(io.Discard, bytes.NewReader(archive), key, RecordsPrefix+"other"), ErrNoStream)
	must.Is(t, CopyStream(io.Discard, bytes.NewReader(archive[:len(archive)-1]), key, name), ErrDamaged)

	dir := t.TempDir()
	must.OK(t, ReadArchive(bytes.NewReader(archive), key, dir))
	unpacked, err := os.ReadDir(dir)
	must.OK(t, err)
	must.Equal(t, len(unpacked), 0)
}
