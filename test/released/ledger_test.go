package released

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/answers"
	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/roles/server"
	"statnet/stat"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestCommitments checks that gw-1 can open the commitments that verifiers store. It uses ledgers
// that began with protocol versions 4 to 8, and one that went through versions 1 to 4 and holds
// SAMPLEs itself.
func TestCommitments(t *testing.T) {
	if testing.Short() {
		t.Skip("it compares every commitment of six clusters")
	}
	root := unpack(t, "released-c94b860")
	for dir, protocol := range map[string]uint64{
		root: 4, filepath.Join(root, "updated"): 4,
		unpack(t, "released-fa279e18"): 5,
		unpack(t, "released-c37d8ccb"): 6,
		unpack(t, provenWard):          7,
		unpack(t, provenStudy):         8,
	} {
		v, s := openVerifier(t, dir), openStore(t, dir)
		sameRoot(t, v, readAnswer(t, filepath.Join(dir, "answer.json")))
		index := openIndex(t, dir)
		v.View(func(ledger *fsm.State) {
			if at, ok := index.At(); !ok || at != ledger.LastBatch() || ledger.ProtocolVersion() != protocol {
				t.Errorf("commitments through leaf %d, %t, want %d; rules %d", at, ok, ledger.LastBatch(), ledger.ProtocolVersion())
			}
			for _, id := range ledger.Cluster().Gateways[0].Patients {
				agree(t, s, ledger, index, id)
			}
		})
	}
}

// agree compares every accepted commitment of a patient.
func agree(t *testing.T, s *store.Store, ledger *fsm.State, index fsm.Commitments, id string) {
	n := 0
	for epoch := int64(1 << 24); ; n++ {
		c, leaf, ok, err := s.NewestAccepted(id, epoch, 1<<62)
		must.OK(t, err)
		if !ok {
			break
		}
		link := index.Newest(record.PseudonymOf(ledger.Cluster().Name, id), uint64(epoch), ledger.Size())
		if link.Epoch != uint64(c.Epoch) || link.Leaf != leaf || string(link.Commitment[:]) != string(c.Value) {
			t.Fatalf("%s: epoch %d, leaf %d, commitment %x; want %d, %d, %x", id, link.Epoch, link.Leaf, link.Commitment, c.Epoch, leaf, c.Value)
		}
		epoch = c.Epoch
	}
	if n < 2 {
		t.Errorf("%s has %d commitments", id, n)
	}
}

func sameRoot(t *testing.T, v *consensus.Node, want answer) {
	c := want.Verification.Checkpoint
	root, err := v.Root(c.Size)
	if err != nil || fmt.Sprintf("%x", root) != c.Root {
		t.Errorf("root of the first %d records = %x, %v, want %s", c.Size, root, err, c.Root)
	}
}

// readAgain reads the result as `statnet report` does, from the verifier's ledger, the querier's
// stored key and the server's share. It checks that the querier's stored copy loads completely, too.
// It returns the patients that the query names.
func readAgain(t *testing.T, dir string, v *consensus.Node, want answer) (patients []string) {
	folder := match(t, dir, "*/data/queries/"+want.ID)[0]
	q := openQuerierOf(t, dir, filepath.Base(filepath.Join(folder, "../../..")), v)
	q.Now = func() time.Time { return want.Window.To.Add(time.Hour) }
	kept, err := q.Find(want.ID)
	must.OK(t, err)
	if shown, err := os.ReadFile(filepath.Join(folder, "answer.json")); err == nil {
		got, err := outcome.Load(q, kept)
		must.OK(t, err)
		shown = withCorrectedCodes(t, shown)
		stored := decoded(t, shown)
		if len(got.Trends) > 0 && !want.hasEvents() {
			checkCorrectedTrend(t, got, shown)
			fields := stored.(map[string]any)
			delete(fields, "csv")
			delete(fields, "fhir")
			delete(fields["page"].(map[string]any), "Finding")
		}
		if want.PerPatient != nil && !bytes.Contains(shown, []byte("95 % CI")) { // 0.11 stored no intervals
			checkAddedIntervals(t, got, shown)
			fields := stored.(map[string]any)
			delete(fields, "csv")
			delete(fields["page"].(map[string]any), "Figures")
			delete(fields["page"].(map[string]any), "Remarks")
			delete(fields["page"].(map[string]any), "Charts") // it had none
		}
		if got.Bundle != nil { // the file has the trends in packed form
			stored.(map[string]any)["courses"] = decoded(t, want.Value)
		}
		if !holds(decoded(t, encoded(t, got)), stored) {
			t.Errorf("of the answer as it was shown some is lost: %s", shown)
		}
	}
	a, err := q.Fetch(t.Context(), kept, querier.Request{Reverify: want.whole})
	must.OK(t, err)
	if kept.Spec().Statistic == stat.Trend { // it has no sums, and no server takes part
		if want.hasEvents() {
			sameTrendsWithEvents(t, encoded(t, a.Result.Value), want.Value)
		} else {
			sameTrends(t, encoded(t, a.Result.Value), want.Value)
		}
		return kept.Patients
	}
	if got := decoded(t, encoded(t, a.Result.Sums)); !holds(got, want.Sums) {
		t.Errorf("sums %v, want %v", got, want.Sums)
	}
	if got := decoded(t, encoded(t, a.Result.AllIntervals)); want.AllIntervals != nil && !holds(got, want.AllIntervals) {
		t.Errorf("all intervals %v, want %v", got, want.AllIntervals)
	}
	if got := decoded(t, encoded(t, a.Result.PerPatient)); want.PerPatient != nil && !holds(got, want.PerPatient) {
		t.Errorf("figures per patient %v, want %v", got, want.PerPatient)
	}
	if got, want := cells(encoded(t, a.Result.Value)), cells(want.Value); !slices.Equal(got, want) {
		t.Errorf("cells %v, want %v", got, want)
	}
	sameShare(t, dir, q.HE, a)
	return kept.Patients
}

