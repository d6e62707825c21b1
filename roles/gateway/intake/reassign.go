package intake

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/store"
)

// A patch records while it is listed in node.yaml and the policy assigns its patient to this
// gateway. A change starts and stops only the affected sources:
//
//	waiting ──assigned by a policy──▶ running ──moved, discharged, removed──▶ the last epoch is closed
//	                                     └──another patch──▶ running, from the stored state

// errStopped means that a change was requested after Run had ended.
var errStopped = errors.New("the gateway is stopping")

// change asks Run to bring the sources in line with the configuration and the policy.
type change struct {
	patches []config.Patch
	done    chan error
}

// SetPatches replaces the patches, which [Collector.Check] must have accepted. It must also be called
// when the result of Config.Assigned may have changed. It returns when the sources that are gone have stopped and
// their heartbeats are stored.
func (c *Collector) SetPatches(ctx context.Context, patches []config.Patch) error {
	done := make(chan error, 1)
	select {
	case c.changes <- change{patches, done}:
		return <-done
	case <-c.stopped:
		return errors.Join(errStopped, context.Canceled)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// supervisor runs one task per patient, which is either the source or the closing of the last
// epoch. After the start only the goroutine of supervise uses it.
type supervisor struct {
	*Collector
	group *errgroup.Group
	tasks map[string]func() // by patient; each stops its task and waits for it
}

// errReplaced is the cause with which a task is cancelled while the collector keeps running.
var errReplaced = errors.New("replaced")

// supervise starts the sources and applies changes until ctx ends or the store fails.
func (s *supervisor) supervise(ctx context.Context) error {
	defer close(s.stopped)
	for _, p := range s.patches {
		if p.source == nil {
			s.logWaiting(p)
		} else {
			s.startSource(ctx, p)
		}
	}
	retry := time.NewTicker(restartAfter)
	defer retry.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-retry.C:
			if err := s.replaceBrokenSources(ctx); err != nil {
				return err
			}
		case next := <-s.changes:
			err := s.applyChange(ctx, next.patches)
			if next.done <- err; err != nil {
				return err
			}
		}
	}
}

func (s *supervisor) logWaiting(p patch) {
	s.log.Warn("patch waits: no current policy gives its patient to this gateway, as far as it has read the ledger", "patch", p.ID)
}

func (s *supervisor) startSource(ctx context.Context, p patch) {
	s.startTask(ctx, p.Patient, func(ctx context.Context) error { return s.runPatch(ctx, p) })
}

func (s *supervisor) startTask(ctx context.Context, patient string, task func(context.Context) error) {
	ctx, cancel := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	s.tasks[patient] = func() { cancel(errReplaced); <-ended }
	s.group.Go(func() error {
		defer close(ended)
		defer cancel(nil)
		err := task(ctx)
		if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), errReplaced) {
			return nil
		}
		return err
	})
}

func (s *supervisor) stopTask(patient string) {
	if stop := s.tasks[patient]; stop != nil {
		stop()
		delete(s.tasks, patient)
	}
}

// applyChange stops outdated sources before it starts any. A new source resumes from the state
// that the old one stored, and may use a device that another patient had.
func (s *supervisor) applyChange(ctx context.Context, wanted []config.Patch) error {
	next := s.planPatches(wanted)
	var stopped []patch
	for _, p := range s.patches {
		if p.source != nil && !slices.ContainsFunc(next, func(n plannedPatch) bool { return n.source != nil && n.Patient == p.Patient }) {
			s.hub.remove(p.source)
			s.stopTask(p.Patient)
			s.log.Info("patch stopped", "patch", p.ID)
			stopped = append(stopped, p)
		}
	}
	if len(stopped) > 0 {
		if err := s.Flush(); err != nil {
			return err
		}
	}
	for _, p := range stopped {
		if !slices.ContainsFunc(next, func(n plannedPatch) bool { return n.assigned && n.Patient == p.Patient }) {
			if err := s.retirePatient(ctx, p.Patient); err != nil {
				return err
			}
		}
	}
	s.installPatches(ctx, next)
	return nil
}

// plannedPatch is a patch after a change. Its source is set only if that keeps running.
type plannedPatch struct {
	patch
	assigned bool
}

