package ledger

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"

	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// verifier shows a ledger in memory over the wire.
type verifier struct {
	*fsmtest.Verifiers
	l *fsmtest.Ledger
}

// ward returns a cluster of one listening verifier. Its ledger has GENESIS, CUT, and the records
// that post adds.
func ward(t *testing.T, post func(*fsmtest.Ledger)) (*verifier, *provision.Written) {
	t.Helper()
	w := wardtest.Small(t, provision.Spec{Patients: 3, Queriers: []string{"dr-a", "reader"},
		Adjust: func(c *config.Cluster, _ map[string]*config.Node) { // nodes that sign records here use test keys
			c.Verifiers[0].RecordKey = config.Hex(fsmtest.Signer("verifier/v1").Public())
			c.Verifiers[0].CosignKey = config.Hex(fsmtest.CosignKey("verifier/v1").Public().(ed25519.PublicKey))
			c.Operators[0].RecordKey = config.Hex(fsmtest.Signer("operator/op-1").Public())
			c.Officers[0].RecordKey = config.Hex(fsmtest.Signer("officer/dpo-1").Public())
			c.Servers[0].RecordKey = config.Hex(fsmtest.Signer("server/s1").Public())
			c.Gateways[0].RecordKey = config.Hex(fsmtest.Signer("gateway/gw-1").Public())
			c.Queriers[0].RecordKey = config.Hex(fsmtest.Signer("querier/dr-a").Public()) // dr-a sends queries; the reader only reads
			c.Cohorts[0].ID, c.Policy[0].Cohorts = "ward-a", []string{"ward-a"}
		},
	})
	l := fsmtest.NewCluster(t, w.Cluster)
	v := &verifier{l.Serve(), l}
	if post != nil {
		post(v.l)
	}
	for _, n := range w.Nodes {
		testkit.Write(t, filepath.Join(n.Dir, provision.GenesisFile), v.l.Leaves[0])
	}
	dir := filepath.Join(w.Dir, "v1")
	creds, err := pki.LoadCredentials(filepath.Join(dir, "node.pem"), filepath.Join(dir, "node.key"), filepath.Join(dir, "root.pem"))
	must.OK(t, err)
	s := wire.NewServer(creds, nil, func(string) bool { return true }, wire.WithErrors(node.WireError))
	s.RegisterLedger(v)
	s.RegisterBlobs(blobs{v.Verifiers}, record.MaxReplies)
	wardtest.Serve(t, s, w.API)
	return v, w.Written
}

func (v *verifier) Committed(context.Context, [][]byte) (uint64, []wire.Committed, error) {
	return 0, nil, wire.NewError(wire.CodeNotFound, "no commitments")
}

func (v *verifier) Plan(context.Context, []byte) ([]byte, error) {
	return nil, wire.NewError(wire.CodeNotFound, "no plan")
}

func (v *verifier) Entries(from uint64, most int) ([][]byte, error) {
	return v.Verifiers.Entries(context.Background(), from, most)
}

func (v *verifier) Consistency(from, to uint64) ([][]byte, error) {
	return v.Verifiers.Consistency(context.Background(), from, to)
}

// shows has it show a checkpoint instead of the newest.
func (v *verifier) shows(note []byte) { v.Note = func([]byte) []byte { return note } }

// run is `statnet ledger ARGS` with a querier's node.yaml.
func run(t *testing.T, w *provision.Written, args ...string) (string, error) {
	t.Helper()
	ctx := testkit.Within(t, testkit.Patience)
	out, _, err := wardtest.Type(ctx, Command(), append([]string{"--config", wardtest.File(w, "reader")}, args...)...)
	return out, err
}

// printed runs a command that must succeed with --output json, and decodes its output.
func printed[T any](t *testing.T, w *provision.Written, args ...string) (value T) {
	t.Helper()
	out, err := run(t, w, append(args, "--output", "json")...)
	if err := errors.Join(err, json.Unmarshal([]byte(out), &value)); err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return value
}

// blobs serves those of the verifiers in memory.
type blobs struct{ *fsmtest.Verifiers }

func (b blobs) GetBlob(ctx context.Context, digest []byte) ([]byte, error) {
	return b.Verifiers.GetBlob(ctx, digest, record.MaxReplies)
}