// checkAddedIntervals requires that a result of the statistic patients has gained its intervals, and keeps what it had.
func checkAddedIntervals(t *testing.T, got outcome.Stored, shown []byte) {
	var stored outcome.Stored
	must.OK(t, json.Unmarshal(shown, &stored))
	rows := strings.Split(string(got.Sheet), "\n")
	for i, row := range strings.Split(strings.TrimSpace(string(stored.Sheet)), "\n") {
		must.HasPrefix(t, rows[i], row+",")
	}
	for i, was := range stored.Page.Figures {
		now := got.Page.Figures[i]
		must.Equal(t, now.Value+now.Unit, was.Value+was.Unit)
		must.Contains(t, now.Detail, "95 % CI")
	}
	must.Equal(t, got.Page.Remarks[:len(stored.Page.Remarks)], stored.Page.Remarks)
}

// sameShare looks for the first server's share in its vault, which never makes a second one.
func sameShare(t *testing.T, dir string, hctx *he.Context, a *querier.Result) {
	vault, err := server.OpenVault(filepath.Join(dir, fmt.Sprintf("s%d/data", a.Query.Ending.Shares[0].Server)))
	must.OK(t, err)
	defer vault.Close()
	decryption := keys.DecryptionOf(a.Query)
	share, _, found, err := vault.Share(hctx.DecryptionContext(decryption))
	if err != nil || !found || he.DigestOf(share) != he.Digest(a.Query.Ending.Shares[0].Share) {
		t.Errorf("the vault's share: found %t, %v, digest %x; want that of the ledger", found, err, he.DigestOf(share))
	}
	decryption.Attempt, decryption.Active = 0, nil
	for _, d := range decryption.Ciphertexts {
		if last, found, err := vault.Last(d); err != nil || !found || last.Subject != hctx.DecryptionContext(decryption) {
			t.Errorf("the vault does not know what it opened with ciphertext %x: found %t, %v", d[:8], found, err)
		}
	}
}

func openQuerier(t *testing.T, dir string, v *consensus.Node) *querier.Querier {
	t.Helper()
	return openQuerierOf(t, dir, "dr-a", v)
}

// openQuerierOf opens the files of a querier that knows one verifier.
func openQuerierOf(t *testing.T, dir, id string, v *consensus.Node) *querier.Querier {
	t.Helper()
	policy, err := note.ParsePolicy(testkit.Read(t, dir, "record-3.proof.policy"))
	must.OK(t, err)
	cluster, err := config.ReadCluster(filepath.Join(dir, "cluster.yaml"))
	must.OK(t, err)
	log := slog.New(slog.DiscardHandler)
	follower, err := chain.NewFollower(chain.FollowerConfig{Genesis: testkit.Read(t, dir, "genesis.cbor"), Cluster: cluster,
		Sources: []chain.Source{source{v}}, File: filepath.Join(dir, id, "data/ledger.db"), Log: log})
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, follower.Close()) })
	hctx, err := he.New(he.Std4096())
	must.OK(t, err)
	key, err := pki.LoadRecordKey(filepath.Join(dir, id, "record.key"), "querier/"+id)
	must.OK(t, err)
	return &querier.Querier{ID: id, Dir: filepath.Join(dir, id, "data"), Cluster: cluster, Origin: policy.Origin, Policy: policy,
		Signer: key, Ledger: follower, Verifiers: verifiers{node: v, index: openIndex(t, dir), answers: openAnswers(t, dir)}, HE: hctx, Log: log,
		Proofs: func(_ context.Context, manifest record.Hash) (querier.ProofKeys, error) {
			return zk.Load(filepath.Join(dir, "proofs"), manifest, zk.Options{})
		}}
}

