package intake

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAStreamGivesTheBeatsOfABluetoothPatch(t *testing.T) {
	want, _ := listen(t, radioOf(t, "statnet-patch"), sourceState{}, newHeart(t).until(937))
	atBedside(t, 250, func(t *testing.T, b *bedside) {
		b.write("")
		b.start()
		must.Equal(t, b.state(), "running: no usable line is coming")
		b.play(ecgLines(t, 250, 16, 60))
		beats, state := b.finish()
		must.Equal(t, intervalsIn(beats), intervalsIn(want.Beats))
		must.Equal(t, state, "running")
		must.Equal(t, math.Abs(float64(beats[50].At-want.Beats[50].At)) < 2000, true)
	})
}

func TestAnUntidyFileGivesTheTidyOnesBeats(t *testing.T) {
	lines := rrLines(120)
	tidy, _ := backlogOf(t, 0, textOf(lines))
	must.Equal(t, len(tidy), len(lines))
	untidy := strings.NewReplacer(" ", "\t", "\n", " \r\n\r\n")
	beats, state := backlogOf(t, 0, "\ufefftime,rr\n"+untidy.Replace(textOf(lines[:70]))+"time,rr\n"+written{at: 57}.String()+strings.ReplaceAll(textOf(lines[70:]), " ", ","))
	must.Equal(t, beats, tidy)
	must.Equal(t, state, "running")
}

func TestSkippedLinesAreCountedWithTheirCause(t *testing.T) {
	for cause, line := range map[string]func(written) string{
		"in milliseconds":         func(l written) string { return strings.Replace(l.String(), ".", "", 1) },
		"clock is 1m59s ahead":    func(l written) string { return written{l.at + 120, l.values}.String() },
		"up to 2m2s late":         func(l written) string { return written{l.at - 120, l.values}.String() },
		"are not numbers":         func(l written) string { return strings.Replace(l.String(), "\n", " ms\n", 1) },
		"over 256 values or 8192": func(l written) string { return strings.Repeat("7", 30000) + l.String() },
	} {
		atBedside(t, 0, func(t *testing.T, b *bedside) {
			b.write("")
			b.start()
			for i := range 400 {
				b.waitUntil(float64(i) + 0.1)
				b.write(line(written{float64(i) + 0.1, " 1000"}))
			}
			beats, state := b.finish()
			must.Equal(t, len(beats), 0)
			must.Contains(t, state, "running: no usable line is coming; 400 lines skipped, the last because ", cause)
			must.Equal(t, b.mem.closedThrough(patient), radioStart.Unix()/300+1) // it holds back no other patient
			b.start()
			must.Equal(t, b.state(), "running: no usable line is coming")
		})
	}
}

func TestAWrongRateGivesNoHeartRate(t *testing.T) {
	for _, rateHz := range []int{125, 200, 240, 256, 260, 360, 500} {
		for _, n := range []int{10, 125} {
			lines := ecgLines(t, rateHz, n, 90)
			beats, state := backlogOf(t, 250, textOf(lines))
			must.Equal(t, len(beats), 0)
			must.Contains(t, state, fmt.Sprintf("%d lines skipped, the last because the lines have about %d samples a second, and rate_hz is 250", len(lines), rateHz))
		}
	}
}

func TestARateThatChangesEndsTheSignal(t *testing.T) {
	for _, rateHz := range []int{200, 500} {
		lines := ecgLines(t, 250, 25, 65)
		for _, l := range ecgLines(t, rateHz, 25, 60) {
			lines = append(lines, written{65 + l.at, l.values})
		}
		beats, _ := backlogOf(t, 250, textOf(lines))
		if last := time.UnixMicro(beats[len(beats)-1].At).Sub(radioStart).Seconds(); last < 58 || last > 66 {
			t.Errorf("at %d Hz the last beat comes after %.0f s, want about 65", rateHz, last)
		}
	}
}

