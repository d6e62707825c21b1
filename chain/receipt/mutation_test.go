package receipt_test

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/test/level"
	"statnet/test/must"
)

// file is a member of an archive as tar sees it.
type file struct {
	tar.Header
	data []byte
}

func unpack(t testing.TB, archive []byte) (out []file) {
	t.Helper()
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := r.Next()
		if err == io.EOF {
			return out
		}
		must.OK(t, err)
		b, err := io.ReadAll(r)
		must.OK(t, err)
		out = append(out, file{*h, b})
	}
}

func pack(t testing.TB, files []file) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		f.Size = int64(len(f.data))
		if f.Typeflag != tar.TypeReg {
			f.Size, f.data = 0, nil
		}
		must.OK(t, w.WriteHeader(&f.Header))
		_, err := w.Write(f.data)
		must.OK(t, err)
	}
	must.OK(t, w.Close())
	return b.Bytes()
}

// full is the fixture with everything that a receipt can hold.
func full(t testing.TB) *fixture {
	f := newFixture(t)
	blob := []byte("a ciphertext")
	f.receipt.Blobs = oneMore(f.receipt.Blobs, blob)
	sign(t, f.receipt, f.policy)
	return f
}

func oneMore(blobs []receipt.Blob, data []byte) []receipt.Blob {
	out := append(slices.Clone(blobs), receipt.Blob{Digest: sha256.Sum256(data), Data: data})
	slices.SortFunc(out, func(a, b receipt.Blob) int { return bytes.Compare(a.Digest[:], b.Digest[:]) })
	return out
}

// TestMutationsOfTheArchive tries the variations that the tar format allows.
func TestMutationsOfTheArchive(t *testing.T) {
	f := full(t)
	good := archive(t, f.receipt)
	if _, err := receipt.Verify(bytes.NewReader(good), f.policy); err != nil {
		t.Fatalf("the receipt that is altered below: %v", err)
	}
	files := unpack(t, good)
	at := func(name string) int {
		i := slices.IndexFunc(files, func(f file) bool { return strings.HasPrefix(f.Name, name) })
		if i < 0 {
			t.Fatalf("no member %s", name)
		}
		return i
	}
	edit := func(name string, do func(*file)) func([]file) []file {
		return func(fs []file) []file { do(&fs[at(name)]); return fs }
	}
	type mutation struct {
		name string
		edit func([]file) []file
		want string // in the reason
	}
	tests := []mutation{
		{"version 2", edit("statnet-bundle", func(f *file) { f.data = []byte("2\n") }), "statnet-bundle"},
		{"signature of 63 bytes", edit("querier.sig", func(f *file) { f.data = f.data[:63] }), "querier.sig"},
		{"a byte behind the records", edit("records.cbor", func(f *file) { f.data = append(f.data, 0) }), "records.cbor"},
		{"records cut short", edit("records.cbor", func(f *file) { f.data = f.data[:len(f.data)-1] }), "records.cbor"},
		{"a long integer among the records", edit("records.cbor", func(f *file) {
			f.data = slices.Concat([]byte{0x83, 0x18, 0x00}, f.data[2:]) // GENESIS's index 0 in two bytes
		}), "records.cbor: malformed record: item 0"},
		{"altered blob", edit("blobs/", func(f *file) { f.data = append(f.data, 'x') }), "blobs/"},
		{"renamed blob", edit("blobs/", func(f *file) { f.Name = "blobs/" + strings.Repeat("0", 64) }), "blobs/0000"},
		{"renamed member", edit("result.json", func(f *file) { f.Name = "results.json" }), `"results.json"`},
		{"member in a folder", edit("policy.txt", func(f *file) { f.Name = "../policy.txt" }), `"../policy.txt"`},
		{"another mode", edit("policy.txt", func(f *file) { f.Mode = 0o755 }), "member policy.txt"},
		{"a time", edit("checkpoint.note", func(f *file) { f.ModTime = f.ModTime.AddDate(40, 0, 0) }), "member checkpoint.note"},
		{"an owner", edit("cluster.yaml", func(f *file) { f.Uname = "eve" }), "member cluster.yaml"},
		{"a link", edit("policy.txt", func(f *file) { f.Typeflag, f.Linkname = tar.TypeSymlink, "/etc/passwd" }), `"policy.txt"`},
	}
	for i, m := range files {
		name := m.Name
		if !strings.HasPrefix(name, "blobs/") {
			tests = append(tests, mutation{name + " missing", func(fs []file) []file { return slices.Delete(fs, i, i+1) }, name})
		}
		tests = append(tests, mutation{name + " twice", func(fs []file) []file { return slices.Insert(fs, i, fs[i]) }, name})
		if i > 0 {
			before := files[i-1].Name
			tests = append(tests, mutation{name + " before " + before, func(fs []file) []file { fs[i-1], fs[i] = fs[i], fs[i-1]; return fs }, before})
		}
	}
	for _, tt := range tests {
		named(t, f, tt.name, pack(t, tt.edit(slices.Clone(files))), "archive: ", tt.want)
	}
	// Cut at every block: the reason names the member that is missing or broken.
	for cut := 0; cut < len(good); cut += 512 {
		named(t, f, fmt.Sprintf("cut at byte %d of %d", cut, len(good)), good[:cut], "archive: ", "")
	}
	named(t, f, "bytes behind the archive", append(slices.Clone(good), make([]byte, 512)...), "archive: ", "the end")
	named(t, f, "something behind the archive", append(slices.Clone(good), "hello"...), "archive: ", "the end")
}

