package contributor

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/crypto/zk/ceremony"
	"statnet/roles/node/proofkeys"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// fixture is server s1 of a test ledger, without the processes that it would start. Those are
// tested in commands/ceremony.
type fixture struct {
	*Contributor
	l    *fsmtest.Ledger
	runs []string
	fail error
}

func newFixture(t *testing.T, insecure bool) *fixture {
	t.Helper()
	f := &fixture{l: fsmtest.New(t, fsmtest.Options{Servers: 2, Threshold: 2, Verifiers: 1, Quorum: 1, CrashOnly: true})}
	dir := t.TempDir()
	signer := fsmtest.Signer("server/s1")
	f.Contributor = New(Config{
		Dir: dir, Origin: f.l.State.Origin(), Signer: signer, View: func(look func(*fsm.State)) { look(f.l.State) }, Insecure: insecure,
		Keys: proofkeys.New(proofkeys.Config{Dir: filepath.Join(dir, "proofs"), Prove: []zk.Circuit{zk.KeyShare}, Insecure: insecure}),
		Now:  func() time.Time { return time.UnixMilli(int64(f.l.NowMS)) }, Log: slog.New(slog.DiscardHandler),
		Run: func(_ context.Context, what, dir string) error {
			f.runs = append(f.runs, what)
			if what == "finish" {
				return errors.Join(os.MkdirAll(filepath.Join(dir, ceremony.KeysDir), 0o700),
					os.WriteFile(filepath.Join(dir, ceremony.KeysDir, "manifest.json"), []byte("{}"), 0o600))
			}
			return f.fail
		},
	})
	testkit.Run(t, func(ctx context.Context) error { f.runJobs(ctx); return nil })
	return f
}

// until repeats a request until the node has completed it.
func (f *fixture) until(ask func() (wire.Turn, error)) (wire.Turn, error) {
	for {
		turn, err := ask()
		if err != nil || turn.Transcript != nil || turn.Manifest != nil || turn.Approval != nil || turn.Missing != nil {
			return turn, err
		}
		f.mu.Lock()
		j := f.last
		f.mu.Unlock()
		<-j.done
	}
}

// begin is the transcript of a ceremony that has just begun.
func (f *fixture) begin(t *testing.T, contributors ...ceremony.Contributor) []byte {
	t.Helper()
	text, err := json.MarshalIndent(ceremony.Transcript{Head: ceremony.Head{Version: ceremony.Version, Network: f.l.Cluster.Name,
		Contributors: contributors, Circuits: []ceremony.Circuit{{Name: "answer"}}}}, "", " ")
	must.OK(t, err)
	return append(text, '\n')
}

// TestTurn checks that a node takes its own turn once, however often it is asked, and never takes
// another node's.
func TestTurn(t *testing.T) {
	f := newFixture(t, false)
	all := Contributors(f.l.Cluster)
	first := f.begin(t, all...)
	f.fail = errors.New("no memory")
	ask := func() (wire.Turn, error) { return f.Turn(t.Context(), first, nil) }
	if _, err := f.until(ask); err == nil || !strings.Contains(err.Error(), "no memory") {
		t.Errorf("a turn that fails: %v, want the reason", err)
	}
	f.fail = nil
	turn, err := f.until(ask)
	if err != nil || !bytes.Equal(turn.Transcript, first) {
		t.Fatalf("a turn: %q, %v", turn.Transcript, err)
	}
	again, err := f.until(ask)
	if err != nil || string(again.Transcript) != string(turn.Transcript) || len(f.runs) != 2 {
		t.Errorf("asked again: %v, %d runs; want the same turn, and no third run", err, len(f.runs))
	}
	slices.Reverse(all)
	if _, err := f.Turn(t.Context(), f.begin(t, all...), nil); err == nil || !strings.Contains(err.Error(), "turn of verifier/v1") {
		t.Errorf("the turn of another: %v", err)
	}
	if _, err := f.Turn(t.Context(), []byte("{}"), nil); err == nil {
		t.Error("a transcript that is none is taken")
	}
	if _, err := f.Turn(t.Context(), f.begin(t, all[:2]...), nil); err == nil || !strings.Contains(err.Error(), "of 2 contributors") {
		t.Errorf("a ceremony without a server: %v", err)
	}
}

