package querier

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/stat"
)

// recentAdmission is how long after a window's end an admission is stated by its time of day.
const recentAdmission = time.Hour

// addAdmission explains an empty trend by the patient's admission, if that left her gateway no time to record.
func (q *Querier) addAdmission(query *fsm.Query, c *stat.PatientTrend) {
	q.Ledger.View(func(s *fsm.State) {
		markAdmission(c, s.StaysOf(record.PseudonymOf(q.Cluster.Name, c.Patient)), query.Record.Window())
	})
}

func markAdmission(c *stat.PatientTrend, stays []fsm.Stay, window record.Span) {
	isEmpty := strings.HasSuffix(c.Missing, receipt.MissingData) || c.Missing == stat.NotAdmitted
	first := slices.IndexFunc(stays, func(x fsm.Stay) bool { return x.Ended > window.From })
	if !isEmpty || first < 0 {
		return
	}
	began := unixTime(stays[first].Began)
	switch after := began.Sub(unixTime(window.To)); {
	case after > recentAdmission:
		c.Missing = stat.NotAdmitted
	case after > -stat.EpochSeconds*time.Second:
		c.Admitted = &began
	}
}
