package ecg

// pairTolerance is how far the time between two adjacent beats may differ from the later one's RR
// interval. Timestamps are wall-clock times and may be slewed, whereas a missed beat would add at
// least 200 ms.
const pairTolerance = 100_000 // us

// IsInAll reports whether the beat's interval is one of all intervals: those of MinRR to MaxRR in a
// good signal, whether or not the 20 % rule accepts them.
func (b Beat) IsInAll() bool { return (b.Flags &^ Jump).Accepted() && b.RR >= MinRR && b.RR <= MaxRR }

// Follows reports whether b's interval begins at a time in Unix microseconds, so that no beat is
// missing in between.
func (b Beat) Follows(at int64) bool { return abs(b.At-at-int64(b.RR)*1000) <= pairTolerance }

// PairsInAll reports whether b and the beat before it form a pair of all intervals.
func (b Beat) PairsInAll(before Beat) bool {
	return b.IsInAll() && before.IsInAll() && b.Follows(before.At)
}
