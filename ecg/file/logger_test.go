package file_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/ecg/synth"
	"statnet/test/must"
)

// logger is a synthetic recording by a program that stamps samples when they arrive. Times are in
// seconds.
type logger struct {
	rng      *rand.Rand
	hz       float64
	crystal  float64 // share by which the sensor's clock is slow
	packet   int     // samples that are sent together
	jitter   float64 // the longest usual delay of a packet
	skewed   bool    // most delays are short
	stall    float64 // the longest time for which the logger reads nothing
	drain    float64 // time in which it writes a row
	interval float64 // between the moments at which its link delivers; 0 without
	tick     float64 // of its clock; 0 for a fine one
	backdate bool    // it counts a packet's times back from its arrival
	inRows   bool    // it writes a row for each packet
	clock    string  // key of clocks

	samples []int32
	beats   []float64
	lost    []span
	text    string
}

// span is a range of samples, half open.
type span struct{ from, to int }

// clocks write a time under their heading.
var clocks = map[string]func(at float64) string{
	"time_s":    func(at float64) string { return strconv.FormatFloat(at, 'f', 5, 64) },
	"time_ms":   func(at float64) string { return strconv.Itoa(int(at * 1e3)) },
	"time":      func(at float64) string { return strconv.Itoa(int(at * 1e6)) },
	"timestamp": func(at float64) string { return strconv.FormatFloat(1760000000+at, 'f', 6, 64) },
	"date": func(at float64) string {
		return time.UnixMilli(1760000000_000 + int64(at*1e3)).UTC().Format("2006-01-02T15:04:05.000Z")
	},
}

func draw[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

func newLogger(t testing.TB, seed uint64, seconds float64) *logger {
	rng := rand.New(rand.NewPCG(seed, 75))
	l := &logger{rng: rng, hz: draw(rng, 125, 130, 250, 256, 360, 500, 1000.0), packet: 1}
	l.clock = draw(rng, "time_s", "time_ms", "time", "timestamp", "date")
	l.crystal, l.drain = draw(rng, 0, 1e-4, -1e-4), draw(rng, 0, 5e-6, 1e-4)
	l.jitter, l.skewed = draw(rng, 0, 0.0002, 0.002, 0.02), rng.IntN(2) == 0
	l.stall = draw(rng, 0, 0.02, 0.3, 2)
	if rng.IntN(3) > 0 {
		l.packet, l.jitter = draw(rng, 5, 15, 32, 73), draw(rng, 0.002, 0.01, 0.05)
		l.backdate, l.inRows = rng.IntN(6) == 0, rng.IntN(6) == 0
	}
	if l.backdate {
		l.stall, l.drain = 0, 0
	} else if l.tick = draw(rng, 0, 0, 0, 0.01, 0.015625); l.packet > 1 {
		l.interval = draw(rng, 0, 0, 0.0075, 0.03, 0.045)
	}
	l.measure(t, seed, int(seconds*l.hz))
	for i := range rng.IntN(4) {
		from := int((0.1+0.28*float64(i)+0.1*rng.Float64())*float64(len(l.samples))) / l.packet * l.packet
		packets := max(int(draw(rng, 0, 0.1, 0.5, 3)*l.hz)/l.packet, 1)
		if l.jitter+l.stall+l.tick > 0 { // else the times show even a single sample's loss
			packets = max(packets, int(0.025*l.hz)/l.packet+1)
		}
		l.lost = append(l.lost, span{from, from + packets*l.packet})
	}
	l.write()
	return l
}

func (l *logger) String() string {
	return fmt.Sprintf("%g Hz off by %g, %s, packets of %d (in rows: %t, backdated: %t), jitter %g s (skewed: %t), stalls of %g s, %g s a row, interval %g s, tick %g s, lost %v",
		l.hz, l.crystal, l.clock, l.packet, l.inRows, l.backdate, l.jitter, l.skewed, l.stall, l.drain, l.interval, l.tick, l.lost)
}

func (l *logger) measure(t testing.TB, seed uint64, n int) {
	g, err := synth.New(synth.Config{RateMilliHz: int64(l.hz * 1000), Seed: seed})
	must.OK(t, err)
	for range n / l.packet * l.packet {
		l.samples = append(l.samples, g.Next())
	}
	for _, b := range g.Truth(nil) {
		l.beats = append(l.beats, float64(b.AtNs)/1e9)
	}
}

func (l *logger) isLost(sample int) bool {
	for _, s := range l.lost {
		if sample >= s.from && sample < s.to {
			return true
		}
	}
	return false
}

func (l *logger) delay() float64 {
	if l.skewed {
		return l.jitter * l.rng.ExpFloat64() / 4
	}
	return l.jitter * l.rng.Float64()
}

func (l *logger) spell(at float64) string {
	if l.tick > 0 {
		at = math.Floor(at/l.tick) * l.tick
	}
	return clocks[l.clock](at)
}

func (l *logger) write() {
	var b strings.Builder
	fmt.Fprintf(&b, "%s;ecg\n", l.clock)
	period, free := (1+l.crystal)/l.hz, 0.0
	for i := 0; i < len(l.samples); i += l.packet {
		if l.isLost(i) {
			continue
		}
		at := 1 + float64(i+l.packet-1)*period + l.delay()
		if l.interval > 0 {
			at = math.Ceil(at/l.interval) * l.interval
		}
		if every := math.Max(0.5, 8*l.stall); l.rng.Float64() < float64(l.packet)*period/every {
			at += l.stall * l.rng.Float64()
		}
		free = max(free, at)
		packet := l.samples[i : i+l.packet]
		if l.inRows {
			fmt.Fprintf(&b, "%s;%d\n", l.spell(free), packet)
			continue
		}
		for k, v := range packet {
			stamp := free
			if l.backdate {
				stamp -= float64(l.packet-1-k) / l.hz
			}
			fmt.Fprintf(&b, "%s;%d\n", l.spell(stamp), v)
			free += l.drain
		}
	}
	l.text = b.String()
}
