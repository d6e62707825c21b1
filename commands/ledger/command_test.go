package ledger

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	sumdb "golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"statnet/chain"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// fourRecords makes a ledger of GENESIS, CUT, ROSTER, CUT.
func fourRecords(l *fsmtest.Ledger) {
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{fsmtest.Member("querier/dr-b")}}))
	l.Cut(1000)
}

func TestLog(t *testing.T) {
	_, w := ward(t, fourRecords)
	for _, tt := range []struct {
		args    string
		indices []uint64
		refused string
	}{
		{"", []uint64{0, 2}, ""},
		{"--all", []uint64{0, 1, 2, 3}, ""},
		{"--from 1", []uint64{2}, ""},
		{"--all --from 1 --count 2", []uint64{1, 2}, ""},
		{"--count 1", []uint64{0}, ""},
		{"--from 3", []uint64{}, ""},
		{"--from 4", nil, "--from 4: the ledger has 4 records; try 3"},
		{"--count 0", nil, "--count 0: must be at least 1"},
	} {
		args := strings.Fields("log " + tt.args)
		if tt.refused != "" {
			if _, err := run(t, w, args...); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.refused) {
				t.Errorf("log %s: %v, want %q", tt.args, err, tt.refused)
			}
			continue
		}
		got := []uint64{}
		for _, l := range printed[[]Line](t, w, args...) {
			got = append(got, l.Index)
		}
		if !slices.Equal(got, tt.indices) {
			t.Errorf("log %s = %v, want %v", tt.args, got, tt.indices)
		}
	}
}

func TestShow(t *testing.T) {
	level.SkipIfQuick(t)
	v, w := ward(t, fourRecords)
	got := printed[Shown](t, w, "show", "3")
	if got.Index != 3 || got.Type != "CUT" || got.Leaf != hex.EncodeToString(v.l.Leaves[3]) {
		t.Errorf("show 3 = %+v, want the last CUT", got)
	}
	if out, err := run(t, w, "show", "2"); err != nil || !strings.Contains(out, "ROSTER") {
		t.Errorf("show 2 = %s, %v, want the ROSTER", out, err)
	}
	for index, want := range map[string]string{"4": "INDEX 4: the ledger has 4 records; try 3 for the last one", "x": "INDEX x: must be a whole number"} {
		if _, err := run(t, w, "show", index); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("show %s: %v, want %q", index, err, want)
		}
	}
}

// TestCheckpoint checks that the note is printed byte for byte.
func TestCheckpoint(t *testing.T) {
	v, w := ward(t, fourRecords)
	text := string(v.l.Note(4))
	if out, err := run(t, w, "checkpoint"); err != nil || out != text {
		t.Errorf("checkpoint = %q, %v, want %q", out, err, text)
	}
	got := printed[Signed](t, w, "checkpoint")
	root := v.l.Tree.Root()
	want := Signed{"statnet.checkpoint.v1", v.l.State.Origin(), 4, hex.EncodeToString(root[:]), []string{"v1"}, text}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("checkpoint = %+v, want %+v", got, want)
	}
}

// TestVerifyLive checks that the records that verifiers serve must match the checkpoints they sign.
func TestVerifyLive(t *testing.T) {
	v, w := ward(t, fourRecords)
	out, err := run(t, w, "verify")
	if err != nil || !strings.HasPrefix(out, "ok  4 records of "+v.l.State.Origin()+" hashed and applied\nok  checkpoint: size 4, co-signed by at least 1 of 1 verifiers\n"+
		"ok  checkpoints of 1 of 1 verifiers compared: one ledger\nNOT CHECKED: ") || !strings.HasSuffix(out, "\nOK\n") {
		t.Errorf("verify = %s, %v", out, err)
	}
	for _, tt := range []struct {
		name  string
		shows func(l *fsmtest.Ledger) []byte
		code  cli.Code
	}{
		{"another root", func(l *fsmtest.Ledger) []byte { return signedBy("verifier/v1", l.State.Origin(), 4, [32]byte{1}) }, cli.VerificationFailed},
		{"no checkpoint", func(*fsmtest.Ledger) []byte { return []byte("junk") }, cli.Unavailable},
	} {
		v, w := ward(t, fourRecords)
		v.shows(tt.shows(v.l))
		if out, err := run(t, w, "verify"); cli.CodeOf(err) != tt.code || out != "" {
			t.Errorf("%s: verify = %q, %v, want exit code %d", tt.name, out, err, tt.code)
		}
	}
}

