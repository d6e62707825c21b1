package patient

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/ecg/ble"
	"statnet/ecg/ble/bluez"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node/backup"
	"statnet/roles/operator/provision"
	"statnet/roles/verifier"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// running is a ward whose verifier runs. gw-1 has p-0001 to p-0003, and a patch of p-0002.
func running(t *testing.T) *provision.Written {
	t.Helper()
	w := wardtest.Small(t, provision.Spec{Gateways: 2, Patients: 6, Adjust: func(c *config.Cluster, nodes map[string]*config.Node) {
		rule := c.Policy[0] // a running gateway keeps only the strips that some querier may see
		rule.Statistics, rule.Cohorts, rule.Patients, rule.MinCohort = []string{"course", config.ECG}, nil, []string{"p-0002"}, 1
		c.Policy = append(c.Policy, rule)
		nodes["gateway/gw-1"].Patches = []config.Patch{{ID: "patch-2", Patient: "p-0002", Source: provision.Synthetic(config.Duration(time.Hour))(0, "p-0002")[0]}}
	}})
	v, err := verifier.Open(wardtest.Open(t, w.Written, "v1"), w.API, w.Raft, verifier.WithHeartbeat(50*time.Millisecond))
	must.OK(t, err)
	wardtest.Start(t, v.Run, &v.Ready)
	t.Chdir(t.TempDir())
	return w.Written
}

// TestErase checks that an assigned patient is refused, that --yes is required, and that other
// patients are unaffected.
func TestErase(t *testing.T) {
	w := running(t)
	recorded(t, w, "p-0001", "p-0002", "p-0009") // the last one has left
	for _, tt := range []struct {
		name, args string
		code       cli.Code
		want       string
	}{
		{"whose patch is configured", "p-0002 --yes", cli.Refused, "the patient is still assigned to this gateway"},
		{"whom the policy lists", "p-0001 --yes", cli.Refused, "the patient is still assigned to this gateway"},
		{"whom nobody knows", "p-0007 --yes", cli.Usage, "only of p-0001, p-0002, p-0009"},
		{"without --yes", "p-0009", cli.Usage, "nothing is deleted yet"},
	} {
		if out, err := run(t, w, strings.Fields("erase "+tt.args)...); cli.CodeOf(err) != tt.code || !strings.Contains(err.Error(), tt.want) || out != "" {
			t.Errorf("%s: %q, %v, want exit code %d with %q", tt.name, out, err, tt.code, tt.want)
		}
	}
	held := opened(t, w)
	if out, err := run(t, w, "erase", "p-0009", "--yes"); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "the gateway runs") || out != "" {
		t.Errorf("while the gateway runs: %q, %v, want exit code 2", out, err)
	}
	_ = held.Close()
	if _, err := run(t, w, "export", "p-0009"); err != nil {
		t.Fatalf("what was refused is deleted: %v", err)
	}

	st := opened(t, w)
	must.OK(t, errors.Join(st.Commit(epoch0, map[string]store.Commitment{"p-0009": {Epoch: epoch0}}), st.SealSample(epoch0, []byte("SAMPLE")), st.Close()))
	if _, err := run(t, w, "erase", "p-0009", "--yes"); cli.CodeOf(err) != cli.Unavailable || !strings.Contains(err.Error(), "has not decided") {
		t.Errorf("with a SAMPLE under way: %v, want exit code 7", err)
	}
	st = opened(t, w)
	must.OK(t, errors.Join(st.AcceptSample(epoch0, 5), st.Close()))
	if out, err := run(t, w, "erase", "p-0009", "--yes"); err != nil || out != "deleted: everything that this gateway has recorded of p-0009\n" {
		t.Fatalf("erase: %q, %v", out, err)
	}
	if _, err := run(t, w, "export", "p-0009", "--dir", "again"); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "nothing of this patient is kept") {
		t.Errorf("export after that: %v", err)
	}
	if _, err := run(t, w, "export", "p-0001"); err != nil {
		t.Errorf("another patient: %v", err)
	}
	if _, err := os.Stat(filepath.Join("p-0001", "sums.csv")); err != nil {
		t.Error(err)
	}
}

func TestEraseRemovesOnlyHerBonds(t *testing.T) {
	n := &config.Node{Patches: []config.Patch{
		{ID: "patch-1", Patient: "p-0001", Address: "c0-de-00-00-00-01"},
		{ID: "patch-2", Patient: "p-0002", Address: "c0:de:00:00:00:02"},
		{ID: "patch-3", Patient: "p-0003", Address: "C0-DE-00-00-00-02"}, // the patch that p-0002 wore
		{ID: "patch-4", Patient: "p-0004", Source: config.Source{Kind: config.SourceSynth}},
	}}
	for _, tt := range []struct {
		patient          string
		err              error
		removed, warning string
	}{
		{"p-0001", nil, "c0:de:00:00:00:01", ""},
		{"p-0001", bluez.ErrNoDaemon, "", "sudo bluetoothctl remove C0:DE:00:00:00:01"},
		{"p-0002", nil, "", ""},
		{"p-0004", nil, "", ""},
	} {
		removed, warnings := removeBonds(t.Context(), n, tt.patient, func(context.Context, config.Radio, ble.Address) (bool, error) { return tt.err == nil, tt.err })
		if warned := strings.Join(warnings, ""); strings.Join(removed, "") != tt.removed || !strings.HasSuffix(warned, tt.warning) || (warned == "") != (tt.warning == "") {
			t.Errorf("%s, %v: removed %q with warnings %q, want %q and %q", tt.patient, tt.err, removed, warnings, tt.removed, tt.warning)
		}
	}
}

