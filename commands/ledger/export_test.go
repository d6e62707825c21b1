package ledger

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// exported is an export of a small ledger with a query, and its policy. Of the
// blobs that its records name, verifiers still have the given ones.
func exported(t testing.TB, blobs ...string) ([]byte, note.Policy) {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	has := map[record.Hash]string{}
	for _, b := range blobs {
		q := l.QueryRecord()
		q.QuerierKey = sha256.Sum256([]byte(b))
		has[q.QuerierKey] = b
		l.Ask(q)
	}
	l.Run(l.QueryRecord())
	p, size := fsm.PolicyAt(l.State.Origin(), l.State.Rosters(), 0), l.State.Size()
	signed, err := p.Verify(l.Note(size, l.Verifiers...))
	must.OK(t, err)
	var b bytes.Buffer
	out, err := writeExport(&b, exportSource{cluster: l.Cluster.Raw, policy: p, signed: signed,
		leaf: func(i uint64) ([]byte, error) { return l.Leaves[i], nil },
		blob: func(d []byte) ([]byte, error) {
			if data, ok := has[record.Hash(d)]; ok {
				return []byte(data), nil
			}
			return nil, errors.New("gone")
		}})
	if err != nil || out.Size != size || out.Missing == 0 || out.Blobs != len(blobs) {
		t.Fatalf("writeExport = %+v, %v", out, err)
	}
	return b.Bytes(), p
}

func TestExport(t *testing.T) {
	data, policy := exported(t)
	c, err := verifyExport(bytes.NewReader(data), policy)
	if err != nil || len(c.Lines) != 2 {
		t.Errorf("verifyExport = %+v, %v, want 2 lines", c, err)
	}
	whole, p := exported(t, "a key")
	if c, err := verifyExport(bytes.NewReader(whole), p); err != nil || len(c.Lines) != 3 || c.Lines[2] != "digests of ciphertexts, shares and proofs: 1 checked" {
		t.Errorf("verifyExport with blobs = %+v, %v, want a line about 1", c, err)
	}
	other := policy
	other.Quorum = 4
	other.Cosigners = other.Cosigners[:3]
	if _, err := verifyExport(bytes.NewReader(data), other); err == nil {
		t.Error("another policy accepts it")
	}
}