// TestFilesComeByDigest checks that files are fetched by digest, and that a turn accepts only names
// that its transcript has reached.
func TestFilesComeByDigest(t *testing.T) {
	f := newFixture(t, false)
	first := f.begin(t, Contributors(f.l.Cluster)...)
	data := []byte("points")
	digest := sha256.Sum256(data)
	for _, name := range []string{"../x", "phase1/../../x.bin", "/etc/x", "transcript.json", "phase1/01-..-x.bin", "phase1/01-server-s1.bin", "phase1/00-beacon.bin"} {
		if _, err := f.Turn(t.Context(), first, []wire.CeremonyFile{{Name: name, Digest: digest}}); wire.Code(err) != wire.CodeMalformed {
			t.Errorf("%s: %v, want it refused", name, err)
		}
	}
	files := []wire.CeremonyFile{{Name: "phase1/01-server-s1.bin", Digest: digest}}
	anyName := func(wire.CeremonyFile) bool { return true }
	missing, err := f.placeFiles(f.dir, files, anyName)
	must.OK(t, err)
	must.Equal(t, missing, [][]byte{digest[:]})
	must.OK(t, f.PutBlob(t.Context(), digest[:], data))
	missing, err = f.placeFiles(f.dir, files, anyName)
	must.OK(t, err)
	must.Equal(t, len(missing), 0)
	if got, err := f.GetBlob(t.Context(), digest[:]); err != nil || string(got) != string(data) {
		t.Errorf("given back: %q, %v", got, err)
	}
	if _, err := f.GetBlob(t.Context(), make([]byte, 32)); wire.Code(err) != wire.CodeNotFound {
		t.Errorf("a file that is not here: %v", err)
	}
}

// TestReplayKeepsTheKeys checks that a replay keeps the keys and removes only the files that they
// were made from, since the node keeps other files beside them.
func TestReplayKeepsTheKeys(t *testing.T) {
	f := newFixture(t, false)
	other := filepath.Join(f.Dir, "server.db")
	data := []byte("points")
	digest := sha256.Sum256(data)
	must.OK(t, errors.Join(os.WriteFile(other, []byte("secret"), 0o600), f.PutBlob(t.Context(), digest[:], data)))
	transcript := [32]byte{7}
	turn, err := f.replay(t.Context(), transcript)
	if want := sha256.Sum256([]byte("{}")); err != nil || string(turn.Manifest) != string(want[:]) {
		t.Fatalf("replay = %x, %v, want %x", turn.Manifest, err, want)
	}
	if got := f.computedManifest(transcript); string(got) != string(turn.Manifest) {
		t.Errorf("the node has forgotten that it computed them: %x", got)
	}
	if left, err := os.ReadFile(other); err != nil || string(left) != "secret" {
		t.Fatalf("another file of the node: %q, %v", left, err)
	}
	entries, err := os.ReadDir(f.Dir)
	if err != nil || len(entries) != 2 {
		t.Errorf("left in the data directory: %v, %v; want server.db and proofs", entries, err)
	}
}

// asks is the body of a record that starts keys now.
func (f *fixture) asks(t *testing.T, manifest record.Hash, change func(*record.RosterBody)) []byte {
	t.Helper()
	b := record.RosterBody{Seq: 1, Kind: record.RosterProofs, Manifest: manifest[:], System: zk.System, From: f.l.NowMS / 1000 / record.WindowGrain * record.WindowGrain}
	if change != nil {
		change(&b)
	}
	enc, err := record.EncodeStrict(b)
	must.OK(t, err)
	return enc
}

