package dashboard

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

// TestAnUnreviewedUrgentEventIsAlwaysOnToday plants events, and then queries and reads at random. It knows from its
// own records what is stored and read, and sees only pages.
func TestAnUnreviewedUrgentEventIsAlwaysOnToday(t *testing.T) {
	level.SkipIfQuick(t)
	for seed := range level.Seeds(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			testkit.At(t, eightOClock, func(t *testing.T) {
				w := newRandomWard(t, seed)
				for range 20 {
					w.step()
					w.checkToday()
				}
			})
		})
	}
}

type interval struct{ from, to time.Time }

func (a interval) length() time.Duration { return a.to.Sub(a.from) }
func (a interval) has(b interval) bool   { return !b.from.Before(a.from) && !b.to.After(a.to) }
func (a interval) within(b interval) interval {
	if b.from.After(a.from) {
		a.from = b.from
	}
	if b.to.Before(a.to) {
		a.to = b.to
	}
	return a
}

// plantedKind is a kind of urgent event. A part of it that lasts for least is urgent too.
type plantedKind struct {
	kind          event.Kind
	length, least time.Duration
	rate          int
	name          string
}

// plantedKinds are in the order of urgency that the manual gives.
var plantedKinds = []plantedKind{
	{vf, 40 * time.Second, time.Second, 0, "Suspected ventricular fibrillation"},
	{event.Asystole, 19 * time.Second, 4 * time.Second, 0, "Asystole"},
	{vt, 50 * time.Second, time.Second, 170, "Sustained wide-complex"},
	{event.Pause, 8 * time.Second, 4 * time.Second, 0, "Pause"},
	{event.Bradycardia, 20 * time.Minute, 30 * time.Second, 33, "Bradycardia"},
	{vt, 6 * time.Second, time.Second, 150, "Non-sustained VT"},
}

// plantedEvent is an event of a patient, with the parts of it that results have and that have a verdict.
type plantedEvent struct {
	interval
	patient      string
	rank         int // in plantedKinds
	stored, read []interval
}

type randomWard struct {
	*answeringWard
	random   *rand.Rand
	patients []string
	events   []*plantedEvent
	reports  []string // the addresses of all stored ones
}

func newRandomWard(t *testing.T, seed uint64) *randomWard {
	w := &randomWard{random: rand.New(rand.NewPCG(seed, 1)), patients: []string{"p-0001", "p-0002", "p-0003"}[:3-seed%3]}
	w.answeringWard = newAnsweringWard(t, trendRule("course ecg", strings.Join(w.patients[:min(len(w.patients), 2)], " ")), trendRule("course", strings.Join(w.patients, " ")))
	w.s.workspace.runQuery = func(_ context.Context, _ *querier.Querier, ask querier.Request) (*querier.Result, error) {
		if w.random.IntN(6) == 0 {
			return nil, explain.Error(errors.New("disk full"))
		}
		w.store(ask.Patients, interval{ask.From, ask.To}, ask.Spec.ECG)
		return &querier.Result{Query: &fsm.Query{}}, nil
	}
	for _, p := range w.patients {
		for slot := -150; slot < 30; slot++ { // windows begin and end at half hours, and so cut these events
			if w.random.IntN(3+min(max(slot, -slot)/2, 20)) > 0 {
				continue
			}
			rank := w.random.IntN(len(plantedKinds))
			length := plantedKinds[rank].length
			from := eightOClock.Add(time.Duration(slot) * 30 * time.Minute).Add(-time.Duration(w.random.Int64N(int64(length * 5 / 4))).Truncate(time.Second))
			w.events = append(w.events, &plantedEvent{interval: interval{from, from.Add(length)}, patient: p, rank: rank})
		}
	}
	return w
}

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