// signedBy returns a checkpoint that claims to be signed by one verifier.
func signedBy(path, origin string, size uint64, root [32]byte) []byte {
	key := fsmtest.CosignKey(path)
	cp := note.Checkpoint{Origin: origin, Size: size, Root: root}
	c := note.NewCosigner(origin, "v1", key.Public().(ed25519.PublicKey))
	return note.Format(cp, []note.Line{note.Cosign(c, key, cp, 1795000000)})
}

// TestExportCommand checks that verify accepts an export, and that a failed export leaves no file.
func TestExportCommand(t *testing.T) {
	v, w := ward(t, fourRecords)
	file := filepath.Join(t.TempDir(), "ledger.tar")
	out, err := run(t, w, "export", file, "--with-blobs", "--output", "csv")
	root := v.l.Tree.Root()
	if want := fmt.Sprintf("what,value\nfile,%s\nrecords,4\nroot,%x\nblobs,\"0, 0 no longer stored by any verifier\"\nlacks,%q\n", file, root[:], exportLacks); err != nil || out != want {
		t.Errorf("export = %q, %v, want %q", out, err, want)
	}
	if out, err := run(t, w, "verify", file); err != nil || !strings.HasPrefix(out, "ok  4 records of ") || !strings.Contains(out, "the epoch proofs") {
		t.Errorf("verify = %q, %v", out, err)
	}
	if _, err := run(t, w, "verify", file, "--keys", t.TempDir()); cli.CodeOf(err) != cli.Usage {
		t.Errorf("verify --keys of an export: %v, want exit code 2", err)
	}
	data := testkit.Read(t, file)
	testkit.Write(t, file, data[:len(data)-512])
	if out, err := run(t, w, "verify", file); cli.CodeOf(err) != cli.VerificationFailed || out != "" {
		t.Errorf("verify of a damaged export = %q, %v, want exit code 5", out, err)
	}
	if _, err := run(t, w, "export", filepath.Join(t.TempDir(), "absent", "x")); cli.CodeOf(err) != cli.Usage {
		t.Errorf("export into an absent folder: %v, want exit code 2", err)
	}
	dir := t.TempDir()
	s := exportSource{signed: note.Signed{Checkpoint: note.Checkpoint{Size: 1}}, leaf: func(uint64) ([]byte, error) { return nil, chain.ErrNotFound }}
	if _, err := exportFile(t.Context(), exportFiles(filepath.Join(dir, "x"), false)[0], s); err == nil {
		t.Error("a ledger without its records is exported")
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := exportFile(gone, exportFiles(filepath.Join(dir, "x"), false)[0], exportSource{}); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted export: %v, want %v", err, context.Canceled)
	}
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("it leaves %v", files)
	}
}