// named requires that an archive is refused with a reason that begins with a check's name and
// contains the item's.
func named(t *testing.T, f *fixture, what string, archive []byte, check, item string) {
	t.Helper()
	_, err := receipt.Verify(bytes.NewReader(archive), f.policy)
	if err == nil || !strings.HasPrefix(err.Error(), check) || !strings.Contains(err.Error(), item) {
		t.Errorf("%s: %v\nwant a reason %q that names %q", what, err, check, item)
	}
}

// envelope is a leaf as CBOR sees it.
type envelope struct {
	_       struct{} `cbor:",toarray"`
	Version uint64
	Type    uint64
	Payload []byte
	Signer  string
	Kid     []byte
	Sig     []byte
}

type leafField struct {
	name string
	edit func(*envelope)
}

// leafFields lists the mutations of a leaf.
var leafFields = []leafField{
	{"version", func(e *envelope) { e.Version++ }},
	{"type", func(e *envelope) { e.Type++ }},
	{"payload", func(e *envelope) { e.Payload[len(e.Payload)-1] ^= 1 }},
	{"signer", func(e *envelope) { e.Signer += "9" }},
	{"key id", func(e *envelope) { e.Kid[0] ^= 1 }},
	{"signature", func(e *envelope) { e.Sig[0] ^= 1 }},
}

func altered(t testing.TB, leaf []byte, edit func(*envelope)) []byte {
	t.Helper()
	var e envelope
	must.OK(t, record.DecodeStrict(leaf, &e))
	edit(&e)
	out, err := record.EncodeStrict(e)
	must.OK(t, err)
	return out
}

