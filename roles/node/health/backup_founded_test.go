package health

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/roles/node/nodeconfig"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAFoundedClusterIsNotToldToKeepAWardsBackup guards against advice that up refuses.
func TestAFoundedClusterIsNotToldToKeepAWardsBackup(t *testing.T) {
	separateMachines := string(testkit.Read(t, "../../../deploy/ward.yaml"))
	for text, isAdvised := range map[string]bool{separateMachines: false, "version: 1\nname: w.example\nhost: 127.0.0.1\n": true} {
		c := Cluster{wardDir: filepath.Join(t.TempDir(), nodeconfig.ClusterDir)}
		must.OK(t, os.Mkdir(c.wardDir, 0o700))
		must.OK(t, os.WriteFile(filepath.Join(c.wardDir, "ward.yaml"), []byte(text), 0o600))
		must.Equal(t, c.backupIn("", &Issuer{}, nodeconfig.Service{}) != nil, isAdvised)
	}
}
