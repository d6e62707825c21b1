package measure

import "slices"

// BeatFeatures is the number of features of a beat.
const BeatFeatures = 43

// Intervals are limited to this range before they become features, in samples.
const minRR, maxRR = Hz * 15 / 100, Hz * 5 / 2

// Beat is one detection.
type Beat struct {
	At          int64 // as the detector gave it
	Position    int
	Size, Steep int32 // as of a Template
	Width       int32 // ln of amplitude over slope, 1/One; ventricular complexes mostly exceed 1
	Cluster     int   // beats of one shape have the same, which is below the number of beats
	Like        int32 // correlation with the dominant beat, 1/Unit
	Repeats     int32 // correlation with the beat before it
	Twin        int32 // the best correlation with one of the beats near it
	Small       bool  // too small for a QRS complex of this patient: a P wave, or noise
	First       bool  // the interval before it is not known
	Features    [BeatFeatures]int16

	before, after, pace int32 // the intervals at it, and the median of those around it, samples
	relative            comparison
	members             int32 // ln of the size of its cluster
}

// early is the logarithm of the interval before the beat, relative to its neighbours.
func (b *Beat) early() int32 { return ln(b.before) - ln(b.pace) }

// comparison describes a shape relative to the dominant beat. All is in 1/One but like.
type comparison struct {
	like                                        int32
	whole, p, onset                             int32 // correlations of QRS and T, of the P wave, of the first half of the QRS
	differs, tDiffers                           int32 // ln of the relative RMS difference of QRS and of T
	size, steep, width, blunt, spread, duration int32 // ln of ratios
}

// reference is the dominant beat, prepared for comparisons.
type reference struct {
	*Template
	pUnit     [pLen]int16
	wholeUnit [wholeLen]int16
	onsetUnit [1 - qrsFrom]int16
}

func newReference(t *Template) *reference {
	r := &reference{Template: t, pUnit: t.pWave(0), wholeUnit: t.whole(0)}
	normalise(r.onsetUnit[:], t.wave.part(qrsFrom, 1))
	return r
}

func (r *reference) compare(s *shape) comparison {
	like, shift := s.match(&r.qrs, maxShift)
	p, whole := s.pWave(shift), s.whole(shift)
	var onset [1 - qrsFrom]int16
	normalise(onset[:], s.wave.part(qrsFrom+shift, 1+shift))
	difference := func(from, to int) int32 {
		return ln(int64(r.size)/50+deviation(s.wave.part(from+shift, to+shift), r.wave.part(from, to))) - ln(r.size)
	}
	return comparison{
		like: like, whole: distance(correlation(whole[:], r.wholeUnit[:])), p: coarse(correlation(p[:], r.pUnit[:])),
		onset: distance(correlation(onset[:], r.onsetUnit[:])), differs: difference(qrsFrom, qrsTo), tDiffers: difference(qrsTo-3, wholeTo),
		size: ln(s.size) - ln(r.size), steep: ln(s.steep) - ln(r.steep), width: s.width - r.width,
		blunt: s.blunt - r.blunt, spread: s.spread - r.spread, duration: s.duration - r.duration,
	}
}

// deviation returns the standard deviation of a − b.
func deviation(a, b []int32) int64 {
	var sum, energy int64
	b = b[:len(a)]
	for i := range a {
		d := int64(a[i] - b[i])
		sum, energy = sum+d, energy+d*d
	}
	n := int64(len(a))
	return sqrt(n*energy-sum*sum) / n
}

// timeBeats sets the intervals.
func (w *Window) timeBeats() {
	beats := w.Beats
	for i := 1; i < len(beats); i++ {
		rr := int32(clamp(beats[i].Position-beats[i-1].Position, minRR, maxRR))
		beats[i].before, beats[i-1].after = rr, rr
	}
	if n := len(beats); n > 0 {
		beats[0].before = max(beats[0].after, minRR)
		beats[n-1].after = beats[n-1].before
	}
	// The mean of two intervals is that of the underlying rhythm in bigeminy, too.
	for i, pace := range w.ranksNear(8, 50, func(b *Beat) int32 { return (b.before + b.after) / 2 }) {
		beats[i].pace = pace
	}
}

// ranksNear returns a percentile of a value among each beat and up to 8 neighbours on each side.
func (w *Window) ranksNear(reach, percent int, value func(*Beat) int32) []int32 {
	ranks := make([]int32, len(w.Beats))
	var sorted [17]int32
	n := 0
	for i := -reach; i < len(ranks); i++ {
		if i > reach {
			j := slices.Index(sorted[:n], value(&w.Beats[i-reach-1]))
			n = j + copy(sorted[j:], sorted[j+1:n])
		}
		if i+reach < len(ranks) {
			v, j := value(&w.Beats[i+reach]), n
			for ; j > 0 && sorted[j-1] > v; j-- {
				sorted[j] = sorted[j-1]
			}
			sorted[j], n = v, n+1
		}
		if i >= 0 {
			ranks[i] = sorted[n*percent/100]
		}
	}
	return ranks
}

