package table

import (
	"bytes"
	"slices"
)

// The words of `statnet patient export` that this package must understand.
const (
	ExportInterval  = "since the heartbeat before (ms)"
	ExportExclusion = "not in statistics because"
	ExportBadSignal = "bad signal" // one of the reasons under ExportExclusion
)

// findExclusions finds the column of an export whose cells describe single intervals, and name no people.
func (l *labels) findExclusions(headings [][]byte) {
	for p, cell := range headings {
		if bytes.EqualFold(cell, []byte(ExportExclusion)) {
			l.exclusions = append(l.exclusions, p)
			l.tags = slices.DeleteFunc(l.tags, func(t tag) bool { return t.place == p })
		}
	}
}

// marksBadSignal reports whether the gateway distrusted a row's interval. The other reasons follow from the intervals.
func (l *labels) marksBadSignal(cells [][]byte) bool {
	return slices.ContainsFunc(l.exclusions, func(p int) bool {
		return p < len(cells) && bytes.Contains(bytes.ToLower(cells[p]), []byte(ExportBadSignal))
	})
}
