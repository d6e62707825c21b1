package roster

import (
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/test/must"
)

func TestOnlyTheFirstSeparateVerifierOfAWardWarnsOfTheBackup(t *testing.T) {
	before := []record.GenesisVerifier{{ID: "v1"}, {ID: "v2"}}
	joined := []record.GenesisVerifier{{ID: "v1"}, {ID: "v5"}}
	for name, tt := range map[string]struct {
		shared []string
		after  []record.GenesisVerifier
		warns  bool
	}{
		"a ward":                     {[]string{"verifier/v1", "verifier/v2"}, joined, true},
		"nobody joins":               {[]string{"verifier/v1", "verifier/v2"}, before[:1], false},
		"one runs elsewhere already": {[]string{"verifier/v1"}, joined, false},
		"no ward":                    {nil, joined, false},
	} {
		t.Run(name, func(t *testing.T) {
			now := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1"}, {ID: "v2"}}, SharedComputer: tt.shared}
			must.ContainsIf(t, strings.Join(restoreWarnings(now, before, tt.after), "\n"), "! once v5 has joined, NO BACKUP", tt.warns)
		})
	}
}