// TestMutationsOfTheReceipt alters every field, every signature and every proof. An altered receipt is refused whether or not the querier signs it again;
// the reason names the check and the item.
func TestMutationsOfTheReceipt(t *testing.T) {
	f := full(t)
	type mutation struct {
		name string
		edit func(*receipt.Receipt)
		want []string
	}
	replace := func(b *[]byte, old, with string) { *b = bytes.Replace(*b, []byte(old), []byte(with), 1) }
	// The lines of the checkpoint: "— name base64(key id, time, signature)".
	lines := strings.SplitAfter(strings.TrimSuffix(string(f.receipt.Note), "\n"), "\n")
	sigAt := func(i int, edit func(raw []byte)) func(*receipt.Receipt) {
		return func(r *receipt.Receipt) {
			words := strings.Fields(lines[4+i])
			raw, err := base64.StdEncoding.DecodeString(words[2])
			must.OK(t, err)
			edit(raw)
			replace(&r.Note, words[2], base64.StdEncoding.EncodeToString(raw))
		}
	}
	root := strings.TrimSpace(lines[2])
	tests := []mutation{
		{"policy: quorum", func(r *receipt.Receipt) { replace(&r.Policy, "group vns 3", "group vns 2") }, []string{"policy: policy.txt"}},
		{"policy: origin", func(r *receipt.Receipt) { replace(&r.Policy, "ward.example", "hard.example") }, []string{"policy: policy.txt"}},
		{"policy: a key", func(r *receipt.Receipt) { replace(&r.Policy, "witness v1 ", "witness v1 x") }, []string{"policy: policy.txt"}},
		{"cluster.yaml", func(r *receipt.Receipt) { replace(&r.Cluster, "min_cohort: 3", "min_cohort: 4") }, []string{"cluster.yaml: digest"}},
		{"checkpoint: origin", func(r *receipt.Receipt) { replace(&r.Note, "ward.example", "hard.example") }, []string{"checkpoint: signatures", "hard.example"}},
		{"checkpoint: size", func(r *receipt.Receipt) {
			replace(&r.Note, fmt.Sprintf("\n%d\n", f.size), fmt.Sprintf("\n%d\n", f.size+1))
		}, []string{"checkpoint: signatures", fmt.Sprintf("size %d", f.size+1)}},
		{"checkpoint: root", func(r *receipt.Receipt) { replace(&r.Note, root, base64.StdEncoding.EncodeToString(make([]byte, 32))) }, []string{"checkpoint: signatures", "line of v1"}},
		{"checkpoint: extension line", func(r *receipt.Receipt) { replace(&r.Note, "\n\n", "\nx\n\n") }, []string{"checkpoint: signatures"}},
		{"checkpoint: key id of a line", sigAt(1, func(b []byte) { b[0] ^= 1 }), []string{"checkpoint: signatures", "2 of 3"}},
		{"checkpoint: a line dropped", func(r *receipt.Receipt) { replace(&r.Note, lines[5], "") }, []string{"checkpoint: signatures", "2 of 3"}},
		{"checkpoint: a line twice", func(r *receipt.Receipt) { replace(&r.Note, lines[5], lines[5]+lines[5]) }, []string{"checkpoint: checkpoint.note"}},
		{"checkpoint: lines in another order", func(r *receipt.Receipt) { replace(&r.Note, lines[4]+lines[5], lines[5]+lines[4]) }, []string{"checkpoint: checkpoint.note"}},
		{"no records", func(r *receipt.Receipt) { r.Records = nil }, []string{"leaf 0"}},
		{"result", func(r *receipt.Receipt) { r.Result = []byte("{\"value\":812.6}\n") }, []string{"signature: querier.sig"}},
		{"result longer", func(r *receipt.Receipt) { r.Result = append(r.Result, '\n') }, []string{"signature: querier.sig"}},
		{"a blob more", func(r *receipt.Receipt) { r.Blobs = oneMore(r.Blobs, []byte("x")) }, []string{"signature: querier.sig"}},
	}
	for i, v := range []string{"v1", "v2", "v3"} {
		tests = append(tests,
			mutation{"checkpoint: signature of " + v, sigAt(i, func(b []byte) { b[len(b)-1] ^= 1 }), []string{"checkpoint: signatures", "line of " + v}},
			mutation{"checkpoint: time of " + v, sigAt(i, func(b []byte) { b[11] ^= 1 }), []string{"checkpoint: signatures", "line of " + v}})
	}
	without := slices.DeleteFunc(slices.Clone(f.receipt.Blobs), func(b receipt.Blob) bool { return bytes.Equal(b.Data, f.list) })
	tests = append(tests,
		mutation{"no list of answers", func(r *receipt.Receipt) { r.Blobs = without }, []string{"list of answers: TALLY (leaf", "not in the receipt"}},
		mutation{"another list of answers", func(r *receipt.Receipt) { r.Blobs = oneMore(without, f.list[1:]) }, []string{"list of answers: TALLY (leaf", "not in the receipt"}})
	for _, i := range []int{0, 31, 32, 63} {
		tests = append(tests, mutation{fmt.Sprintf("querier's signature, byte %d", i), func(r *receipt.Receipt) { r.Signature[i] ^= 1 }, []string{"signature: querier.sig"}})
	}
	for i, rec := range f.receipt.Records {
		if level.Quick() && i < len(f.receipt.Records)-1 {
			continue
		}
		e, err := record.Decode(rec.Leaf)
		must.OK(t, err)
		leaf := fmt.Sprintf("(leaf %d)", rec.Index)
		item := fmt.Sprintf("%s by %s %s", e.Type, e.Signer, leaf)
		what := fmt.Sprintf("record %d, %s: ", i, item)
		tests = append(tests,
			mutation{what + "a proof node", func(r *receipt.Receipt) { r.Records[i].Proof[i%len(rec.Proof)][31] ^= 1 }, []string{item}},
			mutation{what + "a proof node more", func(r *receipt.Receipt) { r.Records[i].Proof = append(r.Records[i].Proof, record.Hash{}) }, []string{item}},
			mutation{what + "a proof node less", func(r *receipt.Receipt) { r.Records[i].Proof = r.Records[i].Proof[1:] }, []string{item}},
			mutation{what + "index", func(r *receipt.Receipt) { r.Records[i].Index += 1000 }, []string{"leaf "}})
		for _, field := range leafFields {
			tests = append(tests, mutation{what + field.name, func(r *receipt.Receipt) { r.Records[i].Leaf = altered(t, r.Records[i].Leaf, field.edit) }, []string{fmt.Sprintf("leaf %d", rec.Index)}})
		}
		if i > 0 {
			tests = append(tests, mutation{what + "before the one before it", func(r *receipt.Receipt) { r.Records[i-1], r.Records[i] = r.Records[i], r.Records[i-1] }, []string{"leaf "}})
		}
	}
	for _, tt := range tests {
		r := deep(f.receipt)
		tt.edit(r)
		refusedReceipt(t, f, tt.name, r, tt.want)
	}
	t.Logf("%d mutations", len(tests))
}

func refusedReceipt(t *testing.T, f *fixture, name string, r *receipt.Receipt, want []string) {
	t.Helper()
	_, err := f.verify(r)
	if checkOf(err) == "" {
		t.Errorf("%s: %v, want a named failure", name, err)
		return
	}
	for _, w := range want {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%s: %v\nwant a reason that names %q", name, err, w)
		}
	}
}

// deep copies the parts of a receipt that the mutations modify.
func deep(r *receipt.Receipt) *receipt.Receipt {
	c := *r
	c.Records = slices.Clone(r.Records)
	for i := range c.Records {
		c.Records[i].Proof = slices.Clone(c.Records[i].Proof)
		c.Records[i].Leaf = slices.Clone(c.Records[i].Leaf)
	}
	return &c
}
