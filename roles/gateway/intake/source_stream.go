package intake

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/ecg/ble"
	"statnet/internal/cli"
	"statnet/roles/gateway/intake/stream"
	"statnet/roles/node/filesource"
	"statnet/store"
)

const (
	// streamGrace is how late a line may be beyond its stream's delay: the watermark trails the clock by that much.
	streamGrace = Delay + frameDelay

	// longestPause is how long a stream of intervals may be silent while one is under way.
	longestPause = 30 * time.Second

	// streamRetry is the delay before a failed stream is opened again. Its state says "every minute" all the same,
	// because statnet 0.12 matches that text.
	streamRetry = 2 * time.Second
)

var errFormerPatient = errors.New("it was in the file before this stream began, and may be a former patient's")

// streamSource follows a named pipe or a growing file, and gives its lines to the reception of a Bluetooth patch.
type streamSource struct {
	patch     config.Patch
	collector *Collector
	link      *radioSource // has no hub; the source is its clock
	now       time.Time    // see [streamSource.Now]; only Run's goroutine uses it
}

func (c *Collector) newStreamSource(p config.Patch) *streamSource {
	profile := ble.Profile{ID: fmt.Sprint(config.SourceStream, " ", p.Source.RateHz), Kind: ble.HeartRate, RRPerS: 1000}
	if p.Source.RateHz != 0 { // the reader finds the gaps
		profile.Kind, profile.RateHz, profile.Gap, profile.Frame.Samples.NV = ble.Samples, p.Source.RateHz, ble.Seconds(ble.MaxSilence), 1000
	}
	s := &streamSource{patch: p, collector: c}
	s.link = &radioSource{patch: p.ID, kind: config.SourceStream, profile: profile, clock: s, log: c.log.With("patch", p.ID),
		status: LinkStatus{Battery: -1, Stream: true}}
	return s
}

// Now implements Clock. It is the time up to which the stream has been read, which trails the present in a backlog.
func (s *streamSource) Now() time.Time { return s.now }

// Trusted implements Clock. The source reads nothing while the gateway's clock is in doubt.
func (s *streamSource) Trusted() bool { return true }

// Run implements source.
func (s *streamSource) Run(ctx context.Context, state []byte, put func(store.PatientBatch) error) error {
	err := s.follow(ctx, state, put)
	s.link.updateStatus(func(st *LinkStatus) { st.Up, st.Failed = false, err.Error() })
	return err
}

func (s *streamSource) follow(ctx context.Context, state []byte, put func(store.PatientBatch) error) error {
	if _, err := os.Stat(s.patch.Source.File); errors.Is(err, fs.ErrNotExist) {
		return errors.New("its file does not exist yet")
	}
	run, err := s.resume(state, put)
	if err != nil {
		return err
	}
	defer run.reader.Close()
	tick := time.Tick(radioTick)
	for wait := radioTick; err == nil; { // at first, a writer that was blocked has more than the pipe holds
		if s.collector.cfg.Clock.Trusted() {
			err, wait = run.poll(ctx, wait), radioTick/20
		}
		if err == nil {
			select {
			case <-ctx.Done():
				err = ctx.Err()
			case <-tick:
			}
		}
	}
	if !run.hasFlushed { // so that a backlog is still read once the file can be
		return err
	}
	return errors.Join(err, run.feed(run.reader.Drain()), run.finish(ble.CauseStop.String(), put))
}

// resume continues after the patient's stored recording, whichever kind of source made it.
func (s *streamSource) resume(state []byte, put func(store.PatientBatch) error) (*streamRun, error) {
	st, err := readState(kindOf(state), state)
	if err != nil {
		return nil, err
	}
	c, run := s.collector, &streamRun{streamSource: s, put: put}
	if run.isTakenOver, err = c.mayHaveOthersLines(s.patch, st); err != nil {
		return nil, err
	}
	st.Streams = append(slices.DeleteFunc(st.Streams, func(f string) bool { return f == s.patch.Source.File }), s.patch.Source.File)
	if run.reception, err = s.link.newReception(st); err != nil {
		return nil, err
	}
	run.reader = stream.NewReader(stream.Config{File: s.patch.Source.File, RateHz: s.patch.Source.RateHz, From: st.Stream,
		Check: func() error { return filesource.CheckStream(s.patch, c.configured()) }, Now: c.cfg.Clock.Now, Skip: run.countSkipped,
		Stored: func() time.Time { return time.UnixMicro(run.watermark) }})
	run.mark = func() stream.Mark { m, _ := run.reader.Mark(); return m }
	return run, nil
}

// mayHaveOthersLines reports whether a patch's file may hold the lines of a former patient. A file can be renamed, and an
// erasure forgets its name, so that is so of every new stream once any patient has left a stream's file or was erased.
func (c *Collector) mayHaveOthersLines(p config.Patch, own sourceState) (bool, error) {
	patients, err := c.cfg.Store.Patients()
	isNew := !own.follows(p.Source.File)
	return slices.ContainsFunc(patients, func(other string) bool {
		absent, _ := c.cfg.Store.Absent(other) // her own source reports damage
		state, _ := c.cfg.Store.State(other)
		hers, _ := readState(config.SourceStream, state)
		present, _ := c.sourceOf(other)
		hasLeft := func(file string) bool {
			return other != p.Patient && (file != present.File || c.State(other) != Running)
		}
		return isNew && (absent.Erased != 0 || slices.ContainsFunc(hers.Streams, hasLeft)) || hers.follows(p.Source.File) && hers.Until > own.Until
	}), err
}