func TestASmallErrorOfTheRateIsCorrected(t *testing.T) {
	for _, rateHz := range []int{247, 253} {
		text := textOf(ecgLines(t, rateHz, 25, 400))
		want, _ := backlogOf(t, rateHz, text)
		got, state := backlogOf(t, 250, text)
		must.Equal(t, state, "running")
		must.Equal(t, len(got) > len(want)-6, true) // the first seconds may seem late
		for i := 1; i <= 100; i++ {
			must.Equal(t, math.Abs(float64(got[len(got)-i].RR-want[len(want)-i].RR)) <= 2, true)
		}
	}
}

// The intervals of a chest strap are in 1/1024 s, and an app may repeat the last one every second.
func TestIntervalsThatExceedTheTimeStayOutOfTheFuture(t *testing.T) {
	for _, values := range []string{" 1024", " 1300"} {
		var lines []written
		for i := range 3000 {
			lines = append(lines, written{float64(i), values})
		}
		beats, state := backlogOf(t, 0, textOf(lines))
		must.Equal(t, beats[len(beats)-1].At < radioStart.Add(3004*time.Second).UnixMicro(), true)
		must.Contains(t, state, "more", "time")
	}
}

func TestSamplesInMillivoltsAreNamed(t *testing.T) {
	var lines []written
	for i := range 600 {
		lines = append(lines, written{float64(i) / 10, strings.Repeat(" 0.12 -0.05 0.9 0.3 0.01", 5)})
	}
	beats, state := backlogOf(t, 250, textOf(lines))
	must.Equal(t, len(beats), 0)
	must.Contains(t, state, "not in microvolts")
}

func TestAFileIsRotatedTruncatedAndMissing(t *testing.T) {
	lines := rrLines(400)
	want, _ := backlogOf(t, 0, textOf(lines))
	atBedside(t, 0, func(t *testing.T, b *bedside) {
		file := b.patch.Source.File
		b.start()
		b.waitUntil(lines[99].at)
		must.Equal(t, b.state(), "failed, tried again every minute: its file does not exist yet")
		b.play(lines[:150])

		must.OK(t, os.Rename(file, file+".1")) // the writer keeps its file for a while
		b.write("")
		b.patch.Source.File = file + ".1"
		b.play(lines[150:160])
		b.patch.Source.File = file
		b.play(lines[160:200])

		b.wait(1)
		must.OK(t, os.Truncate(file, 0))
		b.play(lines[200:202])
		b.waitUntil(lines[210].at)
		testkit.Write(t, file, textOf(lines[202:211])) // it has grown past the old end

		b.play(lines[211:300])
		testkit.Write(t, file+".new", string(testkit.Read(t, file))+lines[300].String()) // as rsync does
		must.OK(t, os.Rename(file+".new", file))
		b.play(lines[301:400])
		must.OK(t, os.Remove(file))
		b.wait(5)
		b.play(lines[400:])

		beats, state := b.finish()
		must.Equal(t, state, "running")
		must.Equal(t, intervalsIn(beats), intervalsIn(want))
	})
}

func TestARestartCountsNoBeatTwiceAndNoLineAsSkipped(t *testing.T) {
	for _, isKilled := range []bool{false, true} {
		atBedside(t, 0, func(t *testing.T, b *bedside) {
			lines := rrLines(400)
			b.write("")
			b.start()
			b.play(lines[:100])
			must.OK(t, b.c.Flush())
			b.play(lines[100:150])
			if isKilled {
				b.kill()
			} else {
				_ = b.stop()
			}
			b.play(lines[150:400])
			b.start()
			b.play(lines[400:])
			beats, state := b.finish()
			must.Equal(t, state, "running")
			must.Equal(t, len(beats), len(lines))
			must.Equal(t, len(intervalsIn(beats)), len(lines)-2) // each run begins with a beat without one
		})
	}
}

func TestAStreamWaitsForATrustedClock(t *testing.T) {
	atBedside(t, 0, func(t *testing.T, b *bedside) {
		lines := rrLines(200)
		b.clock = laterClock{radioStart.Add(time.Minute)}
		b.write("")
		b.start()
		b.play(lines[:50])
		must.Equal(t, b.mem.count("Add"), 0)
		b.play(lines[50:])
		beats, _ := b.finish()
		must.Equal(t, len(beats), len(lines))
	})
}

