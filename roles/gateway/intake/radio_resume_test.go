package intake

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/roles/gateway/intake/bluetooth"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// countingRadio is a scripted radio that also reports the size of each update.
type countingRadio struct {
	scripted
	served *atomic.Int32
}

func (r *countingRadio) Update(o ble.Order) { r.served.Store(int32(len(o.Patches))) }

// serveThree runs a hub with three patches. For the given time every child ends as fail says, unless that
// returns nil. The result is the number of patches that the running child serves.
func serveThree(t *testing.T, trouble time.Duration, fail func(ble.Order) error) *atomic.Int32 {
	h, ends, served := hubOf(t, statnetPatches(3)...), time.Now().Add(trouble), new(atomic.Int32)
	run := func(ctx context.Context, o ble.Order, out chan<- ble.Frame) error {
		if time.Now().Before(ends) {
			if err := fail(o); err != nil {
				return err
			}
		}
		served.Store(int32(len(o.Patches)))
		out <- ble.Frame{Kind: ble.KindHello}
		<-ctx.Done()
		return nil
	}
	h.start = func(o ble.Order) Radio { return &countingRadio{scripted{order: o, run: run}, served} }
	testkit.Go(t, func(ctx context.Context) error { drain(ctx, h); h.run(ctx); return nil })
	return served
}

// TestAQuarantineEnds uses a patch that crashes the radio for two minutes, and works from then on.
func TestAQuarantineEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		served := serveThree(t, 2*time.Minute, func(o ble.Order) error {
			for _, p := range o.Patches {
				if p.Index == 1 {
					time.Sleep(time.Duration(p.DelayMS)*time.Millisecond + time.Second)
					return &bluetooth.EndError{State: "exit status 2"}
				}
			}
			return nil
		})
		pass(3 * time.Minute)
		if got := served.Load(); got != 2 {
			t.Fatalf("got %d patches during the quarantine, want 2", got)
		}
		pass(quarantineTime)
		if got := served.Load(); got != 3 {
			t.Errorf("got %d patches after a quarantine of %v, want 3", got, quarantineTime)
		}
	})
}

// TestAStalledMachineExcludesNoPatch has every child stay silent for a while, as on an overloaded machine.
func TestAStalledMachineExcludesNoPatch(t *testing.T) {
	level.SkipIfQuick(t)
	for stall := 10 * time.Second; stall <= 90*time.Second; stall += 10 * time.Second {
		synctest.Test(t, func(t *testing.T) {
			served := serveThree(t, stall, func(ble.Order) error {
				time.Sleep(3 * time.Second)
				return &bluetooth.EndError{Err: bluetooth.ErrSilent, State: "signal: killed"}
			})
			pass(stall + time.Minute)
			if got := served.Load(); got != 3 {
				t.Errorf("got %d patches a minute after a stall of %v, want 3", got, stall)
			}
		})
	}
}

// fragileRadio connects each patch after its delay and one further second, and crashes as soon as
// it has connected a bad one.
type fragileRadio struct {
	*fragileWard

	mu    sync.Mutex
	since map[uint16]time.Time // guarded by mu
}

func (r *fragileRadio) Drop(uint16)  {}
func (r *fragileRadio) Sleep(uint16) {}

func (r *fragileRadio) Update(o ble.Order) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range o.Patches {
		if _, ok := r.since[p.Index]; !ok {
			r.since[p.Index] = time.Now().Add(time.Duration(p.DelayMS)*time.Millisecond + time.Second)
		}
	}
}

func (r *fragileRadio) isConnected(index uint16) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, ok := r.since[index]
	return ok && !time.Now().Before(at)
}

func (r *fragileRadio) Run(ctx context.Context, out chan<- ble.Frame) error {
	out <- ble.Frame{Kind: ble.KindHello}
	out <- ble.Frame{Kind: ble.KindData}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
		for i := range uint16(wardSize) {
			switch {
			case !r.isConnected(i):
			case r.isBad[i].Load():
				return &bluetooth.EndError{State: "exit status 2"}
			default:
				r.seconds[i].Add(1)
			}
		}
	}
}

const wardSize = 7

// fragileWard is a running hub with a [fragileRadio].
type fragileWard struct {
	*hub
	isBad   [wardSize]atomic.Bool
	seconds [wardSize]atomic.Int64 // for which a good patch was connected
	radio   atomic.Pointer[fragileRadio]
}

func startFragileWard(t *testing.T, bad ...int) *fragileWard {
	w := &fragileWard{hub: hubOf(t, statnetPatches(wardSize)...)}
	for _, i := range bad {
		w.isBad[i].Store(true)
	}
	w.start = func(o ble.Order) Radio {
		r := &fragileRadio{fragileWard: w, since: map[uint16]time.Time{}}
		r.Update(o)
		w.radio.Store(r)
		return r
	}
	testkit.Go(t, func(ctx context.Context) error { drain(ctx, w.hub); w.run(ctx); return nil })
	return w
}

// excluded returns the patches that are in quarantine.
func (w *fragileWard) excluded() (patches []int) {
	for i, s := range w.sources() {
		if s.linkStatus().Excluded {
			patches = append(patches, i)
		}
	}
	return patches
}

// TestAPatchThatStaysBadCostsTheOthersLittle has patches crash the radio for three hours. Trying them
// again must not take much of the others' time, and they must return once they work.
func TestAPatchThatStaysBadCostsTheOthersLittle(t *testing.T) {
	level.SkipIfQuick(t)
	for _, bad := range [][]int{{3}, {3, 4}} {
		synctest.Test(t, func(t *testing.T) {
			const length = 3 * time.Hour
			w := startFragileWard(t, bad...)
			pass(8 * time.Minute)
			must.Equal(t, w.excluded(), bad)
			w.seconds[0].Store(0)
			pass(length)
			lost := 100 * (1 - float64(w.seconds[0].Load())/length.Seconds())
			if t.Logf("with the bad patches %v, a good one loses %.1f %% of its time", bad, lost); lost > 1 {
				t.Error("want at most 1 %")
			}
			for _, i := range bad {
				w.isBad[i].Store(false)
			}
			pass(quarantineTime + time.Minute)
			must.Equal(t, w.excluded(), nil)
			for _, i := range bad {
				must.Equal(t, w.radio.Load().isConnected(uint16(i)), true)
			}
		})
	}
}

// TestOfTwoPatchesThatReturnOnlyTheBadOneIsExcluded repairs each of two patches whose quarantines end within a minute.
func TestOfTwoPatchesThatReturnOnlyTheBadOneIsExcluded(t *testing.T) {
	level.SkipIfQuick(t)
	for _, repaired := range []int{3, 4} {
		synctest.Test(t, func(t *testing.T) {
			w := startFragileWard(t, 3, 4)
			pass(8 * time.Minute)
			w.isBad[repaired].Store(false)
			for range 20 * 60 {
				wasConnected := w.seconds[repaired].Load() > 0
				if pass(time.Second); wasConnected && slices.Contains(w.excluded(), repaired) {
					t.Fatalf("patch %d is excluded for the crashes of the other", repaired)
				}
			}
			must.Equal(t, w.radio.Load().isConnected(uint16(repaired)), true)
		})
	}
}
