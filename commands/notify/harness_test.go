package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

// midnight begins the simulated day. A watch starts at one o'clock, so that it has an hour to look back on.
var midnight = time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)

func at(clock string) time.Time {
	d, err := time.ParseDuration(strings.Replace(clock, ":", "h", 1) + "m")
	if err != nil {
		panic(err)
	}
	return midnight.Add(d)
}

// recorder is a channel that keeps what it gets, with the simulated time.
type recorder struct {
	now    *time.Time
	got    []string
	urgent []bool
	fault  error  // fails every post
	after  func() // is called after each post; may be nil
}

func (r *recorder) post(_ context.Context, text string, isUrgent bool) error {
	if r.fault != nil {
		return r.fault
	}
	r.urgent = append(r.urgent, isUrgent)
	r.got = append(r.got, strings.TrimSpace(r.now.Format("15:04 ")+strings.TrimPrefix(text, "home.example: ")))
	if r.after != nil {
		r.after()
	}
	return nil
}

func (*recorder) id() string { return "" }

// simulation runs a watch on a simulated clock.
type simulation struct {
	*watch
	t              *testing.T
	clock          time.Time
	notices, pings *recorder
	logged         bytes.Buffer
}

func simulate(t *testing.T, o observer) *simulation {
	s := &simulation{t: t, clock: at("1:03").Add(10 * time.Second)}
	s.notices, s.pings = &recorder{now: &s.clock}, &recorder{now: &s.clock}
	s.watch = &watch{file: filepath.Join(t.TempDir(), stateFile), observer: o, channel: s.notices, alive: s.pings}
	s.restart()
	return s
}

// restart keeps only what is on the disk.
func (s *simulation) restart() {
	s.watch = &watch{cluster: "home.example", file: s.file, write: writeUnsynced, observer: s.observer, channel: s.channel, alive: s.alive,
		now: func() time.Time { return s.clock }, log: slog.New(slog.NewTextHandler(&s.logged, nil))}
	must.OK(s.t, s.load())
}

// writeUnsynced replaces a file without fsync, which would take most of a simulated minute's time.
// It removes the file first, because ext4 flushes one that is overwritten.
func writeUnsynced(file string, data []byte) error {
	_ = os.Remove(file)
	return os.WriteFile(file, data, 0o600)
}

// runUntil takes a step each minute. Of the states that it saves, only the first and the last reach
// the disk: the first shows whether the file can be written, and nothing reads those in between.
func (s *simulation) runUntil(clock string) {
	var last []byte
	write := s.write
	s.write = func(file string, data []byte) (err error) {
		if last == nil {
			err = write(file, data)
		}
		if err == nil {
			last = data
		}
		return err
	}
	defer func() {
		if s.write = write; last != nil {
			must.OK(s.t, write(s.file, last))
		}
	}()
	for ; s.clock.Before(at(clock)); s.clock = s.clock.Add(time.Minute) {
		s.step(s.t.Context())
	}
}

// expect checks the beginnings of the notices since the last call, and that nothing has named a patient.
func (s *simulation) expect(want ...string) {
	s.t.Helper()
	if got := s.notices.got; !slices.EqualFunc(got, want, strings.HasPrefix) {
		s.t.Errorf("got the notices\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if all := fmt.Sprint(s.notices.got, &s.logged); strings.Contains(all, "p-0") {
		s.t.Errorf("a patient is named in %s", all)
	}
	s.notices.got = nil
}

// ward answers a watch's queries from the days of three patients, who have a gateway each.
type ward struct {
	*simulation
	config  *config.Cluster
	days    map[string]*days.Day
	missing map[string]stat.Absence
	down    bool
	known   map[string]bool

	mu      sync.Mutex
	queries []string // guarded by mu during a round
}

func newWard(t *testing.T) *ward {
	patients := []string{"p-0001", "p-0002", "p-0003"}
	w := &ward{days: map[string]*days.Day{}, missing: map[string]stat.Absence{}, config: &config.Cluster{
		Gateways: []config.Gateway{{ID: "gw-1", Patients: slices.Clone(patients)}},
		Cohorts:  []config.Cohort{{ID: "all", Patients: patients}},
		Policy:   []config.Rule{watchRule(slices.Clone(patients)...)},
	}}
	for _, id := range append(patients, "p-0004") {
		w.days[id] = days.New(midnight, true)
	}
	w.simulation = simulate(t, nil)
	w.restartWith(roundEvery)
	return w
}

// restartWith restarts the watch with a value of --every.
func (w *ward) restartWith(every time.Duration) {
	w.observer = &rhythm{id: "watch", every: every, log: w.log, query: w.query,
		cluster: func() *config.Cluster { return w.config }, knownAF: func() map[string]bool { return w.known }}
	w.restart()
}

func (w *ward) query(_ context.Context, patients []string, from, to time.Time) (report.Trends, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queries = append(w.queries, fmt.Sprint(from.Format("15:04-"), to.Format("15:04"), patients))
	if w.down {
		return nil, withoutNames(errors.New("no answer about p-0001"), patients)
	}
	var all []stat.PatientTrend
	for _, id := range patients {
		d, lacks := *w.days[id], w.missing[id]
		for i := range d.Epoch {
			if begin := midnight.Add(time.Duration(i) * 5 * time.Minute); !begin.Before(lacks.From) && begin.Before(lacks.To) {
				d.Epoch[i] = nil
			}
		}
		c := d.Window(id, from, to)
		if lacks.From.Before(to) && lacks.To.After(from) {
			lacks.From = latest(lacks.From, from)
			c.AddAbsence(lacks)
		}
		all = append(all, c)
	}
	return trends.Pack(to.Sub(from), all...), nil
}

// endpoint is a push service on loopback. It answers with the first of its faults, and accepts once it has none.
type endpoint struct {
	channel
	mu     sync.Mutex
	faults []http.HandlerFunc
	bodies []string
}

const secret = "/s3cr3t-topic"

func newEndpoint(t *testing.T, faults ...http.HandlerFunc) *endpoint {
	e := &endpoint{faults: faults}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		e.mu.Lock()
		fault := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
		if len(e.faults) > 0 {
			fault, e.faults = e.faults[0], e.faults[1:]
		} else if r.Method == http.MethodPost && r.URL.Path == secret {
			e.bodies = append(e.bodies, string(body))
		}
		e.mu.Unlock()
		fault(w, r)
	}))
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "url")
	testkit.Write(t, file, server.URL+secret+"\r\n")
	var err error
	e.channel, err = readURL("--url-file", file)
	must.OK(t, err)
	return e
}

func (e *endpoint) received() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.bodies)
}
