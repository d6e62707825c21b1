package fsm

// Rules returns the version of the rules under which the query was registered.
// It returns 0 for a query that no state has registered.
func (q *Query) Rules() uint64 {
	if q.rules == nil {
		return 0
	}
	return q.rules.version
}
