package up

import (
	"path/filepath"
	"testing"

	"statnet/config"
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
