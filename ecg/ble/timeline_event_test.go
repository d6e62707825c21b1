package ble

import (
	"fmt"
	"math"
	"slices"
	"testing"
)

// notice is a notification of ten samples at 100 Hz, 0.1 s of signal.
type notice struct {
	at    int64 // arrival, ms: that of its last sample, unless the radio is late
	seq   uint64
	time  uint64 // device clock, ms
	step  int64  // how far the system clock has stepped, ms
	cut   string // the link ends before it, and why
	holes []int  // samples that are missing
}

// timelineEvents plays notices and lists segments and gaps, in ms since wallStart.
func timelineEvents(p Profile, resume Resume, list []notice) (events []string, c Counts) {
	var line *Timeline
	open := false
	ms := func(us int64) int64 { return us/1000 - wallStart/1_000_000 }
	line = NewTimeline(&p, resume, Out{
		Samples: func([]int32) {
			if !open {
				open = true
				events = append(events, fmt.Sprintf("from %d", ms(line.from)))
			}
		},
		End: func() {
			open = false
			events = append(events, fmt.Sprintf("to %d", ms(line.Now())))
		},
		Gap: func(from, to int64, cause string) {
			events = append(events, fmt.Sprintf("gap %d-%d %s", ms(from), ms(to), cause))
		},
	})
	for _, n := range list {
		if n.cut != "" {
			line.Break(n.cut)
		}
		d := Decoded{Seq: n.seq, Time: n.time}
		d.Counts = d.counts[:10]
		for _, i := range n.holes {
			d.hole[i] = true
		}
		line.Frame(&d, Stamp{Boot: uint64(n.at * 1_000_000), Unix: wallStart + (n.at+n.step)*1_000_000})
	}
	line.Break("end")
	return events, line.Counts()
}