// TestProofOfOneRecord verifies an inclusion proof as a third-party tool would.
func TestProofOfOneRecord(t *testing.T) {
	v, w := ward(t, fourRecords)
	file := filepath.Join(t.TempDir(), "proof")
	for _, index := range []string{"0", "3"} { // the second replaces all three files of the first
		if out, err := run(t, w, "export", file, "--tlog-proof", index); err != nil || out != "" {
			t.Fatalf("export = %q, %v", out, err)
		}
	}
	head, checkpoint, _ := strings.Cut(string(testkit.Read(t, file)), "\n\n")
	lines := strings.Split(head, "\n")
	var hashes []merkle.Hash
	for _, l := range lines[2:] {
		h, err := tlog.ParseHash(l)
		must.OK(t, err)
		hashes = append(hashes, h)
	}
	text, vkey, _ := strings.Cut(string(testkit.Read(t, file+".policy")), "log ")
	log, err := sumdb.NewVerifier(strings.TrimSpace(vkey))
	must.OK(t, err)
	n, err := sumdb.Open([]byte(checkpoint), sumdb.VerifierList(log))
	if err != nil || len(n.Sigs) != 1 || !strings.HasPrefix(n.Text, log.Name()+"\n") {
		t.Fatalf("checkpoint %+v, %v; want it signed under the name of its origin", n, err)
	}
	policy, err := note.ParsePolicy([]byte(text))
	must.OK(t, err)
	signed, err := policy.Verify([]byte(checkpoint[:strings.LastIndex(checkpoint, "— ")]))
	must.OK(t, err)
	leaf := testkit.Read(t, file+".record")
	if err := merkle.VerifyInclusion(3, signed.Size, signed.Root, merkle.LeafHash(leaf), hashes); err != nil || lines[1] != "index 3" || !bytes.Equal(leaf, v.l.Leaves[3]) {
		t.Errorf("proof of record %s: %v, want one of record 3", lines[1], err)
	}
	for index, want := range map[string]string{"4": "the ledger has 4 records; try 3 for the last one", "-2": "must be the index of a record"} {
		if _, err := run(t, w, "export", file, "--tlog-proof="+index); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("--tlog-proof %s: %v, want %q", index, err, want)
		}
	}
	if _, err := run(t, w, "export", filepath.Join(t.TempDir(), "absent", "x"), "--tlog-proof", "0"); cli.CodeOf(err) != cli.Usage {
		t.Errorf("a proof into an absent folder: %v, want exit code 2", err)
	}
}

// TestExportAfterAChangeOfVerifiers checks that the current verifiers are taken from the ledger,
// and that a replaced key no longer counts.
func TestExportAfterAChangeOfVerifiers(t *testing.T) {
	level.SkipIfQuick(t)
	v, w := ward(t, func(l *fsmtest.Ledger) {
		list := l.VerifierList()
		list[0].CosignKey = [32]byte(fsmtest.CosignKey("verifier/new").Public().(ed25519.PublicKey))
		f, q := uint64(0), uint64(1)
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterVerifiers, Verifiers: list, F: &f, Q: &q}))
		l.Cut(1000)
		l.Cut(1000)
	})
	v.shows(signedBy("verifier/new", v.l.State.Origin(), 5, v.l.Tree.Root()))
	file := filepath.Join(t.TempDir(), "ledger.tar")
	if out, err := run(t, w, "export", file); err != nil {
		t.Fatalf("export = %q, %v", out, err)
	}
	if out, err := run(t, w, "verify", file); err != nil || !strings.Contains(out, "checkpoint: size 5, co-signed by v1") {
		t.Errorf("verify = %q, %v", out, err)
	}
	file += ".proof"
	if out, err := run(t, w, "export", file, "--tlog-proof", "4"); err != nil {
		t.Fatalf("export --tlog-proof = %q, %v", out, err)
	}
	text := testkit.Read(t, file+".policy")
	now, err := note.ParsePolicy(text)
	must.OK(t, err)
	if _, err := now.Verify(v.Note(nil)); err != nil {
		t.Errorf("the policy beside the proof does not fit its checkpoint: %v", err)
	}

	first := wardtest.Open(t, w, "reader").Policy
	var b bytes.Buffer
	old := signedBy("verifier/v1", v.l.State.Origin(), 5, v.l.Tree.Root())
	_, err = writeExport(&b, exportSource{cluster: w.Cluster.Raw, policy: first, signed: note.Signed{Checkpoint: note.Checkpoint{Size: 5}, Note: old},
		leaf: func(i uint64) ([]byte, error) { return v.l.Leaves[i], nil }})
	must.OK(t, err)
	if _, err := verifyExport(&b, first); err == nil || !strings.Contains(err.Error(), "not enough cosignatures") {
		t.Errorf("signed with the key that was replaced: %v", err)
	}
}

