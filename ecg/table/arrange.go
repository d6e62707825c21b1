package table

// arrange reads the columns of rows in the order of time.
func arrange(_ [][][]byte, read func() []*column, _ float64) (columns []*column, reversed bool) {
	return read(), false
}
