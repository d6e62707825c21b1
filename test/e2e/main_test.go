//go:build e2e

package e2e

import (
	"os"
	"testing"

	"statnet/test/harness"
	"statnet/test/program"
)

func TestMain(m *testing.M) { os.Exit(program.Main(m, &harness.Binary)) }
