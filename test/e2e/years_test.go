//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/pki"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/fsmtest"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/oldward"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// The simulated ward of [BenchmarkAdmitAfterYears].
const (
	beds              = 30
	epochsPerDay      = 288
	epochsPerQuery    = 3  // 96 queries a day
	epochsPerTurnover = 48 // six patients a day leave, and others take their beds
)

// BenchmarkAdmitAfterYears runs `patient admit` on the ledger of a ward with proofs that is $STATNET_YEARS old, by
// default five. The first run is interrupted and resumed. Then come a second run, a readmission, and four commands
// at once. If $STATNET_BENCH_BASELINE names another binary, that one then runs on the same ledger.
//
// The ward has 30 beds, and six admissions and 96 audited sums a day, which makes 2.7 million records
// in five years. The commands are real processes. The verifiers are the test, which serves a
// simulated ledger from memory.
func BenchmarkAdmitAfterYears(b *testing.B) {
	level.SkipUnlessLong(b, "millions of records")
	years, err := strconv.ParseFloat(cmp.Or(os.Getenv("STATNET_YEARS"), "5"), 64)
	must.OK(b, err)
	days := int(years * 365)
	w := newOldWard(b, time.Now().AddDate(0, 0, -days-1)) // certificates would expire in a later ledger time
	w.simulate(days)
	w.serve()
	for b.Loop() {
		w.interruptFirstRead()
		must.OK(b, w.measure("resumed", harness.Binary, w.newPatient()))
		must.OK(b, w.measure("second", harness.Binary, w.newPatient()))
		must.OK(b, w.measure("readmission", harness.Binary, w.lastDischarged))
		w.reportFiles()
		var all errgroup.Group
		all.Go(w.admit(harness.Binary, w.newPatient()).Run)
		all.Go(w.admit(harness.Binary, w.newPatient()).Run)
		all.Go(w.command(harness.Binary, "policy", "show").Run)
		all.Go(w.command(harness.Binary, "roster", "show").Run)
		must.OK(b, all.Wait())
		if baseline := os.Getenv("STATNET_BENCH_BASELINE"); baseline != "" {
			b.Logf("the baseline ended with: %v", w.measure("baseline", baseline, w.newPatient()))
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(w.State.Size()), "records")
	w.Leaves = nil // so that fsmtest does not replay them
}

// oldWard is a simulated ledger with the files of its nodes.
type oldWard struct {
	*fsmtest.Ward
	b              *testing.B
	files          *provision.Written
	listeners      []net.Listener // of the verifiers
	patients       int            // admitted so far
	lastDischarged string
}

func newOldWard(b *testing.B, began time.Time) *oldWard {
	w := &oldWard{b: b, patients: beds}
	addresses := wardtest.Addresses(b, 3, 4)
	for i := range addresses.Verifiers {
		w.listeners = append(w.listeners, testkit.Listen(b))
		addresses.Verifiers[i] = w.listeners[i].Addr().String()
	}
	w.files = wardtest.Write(b, provision.Spec{Patients: beds, Queriers: []string{"dr-a", "dr-b"}, Addresses: addresses,
		Proofs: provision.Proofs{Manifest: fsmtest.Digest("manifest"), File: "manifest.json"}, Adjust: oldward.UseTestKeys})
	for path, file := range map[string]string{"operator/op-1": "op-1/record.key", "officer/dpo-1": "officers/dpo-1.key"} {
		file = filepath.Join(w.files.Dir, file)
		must.OK(b, os.Remove(file))
		must.OK(b, pki.WriteKey(file, fsmtest.RecordKey(path)))
	}
	genesis, err := record.Seal("", fsmtest.Signer("operator/op-1"), fsm.Genesis(w.files.Cluster, uint64(began.UnixMilli())))
	must.OK(b, err)
	l := fsmtest.Continue(b, w.files.Cluster, [][]byte{genesis})
	l.Cut(0)
	l.State.AssumeCheckpointed("")
	l.State.SetLeaves(l.LeafAt)
	l.State.SetCommitments(fsmtest.EveryEpoch{})
	l.Keygen()
	w.Ward = fsmtest.NewWard(l)
	testkit.Write(b, filepath.Join(w.files.Dir, "op-1", provision.GenesisFile), genesis)
	return w
}

func (w *oldWard) newPatient() string {
	w.patients++
	return fmt.Sprintf("p-%04d", w.patients)
}

// simulate logs a BATCH for every epoch, with the ward's admissions and queries. The querier may name one
// patient, so disclosure control audits all of her results.
func (w *oldWard) simulate(days int) {
	indexed := w.State.LastBatch()
	for epoch := range days * epochsPerDay {
		w.Cut(300_000 - w.NowMS%300_000)
		w.Must(w.Verifiers[0], w.BatchRecord(record.BatchBody{Previous: w.State.LastBatch(), List: sha256.Sum256([]byte{1}), Count: 3}))
		w.Cut(20)
		if epoch%epochsPerTurnover == 0 {
			leaving, next := fmt.Sprintf("p-%04d", w.patients-beds+1), w.newPatient()
			w.At[next], w.Named, w.lastDischarged = w.At[leaving], []string{next}, leaving
			delete(w.At, leaving)
			w.Amend()
		}
		if now := w.NowMS / 300_000 * 300; epoch%epochsPerQuery == 0 {
			w.Run(w.Want(fsmtest.Doctor, record.Span{From: now - 3600, To: now}))
		}
		if key, _ := w.State.CurrentKey(); key.Reserved > fsm.MaxDecryptions-8 {
			must.OK(w.b, w.Index.Add(w.State.LastBatch(), indexed, nil)) // the BATCH of the key shares goes through the index
			w.Keygen()
			indexed = w.State.LastBatch()
		}
	}
}

// servedLedger adapts the fake verifiers to the wire.
type servedLedger struct{ *fsmtest.Verifiers }

func (servedLedger) Committed(context.Context, [][]byte) (uint64, []wire.Committed, error) {
	return 0, nil, wire.NewError(wire.CodeNotFound, "no commitments")
}

func (servedLedger) Plan(context.Context, []byte) ([]byte, error) {
	return nil, wire.NewError(wire.CodeNotFound, "no plan")
}

func (v servedLedger) Entries(from uint64, most int) ([][]byte, error) {
	leaves, err := v.Verifiers.Entries(context.Background(), from, most)
	size := 0
	for i, leaf := range leaves {
		if size += len(leaf); size > wire.MaxEntryBytes {
			return leaves[:i], err
		}
	}
	return leaves, err
}

func (v servedLedger) Consistency(from, to uint64) ([][]byte, error) {
	return v.Verifiers.Consistency(context.Background(), from, to)
}

func (w *oldWard) serve() {
	ledger := servedLedger{Verifiers: w.Serve()}
	for i, listener := range w.listeners {
		dir := filepath.Join(w.files.Dir, fmt.Sprint("v", i+1))
		creds, err := pki.LoadCredentials(filepath.Join(dir, "node.pem"), filepath.Join(dir, "node.key"), filepath.Join(dir, "root.pem"))
		must.OK(w.b, err)
		s := wire.NewServer(creds, nil, func(string) bool { return true }, wire.WithErrors(node.WireError))
		s.RegisterLedger(ledger)
		wardtest.Serve(w.b, s, listener)
	}
}

func (w *oldWard) command(build string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(w.b.Context(), build, append(args, "--config", wardtest.File(w.files, "op-1"))...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOGC=", "GOMEMLIMIT="), os.Stderr
	return cmd
}

func (w *oldWard) admit(build, patient string) *exec.Cmd {
	args := []string{"patient", "admit", patient, "--gateway", "gw-1", "--doctor", "dr-a",
		"--officer-key", filepath.Join(w.files.Dir, "officers", "dpo-1.key"), "--yes"}
	if patient == w.lastDischarged {
		args = append(args, "--again")
	}
	return w.command(build, args...)
}

// measure admits a patient, and reports the time of the command.
func (w *oldWard) measure(name, build, patient string) error {
	cmd, began := w.admit(build, patient), time.Now()
	out, err := cmd.Output()
	w.b.ReportMetric(time.Since(began).Seconds(), "s/"+name)
	w.b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), "CPU-s/"+name)
	if err == nil && !strings.Contains(string(out), "on the ledger") {
		return fmt.Errorf("patient admit printed %s", out)
	}
	return err
}

// interruptFirstRead kills the first command when its copy is as large as half of the leaves.
func (w *oldWard) interruptFirstRead() {
	half := int64(0)
	for _, leaf := range w.Leaves[:len(w.Leaves)/2] {
		half += int64(len(leaf))
	}
	cmd := w.admit(harness.Binary, w.newPatient())
	must.OK(w.b, cmd.Start())
	(&harness.Cluster{T: w.b}).WaitFor(func() error {
		info, err := os.Stat(filepath.Join(w.files.Dir, "op-1", "data", "ledger.db"))
		if err == nil && info.Size() < half {
			return fmt.Errorf("the copy has %d of %d bytes", info.Size(), half)
		}
		return err
	})
	must.OK(w.b, cmd.Process.Kill())
	must.Equal(w.b, cmd.Wait() != nil, true)
	w.b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), "CPU-s/interrupted")
}

// reportFiles reports the size of the operator's copy.
func (w *oldWard) reportFiles() {
	for _, name := range []string{"ledger.db", "ledger.state"} {
		if info, err := os.Stat(filepath.Join(w.files.Dir, "op-1", "data", name)); err == nil {
			w.b.ReportMetric(float64(info.Size())/1e6, "MB/"+name)
		}
	}
}
