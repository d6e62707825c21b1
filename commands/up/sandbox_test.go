package up

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
)

// dropInsIn returns the texts of the files in dir, by name.
func dropInsIn(t *testing.T, dir string) map[string]string {
	entries, err := os.ReadDir(dir)
	must.OK(t, err)
	texts := map[string]string{}
	for _, e := range entries {
		texts[e.Name()] = string(testkit.Read(t, dir, e.Name()))
	}
	return texts
}

// withBindMount returns a folder with the drop-in that d9791532 writes for a chosen folder.
func withBindMount(t *testing.T, chosen string) string {
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, "backup.conf"), "# Written by statnet up.\n[Service]\nReadWritePaths=\"-"+chosen+"/statnet-backup\"\n")
	return dir
}

func TestOnlyTheIssuerOfAWardWithABackupHasTheWiderSandbox(t *testing.T) {
	const wider = "# Written by statnet, because the ward has a backup.\n[Service]\nProtectSystem=full\nReadOnlyPaths=/var/lib/statnet-ward/cluster\n"
	dir := withBindMount(t, "/mnt/nas")
	for _, step := range []struct {
		chosen    string
		isChanged bool
		want      map[string]string
	}{
		{"/mnt/nas", true, map[string]string{"with-backup.conf": wider}},
		{"/usrdisk", false, map[string]string{"with-backup.conf": wider}},
		{"/usr/local/nas", true, map[string]string{"with-backup.conf": strings.Replace(wider, "full", "no", 1)}},
		{"", true, map[string]string{}},
		{"", false, map[string]string{}},
	} {
		isChanged, err := writeSandbox(dir, step.chosen)
		must.OK(t, err)
		must.Equal(t, isChanged, step.isChanged)
		must.Equal(t, dropInsIn(t, dir), step.want)
	}
}

func TestAnUpdateWritesTheSameSandboxAsUp(t *testing.T) {
	testkit.NeedLinux(t, "the Debian package")
	script := string(testkit.Read(t, "../../deploy/deb/postinst"))
	_, step, _ := strings.Cut(script, "\ndropins="+issuerDropIns+"\n")
	step, _, _ = strings.Cut(step, "\nfi\n")
	for _, chosen := range []string{"/mnt/nas", "/usrdisk", "/usr/local/nas", "/boot", "/efi/a", "/etc/a"} {
		dir := withBindMount(t, chosen)
		must.OK(t, exec.Command("sh", "-ec", "dropins=$1\n"+step+"\nfi", "sh", dir).Run())
		must.Equal(t, dropInsIn(t, dir), map[string]string{sandboxDropIn: sandboxFor(chosen)})
	}
	must.Contains(t, string(testkit.Read(t, "../../deploy/deb/postrm")), "$dropins/"+sandboxDropIn)
}

func TestAMountThatHangsIsLeftBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nas := make(chan struct{})
		defer close(nas)
		err := awaitMount("/mnt/nas", func() { <-nas })
		must.Equal(t, cli.CodeOf(err), cli.Unavailable)
		must.Contains(t, err.Error(), "has not answered for 30s")
		must.OK(t, checkAnswers(filepath.Join(t.TempDir(), "absent")))
	})
}
