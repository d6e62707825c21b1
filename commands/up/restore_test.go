package up

import (
	"path/filepath"
	"slices"
	"testing"

	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestReadersGetOnlyACosignedLedger(t *testing.T) {
	rebuilt := t.TempDir()
	testkit.Write(t, filepath.Join(rebuilt, "ledger.db"), "leaves")
	testkit.Write(t, filepath.Join(rebuilt, "ledger.state"), "state")
	for _, tt := range []struct {
		role       string
		isCosigned bool
		files      int
	}{{config.RoleServer, true, 2}, {config.RoleOperator, true, 6}, {config.RoleServer, false, 0}, {config.RoleGateway, true, 0}} {
		cfg := &config.Node{Role: tt.role, DataDir: t.TempDir()}
		must.OK(t, rebuiltLedger{isCosigned: tt.isCosigned}.copyForReader(cfg, rebuilt))
		files, err := filepath.Glob(filepath.Join(cfg.DataDir, "*"))
		must.OK(t, err)
		must.Equal(t, len(files), tt.files)
	}
}

func TestARestoreNamesWhatItHasNotBroughtBack(t *testing.T) {
	level.SkipIfQuick(t)
	w := trialWard(t)
	operator, err := w.openOperator()
	must.OK(t, err)
	defer operator.Close()
	created := operator.Cluster
	text := w.unrestoredText(options{services: true}, created, created)
	must.Contains(t, text, "sudo systemctl enable --now statnet-ward-notify@op-1\n")
	must.Contains(t, text, "folder of dr-a was")
	must.Contains(t, text, "folder of gw-1, gw-2 was")

	now := *created
	now.Queriers = slices.Clone(now.Queriers)
	now.Queriers[0].RecordKey = config.Hex("enrolled on her own computer")
	text = w.unrestoredText(options{dir: "ward"}, created, &now)
	must.Contains(t, text, "statnet notify --config ward/operator/node.yaml\n")
	must.Lacks(t, text, "dr-a")
}
