//go:build unix

package up

import (
	"os"
	"os/user"
	"path/filepath"
	"testing"

	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestDeskNeedsServices(t *testing.T) {
	staff := []string{"nurse"}
	for name, o := range map[string]options{
		"without root": options{staff: staff}.withPlace(false),
		"with --dir":   options{staff: staff, dir: "ward"}.withPlace(true),
		"in a trial":   options{staff: staff, synthetic: true}.withPlace(true),
	} {
		err := o.checkDesk()
		if cli.CodeOf(err) != cli.Usage {
			t.Fatalf("%s: got %v, want a usage error", name, err)
		}
		must.Contains(t, err.Error(), "needs root, systemd")
	}
	must.OK(t, options{}.withPlace(false).checkDesk())
}

func TestDeskNeedsLoginNames(t *testing.T) {
	testkit.NeedProgram(t, "id")
	root, err := user.LookupId("0")
	must.OK(t, err)
	must.OK(t, checkLogins([]string{root.Username}))
	for _, name := range []string{"no-such-nurse", "0", "", "--help"} {
		must.Equal(t, cli.CodeOf(checkLogins([]string{root.Username, name})), cli.Usage)
	}
}

func TestDeskRecognisesItsWardInItsRoot(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must.OK(t, err)
	must.OK(t, makeDeskRoot(dir, "op-1"))
	must.OK(t, makeDeskRoot(dir, "op-1"))
	inside := filepath.Join(dir, nodeconfig.DeskRoot, nodeconfig.SystemWard)
	mounted := filepath.Join(inside, nodeconfig.ClusterDir, "op-1")
	must.OK(t, os.MkdirAll(mounted, 0o700))
	must.Equal(t, nodeconfig.WardOf(mounted), inside)
}

func TestDeskRootIsOpenedAndTheWardsFolderIsNot(t *testing.T) {
	dir := testkit.PrivateDir(t)
	inside := filepath.Join(dir, nodeconfig.DeskRoot, nodeconfig.SystemWard)
	must.OK(t, os.MkdirAll(inside, 0o700))
	must.OK(t, makeDeskRoot(dir, "op-1"))
	for folder, want := range map[string]os.FileMode{dir: 0o700, filepath.Join(dir, nodeconfig.DeskRoot): 0o755, filepath.Dir(inside): 0o755, inside: 0o755} {
		info, err := os.Stat(folder)
		must.OK(t, err)
		must.Equal(t, info.Mode().Perm(), want)
	}
}
