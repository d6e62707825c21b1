package querier

import (
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestAnAdmissionExplainsAnEmptyTrend(t *testing.T) {
	const from, to = 90_000, 93_600
	const check = "Nothing is known of this time (gw-1: declined no data). Check the patient first, then the patch."
	stay := func(began, ended uint64) fsm.Stay { return fsm.Stay{Began: began, Ended: ended} }
	admitted := func(at uint64) string {
		return "Admitted at " + unixTime(at).Local().Format("15:04") + "; no data yet."
	}
	for name, tt := range map[string]struct {
		stays         []fsm.Stay
		missing, want string
	}{
		"after the window":      {[]fsm.Stay{stay(to+300, record.Always)}, "declined_no_data", admitted(to + 300)},
		"in its last epoch":     {[]fsm.Stay{stay(to-299, record.Always)}, "no_data", admitted(to - 299)},
		"before its last epoch": {[]fsm.Stay{stay(to-300, record.Always)}, "declined_no_data", check},
		"since the beginning":   {[]fsm.Stay{stay(0, record.Always)}, "declined_no_data", check},
		"moved, not admitted":   {[]fsm.Stay{stay(0, to+300), stay(to+300, record.Always)}, "declined_no_data", check},
		"readmitted":            {[]fsm.Stay{stay(0, from), stay(to+300, record.Always)}, stat.NotAdmitted, admitted(to + 300)},
		"long after the window": {[]fsm.Stay{stay(to+3601, record.Always)}, "no_data", "Nothing is known of this time (gw-1: not admitted)."},
		"no answer":             {[]fsm.Stay{stay(to+300, record.Always)}, "no_answer", "Nothing is known of this time (gw-1: no answer)."},
	} {
		t.Run(name, func(t *testing.T) {
			c := stat.PatientTrend{Gateway: "gw-1", Missing: tt.missing}
			markAdmission(&c, tt.stays, record.Span{From: from, To: to})
			must.Equal(t, report.FindingOf(c, time.Hour).Title, tt.want)
		})
	}
}

func TestATrendStatesARecentAdmission(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		w := queriertest.TreatAll(l)
		w.Named = append(w.Named, "p-0099")
		w.Place("p-0099", "gw-1")
	})
	a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0099"))
	must.OK(t, err)
	all := report.TrendsOf(a.Result)
	must.Equal(t, []bool{all[0].Finding.NewlyAdmitted, all[1].Finding.NewlyAdmitted}, []bool{false, true})
}
