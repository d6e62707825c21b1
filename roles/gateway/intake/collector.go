package intake

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/ecg/ble"
	"statnet/roles/gateway/intake/bluetooth"
	"statnet/store"
)

// Clock is what collecting needs to know of its gateway: the time, and whether
// it can be right.
type Clock interface {
	Now() time.Time
	Trusted() bool
}

// Store returns what a patch's source resumes from; *store.Store is the real one.
type Store interface {
	State(patient string) ([]byte, error)
	Forget(patient string) error // everything that was recorded
}

// Buffer holds batches until the next flush; *store.Buffer is the real one.
type Buffer interface {
	Add(store.Batch) error
	Flush() (store.Report, error)
	Total() store.Report // of all flushes so far
	Run(ctx context.Context) error
}

// Config is what a Collector is made of. It is only read after New.
type Config struct {
	Patches []config.Patch // at the start, one a patient
	Radio   config.Radio   // for Bluetooth patches
	Dir     string         // where `statnet doctor` looks for the report on Bluetooth; "" for none
	Store   Store
	Buffer  Buffer
	Clock   Clock
	Log     *slog.Logger

	KeepsECG func(patient string) bool // whether strips of her ECG are kept now; nil: of nobody. Any source asks
	Assigned func(patient string) bool // whether the policy gives her to this gateway now; nil: everybody
}

// Collector runs the source of every patch and has their heartbeats stored.
type Collector struct {
	cfg Config
	log *slog.Logger
	hub *hub

	caughtUp chan struct{} // closed when every import and history is stored
	changes  chan change
	stopped  chan struct{} // closed when Run takes no more changes

	mu      sync.Mutex
	patches []patch           // guarded by mu; only Run's supervisor replaces it
	until   map[string]int64  // by patient, the watermark of her newest batch; guarded by mu
	state   map[string]State  // by patient; guarded by mu
	why     map[string]string // by patient, why its source failed; guarded by mu
	behind  map[string]bool   // patients whose import or history is not complete; guarded by mu
	late    int               // late heartbeats that the log has reported; guarded by mu
}

type patch struct {
	config.Patch
	source source // nil while the patch waits
}

// New builds the source of every patch. It starts nothing, and reports everything
// that is wrong with the configuration at once.
func New(cfg Config) (*Collector, error) {
	c := &Collector{cfg: cfg, log: cfg.Log, hub: newHub(cfg.Radio.AdapterNumber(), cfg.Dir, cfg.Log),
		caughtUp: make(chan struct{}), changes: make(chan change), stopped: make(chan struct{}),
		state: map[string]State{}, why: map[string]string{}, behind: map[string]bool{}, until: map[string]int64{}}
	c.hub.kernel = cfg.Radio.Kernel()
	all, err := c.buildPatches(cfg.Patches)
	if err != nil {
		return nil, err
	}
	var fresh []patch
	for i, p := range all {
		if !c.isAssigned(p.Patient) {
			all[i].source = nil
			continue
		}
		c.hub.add(p.source)
		fresh = append(fresh, p)
	}
	if c.publish(all, fresh); len(fresh) == 0 {
		close(c.caughtUp)
	}
	return c, nil
}

// Check reports everything for which this collector cannot take the patches over.
func (c *Collector) Check(patches []config.Patch) error {
	_, err := c.buildPatches(patches)
	return err
}

func (c *Collector) buildPatches(patches []config.Patch) (all []patch, err error) {
	var errs []error
	build, seen := c.sourceBuilder(), map[string]bool{}
	for _, p := range patches {
		if seen[p.Patient] {
			// Two sources would count one heart twice, and neither could be
			// resumed: a patient has one state.
			errs = append(errs, &SourceError{Patch: p.ID, Reason: "its patient already has a patch; one patch a patient"})
			continue
		}
		seen[p.Patient] = true
		src, err := build(p)
		var own *SourceError
		if err != nil && !errors.As(err, &own) { // the profiles cannot be read
			return nil, errors.Join(append(errs, err)...)
		}
		errs = append(errs, err)
		all = append(all, patch{p, src})
	}
	return all, errors.Join(errs...)
}

// sourceBuilder returns a function that builds sources. It reads the profiles once, if at all.
func (c *Collector) sourceBuilder() func(config.Patch) (source, error) {
	readProfiles := sync.OnceValues(func() ([]ble.Profile, error) { return bluetooth.Profiles(c.cfg.Radio.Profiles) })
	return func(p config.Patch) (source, error) {
		if !p.Radio() {
			return newSource(p, c.cfg.Clock, c.log)
		}
		profiles, err := readProfiles()
		if err != nil {
			return nil, err
		}
		return c.hub.newSource(p, profiles, c.cfg.Clock)
	}
}

func (c *Collector) isAssigned(patient string) bool {
	return c.cfg.Assigned == nil || c.cfg.Assigned(patient)
}

// Run collects until ctx is cancelled, then flushes. A patch that fails is
// reported and left out; an error means that the store failed.
func (c *Collector) Run(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return c.collect(ctx) })
	eg.Go(func() error {
		c.hub.run(ctx)
		return nil
	})
	return eg.Wait()
}

func (c *Collector) collect(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return c.cfg.Buffer.Run(ctx) })
	s := &supervisor{Collector: c, group: eg, tasks: map[string]func(){}}
	eg.Go(func() error { return s.supervise(ctx) })
	err := eg.Wait()
	// The buffer's own last flush may have come before a source's last batch.
	if ferr := c.Flush(); ferr != nil {
		return ferr
	}
	return err
}

// CaughtUp is closed when every import and history is stored.
func (c *Collector) CaughtUp() <-chan struct{} { return c.caughtUp }

// Flush stores the heartbeats that wait in the buffer.
func (c *Collector) Flush() error {
	r, err := c.cfg.Buffer.Flush()
	if err != nil {
		return fmt.Errorf("flush beats: %w", err)
	}
	c.log.Debug("flushed", "stored", r.Stored, "duplicate", r.Duplicate)
	late := c.cfg.Buffer.Total().Late // the buffer flushes by itself, too
	c.mu.Lock()
	defer c.mu.Unlock()
	if late > c.late {
		c.log.Warn("beats refused: their epoch was closed before they came", "count", late-c.late)
	}
	c.late = late
	return nil
}

// State tells where the source of a patient's patch stands; "" without a patch.
func (c *Collector) State(patient string) State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state[patient]
}

func (c *Collector) setState(patient string, s State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state[patient] = s
}
