package dashboard

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier"
	"statnet/stat"
)

// A doctor stores thousands of queries in a year, so a page opens only those that it may need. This
// file chooses them.

// recentSpan is twice the longest window of the page Today, which looks back that far from a result.
const recentSpan = 14 * 24 * time.Hour

// heading is what the selection needs to know of a stored query.
type heading struct {
	id       record.Hash
	asked    time.Time
	isTrend  bool
	weekly   bool
	patients []string // those of a trend
}

func headingOf(k querier.StoredQuery) *heading {
	h := &heading{id: k.ID, asked: k.Asked(), isTrend: k.Record.Statistic == string(stat.Trend), weekly: k.Weekly}
	if h.isTrend {
		h.patients = k.Patients
	}
	return h
}

// history remembers the heading of each stored query. The zero value is empty.
type history struct {
	mu       sync.Mutex
	headings map[record.Hash]*heading // guarded by mu; a heading is read only
}

// list returns the headings of the stored queries, newest first. It opens only the queries that are new to it.
func (h *history) list(q *querier.Querier) ([]*heading, error) {
	ids, err := q.StoredIDs()
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	known, out := h.headings, make([]*heading, 0, len(ids))
	h.headings = make(map[record.Hash]*heading, len(ids))
	for _, id := range ids {
		one := known[id]
		if one == nil {
			k, ok := loadQuery(q, id)
			if !ok {
				continue
			}
			one = headingOf(k)
		}
		h.headings[id], out = one, append(out, one)
	}
	slices.SortStableFunc(out, func(a, b *heading) int { return b.asked.Compare(a.asked) })
	return out, nil
}

// open reads a listed query as it is now, and updates its heading.
func (h *history) open(q *querier.Querier, id record.Hash) (querier.StoredQuery, bool) {
	k, ok := loadQuery(q, id)
	if ok {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.headings[id] = headingOf(k)
	}
	return k, ok
}

// loadQuery logs why a query cannot be read, unless its process ended before it sent the query.
func loadQuery(q *querier.Querier, id record.Hash) (querier.StoredQuery, bool) {
	k, err := q.LoadQuery(id)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		q.Log.Warn("cannot read a stored query", "query", fmt.Sprintf("%x", id[:8]), "err", err)
	}
	return k, err == nil
}

// selection decides which queries a page opens. It sees them newest first.
type selection struct {
	since  time.Time   // every query from then on
	listed int         // so many more entries of any kind
	named  record.Hash // this query, and the entries before it, with which it is compared

	// Of the queries before since, Today needs one trend, which shows that a gap follows the doctor's first trend. It
	// also needs a whole day of each present patient, which may be her newest, or the one with which that is compared,
	// and the trends that were queried during that day, which may have events that it lacks.
	hasTrend bool
	lacksDay map[string]bool // by patient
	dayBegan time.Time       // the earliest of those days
}

// newSelection returns the selection for a page that shows at most depth entries, or the query with an id.
func newSelection(all []*heading, patients []string, depth int, id string) *selection {
	c := &selection{listed: depth + perPage, lacksDay: map[string]bool{}}
	if len(all) > 0 {
		c.since = all[0].asked.Add(-recentSpan)
	}
	c.dayBegan = c.since
	for _, p := range patients {
		c.lacksDay[p] = true
	}
	c.named, _ = querier.ParseID(id) // no query has an invalid id
	return c
}

func (c *selection) wants(h *heading) bool {
	switch {
	case c.listed > 0, h.weekly, h.id == c.named, !h.asked.Before(c.since):
		return true
	case h.isTrend && !c.hasTrend, h.isTrend && h.asked.After(c.dayBegan):
		return true
	}
	return slices.ContainsFunc(h.patients, func(p string) bool { return c.lacksDay[p] })
}

// count takes note of an entry that was chosen.
func (c *selection) count(e entry) {
	c.listed--
	if e.StoredQuery.ID == c.named {
		c.listed = max(c.listed, perPage)
	}
	if !e.hasTrends() || !e.Asked().Before(c.since) {
		return
	}
	c.hasTrend = true
	if e.windowLength() < wholeDay {
		return
	}
	for p, covered := range e.covered {
		if len(covered) == 0 || !c.lacksDay[p] {
			continue
		}
		delete(c.lacksDay, p)
		if e.begin().Before(c.dayBegan) {
			c.dayBegan = e.begin()
		}
	}
}
