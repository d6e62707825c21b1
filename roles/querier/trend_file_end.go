package querier

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/receipt"
	"statnet/roles/node"
	"statnet/stat"
)

// longestInterval is how long after its last heartbeat a file may end without a pause.
const longestInterval = 3 * time.Second

// readFileEnds returns no ends if their file is damaged, so that every trend keeps its warning.
func (q *Querier) readFileEnds() node.FileEnds {
	ends, err := node.ReadFileEnds(q.Dir)
	if err != nil {
		q.Log.Warn("the end of a recording counts as lost signal until statnet up has replaced the file", "err", err)
	}
	return ends
}

// markFileEnd sets c.AfterFile if the patient's file ends before the window does, and the trend agrees with that.
func markFileEnd(c *stat.PatientTrend, ends node.FileEnds, window stat.Period) {
	file, isImported := ends[c.Patient]
	after := stat.Period{From: file.End, To: window.To}
	beatsAfterwards := func(f stat.FiveMinutes) bool { return f.Beats > 0 && !f.From.Before(file.End) }
	switch {
	case !isImported, after.Length() == 0:
	case c.Gateway != file.Gateway, slices.ContainsFunc(c.FiveMinutes, beatsAfterwards): // she has another source now
	case c.Missing == "":
		c.AfterFile = &after
	case !strings.HasSuffix(c.Missing, receipt.MissingData): // the gateway has not said what it holds
	case file.End.Sub(window.From) <= longestInterval: // a longer part of the file without a heartbeat may be an arrest
		c.AfterFile = &after
	}
}