// The records of an export are checked before its cosignatures, so anybody can claim a newer protocol.
func TestAnUnsignedExportWithANewerProtocolFails(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	leaves := append(slices.Clone(l.Leaves), l.Seal("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version + 1})))
	policy := fsm.PolicyAt(l.State.Origin(), l.State.Rosters(), 0)
	var b bytes.Buffer
	_, err := writeExport(&b, exportSource{cluster: l.Cluster.Raw, policy: policy, signed: note.Signed{Checkpoint: note.Checkpoint{Size: uint64(len(leaves))}},
		leaf: func(i uint64) ([]byte, error) { return leaves[i], nil }})
	must.OK(t, err)
	path := filepath.Join(t.TempDir(), "ledger.tar")
	must.OK(t, os.WriteFile(path, b.Bytes(), 0o600))
	_, err = checkExport(path, policy)
	must.Is(t, err, fsm.ErrNewer)
	must.Contains(t, err.Error(), "VERIFICATION FAILED")
}

// TestExportHoldsAThousandRecordsAMember checks the archive's member size, which lets export hold
// one member in memory at a time.
func TestExportHoldsAThousandRecordsAMember(t *testing.T) {
	for size, want := range map[uint64]int{1000: 1, 1001: 2} {
		var b bytes.Buffer
		s := exportSource{signed: note.Signed{Checkpoint: note.Checkpoint{Size: size}}, leaf: func(uint64) ([]byte, error) { return []byte("leaf"), nil }}
		_, err := writeExport(&b, s)
		must.OK(t, err)
		got := 0
		tr := tar.NewReader(&b)
		for h, err := tr.Next(); err == nil; h, err = tr.Next() {
			if strings.HasPrefix(h.Name, exportLeaves) {
				got++
			}
		}
		if got != want {
			t.Errorf("%d records are in %d members, want %d", size, got, want)
		}
	}
}

// full is a writer that fails after this many bytes.
type full int

func (f *full) Write(p []byte) (int, error) {
	if *f -= full(len(p)); *f < 0 {
		return 0, syscall.ENOSPC
	}
	return len(p), nil
}

// TestExportToAFullDisk checks that the export fails wherever the space runs out.
func TestExportToAFullDisk(t *testing.T) {
	s := exportSource{cluster: make([]byte, 600), signed: note.Signed{Checkpoint: note.Checkpoint{Size: 1}}, leaf: func(uint64) ([]byte, error) { return make([]byte, 600), nil }}
	var whole bytes.Buffer
	_, err := writeExport(&whole, s)
	must.OK(t, err)
	for room := 0; room < whole.Len(); room += 128 {
		disk := full(room)
		if _, err := writeExport(&disk, s); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("room for %d of %d bytes: %v, want %v", room, whole.Len(), err, syscall.ENOSPC)
		}
	}
}

// TestExportMutations alters the file as an attacker or a failing disk might.
func TestExportMutations(t *testing.T) {
	data, policy := exported(t)
	check := func(name string, bad []byte) {
		t.Helper()
		if _, err := verifyExport(bytes.NewReader(bad), policy); err == nil || strings.Contains(err.Error(), "nil") {
			t.Errorf("%s: %v, want the cause", name, err)
		}
	}
	flipEvery, cutEvery := 97, 512
	if level.Quick() {
		flipEvery, cutEvery = 11*flipEvery, 5*cutEvery
	}
	for at := 0; at < len(data); at += flipEvery {
		bad := bytes.Clone(data)
		bad[at] ^= 1
		check("flip", bad)
	}
	for at := 0; at < len(data); at += cutEvery {
		check("truncated", data[:at])
	}
	check("trailing", append(bytes.Clone(data), 1))
	check("trailing zeros", append(bytes.Clone(data), make([]byte, 512)...))

	type member struct {
		name string
		data []byte
	}
	var ms []member
	tr := tar.NewReader(bytes.NewReader(data))
	for h, err := tr.Next(); err == nil; h, err = tr.Next() {
		b, err := io.ReadAll(tr)
		must.OK(t, err)
		ms = append(ms, member{h.Name, b})
	}
	build := func(ms []member) []byte {
		var b bytes.Buffer
		tw := tar.NewWriter(&b)
		for _, m := range ms {
			must.OK(t, writeMember(tw, m.name, m.data))
		}
		must.OK(t, tw.Close())
		return b.Bytes()
	}
	if !bytes.Equal(build(ms), data) {
		t.Fatal("the test does not write what writeExport writes")
	}
	for i := range ms {
		if strings.HasPrefix(ms[i].name, exportLeaves) {
			for name, more := range map[string][]byte{"an empty record more": {0x40}, "its records again": ms[i].data} { // CBOR
				longer := slices.Clone(ms)
				longer[i].data = slices.Concat(ms[i].data, more)
				check(name, build(longer))
			}
		}
		check("without "+ms[i].name, build(slices.Concat(ms[:i], ms[i+1:])))
		check("twice "+ms[i].name, build(slices.Concat(ms[:i+1], ms[i:])))
		if i > 0 {
			swapped := slices.Clone(ms)
			swapped[i-1], swapped[i] = swapped[i], swapped[i-1]
			check("swapped "+ms[i].name, build(swapped))
		}
	}
	stranger := []byte("nobody names me")
	d := sha256.Sum256(stranger)
	check("a blob that no record names", build(append(slices.Clone(ms), member{exportBlobs + hex.EncodeToString(d[:]), stranger})))
}

// FuzzExport checks the parser, which reads files from untrusted storage.
func FuzzExport(f *testing.F) {
	data, policy := exported(f)
	f.Add(data)
	f.Add(data[:2048])
	f.Fuzz(func(t *testing.T, in []byte) {
		if _, err := verifyExport(bytes.NewReader(in), policy); err == nil && !bytes.Equal(in, data) {
			t.Error("another file than the one that was written is accepted")
		}
	})
}
