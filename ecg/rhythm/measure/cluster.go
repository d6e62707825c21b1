package measure

import "slices"

const (
	alike       = Unit * 92 / 100 // correlation from which two complexes have one shape
	sizeWithin  = One / 2         // ln of the ratio of their sizes
	maxCompared = 20              // clusters that still take members; it bounds the work in noise
)

// cluster is a group of beats with one shape.
type cluster struct {
	members []int
	sum     waveform
	mean    shape
}

// clusterBeats groups the beats in one pass: each joins the cluster whose mean it resembles most.
func (w *Window) clusterBeats(shapes []*shape) []cluster {
	var all []cluster
	var open []int
	for i := range shapes {
		c, shift := nearest(shapes[i], all, open)
		if c < 0 {
			if len(open) == maxCompared {
				smallest := slices.MinFunc(open, func(a, b int) int { return len(all[a].members) - len(all[b].members) })
				open = slices.DeleteFunc(open, func(c int) bool { return c == smallest })
			}
			c, all, open = len(all), append(all, cluster{}), append(open, len(all))
		}
		all[c].add(i, shapes[i], shift)
		w.Beats[i].Cluster = c
	}
	for i := range all {
		all[i].average()
	}
	return all
}

// nearest returns the open cluster that a shape belongs to, or -1. Of two that fit about equally well it
// prefers the larger, so that one shape does not split.
func nearest(s *shape, all []cluster, open []int) (index, shift int) {
	index = -1
	best, size := int32(0), ln(s.size)
	for _, c := range open {
		mean := &all[c].mean
		if abs(size-ln(mean.size)) > sizeWithin {
			continue
		}
		r, k := s.match(&mean.qrs, 1)
		if fit := r + ln(len(all[c].members))/16; r >= alike && fit > best {
			index, shift, best = c, k, fit
		}
	}
	return index, shift
}

func (c *cluster) add(beat int, s *shape, shift int) {
	c.members = append(c.members, beat)
	var padded [len(s.wave) + 2]int32 // the shift is at most one sample
	copy(padded[1:], s.wave[:])
	padded[0], padded[len(padded)-1] = s.wave[0], s.wave[len(s.wave)-1]
	for i, x := range (*waveform)(padded[1+shift:]) {
		c.sum[i] += x
	}
	if n := len(c.members); n&(n-1) == 0 || n%16 == 0 {
		c.average()
	}
}

func (c *cluster) average() {
	var mean waveform
	for i, x := range c.sum {
		mean[i] = x / int32(len(c.members))
	}
	c.mean = newShape(mean)
}

// meanOf averages a value over the members.
func (c *cluster) meanOf(value func(beat int) int32) int32 {
	var sum int32
	for _, i := range c.members {
		sum += value(i)
	}
	return sum / int32(len(c.members))
}