func (s *supervisor) planPatches(wanted []config.Patch) (next []plannedPatch) {
	for _, p := range wanted {
		n := plannedPatch{patch{Patch: p}, s.isAssigned(p.Patient)}
		keepsRunning := func(old patch) bool { return reflect.DeepEqual(old.Patch, p) && !s.isRepaired(old) }
		if i := slices.IndexFunc(s.patches, keepsRunning); i >= 0 && n.assigned {
			n.source = s.patches[i].source
		}
		next = append(next, n)
	}
	return next
}

// installPatches makes next the collector's patches and starts the missing sources.
func (s *supervisor) installPatches(ctx context.Context, next []plannedPatch) {
	var all, fresh []patch
	build := s.sourceBuilder()
	for _, n := range next {
		switch {
		case n.assigned && n.source == nil:
			s.stopTask(n.Patient) // the patient's last epoch stays open
			n.source = resumedSource(build(n.Patch))
			fresh = append(fresh, n.patch)
		case !n.assigned && s.State(n.Patient) != Waiting:
			s.logWaiting(n.patch)
		}
		all = append(all, n.patch)
	}
	s.publish(all, fresh)
	for _, p := range fresh {
		s.log.Info("patch started", "patch", p.ID)
		s.startSource(ctx, p)
		s.hub.add(p.source)
	}
}

// resumedSource adapts a source for starting in a running gateway. A build error becomes a
// source that fails, so that it affects no other patch.
func resumedSource(src source, err error) source {
	if err != nil {
		return brokenSource{err}
	}
	if s, ok := src.(*synthSource); ok {
		s.keepsGap = true
	}
	return src
}

// replaceBrokenSources starts the sources that could not be built before, and can be now.
func (s *supervisor) replaceBrokenSources(ctx context.Context) error {
	if !slices.ContainsFunc(s.patches, s.isRepaired) {
		return nil
	}
	return s.applyChange(ctx, s.configured())
}

// isRepaired reports whether a patch has a [brokenSource], although its source can be built now.
func (s *supervisor) isRepaired(p patch) bool {
	_, isBroken := p.source.(brokenSource)
	return isBroken && s.Check([]config.Patch{p.Patch}) == nil
}

// brokenSource stands in for a source that could not be built.
type brokenSource struct{ err error }

// Run implements source.
func (b brokenSource) Run(context.Context, []byte, func(store.PatientBatch) error) error {
	return b.err
}

// publish atomically sets the patches and their states. Those in fresh are about to start.
func (c *Collector) publish(all, fresh []patch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	state := map[string]State{}
	for _, p := range all {
		if state[p.Patient] = c.state[p.Patient]; p.source == nil {
			state[p.Patient] = Waiting
		}
	}
	for _, p := range fresh {
		state[p.Patient], c.behind[p.Patient] = Running, true
	}
	c.patches, c.state = all, state
}

// retirePatient closes the last epoch of a patient whose source has stopped without a successor.
// It closes nothing after an interrupted import, so that the import can be resumed.
func (s *supervisor) retirePatient(ctx context.Context, patient string) error {
	s.mu.Lock()
	until, live := s.until[patient], s.state[patient] == Running && !s.behind[patient]
	s.mu.Unlock()
	if live && until > 0 {
		// The watermark bounds the time, because the clock may be wrong.
		end := min(s.cfg.Clock.Now().UnixMicro(), until+2*Delay.Microseconds())
		s.startTask(ctx, patient, func(ctx context.Context) error { return s.closeEpoch(ctx, patient, end) })
	}
	return s.markCaughtUp(patient)
}

// closeEpoch closes the epoch that contains end, in Unix microseconds, when it is over or the
// gateway stops. Until then a new source can still add to it.
func (c *Collector) closeEpoch(ctx context.Context, patient string, end int64) error {
	mark := closingMark(end)
	select {
	case <-time.After(time.Duration(mark-end) * time.Microsecond):
	case <-ctx.Done():
		if errors.Is(context.Cause(ctx), errReplaced) {
			return nil
		}
	}
	if err := c.cfg.Buffer.Add(store.Batch{patient: {Until: mark}}); err != nil {
		return err
	}
	return c.Flush()
}
