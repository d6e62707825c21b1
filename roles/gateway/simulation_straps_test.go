package gateway

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/roles/node/strap"
	"statnet/test/level"
	"statnet/test/must"
)

// TestNoBeatIsStoredForAnotherResident simulates a home with admissions, swaps, moves and discharges, while its gateways go
// offline, restart, lose power, lose their copy of the ledger and are restored. The staff follow the page:
//
//   - they lend only a strap that both the policy and a current report show as free;
//   - they take a strap off before its return is signed;
//   - they put a strap on only when a current report confirms the loan.
//
// No gateway may ever have a beat under another name. Each resident must also be recorded in every quiet spell in which she
// wears a strap, and is discharged only after one.
func TestNoBeatIsStoredForAnotherResident(t *testing.T) {
	seeds, rounds := uint64(1), 3
	if level.Long {
		seeds, rounds = 16, 8
	}
	counts := map[string]int{}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			onStrapWard(t, func(t *testing.T, w *strapWard, _ *strapGateway) {
				s := &staff{strapWard: w, r: rand.New(rand.NewPCG(seed, 0)), counts: counts, recorded: map[string]bool{}}
				for range rounds {
					s.runBusySpell()
					s.runQuietSpell()
				}
				must.Equal(t, len(s.recorded), s.admitted)
			})
		})
	}
	t.Log(counts)
	for _, event := range []string{"admissions", "swaps", "moves", "discharges", "outages", "restarts", "power cuts", "offline starts", "lost ledgers", "restored cards"} {
		if counts[event] == 0 {
			t.Errorf("the simulation had no %s", event)
		}
	}
}

// mostResidents leaves each gateway a spare strap on average.
const mostResidents = 6

// staff runs a [strapWard].
type staff struct {
	*strapWard
	r        *rand.Rand
	counts   map[string]int  // by event
	upsets   []string        // the next accidents, so that a short run has each kind
	admitted int             // residents so far
	recorded map[string]bool // the residents whose beats were found
}

func oneOf[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// runBusySpell mixes the staff's work with accidents, at intervals that are shorter and longer than a gateway needs to follow.
func (s *staff) runBusySpell() {
	for range 24 {
		if g := oneOf(s.r, s.gateways); s.r.IntN(3) == 0 {
			s.upset(g)
		} else {
			s.work(g)
		}
		s.wait(oneOf(s.r, []int{0, 1, 3, 8, 20, 40}))
	}
}

// runQuietSpell lets the gateways catch up, and requires new beats of every resident.
func (s *staff) runQuietSpell() {
	for _, g := range s.gateways {
		g.isOffline.Store(false)
	}
	for _, g := range s.gateways {
		for g.copy.progress().IsBehind() {
			s.wait(10)
		}
		restored, err := g.Store.Restored()
		must.OK(s.t, err)
		for s.now().Before(endOf(restored.Until - 1)) { // a restore closes the present epoch
			s.wait(10)
		}
	}
	s.wait(int(patchesEvery.Seconds()) + 10)
	from := s.now().UnixMicro()
	s.wait(30)
	for _, g := range s.gateways {
		g.checkNames()
		for id, at := range s.at {
			if at != g.id {
				continue
			}
			if beats := g.beats(id); len(beats) < 20 || beats[len(beats)-20].At < from {
				s.t.Fatalf("%s does not record %s: %+v\n%s", g.id, id, g.reported(id), g.logs)
			}
			s.recorded[id] = true
			s.counts["checks of a resident's beats"]++
		}
	}
}

// wait lets some seconds pass, in which the staff put on each strap as soon as the page says so.
func (s *staff) wait(seconds int) {
	for range seconds {
		pass(time.Second)
		for _, g := range s.gateways {
			for _, state := range s.currentReport(g) {
				if slices.Equal(s.loans[state.Strap], []string{state.Patient}) {
					s.wear(state.Strap, state.Patient)
				}
			}
		}
	}
}

// currentReport returns a gateway's last report until that is too old, even if the gateway has gone offline since.
func (s *staff) currentReport(g *strapGateway) []health.PatchState {
	if report := g.report.Load(); s.now().Sub(report.At) <= health.Silence {
		return report.Patches
	}
	return nil
}

// work admits a resident to a gateway, gives one a strap of that gateway, or discharges one.
func (s *staff) work(g *strapGateway) {
	var free []strap.Number
	for _, state := range s.currentReport(g) {
		if state.IsFreeStrap() && s.loans[state.Strap] == nil {
			free = append(free, state.Strap)
		}
	}
	id, event := resident(s.admitted+1), "admissions"
	if present := slices.Sorted(maps.Keys(s.at)); s.r.IntN(mostResidents) < len(present) {
		id = oneOf(s.r, present)
		switch {
		case s.recorded[id] && s.r.IntN(3) == 0:
			event = "discharges"
		case s.at[id] == g.id:
			event = "swaps"
		default:
			event = "moves"
		}
	}
	if event != "discharges" && len(free) == 0 {
		return
	}
	s.takeBack(id)
	if event == "discharges" {
		delete(s.at, id)
	} else {
		s.at[id], s.loans[oneOf(s.r, free)] = g.id, []string{id}
	}
	if event == "admissions" {
		s.admitted++
	}
	s.counts[event]++
	s.sign()
}

// takeBack takes off a resident's strap, and ends her loan in the next policy.
func (s *staff) takeBack(id string) {
	for n, wearers := range s.loans {
		if wearers[0] == id {
			s.wear(n, "")
			delete(s.loans, n)
		}
	}
}

// upset lets one accident happen to a gateway.
func (s *staff) upset(g *strapGateway) {
	if len(s.upsets) == 0 {
		s.upsets = []string{"outages", "outages", "outages", "restarts", "power cuts", "power cuts", "lost ledgers", "restored cards"}
		s.r.Shuffle(len(s.upsets), reflect.Swapper(s.upsets))
	}
	event := s.upsets[0]
	s.upsets = s.upsets[1:]
	if event == "outages" && g.isOffline.Swap(!g.isOffline.Load()) {
		return // the last one has ended
	}
	s.counts[event]++
	switch event {
	case "outages":
		return
	case "restarts":
		g.shutDown()
	case "power cuts":
		g.cutPower()
	case "lost ledgers":
		g.cutPower()
		g.rewindLedger(s.r.Uint64N(g.copy.size() + 1))
	case "restored cards":
		g.checkNames()
		g.cutPower()
		g.restoreCard()
	}
	if g.isOffline.Load() {
		s.counts["offline starts"]++
	}
	g.start()
}