// step lets time pass, and then queries or reads.
func (w *randomWard) step() {
	const m, h = time.Minute, time.Hour
	time.Sleep(time.Second + pick(w.random, 0, 0, 0, 5*m, 30*m, 2*h))
	send := func(path string, form url.Values) {
		w.Log(time.Now().Format(time.Stamp), path, form)
		if code, _ := w.post(path, form); code == http.StatusSeeOther {
			w.s.workspace.runTask(w.Context(), <-w.s.workspace.queue)
		}
	}
	switch action := w.random.IntN(10); {
	case action < 1:
		send("/today", url.Values{"window": {pick(w.random, "24h", "24h", "72h")}})
	case action < 3:
		at := time.Now().Add(-time.Duration(10+w.random.IntN(240)) * m)
		send("/patients/"+pick(w.random, w.patients...)+"/ecg", url.Values{"at": {at.Format(typedMoment)}})
	case action < 7 || len(w.reports) == 0: // as from the terminal
		to := time.Now().Add(-5*m - pick(w.random, 0, 0, 0, 30*m, h, 3*h, 20*h, 40*h)).Truncate(pick(w.random, 5*m, 30*m, 30*m))
		some := slices.DeleteFunc(slices.Clone(w.patients), func(string) bool { return w.random.IntN(3) == 0 })
		if len(some) == 0 {
			some = w.patients
		}
		w.store(some, interval{to.Add(-pick(w.random, 5*m, 30*m, h, h, 90*m, 3*h, 12*h, 23*h, 24*h, 26*h)), to}, w.random.IntN(2) == 0)
	default:
		w.readAny()
	}
}

// store stores a result, of which any part may be missing.
func (w *randomWard) store(patients []string, window interval, hasECG bool) {
	var all []stat.PatientTrend
	known := map[string][]interval{}
	for _, p := range patients {
		reason := pick(w.random, "no_answer", "no_answer", "not_committed", "declined_budget", "data_lost", "erased")
		point := func() time.Time {
			return window.from.Add(time.Duration(w.random.Int64N(int64(window.length())))).Truncate(epoch)
		}
		a, b := point(), point()
		gap := pick(w.random, window, interval{window.from, a}, interval{a, window.to}, interval{a, b})
		if w.random.IntN(3) > 0 || gap.length() <= 0 {
			gap = interval{window.to, window.to}
		}
		known[p] = []interval{{window.from, gap.from}, {gap.to, window.to}}
		c := w.trendWithout(p, window, gap, reason)
		if hasECG && c.Missing == "" {
			c.ECG = []stat.ECG{trends.ECG(window.from, synth.Sinus, 70, 0)}
		}
		all = append(all, c)
		w.Logf("%s: %s from %s for %s, %s from %s for %s", time.Now().Format(time.Stamp), p, window.from.Format(time.Stamp), window.length(), reason, gap.from.Format(time.Stamp), gap.length())
	}
	id, err := trends.KeepWindow(w.s.workspace.querier.Dir, time.Now(), window.from, window.to, all)
	must.OK(w.T, err)
	if w.random.IntN(10) == 0 {
		w.Log("that result is never fetched")
		must.OK(w.T, os.Remove(outcomeFile(w.s, id)))
		return
	}
	for _, p := range patients {
		w.reports = append(w.reports, "/patients/"+p+"?of="+id)
	}
	for _, e := range w.events {
		for _, part := range known[e.patient] {
			if seen := e.within(part); seen.length() > 0 && !slices.Contains(e.stored, seen) {
				e.stored = append(e.stored, seen)
			}
		}
	}
}

func (w *randomWard) trendWithout(patient string, window, gap interval, reason string) stat.PatientTrend {
	if gap.has(window) {
		return stat.PatientTrend{Patient: patient, Gateway: "gw-1", Missing: reason}
	}
	var epochs []stat.Epoch
	for begin := window.from; begin.Before(window.to); begin = begin.Add(24 * time.Hour) {
		d := days.New(begin, true)
		for _, e := range w.events {
			if k := plantedKinds[e.rank]; e.patient == patient {
				d.AddEvent(k.kind, e.from.Sub(begin), k.length, k.rate)
			}
		}
		for i, e := range d.Epoch {
			from := begin.Add(time.Duration(i) * epoch)
			if its := (interval{from, from.Add(epoch)}); window.has(its) && !gap.has(its) {
				epochs = append(epochs, *e)
			}
		}
	}
	c := stat.TrendOf(patient, "gw-1", epochs)
	c.FindEvents(epochs, window.from, window.to)
	if gap.length() > 0 {
		c.AddAbsence(stat.Absence{Reason: reason, Gateway: "gw-1", From: gap.from, To: gap.to, Ongoing: gap.to.Equal(window.to)})
	}
	return c
}

// eventForm is the form of a single event.
type eventForm struct {
	interval
	fields url.Values
}

var eventIDs = regexp.MustCompile(`id="(\w+)-(\d{16})-(\d{16})"`)

