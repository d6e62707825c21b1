package receipt_test

import (
	"archive/tar"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// An archive at its limits is read, and one beyond them is refused before memory is allocated for
// it.
func TestLimitsOfTheArchive(t *testing.T) {
	level.SkipIfQuick(t)
	records := func(n int, r receipt.Record) *receipt.Receipt {
		return &receipt.Receipt{Records: slices.Repeat([]receipt.Record{r}, n)}
	}
	blobs := func(n int) *receipt.Receipt {
		r := &receipt.Receipt{}
		for i := range n {
			data := binary.BigEndian.AppendUint32(nil, uint32(i))
			r.Blobs = append(r.Blobs, receipt.Blob{Digest: sha256.Sum256(data), Data: data})
		}
		slices.SortFunc(r.Blobs, func(a, b receipt.Blob) int { return bytes.Compare(a.Digest[:], b.Digest[:]) })
		return r
	}
	for _, tt := range []struct {
		name     string
		at, over *receipt.Receipt
	}{
		{"records", records(100_000, receipt.Record{}), records(100_001, receipt.Record{})},
		{"blobs", blobs(10_000), blobs(10_001)},
		{"hashes of a proof", records(1, receipt.Record{Proof: make([]record.Hash, 128)}), records(1, receipt.Record{Proof: make([]record.Hash, 129)})},
		{"bytes of a record", records(1, receipt.Record{Leaf: make([]byte, record.MaxLeaf)}), records(1, receipt.Record{Leaf: make([]byte, record.MaxLeaf+1)})},
	} {
		if _, err := receipt.Read(bytes.NewReader(archive(t, tt.at))); err != nil {
			t.Errorf("%s, at the limit: %v", tt.name, err)
		}
		if _, err := receipt.Read(bytes.NewReader(archive(t, tt.over))); !errors.Is(err, receipt.ErrArchive) {
			t.Errorf("%s, one more: %v, want ErrArchive", tt.name, err)
		}
	}
}

// The sizes of the archive and of each member are checked before their bytes are read.
func TestSizesOfTheArchive(t *testing.T) {
	level.SkipIfQuick(t)
	member := func(size int64) []byte {
		var b bytes.Buffer
		must.OK(t, tar.NewWriter(&b).WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: "statnet-bundle", Size: size}))
		return b.Bytes()
	}
	for _, tt := range []struct {
		name string
		data []byte
		want string
	}{
		{"a member of 128 MiB that is cut short", member(128 << 20), "unexpected EOF"},
		{"a member of one byte more", member(128<<20 + 1), "over 134217728 bytes"},
		{"320 MiB of nothing", make([]byte, 320<<20), "missing"},
		{"one byte more", make([]byte, 320<<20+1), "limit 335544320"},
	} {
		if _, err := receipt.Read(bytes.NewReader(tt.data)); !errors.Is(err, receipt.ErrArchive) || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want ErrArchive that says %q", tt.name, err, tt.want)
		}
	}
	if err := (&receipt.Receipt{Cluster: make([]byte, 128<<20+1)}).Write(io.Discard); err == nil || !strings.Contains(err.Error(), "cluster.yaml has 134217729 bytes") {
		t.Errorf("a member that nobody could read was written: %v", err)
	}
	if err := (&receipt.Receipt{Cluster: make([]byte, 128<<20)}).Write(io.Discard); err != nil {
		t.Errorf("a member of 128 MiB: %v", err)
	}
}

// A disk that is full at any byte, or a file that cannot be read, is an error of
// its own and says nothing about the receipt.
func TestFilesThatFail(t *testing.T) {
	r := &receipt.Receipt{Cluster: []byte("x"), Records: []receipt.Record{{}}}
	size := len(archive(t, r))
	for room := 0; room < size; room += 256 {
		if err := r.Write(&smallDisk{room}); !errors.Is(err, errFull) {
			t.Errorf("room for %d of %d bytes: %v, want the disk's error", room, size, err)
		}
	}
	_, err := receipt.Verify(&failingFile{Content: bytes.NewReader(archive(t, r))}, note.Policy{})
	if _, failure := receipt.AsFailure(err); failure || !errors.Is(err, errFull) {
		t.Errorf("a file that cannot be read: %v, want the disk's error", err)
	}
}

var errFull = errors.New("disk full")

type smallDisk struct{ room int }

// Write implements io.Writer.
func (d *smallDisk) Write(p []byte) (int, error) {
	if len(p) > d.room {
		return 0, errFull
	}
	d.room -= len(p)
	return len(p), nil
}

// TestSignedMessage pins the message that a querier signs: the origin with its length, and a digest
// of all members with their names and lengths. Receipts of earlier versions must stay valid.
func TestSignedMessage(t *testing.T) {
	f := newFixture(t)
	var members []byte
	files := unpack(t, archive(t, f.receipt))
	for _, m := range files[:len(files)-1] { // the last one is the signature
		members = append(binary.BigEndian.AppendUint32(members, uint32(len(m.Name))), m.Name...)
		members = append(binary.BigEndian.AppendUint64(members, uint64(len(m.data))), m.data...)
	}
	digest := sha256.Sum256(members)
	msg := binary.BigEndian.AppendUint16([]byte("statnet/receipt/v1\x00"), uint16(len(f.policy.Origin)))
	msg = append(append(msg, f.policy.Origin...), digest[:]...)
	if !ed25519.Verify(fsmtest.Signer("querier/dr-a").Public(), msg, f.receipt.Signature[:]) {
		t.Error("the signature is not over this message")
	}
}

// brokenKey is a record key that fails, or makes signatures of another kind.
type brokenKey struct {
	fsmtest.KeySigner
	sig []byte
	err error
}

// Sign implements record.Signer.
func (k brokenKey) Sign([]byte) ([]byte, error) { return k.sig, k.err }

func TestSignFails(t *testing.T) {
	good := fsmtest.Signer("querier/dr-a")
	r := &receipt.Receipt{}
	if err := r.Sign("origin", brokenKey{good, make([]byte, 64), errFull}); !errors.Is(err, errFull) {
		t.Errorf("a key that fails: %v, want its error", err)
	}
	if err := r.Sign("origin", brokenKey{good, make([]byte, 65), nil}); err == nil {
		t.Error("a signature of 65 bytes was taken")
	}
	if r.Signature != [64]byte{} {
		t.Error("a signature that failed was kept")
	}
}

// A receipt is checked on a machine without a network: no package that could
// open a connection may be linked in.
func TestNoNetwork(t *testing.T) {
	level.SkipIfQuick(t)
	out, err := exec.Command("go", "list", "-deps", "statnet/chain/receipt").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for dep := range strings.FieldsSeq(string(out)) {
		for _, bad := range []string{"net/http", "crypto/tls", "google.golang.org/grpc", "github.com/hashicorp/raft", "statnet/wire", "statnet/roles"} {
			if dep == bad || strings.HasPrefix(dep, bad+"/") {
				t.Errorf("bundle imports %s", dep)
			}
		}
	}
}

// failingFile fails after a number of reads.
type failingFile struct {
	receipt.Content
	reads int
}

func (f *failingFile) ReadAt(p []byte, at int64) (int, error) {
	if f.reads--; f.reads == -1 {
		return 0, errFull
	}
	return f.Content.ReadAt(p, at)
}
