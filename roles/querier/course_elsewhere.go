package querier

import (
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// addElsewhere marks in each course the stays in the window that ended before the ledger kept stays,
// and that no query reads.
func (q *Querier) addElsewhere(query *fsm.Query, courses []stat.PatientCourse) {
	for i, c := range courses {
		for _, stay := range query.Record.StaysOf(record.PseudonymOf(q.Cluster.Name, c.Patient)) {
			if stay.Access == record.BeforeUpgrade {
				courses[i].AddElsewhere(stat.Elsewhere{Gateway: stay.Gateway, From: unixTime(stay.From).UTC(), To: unixTime(stay.To).UTC(), BeganEarlier: stay.From == query.Record.From})
			}
		}
	}
}
