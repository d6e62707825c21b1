package ble

import (
	"fmt"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
)

// outage holds up a link for some seconds, once in every outageEvery.
type outage struct {
	length           time.Duration
	lostFrom, lostTo time.Duration // the part of it whose notifications the device discards
}

const outageEvery = 30 * nsPerS

func outages() (all []outage) {
	for _, d := range []time.Duration{3 * time.Second, 5 * time.Second, 9 * time.Second} {
		all = append(all, outage{d, 0, 0}, outage{d, 0, d}, outage{d, 0, d / 2}, outage{d, d / 2, d})
	}
	return all
}

func (o outage) String() string {
	return fmt.Sprintf("%v, lost %v to %v", o.length, o.lostFrom, o.lostTo)
}

// deliver returns when a notification arrives, given the previous arrival.
func (o outage) deliver(sent int64, previous Stamp) (at Stamp, lost bool) {
	into := time.Duration((sent-bootStart)%outageEvery - outageEvery/2)
	if into >= o.lostFrom && into < o.lostTo {
		return previous, true
	}
	if into >= 0 && into < o.length {
		sent += int64(o.length - into)
	}
	sent = max(sent, int64(previous.Boot)+15_000_000)
	return Stamp{Boot: uint64(sent), Unix: wallStart + sent}, false
}

// check verifies what two outages have cost. dated says whether the device has a counter or a clock.
func (o outage) check(t *testing.T, gaps int, missing time.Duration, dated bool) {
	t.Helper()
	lost, most := o.lostTo-o.lostFrom, o.length+8*time.Second
	if dated || lost == 0 {
		most = lost * 11 / 10
	}
	must.Equal(t, gaps, 2*int(min(lost, 1)))
	if missing /= 2; missing < lost*9/10 || missing > most {
		t.Errorf("a gap lasts %v, want %v to %v", missing, lost, most)
	}
}

func TestSamplesKeepTheirTimeThroughAnOutage(t *testing.T) {
	level.SkipIfQuick(t)
	for _, p := range []Profile{builtin(t, "statnet-patch"), builtin(t, "polar-pmd"), builtin(t, "movesense-gsp"), builtin(t, "healthypi-v4"), seqOnly(16)} {
		for _, o := range outages() {
			t.Run(p.ID+" "+o.String(), func(t *testing.T) {
				d := newDevice(&p, 1, 9)
				d.late = func() int64 { return 5_000_000 + d.rng.Int64N(45_000_000) }
				r := record(t, d, Resume{}) // it fails if a segment spans a loss
				var at Stamp
				for lost := false; d.next < int64(70*p.RateHz); {
					f, sent := d.frame()
					if at, lost = o.deliver(int64(sent.Boot), at); lost {
						continue
					}
					if r.line.Frame(&f, at); !r.open {
						continue
					}
					if off := time.Duration(r.line.Label(r.lastTime)*1000 - wallStart - d.taken(int64(r.lastID))); off.Abs() > 150*time.Millisecond {
						t.Fatalf("sample %d is dated %v off", r.lastID, off)
					}
				}
				o.check(t, len(r.gapList), time.Duration(r.gaps*1000), p.ID != "healthypi-v4")
			})
		}
	}
}

// The strap notifies once a second. Each of its intervals has another length, which identifies the beat.
func TestIntervalsKeepTheirTimeThroughAnOutage(t *testing.T) {
	for _, o := range outages() {
		t.Run(o.String(), func(t *testing.T) {
			var u *Pulse
			var last, lastRR, missing int64
			gaps, truth := 0, map[int64]int64{}
			u = NewPulse(&Profile{RRPerS: 1000}, Resume{}, PulseOut{
				End: func() { lastRR = 0 },
				Gap: func(from, to int64, _ string) { gaps, missing = gaps+1, missing+to-from },
				Beat: func(dev int64, first bool) {
					rr := (dev - last) / 1e6
					if last = dev; first {
						return
					}
					if off := time.Duration(u.Label(dev)*1000 - wallStart - truth[rr]); off.Abs() > maxPulseSkew || lastRR != 0 && rr != lastRR+1 {
						t.Fatalf("an interval of %d ms follows one of %d ms, and is dated %v off", rr, lastRR, off)
					}
					lastRR = rr
				}})
			var at Stamp
			beat, rr, lost := int64(bootStart), int64(750), false
			for now := beat; now < bootStart+70*nsPerS; now += nsPerS {
				var m Measurement
				for ; beat+rr*1e6 <= now; rr++ {
					beat += rr * 1e6
					m.RR, truth[rr] = append(m.RR, uint16(rr)), beat
				}
				if at, lost = o.deliver(now, at); !lost {
					u.Measure(&m, at)
				}
			}
			o.check(t, gaps, time.Duration(missing*1000), false)
		})
	}
}