// describeBeats compares every beat with the dominant one and with its neighbours.
func (w *Window) describeBeats(shapes []*shape, clusters []cluster) {
	ref := newReference(w.Dominant.orTypical())
	for i := range w.Beats {
		b := &w.Beats[i]
		b.relative = ref.compare(shapes[i])
		b.Like, b.members = b.relative.like, ln(len(clusters[b.Cluster].members))
		b.Small = ref.dwarfs(b)
		for k := max(0, i-4); k < i; k++ {
			b.Repeats, _ = shapes[i].match(&shapes[k].qrs, 1)
			b.Twin, w.Beats[k].Twin = max(b.Twin, b.Repeats), max(w.Beats[k].Twin, b.Repeats)
		}
	}
	w.markPWaves(shapes, ref)
	dominantP := w.dominantP()
	differs := w.ranksNear(5, 20, func(b *Beat) int32 { return b.relative.differs })
	width := w.ranksNear(5, 20, func(b *Beat) int32 { return b.relative.width })
	for i := range clusters {
		c := &clusters[i]
		shared := w.clusterFeatures(c, ref)
		for _, k := range c.members {
			own := w.beatFeatures(k, shapes[k], ref, differs[k], width[k])
			store(w.Beats[k].Features[:], own[:], shared[:], []int32{dominantP, ref.width})
		}
	}
}

// dwarfs reports whether a detection is too small to be a QRS complex beside the dominant one.
func (r *reference) dwarfs(b *Beat) bool {
	const qrsSize = 400 // µV; no P wave is as large
	if alone := b.before == maxRR && b.after == maxRR; alone && b.Size < qrsSize && b.Like < alike && 2*b.Steep < r.steep {
		return true
	}
	return b.Size < qrsSize && 5*b.Size < r.size && 4*b.Steep < r.steep && (b.Like < alike || 10*b.Size < r.size || b.relative.width > One/4)
}

// dominantP says how well the P wave of dominant beats repeats. It does not in atrial fibrillation.
func (w *Window) dominantP() int32 {
	sum, n := int32(0), int32(1)
	for i := range w.Beats {
		if b := &w.Beats[i]; b.Like > alike {
			sum, n = sum+b.relative.p, n+1
		}
	}
	return sum / n
}

func (w *Window) beatFeatures(i int, s *shape, ref *reference, differsNear, widthNear int32) [29]int32 {
	b, r := &w.Beats[i], &w.Beats[i].relative
	previous, next := &w.Beats[max(i-1, 0)], &w.Beats[min(i+1, len(w.Beats)-1)]
	return [...]int32{
		// The shape, relative to the dominant beat and by itself.
		distance(r.like), coarse(r.like), r.whole, r.p, r.onset, r.differs, r.tDiffers,
		r.steep, r.width, r.blunt, r.spread, r.duration, s.width, s.spread, s.blunt,
		s.repolarisation, s.repolarisation - ref.repolarisation, s.discordance,
		// The timing.
		b.early(), ln(b.after) - ln(b.pace), ln(b.before+b.after) - ln(b.pace), ln(b.before) - ln(ref.rr),
		// The surroundings: in noise the neighbours differ from the dominant beat, too.
		distance(b.Twin), distance(previous.Like), distance(next.Like), differsNear, widthNear,
		w.activity(b.Position-40, b.Position-14) - ln(s.steep), w.activity(b.Position+14, b.Position+50) - ln(s.steep),
	}
}

// activity returns the logarithm of the mean magnitude of the curvature, which noise raises and a T wave does not.
// It takes up to 36 samples.
func (w *Window) activity(from, to int) int32 {
	var sum int32
	var edge [40]int32
	v := (*[len(edge)]int32)(w.stretch(from-2, edge[:]))
	for i := range min(to-from, len(edge)-4) {
		sum += abs(v[i+4] - 2*v[i+2] + v[i])
	}
	return ln(sum) - ln(to-from)
}

// clusterFeatures describes the mean of a cluster, in which noise has averaged out.
func (w *Window) clusterFeatures(c *cluster, ref *reference) [12]int32 {
	r := ref.compare(&c.mean)
	return [...]int32{
		ln(min(len(c.members), 64)), ln(len(c.members)) - ln(len(w.Beats)), distance(r.like), r.differs, r.width, r.spread, r.p, r.tDiffers, c.mean.width,
		c.meanOf(func(i int) int32 { return w.Beats[i].early() }),
		c.meanOf(func(i int) int32 { return ln(w.Beats[i].after) - ln(w.Beats[i].before) }),
		c.meanOf(func(i int) int32 { return w.Beats[i].relative.p }),
	}
}

// store writes groups of features one behind the other.
func store(out []int16, groups ...[]int32) {
	for _, group := range groups {
		for i, x := range group {
			out[i] = int16(clamp(x, -16*One, 16*One))
		}
		out = out[len(group):]
	}
}