// openVerifier opens the files of a verifier that does not run.
func openVerifier(t *testing.T, dir string) *consensus.Node {
	t.Helper()
	n, err := consensus.Open(verifierConfig(t, dir))
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, n.Close()) })
	return n
}

// afterReleases is later than every record in the archives.
var afterReleases = time.Date(2027, 1, 9, 17, 0, 0, 0, time.UTC)

func verifierConfig(t *testing.T, dir string) consensus.Config {
	t.Helper()
	data := filepath.Join(dir, "v1")
	cluster, err := config.ReadCluster(filepath.Join(dir, "cluster.yaml"))
	must.OK(t, err)
	key, err := pki.LoadRecordKey(filepath.Join(data, "record.key"), "verifier/v1")
	must.OK(t, err)
	cosign, err := pki.LoadKey(filepath.Join(data, "cosign.key"))
	must.OK(t, err)
	listener := testkit.Listen(t) // raft does not run
	start := time.Now()
	now := func() time.Time { return afterReleases.Add(time.Since(start)) }
	return consensus.Config{Dir: filepath.Join(data, "data"), ID: "v1", Genesis: testkit.Read(t, dir, "genesis.cbor"), Cluster: cluster,
		RecordKey: key, CosignKey: cosign.(ed25519.PrivateKey), Listener: listener, Now: now, Log: slog.New(slog.DiscardHandler),
		Dial:  func(context.Context, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
		Peers: struct{ consensus.Peers }{}}
}

// source is how a follower sees a verifier.
type source struct{ *consensus.Node }

func (s source) Entries(_ context.Context, from uint64, most int) ([][]byte, error) {
	return s.Node.Entries(from, most)
}
func (s source) Feed(ctx context.Context, size uint64, got func(size uint64, note []byte) error) error {
	size, err := s.Wait(ctx, size)
	if err != nil {
		return err
	}
	return got(size, s.Node.Checkpoint())
}
func (s source) Consistency(_ context.Context, from, to uint64) ([][]byte, error) {
	return s.Node.Consistency(from, to)
}

// verifiers is how a querier sees them that only reads.
type verifiers struct {
	querier.Verifiers // nothing else is asked
	node              *consensus.Node
	index             *samples.Index
	answers           *answers.Store
}

func (v verifiers) GetBlob(_ context.Context, digest []byte, limit int64) ([]byte, error) {
	if list := v.index.List([32]byte(digest)); list != nil {
		return list, nil
	}
	return v.node.Blobs().Get([32]byte(digest), limit)
}

func (v verifiers) GetNamed(_ context.Context, name []byte, _ int64, check func([]byte) error) ([]byte, error) {
	pack := v.index.Pack([32]byte(name))
	return pack, check(pack)
}

func (v verifiers) Checkpoints(context.Context) [][]byte { return [][]byte{v.node.Checkpoint()} }

func (v verifiers) Answers(_ context.Context, queryID []byte, ids [][]byte, got func(wire.Item) error) error {
	for _, id := range ids {
		item, err := v.answers.Get(record.Hash(queryID), record.Hash(id))
		if err == nil {
			err = got(wire.Item(item))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func openAnswers(t *testing.T, dir string) *answers.Store {
	t.Helper()
	s, err := answers.Open(filepath.Join(dir, "v1/data/answers"), func(int64) error { return nil })
	must.OK(t, err)
	return s
}

func openIndex(t *testing.T, dir string) *samples.Index {
	t.Helper()
	index, err := samples.Open(filepath.Join(dir, "v1/data/commitments.db"))
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, index.Close()) })
	return index
}

func openStore(t *testing.T, dir string) *store.Store {
	t.Helper()
	return openStoreOf(t, dir, "gw-1")
}

func openStoreOf(t *testing.T, dir, gateway string) *store.Store {
	t.Helper()
	s, err := store.Open(filepath.Join(dir, gateway, "data/gateway.db"), store.Options{})
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, s.Close()) })
	return s
}

func readAnswer(t *testing.T, file string) (a answer) {
	t.Helper()
	must.OK(t, json.Unmarshal(testkit.Read(t, "", file), &a))
	a.whole = filepath.Base(file) == "answer.json"
	return a
}

func match(t *testing.T, dir, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	must.OK(t, err)
	if len(files) == 0 {
		t.Fatalf("no %s", pattern)
	}
	return files
}

func encoded(t *testing.T, v any) []byte {
	t.Helper()
	text, err := json.Marshal(v)
	must.OK(t, err)
	return text
}

func decoded(t *testing.T, text []byte) (v any) {
	t.Helper()
	must.OK(t, json.Unmarshal(text, &v))
	return v
}
