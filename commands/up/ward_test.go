package up

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
)

// Linux's exFAT driver answers EPERM, and the one for FUSE answers ENOSYS.
func TestAFolderWithoutSymbolicLinksIsExplained(t *testing.T) {
	level.SkipIfQuick(t)
	for errno, want := range map[syscall.Errno]bool{syscall.ENOSYS: true, syscall.EPERM: true, syscall.EIO: false} {
		var said strings.Builder
		cli.Report(&said, explainLinkError("ward", &os.LinkError{Op: "symlink", Err: errno}))
		must.ContainsIf(t, said.String(), "needs a file system with symbolic links", want)
	}
}
