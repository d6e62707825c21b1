package patient

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node/backup"
	"statnet/test/must"
	"statnet/test/testkit"
)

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
