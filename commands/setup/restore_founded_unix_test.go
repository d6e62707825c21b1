//go:build unix

package setup

import (
	"os"
	"syscall"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

func TestRootRestoresAFoundedNodeForTheFoldersOwner(t *testing.T) {
	level.SkipIfQuick(t)
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	const owner = 1234
	file := foundedMachine(t, "s1")["s1"]
	must.OK(t, os.Chown("study/cluster", owner, owner))
	_, err := restoreWith(t, file, "")
	must.OK(t, err)
	must.OK(t, os.Mkdir("empty", 0o700)) // its folder cluster is lost too
	must.OK(t, os.Chown("empty", owner, owner))
	_, err = restoreWith(t, file, "empty/cluster/s1/node.yaml")
	must.OK(t, err)
	for _, name := range []string{"study/cluster/s1", "study/cluster/s1/node.yaml", "study/cluster/s1/record.key", "empty/cluster/s1/record.key"} {
		info, err := os.Stat(name)
		must.OK(t, err)
		must.Equal(t, info.Sys().(*syscall.Stat_t).Uid, owner)
	}
}
