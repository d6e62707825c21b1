//go:build unix

package setup

import (
	"os"
	"syscall"
	"testing"

	"statnet/test/must"
)

func TestRootRestoresAFoundedNodeForTheFoldersOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	const owner = 1234
	file := foundedMachine(t, "s1")["s1"]
	must.OK(t, os.Chown("study/cluster", owner, owner))
	_, err := restoreWith(t, file, "")
	must.OK(t, err)
	for _, name := range []string{"", "node.yaml", "record.key"} {
		info, err := os.Stat("study/cluster/s1/" + name)
		must.OK(t, err)
		must.Equal(t, info.Sys().(*syscall.Stat_t).Uid, owner)
	}
}