// laterClock is trusted from some time on.
type laterClock struct{ from time.Time }

func (laterClock) Now() time.Time  { return time.Now() }
func (c laterClock) Trusted() bool { return time.Now().After(c.from) }

func TestADelayLetsPiecesCome(t *testing.T) {
	lines := rrLines(900)
	for delay, isEnough := range map[time.Duration]bool{4 * time.Minute: true, 2 * time.Second: false} {
		atBedside(t, 0, func(t *testing.T, b *bedside) {
			b.patch.Source.Delay = config.Duration(delay)
			b.write("")
			b.start()
			for piece := range slices.Chunk(lines, 225) {
				b.waitUntil(piece[len(piece)-1].at)
				b.write(textOf(piece))
			}
			b.wait(delay.Seconds())
			beats, state := b.finish()
			must.Equal(t, len(intervalsIn(beats)) == len(lines)-1, isEnough)
			must.ContainsIf(t, state, "lines came up to 3m", !isEnough)
		})
	}
}

func TestAStreamFollowsWhatIsStored(t *testing.T) {
	lines, until := rrLines(600), radioStart.Add(300*time.Second).UnixMicro()
	restored, isDated := Rewound(sourceState{Kind: config.SourceStream}.bytes(), until/microsPerEpoch)
	must.Equal(t, isDated, true)
	for _, stored := range [][]byte{restored, sourceState{Kind: sourceRadio, Until: until}.bytes(), sourceState{Kind: config.SourceRR, Until: until, Done: true}.bytes()} {
		atBedside(t, 0, func(t *testing.T, b *bedside) {
			b.mem.state[patient] = stored
			b.play(lines)
			b.start()
			beats, state := b.finish()
			must.Contains(t, state, "as after a restore")
			must.Equal(t, beats[0].At > until && beats[0].At < until+2e6, true)
		})
	}
}

func TestANewPatientGetsNoLineOfTheFormerOne(t *testing.T) {
	for name, leave := range map[string]func(*bedside){
		"she is discharged": func(*bedside) {},
		"she is erased":     func(b *bedside) { must.OK(b.t, b.mem.Forget(patient)) },
		"the file is renamed": func(b *bedside) {
			must.OK(b.t, os.Rename(b.patch.Source.File, b.patch.Source.File+"-2"))
			b.patch.Source.File += "-2"
		},
		"she has another file": func(b *bedside) {
			first := b.patch
			b.patch.Source.File += "-2"
			b.write("")
			b.start()
			b.finish()
			must.Equal(b.t, StreamFiles(b.mem.state[patient]), []string{first.Source.File, b.patch.Source.File})
			b.patch = first
		},
	} {
		atBedside(t, 0, func(t *testing.T, b *bedside) {
			lines := rrLines(400)
			b.write("")
			b.start()
			b.play(lines[:200])
			_ = b.stop()
			leave(b)
			b.play(lines[200:300])
			changed := time.Now().UnixMicro()
			b.patch.Patient = "p-0002"
			b.start()
			b.play(lines[300:400])
			_ = b.stop()
			b.play(lines[400:]) // these are hers
			b.start()
			beats, _ := b.finish()
			if beats[0].At < changed || len(beats) < len(lines)-302 {
				t.Errorf("%s: %d beats from %v on", name, len(beats), time.UnixMicro(beats[0].At))
			}
		})
	}
}

func TestASecondStreamReadsItsBacklog(t *testing.T) {
	atBedside(t, 0, func(t *testing.T, b *bedside) {
		lines, first := rrLines(100), b.patch
		b.play(lines)
		b.start()
		b.finish()
		b.patch.ID, b.patch.Patient, b.patch.Source.File = "bed-2", "p-0002", first.Source.File+"-2"
		b.write(textOf(lines))
		b.start(first)
		beats, _ := b.finish()
		must.Equal(t, len(beats), len(lines))
	})
}

