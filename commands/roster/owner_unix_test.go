//go:build unix

package roster

import (
	"os"
	"syscall"
	"testing"
)

func TestAProposalUnderSudoBelongsToTheUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	t.Chdir(t.TempDir())
	t.Setenv("SUDO_UID", "1234")
	t.Setenv("SUDO_GID", "1235")
	if err := new(Proposal).write("change.json"); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat("change.json")
	if err != nil {
		t.Fatal(err)
	}
	if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 1234 || owner.Gid != 1235 {
		t.Errorf("owner: got %d:%d, want 1234:1235", owner.Uid, owner.Gid)
	}
}
