package ward

import (
	"fmt"
	"testing"

	"statnet/chain"
	"statnet/roles/node/health"
	"statnet/test/must"
	"statnet/wire"
)

func TestWardNamesAFillingDisk(t *testing.T) {
	for _, low := range []string{"", "3000 MiB free"} {
		var p wardPage
		p.addServices(&health.Cluster{Nodes: []health.Node{{Path: "verifier/v1", Role: "verifier", Health: "ok", Detail: map[string]string{wire.DiskLow: low}}}})
		must.ContainsIf(t, fmt.Sprint(p.Needs), "The disk of v1 is filling up", low != "")
	}
}

func TestWardNamesAFillingQuota(t *testing.T) {
	for _, low := range []string{"", "900 of 1024 MiB"} {
		var p wardPage
		p.addServices(&health.Cluster{Nodes: []health.Node{{Path: "verifier/v1", Role: "verifier", Health: "ok", Detail: map[string]string{chain.QuotaLow: low}}}})
		must.ContainsIf(t, fmt.Sprint(p.Needs), "The blob_quota of v1 is filling up", low != "")
	}
}
