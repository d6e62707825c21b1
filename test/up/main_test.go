//go:build e2e && linux

package up

import (
	"os"
	"testing"

	"statnet/test/harness"
	"statnet/test/program"
)

func TestMain(m *testing.M) { os.Exit(program.Main(m, &harness.Binary)) }