// TestSegmentsAndGaps checks the segments and gaps that follow from each kind of patch's timing
// information.
func TestSegmentsAndGaps(t *testing.T) {
	counter := Layout{Seq: Place{Type: Number{Bytes: 2}}}
	narrow := Layout{Seq: Place{Type: Number{Bytes: 1}}}
	clock := Layout{Time: TimePlace{Type: Number{Bytes: 4}, UnitNS: 1_000_000, Of: "last"}}
	both := Layout{Seq: counter.Seq, Time: clock.Time}
	// run is frames in order from a time on, by all clocks.
	run := func(from, to int64) (out []notice) {
		for at := from; at <= to; at += 100 {
			out = append(out, notice{at: at, seq: uint64(at / 100), time: uint64(at)})
		}
		return out
	}
	list := func(parts ...[]notice) []notice { return slices.Concat(parts...) }
	var restarted []notice // 66 frames: the first 64 might be repeated ones
	for i := range int64(66) {
		restarted = append(restarted, notice{at: 1200 + 100*i, seq: uint64(i)})
	}
	one := func(n notice) []notice { return []notice{n} }
	for _, tt := range []struct {
		name   string
		frame  Layout
		resend Seconds
		resume Resume
		list   []notice
		want   []string
		counts Counts
	}{
		{"counter: in order", counter, 0, Resume{}, run(1000, 1500), []string{"from 910", "to 1510"}, Counts{Frames: 6, Anchors: 1}},
		{"clock: in order", clock, 0, Resume{}, run(1000, 1500), []string{"from 910", "to 1510"}, Counts{Frames: 6, Anchors: 1}},
		{"neither: in order", Layout{}, 0, Resume{}, run(1000, 1500), []string{"from 910", "to 1510"}, Counts{Frames: 6, Anchors: 1}},
		{"counter: two lost", counter, 0, Resume{}, list(run(1000, 1100), run(1400, 1500)),
			[]string{"from 910", "to 1110", "gap 1110-1310 lost frames", "from 1310", "to 1510"}, Counts{Frames: 4, Anchors: 1, Lost: 2}},
		{"clock: two lost", clock, 0, Resume{}, list(run(1000, 1100), run(1400, 1500)),
			[]string{"from 910", "to 1110", "gap 1110-1310 lost frames", "from 1310", "to 1510"}, Counts{Frames: 4, Anchors: 1}},
		{"both: two lost", both, 0, Resume{}, list(run(1000, 1100), run(1400, 1500)),
			[]string{"from 910", "to 1110", "gap 1110-1310 lost frames", "from 1310", "to 1510"}, Counts{Frames: 4, Anchors: 1, Lost: 2}},
		{"neither: half a second of silence", Layout{}, 0, Resume{}, list(run(1000, 1100), run(1600, 1600)), []string{"from 910", "to 1210"}, Counts{Frames: 3, Anchors: 1}},
		{"neither: more than that", Layout{}, 0, Resume{}, list(run(1000, 1100), run(1601, 1601)),
			[]string{"from 910", "to 1110", "gap 1110-1511 silence", "from 1511", "to 1611"}, Counts{Frames: 3, Anchors: 2}},
		{"counter: repeated", counter, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1150, seq: 11}), one(notice{at: 1160, seq: 10}), run(1200, 1200)),
			[]string{"from 910", "to 1210"}, Counts{Frames: 3, Anchors: 1, Duplicates: 2}},
		{"clock: repeated", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1150, time: 1100}), run(1200, 1200)),
			[]string{"from 910", "to 1210"}, Counts{Frames: 3, Anchors: 1, Duplicates: 1}},
		{"both: link down and up, nothing lost", both, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1200, seq: 12, time: 1200, cut: "disconnected"})),
			[]string{"from 910", "to 1110", "from 1110", "to 1210"}, Counts{Frames: 3, Anchors: 1}},
		{"both: link down and up, one lost", both, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1300, seq: 13, time: 1300, cut: "disconnected"})),
			[]string{"from 910", "to 1110", "gap 1110-1210 disconnected", "from 1210", "to 1310"}, Counts{Frames: 3, Anchors: 1, Lost: 1}},
		{"clock: the device restarts", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 2000, time: 50})),
			[]string{"from 910", "to 1110", "gap 1110-1910 device clock", "from 1910", "to 2010"}, Counts{Frames: 3, Anchors: 2}},
		{"clock: half a frame later", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1200, time: 1149})),
			[]string{"from 910", "to 1110", "from 1110", "to 1210"}, Counts{Frames: 3, Anchors: 2}},
		{"clock: a device that sends again", clock, Seconds(nsPerS), Resume{}, list(run(1000, 1100), one(notice{at: 1150, time: 150}), run(1200, 1200)),
			[]string{"from 910", "to 1210"}, Counts{Frames: 3, Anchors: 1, Duplicates: 1}},
		{"clock: longer ago than it sends again", clock, Seconds(nsPerS), Resume{}, list(run(1000, 1100), one(notice{at: 1200, time: 99})),
			[]string{"from 910", "to 1110", "from 1110", "to 1210"}, Counts{Frames: 3, Anchors: 2}},
		{"counter: the device restarts with the link", counter, 0, Resume{}, list(run(1000, 1100), one(notice{at: 2000, seq: 1, cut: "disconnected"})),
			[]string{"from 910", "to 1110", "gap 1110-1910 disconnected", "from 1910", "to 2010"}, Counts{Frames: 3, Anchors: 2}},
		{"counter of 8 bits: half of its range lost", narrow, 0, Resume{}, list([]notice{{at: 1000, seq: 255}, {at: 1100, seq: 0}, {at: 13900, seq: 128}}),
			[]string{"from 910", "to 1110", "gap 1110-13810 lost frames", "from 13810", "to 13910"}, Counts{Frames: 3, Anchors: 1, Lost: 127}},
		{"counter of 8 bits: more is less", narrow, 0, Resume{}, list([]notice{{at: 1000, seq: 255}, {at: 1100, seq: 0}, {at: 14000, seq: 129}}),
			[]string{"from 910", "to 1110"}, Counts{Frames: 2, Anchors: 1, Duplicates: 1}},
		{"counter: the device restarts it", counter, 0, Resume{}, list([]notice{{at: 1000, seq: 5000}, {at: 1100, seq: 5001}}, restarted),
			[]string{"from 910", "to 1110", "gap 1110-7510 device clock", "from 7510", "to 7710"}, Counts{Frames: 4, Anchors: 2, Duplicates: 64}},
		{"clock: frames that are late all at once", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 4000, time: 1200}), one(notice{at: 4001, time: 1300})),
			[]string{"from 910", "to 1310"}, Counts{Frames: 4, Anchors: 1, Late: 2}},
		{"clock: late behind a gap", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 4000, time: 1500})),
			[]string{"from 910", "to 1110", "gap 1110-1410 lost frames", "from 1410", "to 1510"}, Counts{Frames: 3, Late: 1, Anchors: 1}},
		{"clock: later behind a gap than a silence explains", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 14000, time: 1500})),
			[]string{"from 910", "to 1110", "gap 1110-13910 lost frames", "from 13910", "to 14010"}, Counts{Frames: 3, Anchors: 2}},
		{"clock: before its time", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1200, time: 1500})),
			[]string{"from 910", "to 1110", "from 1110", "to 1210"}, Counts{Frames: 3, Anchors: 2}},
		{"counter: samples missing", counter, 0, Resume{}, list(run(1000, 1000), one(notice{at: 1100, seq: 11, holes: []int{3, 4}}), run(1200, 1200)),
			[]string{"from 910", "to 1040", "gap 1040-1060 no sample", "from 1060", "to 1210"}, Counts{Frames: 3, Anchors: 1}},
		{"counter: all samples missing", counter, 0, Resume{}, list(run(1000, 1000), one(notice{at: 1100, seq: 11, holes: []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}}), run(1200, 1200)),
			[]string{"from 910", "to 1010", "gap 1010-1110 no sample", "from 1110", "to 1210"}, Counts{Frames: 3, Anchors: 1}},
		{"after a restart of the gateway", both, 0, Resume{Set: true, Dev: 1000e6, Time: 1000, Seq: 10, Shift: wallStart, End: wallStart/1000 + 1_010_000},
			list(run(900, 1100), run(1300, 1300)), []string{"from 1010", "to 1110", "gap 1110-1210 lost frames", "from 1210", "to 1310"}, Counts{Frames: 2, Duplicates: 2, Lost: 1}},
		{"after a restart of the gateway, one lost", both, 0, Resume{Set: true, Dev: 1000e6, Time: 1000, Seq: 10, Shift: wallStart, End: wallStart/1000 + 1_010_000},
			run(1200, 1200), []string{"gap 1010-1110 restart", "from 1110", "to 1210"}, Counts{Frames: 1, Lost: 1}},
		{"after a state that cannot be", both, 0, Resume{Set: true, Period: 1, End: wallStart/1000 + 900_000}, run(1000, 1000), []string{"from 910", "to 1010"}, Counts{Frames: 1, Anchors: 1}},
		{"the system clock goes forwards by 1 s", clock, 0, Resume{}, list(run(1000, 1100), one(notice{at: 1200, time: 1200, step: 1000}), one(notice{at: 1300, time: 1300, step: 1000}), one(notice{at: 1400, time: 1400, step: 1000})),
			[]string{"from 910", "gap 1310-2310 system clock", "to 2410"}, Counts{Frames: 5, Anchors: 1}},
	} {
		p := Profile{RateHz: 100, Resend: tt.resend, Frame: tt.frame}.WithDefaults()
		got, counts := timelineEvents(p, tt.resume, tt.list)
		if !slices.Equal(got, tt.want) || counts != tt.counts {
			t.Errorf("%s:\ngot  %q, %+v\nwant %q, %+v", tt.name, got, counts, tt.want, tt.counts)
		}
	}
}

// A period that is stored must be a number: JSON has no other, and the gateway
// that could not write its state would end.
func TestOnlyPlausiblePeriodsAreBelieved(t *testing.T) {
	line := &Timeline{p: &Profile{RateHz: 250}}
	for period, far := range map[float64]bool{4e6: false, 4.19e6: false, 4.21e6: true, 0: true, -4e6: true, math.NaN(): true, math.Inf(1): true} {
		if got := line.implausiblePeriod(period); got != far {
			t.Errorf("far(%v) = %v, want %v", period, got, far)
		}
	}
}
