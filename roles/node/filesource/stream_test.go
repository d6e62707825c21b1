package filesource

import (
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

func TestAStreamIsLocatedButNotRead(t *testing.T) {
	for _, prepare := range []func(*study) error{(*study).prepare, (*study).readFounder} {
		s := newStudy(t, "kind: stream, content: rr, file: later.log")
		must.OK(t, prepare(s))
		must.Equal(t, s.source(0).File, filepath.Join(s.dir, "later.log"))
		must.Equal(t, s.source(0).Start.IsZero(), true)
	}
}

func TestTwoGatewaysOfOneComputerShareNoStream(t *testing.T) {
	s := newStudy(t, "kind: stream, content: rr, file: later.log")
	s.Ward.Gateways = append(s.Ward.Gateways, config.WardGateway{ID: "gw-2", Patches: []config.Patch{{ID: "bed-2", Patient: "p-2", Source: s.source(0)}}})
	must.Contains(t, refusal(t, s.prepare()), "p-2: its file is also that of patch-1")
}