// TestVerifyFile needs no node.yaml if --policy says whose signatures count.
func TestVerifyFile(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-cluster.tar.gz")
	at := func(name string) string { return filepath.Join(dir, name) }
	policy, receipt := at("record-3.proof.policy"), at("receipt.tar")
	nowhere := &provision.Written{Dir: t.TempDir()}
	for _, tt := range []struct {
		name string
		args []string
		code cli.Code
		want string
	}{
		{"an export", []string{at("ledger.export"), "--policy", policy}, cli.OK, ""},
		{"neither --policy nor a cluster", []string{receipt}, cli.Usage, "node.yaml"},
		{"an absent policy", []string{receipt, "--policy", at("absent")}, cli.Usage, "--policy: open "},
		{"a policy that is none", []string{receipt, "--policy", at("cluster.yaml")}, cli.Usage, "cluster.yaml: "},
		{"an absent receipt", []string{at("absent"), "--policy", policy}, cli.Usage, "no such file"},
		{"not a receipt", []string{at("cluster.yaml"), "--policy", policy}, cli.VerificationFailed, "VERIFICATION FAILED"},
		{"an export, with the flag of 0.11", []string{at("ledger.export"), "--policy", policy, "--reverify"}, cli.OK, ""},
		{"keys without a file", []string{"--keys", dir}, cli.Usage, "--keys: only for a FILE"},
		{"the first of repeated keys", []string{receipt, "--policy", policy, "--keys", dir, "--keys", ""}, cli.Usage, "manifest.json"},
		{"keys that are absent", []string{receipt, "--policy", policy, "--keys", dir}, cli.Usage, "manifest.json"},
	} {
		out, err := run(t, nowhere, append([]string{"verify"}, tt.args...)...)
		if cli.CodeOf(err) != tt.code || err != nil && (!strings.Contains(err.Error(), tt.want) || out != "") || err == nil && !strings.HasSuffix(out, "which confirms no result\n") {
			t.Errorf("%s: %q, %v, want exit code %d with %q", tt.name, out, err, tt.code, tt.want)
		}
	}
}

func TestNoFormatCallsAnUnconfirmedReceiptOK(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-cluster.tar.gz")
	const verdict = "the figures and the epochs, because the cluster had no proofs. Nothing can confirm them."
	for format, want := range map[string][]string{
		"table": {"ok  receipt: signed by", "\nNOT CONFIRMED: " + verdict + "\n"},
		"json":  {`"schema": "statnet.verify.v1"`, `"ok": false`, `"unconfirmed": "` + verdict},
		"yaml":  {"ok: false", "unconfirmed: "},
		"csv":   {`NOT CONFIRMED,"` + verdict},
	} {
		out, err := run(t, &provision.Written{Dir: t.TempDir()}, "verify", filepath.Join(dir, "receipt.tar"), "--policy", filepath.Join(dir, "record-3.proof.policy"), "--output", format)
		must.Equal(t, cli.CodeOf(err), cli.Partial)
		must.Contains(t, out, want...)
		must.Lacks(t, out, "OK\n")
	}
}

// twoRoots is evidence against v1, whose checkpoint of 4 records stands beside another one.
func twoRoots(origin, otherBy string) *record.Evidence {
	notes := [][]byte{signedBy("verifier/v1", origin, 4, [32]byte{1}), signedBy(otherBy, origin, 4, [32]byte{2})}
	slices.SortFunc(notes, bytes.Compare)
	return &record.Evidence{Kind: record.EvidenceTwoRoots, Accused: "verifier/v1", First: notes[0], Second: notes[1]}
}

// evidenceFile writes evidence about a ledger.
func evidenceFile(t *testing.T, origin string, e *record.Evidence) string {
	t.Helper()
	path, err := chain.WriteEvidence(t.TempDir(), origin, e)
	must.OK(t, err)
	return path
}

