package nodeconfig

import (
	"strings"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

func TestTheIssuerComesFirstOnlyIfTheLedgerNeedsItsMachine(t *testing.T) {
	for name, tt := range map[string]struct {
		hostOfV1       string
		shared         []string
		isBesideIssuer bool
		want           string
	}{
		"the coordinator has a verifier": {"admin", nil, false, "op-1 v2"},
		"a gateway on that coordinator":  {"admin", nil, true, "v2 op-1"},
		"the coordinator has none":       {"a", nil, false, "v1 v2 op-1"},
		"a ward's verifier has moved":    {"a", []string{"verifier/v0"}, false, "op-1 v1 v2"},
	} {
		t.Run(name, func(t *testing.T) {
			p := Placement{Issuer: config.Renew{Issuer: "op-1", Address: "admin:7301"}, Shared: tt.shared,
				Verifiers: []config.Verifier{{ID: "v1", Address: tt.hostOfV1 + ":7101"}, {ID: "v2", Address: "b:7101"}}}
			var got []string
			for _, m := range p.Holders(tt.isBesideIssuer) {
				got = append(got, m.ID)
			}
			must.Equal(t, strings.Join(got, " "), tt.want)
		})
	}
}
