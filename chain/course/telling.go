package course

import (
	"cmp"
	"slices"

	"statnet/stat"
)

const (
	mostPauses   = 4 // whose ECG comes before that of anything else
	mostEpisodes = 4
)

// Epochs are the steps from state to state.
func (c Course) Epochs() (out []stat.Epoch) {
	for i := 1; i < len(c.Points); i++ {
		t, err := Totals(c.Points[i].State).Sub(Totals(c.Points[i-1].State))
		if err == nil { // Decode takes none that fall
			out = append(out, stat.Epoch{Number: int64(c.Points[i].Epoch), Totals: t, ECG: c.Points[i].Notes.Notes.Events})
		}
	}
	return out
}

// Telling lists the epochs whose ECG has a strip, those first that a doctor wants to see: with the
// longest pauses, of the longest irregular episodes, the fastest and the slowest, then the rest evenly
// over the window.
func (c Course) Telling() (out []int64) {
	kept := map[int64]bool{}
	var all []int64
	longest := map[int64]uint16{}
	for _, p := range c.Points[min(1, len(c.Points)):] {
		if p.Notes.Notes.Strip == ([32]byte{}) {
			continue
		}
		k := int64(p.Epoch)
		kept[k], all = true, append(all, k)
		for _, pause := range p.Notes.Notes.Pauses {
			if !pause.Disturbed() {
				longest[k] = max(longest[k], pause.Ms)
			}
		}
	}
	take := func(k int64) {
		if kept[k] && !slices.Contains(out, k) {
			out = append(out, k)
		}
	}
	paused := slices.DeleteFunc(slices.Clone(all), func(k int64) bool { return longest[k] == 0 })
	slices.SortStableFunc(paused, func(a, b int64) int { return cmp.Compare(longest[b], longest[a]) })
	for _, k := range paused[:min(mostPauses, len(paused))] {
		take(k)
	}
	seen := stat.CourseOf("", "", c.Epochs())
	slices.SortStableFunc(seen.Episodes, func(a, b stat.Episode) int { return cmp.Compare(b.To.Sub(b.From), a.To.Sub(a.From)) })
	for _, e := range seen.Episodes[:min(mostEpisodes, len(seen.Episodes))] {
		from, to := e.From.Unix()/stat.EpochSeconds, e.To.Unix()/stat.EpochSeconds
		take(from + (to-from)/2)
		take(from)
	}
	for _, x := range []*stat.Extreme{seen.Fastest, seen.Slowest} {
		if x != nil {
			take(x.From.Unix() / stat.EpochSeconds)
		}
	}
	for step := len(all); step > 0; step /= 2 { // ever closer to each other
		for i := step / 2; i < len(all); i += step {
			take(all[i])
		}
	}
	return out
}
