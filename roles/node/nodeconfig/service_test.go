package nodeconfig

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/test/must"
)

// TestRemediesFitTheInstallation covers the installations without systemd; test/quickstart has the others.
func TestRemediesFitTheInstallation(t *testing.T) {
	ward, err := filepath.EvalSymlinks(t.TempDir())
	must.OK(t, err)
	operator := filepath.Join(ward, ClusterDir, "op-1")
	must.OK(t, os.MkdirAll(operator, 0o700))
	issuer := ServiceOf(&config.Node{Role: config.RoleOperator, ID: "op-1", Dir: operator})
	must.Equal(t, issuer.Start(), "statnet issuer --config "+cli.QuotePath(filepath.Join(operator, "node.yaml")))

	must.OK(t, os.Symlink(filepath.Join(ClusterDir, "op-1"), filepath.Join(ward, OperatorLink)))
	for _, issuer.Dir = range []string{operator, filepath.Join(ward, OperatorLink)} {
		must.Equal(t, issuer.Start(), "statnet up --dir "+cli.QuotePath(ward))
		must.Equal(t, issuer.Stop(), "stop statnet up")
		must.Equal(t, issuer.Log(), "read "+filepath.Join(ward, LogDir, "op-1.log"))
	}

	elsewhere := &config.Node{Role: config.RoleServer, Dir: t.TempDir()}
	must.Equal(t, StartIssuer(elsewhere, &config.Cluster{}), "on its machine: sudo systemctl start statnet-issuer, or in a founded cluster statnet up")
	must.Equal(t, StartIssuer(elsewhere, &config.Cluster{SharedComputer: []string{"server/s1"}}), "on the ward's computer: sudo statnet up")
}
