//go:build unix

package roster

import (
	"os"
	"syscall"
	"testing"

	"statnet/test/must"
)

func TestAProposalUnderSudoBelongsToTheUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	t.Chdir(t.TempDir())
	t.Setenv("SUDO_UID", "1234")
	t.Setenv("SUDO_GID", "1235")
	must.OK(t, new(Proposal).write("change.json"))
	info, err := os.Stat("change.json")
	must.OK(t, err)
	if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 1234 || owner.Gid != 1235 {
		t.Errorf("owner: got %d:%d, want 1234:1235", owner.Uid, owner.Gid)
	}
}
