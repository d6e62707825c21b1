//go:build unix

package fleet

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
)

func TestALongTemporaryFolderIsNamed(t *testing.T) {
	long := filepath.Join(t.TempDir(), strings.Repeat("x", maxSocketPath))
	must.OK(t, os.Mkdir(long, 0o700))
	t.Setenv("TMPDIR", long)
	_, err := listenNotify("v1")
	var said strings.Builder
	cli.Report(&said, err)
	must.Contains(t, said.String(), "TMPDIR is too long", "107")
}
