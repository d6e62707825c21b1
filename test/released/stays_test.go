package released

import (
	"fmt"
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/level"
	"statnet/test/must"
)

// TestStaysAfterTheUpgrade upgrades the ledger of [twoGateways]. The gateways that hold the patients then
// answer for all earlier time, and a query about that time names the stays that it cannot read.
func TestStaysAfterTheUpgrade(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, twoGateways)
	cfg, v := verifierConfig(t, dir), openVerifier(t, dir)
	var size uint64
	v.View(func(s *fsm.State) { size = s.Size() })
	s := replay(t, cfg, v, size)
	before := map[string][]fsm.Holding{"p-0001": s.Holdings("p-0001"), "p-0003": s.Holdings("p-0003"), discharged: s.Holdings(discharged)}
	upgrade(t, cfg, s)

	window := readAnswer(t, filepath.Join(dir, "answer-before.json")).Window
	q := &record.Query{Cohort: s.Cluster().Cohorts[0].ID, From: uint64(window.From.Unix()), To: uint64(window.To.Unix())}
	s.SetSubject("querier/dr-a", q)
	for id, want := range map[string]struct {
		stays  []string
		stated []record.Stay // without patient and time, which is the whole window
	}{
		"p-0001":   {[]string{"gateway/gw-1 always"}, []record.Stay{{}}},
		"p-0003":   {[]string{"gateway/gw-1 never", "gateway/gw-2 always"}, []record.Stay{{Gateway: "gw-1", Access: record.BeforeUpgrade}, {Gateway: "gw-2"}}},
		discharged: {[]string{"gateway/gw-2 never"}, []record.Stay{{Gateway: "gw-2", Access: record.BeforeUpgrade}}},
	} {
		t.Run(id, func(t *testing.T) {
			p := record.PseudonymOf(s.Cluster().Name, id)
			var stays []string
			for _, x := range s.StaysOf(p) {
				must.Equal(t, x.Admission, 1)
				stays = append(stays, fmt.Sprint(x.Gateway, " ", map[record.Span]string{{}: "never", {To: record.Always}: "always"}[x.Span()]))
			}
			must.Equal(t, stays, want.stays)
			must.Equal(t, len(q.StaysOf(p)), len(want.stated))
			for i, x := range want.stated {
				if x.Patient, x.From, x.To = p, q.From, q.To; q.StaysOf(p)[i] != x {
					t.Errorf("the query states %+v, want %+v", q.StaysOf(p)[i], x)
				}
			}
			must.Equal(t, len(before[id]), len(want.stays))
			must.Equal(t, s.Holdings(id), before[id])
		})
	}
}