// A splice would give a false interval, even where the loss is within the tolerance for late lines.
func TestALostLineIsAGap(t *testing.T) {
	for _, n := range []int{4, 25, 125} {
		lines := ecgLines(t, 250, n, 300)
		truth, _ := backlogOf(t, 250, textOf(lines))
		random := rand.New(rand.NewPCG(1, 1))
		beats, _ := backlogOf(t, 250, textOf(slices.DeleteFunc(lines, func(written) bool { return random.IntN(2500) < n }))) // every 10 s
		for _, beat := range beats {
			isTrue := func(x ecg.Beat) bool {
				return math.Abs(float64(x.At-beat.At)) < 2.5e5 && math.Abs(float64(x.RR-beat.RR)) <= 2
			}
			if beat.RR != 0 && !slices.ContainsFunc(truth, isTrue) {
				t.Errorf("%d samples a line: %d ms after %v is not in the recording", n, beat.RR, time.UnixMicro(beat.At).Sub(radioStart))
			}
		}
		must.Equal(t, len(intervalsIn(beats)) > len(truth)*3/4, true)
	}
}

// The writer prints the intervals in samples of 500 Hz.
func TestIntervalsThatCoverHalfTheTimeGiveNoHeartRate(t *testing.T) {
	for _, jitter := range []float64{0, 0.7} {
		lines, random := rrLines(300), rand.New(rand.NewPCG(1, 1))
		for i := range lines {
			lines[i] = written{lines[i].at + jitter*random.Float64(), fmt.Sprint(" ", (760+i%80)/2)}
		}
		beats, state := backlogOf(t, 0, textOf(lines))
		must.Equal(t, intervalsIn(beats), nil)
		must.Contains(t, state, "% of the time: they are not in ms")
	}
}

func TestTimesMayBeWholeSeconds(t *testing.T) {
	var lines []written
	for i := range 400 {
		lines = append(lines, written{float64(i * 3 / 4), " 750"})
	}
	beats, state := backlogOf(t, 0, textOf(lines[:202])+textOf(lines[100:]))
	must.Equal(t, len(intervalsIn(beats)), 399)
	must.Contains(t, state, "102 lines skipped, the last because it repeats")
}

// A radio delivers at fixed instants, so most lines come a little early, and some much later.
func TestTimesOfArrivalOnAGridAreNoLoss(t *testing.T) {
	slow := rrLines(120)
	for i := range slow {
		slow[i] = written{1.2 * float64(i), " 1200"}
	}
	for _, tt := range []struct {
		rateHz int
		lines  []written
		grid   float64
	}{{250, ecgLines(t, 250, 10, 120), 0.03}, {250, ecgLines(t, 250, 25, 120), 0.09}, {0, slow, 1}} {
		want, _ := backlogOf(t, tt.rateHz, textOf(tt.lines))
		for i, l := range tt.lines {
			tt.lines[i].at = math.Ceil(l.at/tt.grid) * tt.grid
		}
		got, state := backlogOf(t, tt.rateHz, textOf(tt.lines))
		must.Equal(t, state, "running")
		must.Equal(t, len(intervalsIn(got)), len(intervalsIn(want)))
	}
}

func TestALongPauseIsAnInterval(t *testing.T) {
	atBedside(t, 0, func(t *testing.T, b *bedside) {
		lines := rrLines(60)
		b.write("")
		b.start()
		b.play(lines[:5])
		must.Equal(t, b.state(), "running") // although no line is confirmed yet
		b.play(append(lines[5:], written{lines[len(lines)-1].at + 29, " 29000"}))
		beats, _ := b.finish()
		must.Equal(t, beats[len(beats)-1].RR, 29000)
	})
}