// TestWhatIsNotApproved covers the proposals that a node refuses, above all keys that it has not
// computed itself.
func TestWhatIsNotApproved(t *testing.T) {
	f := newFixture(t, false)
	for name, tt := range map[string]struct {
		change func(*record.RosterBody)
		says   string
	}{
		"keys of others":           {nil, "has not computed keys"},
		"another kind of record":   {func(b *record.RosterBody) { b.Kind, b.Manifest, b.System, b.From = record.RosterMembers, nil, "", 0 }, "does not activate proof keys"},
		"from next year on":        {func(b *record.RosterBody) { b.From += 365 * 86400 }, "would begin at"},
		"with a change of members": {func(b *record.RosterBody) { b.Removed = []string{"gateway/gw-1"} }, "nothing else"},
	} {
		if _, err := f.Approve(t.Context(), f.asks(t, record.Hash{1}, tt.change), nil); err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: %v, want %q", name, err, tt.says)
		}
	}
}

// bring gives the node a manifest and its keys, all of which it must miss before.
func (f *fixture) bring(t *testing.T, keys string, manifest []byte) (files []wire.CeremonyFile) {
	t.Helper()
	named, err := zk.Files(manifest, zk.Circuits())
	must.OK(t, err)
	digest := sha256.Sum256(manifest)
	for _, n := range append(named, zk.ManifestFile(digest)) {
		files = append(files, wire.CeremonyFile{Name: n.Name, Digest: n.SHA256})
	}
	if turn, err := f.Approve(t.Context(), f.asks(t, digest, nil), files); err != nil || len(turn.Missing) != len(files) {
		t.Fatalf("nothing has come: %d files missing, %v; want all %d", len(turn.Missing), err, len(files))
	}
	err = f.PutBlob(t.Context(), digest[:], manifest)
	for _, n := range named {
		err = errors.Join(err, f.PutBlob(t.Context(), n.SHA256[:], testkit.Read(t, keys, n.Name)))
	}
	must.OK(t, err)
	return files
}

// TestOthersKeysAreNotApproved checks that a node that accepts test keys does not vouch for keys
// that claim to come from a ceremony.
func TestOthersKeysAreNotApproved(t *testing.T) {
	cache, _ := fsmtest.InsecureKeys(t)
	text := bytes.Replace(testkit.Read(t, cache, "manifest.json"), []byte(`"insecure-setup"`), []byte(`"ceremony"`), 1)
	f := newFixture(t, true)
	body, files := f.asks(t, sha256.Sum256(text), nil), f.bring(t, cache, text)
	if turn, err := f.until(func() (wire.Turn, error) { return f.Approve(t.Context(), body, files) }); err == nil || !strings.Contains(err.Error(), "has not computed them") {
		t.Errorf("an approval of %d bytes, %v; want a refusal", len(turn.Approval), err)
	}
}

// TestTestKeysAreApproved where they are accepted. They come with the request.
func TestTestKeysAreApproved(t *testing.T) {
	cache, manifest := fsmtest.InsecureKeys(t)
	text := testkit.Read(t, cache, "manifest.json")
	f := newFixture(t, true)
	body, files := f.asks(t, manifest, nil), f.bring(t, cache, text)
	turn, err := f.until(func() (wire.Turn, error) { return f.Approve(t.Context(), body, files) })
	must.OK(t, err)
	var a record.Approval
	var b record.RosterBody
	must.OK(t, errors.Join(record.DecodeStrict(turn.Approval, &a), record.DecodeStrict(body, &b)))
	if err := a.Verify(f.Origin, record.TypeRoster, b, f.Signer.(fsmtest.KeySigner).Public()); err != nil {
		t.Error(err)
	}
	if data, err := f.Keys.File(manifest); err != nil || string(data) != string(text) {
		t.Errorf("others get %d bytes, %v; want the manifest", len(data), err)
	}
	other := f.asks(t, manifest, func(b *record.RosterBody) { b.System = "" })
	if _, err := f.until(func() (wire.Turn, error) { return f.Approve(t.Context(), other, files) }); err == nil || !strings.Contains(err.Error(), "the record says") {
		t.Errorf("the same keys under another proof system's name: %v", err)
	}
	if _, err := f.Keys.File(record.Hash{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file that nobody has: %v", err)
	}
}