// formsAt returns the forms of a patient's report.
func (b *browser) formsAt(address string) (forms []eventForm) {
	_, result, _ := strings.Cut(address, "?of=")
	for _, m := range eventIDs.FindAllStringSubmatch(b.page(address), -1) {
		from, _ := strconv.ParseInt(m[2], 10, 64)
		to, _ := strconv.ParseInt(m[3], 10, 64)
		fields := url.Values{"finding": {m[1]}, "event": {m[2] + "-" + m[3]}, "seen": {result}}
		forms = append(forms, eventForm{interval{time.UnixMicro(from), time.UnixMicro(to)}, fields})
	}
	return forms
}

// readAny gives or withdraws verdicts in any stored report.
func (w *randomWard) readAny() {
	address := pick(w.random, w.reports...)
	path, _, _ := strings.Cut(address, "?")
	for _, f := range w.formsAt(address) {
		verdict := pick(w.random, confirmed, confirmed, notSo, cannotTell, artefact, artefact, "")
		f.fields.Set("verdict", verdict)
		if code, _ := w.post(path+"/read", f.fields); code != http.StatusSeeOther {
			continue // not every event can be artefact
		}
		w.Logf("%s from %s for %s is %q", path, f.from.Format(time.Stamp), f.length(), verdict)
		for _, e := range w.events {
			if path != "/patients/"+e.patient || !e.has(f.interval) {
				continue
			}
			if e.read = slices.DeleteFunc(e.read, f.has); verdict != "" {
				e.read = append(e.read, f.interval)
			}
		}
	}
}

var (
	windowOfToday = regexp.MustCompile(`<p class="lead">\w+ (\d+ \w+, \d\d:\d\d) to [^<]*`)
	reportLinks   = regexp.MustCompile(`href="(/patients/[^"]*)"`)
)

// checkToday wants each patient with such an event in any result under "Review first", with a headline that is at
// least as urgent, and with a link to a report in which the event can be read. Her own report must have that link
// too. All events are of the last seven days.
func (w *randomWard) checkToday() {
	if len(w.reports) == 0 {
		return
	}
	page := w.page("/")
	m := windowOfToday.FindStringSubmatch(page)
	must.Equal(w.T, len(m), 2)
	from, err := time.ParseInLocation("2006 2 Jan, 15:04", "2026 "+m[1], time.Local)
	must.OK(w.T, err)
	_, toReview, _ := strings.Cut(page, "<h2>Review first</h2>")
	toReview, _, _ = strings.Cut(toReview, "<h2")
	offered := map[string][]eventForm{}
	for _, link := range reportLinks.FindAllStringSubmatch(toReview, -1) {
		path, _, _ := strings.Cut(link[1], "?")
		if path != link[1] {
			must.Contains(w.T, w.page(path), link[0])
		}
		offered[path] = append(offered[path], w.formsAt(link[1])...)
	}
	for _, e := range w.events {
		for _, part := range e.stored {
			toRead := part
			if part.to.After(from) { // an event that continues into the window is read once
				toRead = part.within(interval{from, part.to})
			}
			if part.length() < plantedKinds[e.rank].least || slices.ContainsFunc(e.read, func(r interval) bool { return r.has(toRead) }) {
				continue
			}
			isOffered := slices.ContainsFunc(offered["/patients/"+e.patient], func(f eventForm) bool { return f.within(e.interval).length() > 0 })
			if !isOffered || part.has(e.interval) && !leadsWithRank(listed(toReview), e) {
				w.Fatalf("Today, %s, lacks %s of %s from %s for %s (in a report: %t):\n%s", m[0], plantedKinds[e.rank].name, e.patient,
					part.from.Format(time.Stamp), part.length(), isOffered, strings.Join(listed(page), "\n"))
			}
		}
	}
}

// leadsWithRank reports whether the headline of an event's patient is at least as urgent. Events that
// a window has cut off have names of their own.
func leadsWithRank(rows []string, e *plantedEvent) bool {
	names := []string{"No heartbeat since", "Wide-complex"}[:min(e.rank, 2)]
	for _, k := range plantedKinds[:e.rank+1] {
		names = append(names, k.name)
	}
	return slices.ContainsFunc(names, func(name string) bool {
		return slices.ContainsFunc(rows, func(row string) bool { return strings.HasPrefix(row, e.patient+": "+name) })
	})
}