func TestAnUnsafeFileIsNotRead(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("its modes do not show who may write")
	}
	for _, folderOrFile := range []string{"..", "."} {
		atBedside(t, 0, func(t *testing.T, b *bedside) {
			lines, path := rrLines(100), filepath.Join(b.patch.Source.File, folderOrFile)
			b.play(lines)
			must.OK(t, os.Chmod(path, 0o702))
			must.Contains(t, fmt.Sprint(Check(&config.Node{Patches: []config.Patch{b.patch}}, false)), "everybody may")
			b.start()
			b.wait(60)
			must.Contains(t, b.state(), "failed, tried again every minute: everybody may")
			must.Lacks(t, b.state(), path)
			must.Equal(t, b.mem.count("Add"), 0)
			must.OK(t, os.Chmod(path, 0o700))
			beats, _ := b.finish()
			must.Equal(t, len(beats), len(lines))
		})
	}
	atBedside(t, 0, func(t *testing.T, b *bedside) {
		other := streamPatch(t, 0)
		other.ID, other.Patient = "bed-2", "p-0002"
		must.OK(t, os.Symlink(b.patch.Source.File, other.Source.File))
		b.start(other)
		b.play(rrLines(100))
		_, state := b.finish()
		must.Contains(t, state, "also that of bed-2")
		must.Equal(t, len(b.mem.beats), 0)
	})
}

// TestAnUnreliableWriterInventsNothing cuts, drops, repeats and delays the lines of one recording, and restarts the gateway.
// Every stored interval must be one of the recording's, at its time, and few may be missing.
func TestAnUnreliableWriterInventsNothing(t *testing.T) {
	for rateHz, lines := range map[int][]written{0: rrLines(900), 250: ecgLines(t, 250, 125, 900)} {
		truth, _ := backlogOf(t, rateHz, textOf(lines))
		for seed := range level.Seeds(6) {
			atBedside(t, rateHz, func(t *testing.T, b *bedside) {
				b.write("")
				b.start()
				losses := b.playUnreliably(lines, rand.New(rand.NewPCG(seed, 1)), seed%2 == 1)
				beats, state := b.finish()
				next, found := 0, 0
				for _, beat := range slices.DeleteFunc(beats, func(b ecg.Beat) bool { return b.RR == 0 }) {
					i := slices.IndexFunc(truth[next:], func(x ecg.Beat) bool {
						return math.Abs(float64(x.At-beat.At)) < 3.1e6 && math.Abs(float64(x.RR-beat.RR)) <= float64(rateHz)/100
					})
					if i < 0 {
						t.Fatalf("%d Hz, seed %d: %d ms after %v is not in the recording", rateHz, seed, beat.RR, time.UnixMicro(beat.At).Sub(radioStart))
					}
					next, found = next+i+1, found+1
				}
				if missing := len(truth) - 1 - found; missing > losses {
					t.Errorf("%d Hz, seed %d: %d beats are missing, want at most %d; %s", rateHz, seed, missing, losses, state)
				}
			})
		}
	}
}

// playUnreliably has a fault about once a minute, and returns how many beats these may cost. With stampsArrival a line
// states when it is written, and not when it was measured.
func (b *bedside) playUnreliably(lines []written, random *rand.Rand, stampsArrival bool) (losses int) {
	var sent []written
	for i := 0; i < len(lines); i++ {
		l := lines[i]
		b.waitUntil(l.at + random.Float64()*0.15)
		switch random.IntN(600) {
		case 0: // a stall, and then a burst, which only later lines can date
			b.wait(min(random.Float64()*12, (lines[len(lines)-1].at-l.at)/2))
		case 1: // lines are lost
			n := random.IntN(60)
			i, losses = i+n+1, losses+n+15
			continue
		case 2: // the writer ends in the middle of a line
			b.write(l.String()[:12+random.IntN(len(l.String())-12)])
			losses += 15
			continue
		case 3:
			b.write(textOf(sent[max(len(sent)-1-random.IntN(200), 0):]))
		case 4:
			b.kill()
			b.start()
			losses += 15
		case 5:
			must.OK(b.t, b.c.Flush())
		}
		if stampsArrival {
			l.at = time.Since(radioStart).Seconds()
		}
		cut := random.IntN(len(l.String()))
		b.write(l.String()[:cut])
		b.wait(0.01)
		b.write(l.String()[cut:])
		sent = append(sent, l)
	}
	return losses
}
