package health

import (
	"testing"

	"statnet/chain"
	"statnet/internal/cli"
	"statnet/test/must"
)

func TestAQuotaIsAWarningUntilItIsUsedUp(t *testing.T) {
	c := sampleCluster()
	c.Nodes = c.Nodes[:2]
	must.Lacks(t, printed(t, c, cli.Table), "quota")
	c.Nodes[1].Detail[chain.QuotaLow] = "900 of 1024 MiB"
	must.Contains(t, printed(t, c, cli.Table), "WARNING: The blob_quota of v2 is filling up: v2 has used 900 of 1024 MiB")
	must.Lacks(t, printed(t, c, cli.Table), chain.QuotaLow)
	must.OK(t, c.Err())

	c.Nodes[1].Health = chain.QuotaUsedUp + ": 1024 of 1024 MiB"
	must.Lacks(t, printed(t, c, cli.Table), "filling up")
	must.Contains(t, c.firstRemedy(), "on the machine of v2: raise blob_quota")
	_, isFull := c.OutOfSpace()
	must.Equal(t, isFull, true)
}