func TestEraseSucceedsOnlyWhenTheDepositsAreReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			meanwhile gateway.Replacement
			running   bool
			want      cli.Code
		}{
			"a long upload":     {gateway.Replacement{}, true, cli.OK},
			"an absent NAS":     {gateway.Replacement{Fault: "not mounted"}, true, cli.Unavailable},
			"a stopped gateway": {gateway.Replacement{}, false, cli.Unavailable},
		} {
			done := time.Now().Add(time.Hour)
			e := eraser{node: &config.Node{}, patient: "p-0001", wait: time.Minute, progress: io.Discard, gateway: &localGateway{running: c.running,
				replace: func() (gateway.Replacement, error) {
					if time.Now().Before(done) {
						return c.meanwhile, nil
					}
					return gateway.Replacement{IsDone: true}, nil
				}}}
			if r, err := e.replaceDeposits(t.Context()); cli.CodeOf(err) != c.want || r.IsDone != (err == nil) {
				t.Errorf("%s: %+v, %v, want exit code %d", name, r, err, c.want)
			}
		}
	})
}

func TestEraseNamesTheFormerDeposits(t *testing.T) {
	keys := []fsm.FormerKey{{Gateway: "gw-2", Key: [32]byte{1}, Ended: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}}
	must.Equal(t, formerDepositsOf(&config.Cluster{}, keys), nil)

	var warned strings.Builder
	e := eraser{node: &config.Node{ID: "gw-1"}, patient: "p-0001", progress: &warned, former: formerDepositsOf(&config.Cluster{SharedComputer: []string{"verifier/v1"}}, keys),
		gateway: &localGateway{
			erase:   func(string) (gateway.Erasure, error) { return gateway.Erasure{Found: true}, nil },
			replace: func() (gateway.Replacement, error) { return gateway.Replacement{IsDone: true}, nil },
		}}
	requireNamed := func(where, text string) {
		t.Helper()
		for _, want := range []string{"not erased: any deposits that gw-2 made", "due on 2026-03-31", "sudo rm -rf " + backup.PathOfDeposits("gw-2", keys[0].Key[:])} {
			if !strings.Contains(text, want) {
				t.Errorf("%s lacks %q:\n%s", where, want, text)
			}
		}
		warned.Reset()
	}
	must.Equal(t, cli.CodeOf(e.check(whereabouts{})), cli.Usage)
	requireNamed("a gateway without records", warned.String())
	must.Equal(t, cli.CodeOf(e.preview(whereabouts{})), cli.Usage)
	requireNamed("the preview", warned.String())
	erased, err := e.run(t.Context(), whereabouts{})
	must.OK(t, err)
	requireNamed("the result", strings.Join(erased.lines(), "\n"))
}

func TestEraseNamesTheBackupFilesThatHoldThePatient(t *testing.T) {
	w := running(t)
	recorded(t, w, "p-0009")
	n, err := config.ReadNode(filepath.Join(w.Dir, "gw-1", "node.yaml"))
	must.OK(t, err)
	taken := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	must.OK(t, gateway.NoteBackupFile(n, "hers.age", gateway.BackupFile{At: taken, Patients: []string{"p-0001", "p-0009"}}))
	must.OK(t, gateway.NoteBackupFile(n, "earlier.age", gateway.BackupFile{At: taken, Patients: []string{"p-0001"}}))
	out, err := run(t, w, "erase", "p-0009", "--yes")
	must.OK(t, err)
	must.Contains(t, out, "not erased: the backup file ", "hers.age", "of 2026-03-01T12:00:00Z holds the recordings of p-0009")
	must.Lacks(t, out, "earlier.age")
	must.Contains(t, string(testkit.Read(t, n.Dir, "backup-files.json")), `"erased":{"p-0009":`)
}

func TestEraseNamesTheFormerHolders(t *testing.T) {
	for _, isOff := range []bool{false, true} {
		r := gateway.Replacement{IsDone: !isOff, IsOff: isOff, Holders: []string{"verifier/v2", "verifier/v3"}}
		e := eraser{node: &config.Node{ID: "gw-1"}, patient: "p-0001", progress: new(strings.Builder), gateway: &localGateway{
			erase:   func(string) (gateway.Erasure, error) { return gateway.Erasure{Found: true}, nil },
			replace: func() (gateway.Replacement, error) { return r, nil },
		}}
		erased, err := e.run(t.Context(), whereabouts{})
		must.OK(t, err)
		out := strings.Join(erased.lines(), "\n")
		must.Contains(t, out, "at verifier/v2 may hold p-0001", "statnet-backup/deposits/gw-1.*")
		must.ContainsIf(t, out, "verifier/v3", isOff)
	}
}

// The stream's entry has left node.yaml, so only the store knows its file.
func TestEraseNamesTheFileOfAStream(t *testing.T) {
	w := running(t)
	recorded(t, w, "p-0009")
	st := opened(t, w)
	_, err := st.Append(store.Batch{"p-0009": {State: []byte(`{"kind":"stream","streams":["/var/spool/statnet/p-0009","/var/spool/statnet/bed-2"]}`)}})
	must.OK(t, errors.Join(err, st.Close()))
	out, err := run(t, w, "erase", "p-0009", "--yes")
	must.OK(t, err)
	must.Contains(t, out, "not erased: /var/spool/statnet/p-0009, from which p-0009 was recorded", "bed-2")
}
