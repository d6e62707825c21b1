package proofkeys

import (
	"runtime/debug"
	"testing"

	"statnet/chain/record"
	"statnet/test/must"
)

func TestOnlyProvingKeysLimitTheHeapsGrowth(t *testing.T) {
	const unchanged = 123
	defer debug.SetGCPercent(debug.SetGCPercent(unchanged))
	for _, tt := range []struct {
		name, role, gogc string
		areTestKeys      bool
		want             int
	}{
		{"a gateway", record.RoleGateway, "", false, 66},
		{"a verifier", record.RoleVerifier, "", false, unchanged},
		{"test keys", record.RoleGateway, "", true, unchanged},
		{"the user has set GOGC", record.RoleGateway, "100", false, unchanged},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Setenv("GOGC", tt.gogc)
			limitHeapGrowth(Proves[tt.role], tt.areTestKeys)
			must.Equal(t, debug.SetGCPercent(unchanged), tt.want)
		})
	}
}
