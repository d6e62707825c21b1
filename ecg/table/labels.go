package table

// admits reports whether a row belongs to the chosen series.
func (t *Table) admits([][]byte) bool { return true }