// follows reports whether the state is that of a stream with this file.
func (s sourceState) follows(file string) bool {
	return s.Kind == config.SourceStream && len(s.Streams) > 0 && s.Streams[len(s.Streams)-1] == file
}

func (s *streamSource) addStatus(st *PatchStatus) {
	link := s.link.linkStatusWithin(s.patch.Source.Delay.Std() + 2*streamGrace)
	st.Link = &link
}

// describeStream returns the state of a stream that has not failed.
func (s LinkStatus) describeStream() string {
	var notes []string
	if !s.Receiving {
		notes = append(notes, "no usable line is coming")
	}
	if s.OffSkin {
		notes = append(notes, "the signal is flat or clipped, or not in microvolts")
	}
	if s.Unreadable > 0 {
		notes = append(notes, cli.Count(s.Unreadable, "line")+" skipped, the last because "+s.Skipped.Error())
	}
	return strings.TrimSuffix(string(Running)+": "+strings.Join(notes, "; "), ": ")
}

// streamRun is one run of a [streamSource].
type streamRun struct {
	*streamSource
	*reception
	reader      *stream.Reader
	put         func(store.PatientBatch) error
	isTakenOver bool // the backlog is not to be read; see [Collector.mayHaveOthersLines]
	hasFlushed  bool
}

// poll takes the lines that have come, and then moves the clock to the present.
func (r *streamRun) poll(ctx context.Context, wait time.Duration) error {
	present, newest := r.collector.cfg.Clock.Now(), r.reader.Newest()
	if r.isTakenOver {
		r.watermark = max(r.watermark, present.UnixMicro())
	}
	err := r.reader.Poll(ctx, wait, func(lines []stream.Line) error {
		return errors.Join(r.feed(lines), r.advance(time.Time{}))
	})
	if r.isTakenOver = false; err != nil {
		return err
	}
	if r.reader.Newest().After(newest) && r.link.linkStatus().Unreadable == 0 { // its first lines are still held
		r.noteData()
	}
	due, silence := present.Add(-r.patch.Source.Delay.Std()), streamGrace
	if r.pulse != nil {
		silence = longestPause
	}
	if due.Sub(r.reader.Newest()) > silence {
		if r.reader.Newest().Sub(newest) > frameDelay { // the writer of a pipe is catching up
			return r.advance(time.Time{})
		}
		err = r.feed(r.reader.Drain())
		r.line.Break(ble.GapSilence)
	}
	return errors.Join(err, r.advance(due))
}

// advance moves the clock to the newest line, but at least to due, and delivers a batch. The watermark does not pass the
// lines that the reader holds.
func (r *streamRun) advance(due time.Time) error {
	r.now = slices.MaxFunc([]time.Time{due, r.reader.Newest()}, time.Time.Compare)
	limits := []time.Time{r.now, r.collector.cfg.Clock.Now()}
	if _, held := r.reader.Mark(); !held.IsZero() {
		limits = append(limits, held.Add(Delay))
	}
	r.now, r.hasFlushed = slices.MinFunc(limits, time.Time.Compare), true
	r.link.updateStatus(func(st *LinkStatus) { st.Up = true })
	return r.flush(r.put)
}

// feed gives lines to the reception.
func (r *streamRun) feed(lines []stream.Line) error {
	for _, l := range lines {
		// The reception dates values by their sum, which a small error moves away from the lines' times.
		var lead time.Duration
		if r.open {
			lead = time.UnixMicro(r.line.Now()).Sub(l.Start())
		}
		if l.AfterGap || lead.Abs() > frameDelay {
			r.line.Break(ble.GapLost)
		}
		switch err := r.reader.CheckLate(l); {
		case err != nil:
			r.countSkipped(1, err)
		case lead > frameDelay:
			r.countSkipped(1, errors.New("the values add up to more time than has passed; write each once, and intervals in ms"))
		default:
			r.takeLine(l)
			r.noteData()
		}
	}
	return r.broken
}

func (r *streamRun) countSkipped(lines int, cause error) {
	if r.isTakenOver {
		cause = errFormerPatient
	}
	r.link.updateStatus(func(st *LinkStatus) { st.Unreadable, st.Skipped = st.Unreadable+uint64(lines), cause })
}

func (r *streamRun) takeLine(l stream.Line) {
	stamp := func(t time.Time) ble.Stamp { return ble.Stamp{Boot: uint64(t.UnixNano()), Unix: t.UnixNano()} }
	if r.timeline != nil {
		r.decoded.Counts = l.Values
		r.contact.addSamples(l.Values, &r.profile)
		r.timeline.Frame(&r.decoded, stamp(l.At))
		return
	}
	at := l.Start()
	for _, rr := range l.Values { // one by one, because a segment begins after its first measurement
		at, r.measured.RR = at.Add(time.Duration(rr)*time.Millisecond), append(r.measured.RR[:0], uint16(rr))
		r.pulse.Measure(&r.measured, stamp(at))
	}
}
