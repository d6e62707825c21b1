package querier

import (
	"time"

	"statnet/chain/record"
	"statnet/stat"
)

// cutFrom returns the parts of the typed window that a query leaves out: by rounding to epochs,
// because they are too recent, or at the limits of [Request.Widen]. Time that had not passed when
// the query was planned does not count.
func (a Request) cutFrom(rec *record.Query) []stat.Period {
	typed := stat.Period{From: a.From.UTC(), To: a.To.UTC()}
	if a.typed.Length() > 0 {
		typed = a.typed
	}
	return typed.Before(askedAt(rec).Truncate(time.Second)).Outside(periodOf(rec))
}

func periodOf(rec *record.Query) stat.Period {
	return stat.Period{From: unixTime(rec.From), To: unixTime(rec.To)}
}
