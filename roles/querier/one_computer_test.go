package querier

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
)

func TestAResultOfOneComputerIsNotCalledSafe(t *testing.T) {
	level.SkipIfQuick(t)
	const apart = "a b c d"
	for name, tt := range map[string]struct {
		servers, verifiers string // their hosts
		listed             []string
		wantSafe           bool
	}{
		"independent machines":      {apart, apart, nil, true},
		"servers on one host":       {"a a a", apart, nil, false},
		"verifiers on one host":     {apart, "a a a a", nil, false},
		"several loopback names":    {"localhost 127.0.0.1 127.0.0.2", apart, nil, false},
		"two verifiers on the list": {apart, apart, []string{"verifier/v1", "verifier/v2"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			q, a := answered(t)
			c := *q.Cluster
			c.Servers, c.Verifiers, q.Cluster = slices.Clone(c.Servers), slices.Clone(c.Verifiers), &c
			for i := range c.Servers {
				c.Servers[i].Address = fmt.Sprintf("%s:%d", strings.Fields(tt.servers)[i], 7000+i)
			}
			for i := range c.Verifiers {
				c.Verifiers[i].Address = fmt.Sprintf("%s:%d", strings.Fields(tt.verifiers)[i], 7100+i)
			}
			c.SharedComputer = tt.listed
			must.ContainsIf(t, printedAs(t, cli.Table, q.output(a)), "safe with 1 dishonest", tt.wantSafe)
		})
	}
}