func TestEvidence(t *testing.T) {
	v, w := ward(t, fourRecords)
	origin := v.l.State.Origin()
	e := twoRoots(origin, "verifier/v1")
	for _, tt := range []struct {
		name string
		args []string
		code cli.Code
		want string // in the output, or the error
	}{
		{"with the keys of the beginning", []string{evidenceFile(t, origin, e)}, cli.OK, "NOT CHECKED: keys of later roster changes: see --live\nOK\nverifier/v1 signed two ledgers of one size\n"},
		{"with the ledger", []string{evidenceFile(t, origin, e), "--live"}, cli.OK, "\nOK\nverifier/v1 signed"},
		{"signed by somebody else", []string{evidenceFile(t, origin, twoRoots(origin, "verifier/v2"))}, cli.VerificationFailed, "against verifier/v1"},
		{"of another ledger", []string{evidenceFile(t, "other", e)}, cli.Usage, "is about ledger"},
		{"filed by a querier", []string{evidenceFile(t, origin, e), "--submit"}, cli.Usage, "only a verifier can submit evidence"},
		{"not evidence", []string{filepath.Join(w.Dir, "cluster.yaml")}, cli.Usage, "is not a statnet evidence file"},
	} {
		out, err := run(t, w, append([]string{"evidence"}, tt.args...)...)
		if cli.CodeOf(err) != tt.code || err == nil && !strings.Contains(out, tt.want) || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %q, %v, want exit code %d with %q", tt.name, out, err, tt.code, tt.want)
		}
		if strings.Contains(out, "--live") == slices.Contains(tt.args, "--live") && err == nil {
			t.Errorf("%s: %q, want it to name --live unless it was given", tt.name, out)
		}
	}
}

// TestFileEvidence distinguishes a refusal by the ledger from a ledger that does not respond.
func TestFileEvidence(t *testing.T) {
	v, w := ward(t, nil)
	n, e := wardtest.Open(t, w, "reader"), twoRoots(v.l.State.Origin(), "verifier/v1")
	if err := submitEvidence(t.Context(), n, e, new(Proven)); cli.CodeOf(err) != cli.Refused {
		t.Errorf("filed by a querier: %v, want exit code 6", err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if err := submitEvidence(gone, n, e, new(Proven)); cli.CodeOf(err) != cli.Unavailable {
		t.Errorf("without an answer: %v, want exit code 7", err)
	}
}

// TestCheckpointsOnTheWayAreCompared checks that a lagging verifier's fork is detected, and that a
// verifier without a checkpoint is not counted as agreeing.
func TestCheckpointsOnTheWayAreCompared(t *testing.T) {
	v, w := ward(t, fourRecords)
	two, err := merkle.Root(2, &v.l.Tree)
	must.OK(t, err)
	behind := VerifierCheckpoint{"verifier/v2", note.Signed{Size: 2, Root: two}}
	other := behind
	other.Note.Root[0] ^= 1
	if err := readLedger(t.Context(), wardtest.Open(t, w, "reader"), func(l *Ledger) error {
		shown := l.Checkpoints
		l.Checkpoints = append(shown, behind, VerifierCheckpoint{Verifier: "verifier/v3"})
		if c, err := l.verify(); err != nil || !strings.HasPrefix(c.Lines[2], "checkpoints of 2 ") || !slices.Equal(c.Warnings, []string{"verifier/v3 showed no co-signed checkpoint"}) {
			t.Errorf("verify = %+v, %v, want that 2 agree and v3 shows nothing", c, err)
		}
		l.Checkpoints = []VerifierCheckpoint{{Verifier: "verifier/v1"}}
		if _, err := l.verify(); cli.CodeOf(err) != cli.Unavailable {
			t.Errorf("verify without a checkpoint: %v, want exit code 7", err)
		}
		l.Checkpoints = append(shown, other)
		_, err := l.verify()
		return err
	}); cli.CodeOf(err) != cli.VerificationFailed {
		t.Errorf("another history: %v, want exit code 5", err)
	}
}

// TestAnInterruptionIsNoFault checks that an interruption is not blamed on the verifiers.
func TestAnInterruptionIsNoFault(t *testing.T) {
	_, w := ward(t, nil)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if err := readLedger(gone, wardtest.Open(t, w, "reader"), func(*Ledger) error { return nil }); cli.CodeOf(err) != cli.Interrupted {
		t.Errorf("read = %v, want exit code 130", err)
	}
}

func TestCommandsNeedANode(t *testing.T) {
	nowhere := &provision.Written{Dir: t.TempDir()}
	evidence := evidenceFile(t, "x", twoRoots("x", "verifier/v1"))
	for _, args := range []string{"log", "show 0", "checkpoint", "verify", "export x", "evidence " + evidence} {
		if out, err := run(t, nowhere, strings.Fields(args)...); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "node.yaml") || out != "" {
			t.Errorf("%s: %q, %v, want exit code 2", args, out, err)
		}
	}
}
