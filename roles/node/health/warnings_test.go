package health

import (
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/wire"
)

func TestAFillingDiskIsAWarningAndNoFault(t *testing.T) {
	c := sampleCluster()
	c.Nodes = c.Nodes[:2]
	must.Lacks(t, printed(t, c, cli.Table), "disk")
	for _, v := range c.Nodes {
		v.Detail[wire.DiskLow] = "3000 MiB free"
	}
	must.Contains(t, printed(t, c, cli.Table), "WARNING: The disk of v1, v2 is filling up: v2 has 3000 MiB free. next for the disk: free disk space")
	must.OK(t, c.Err())
}
