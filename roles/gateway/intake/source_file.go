package intake

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/ecg/table"
	"statnet/store"
)

// bulkBeats is the number of beats in one batch of an import. Batches end at
// the same beats in every run, so a repeated import repeats whole batches.
const bulkBeats = 1 << 16

// fileSource replays a file at once, whatever it holds: the beats of an ECG are
// exactly those of `statnet ecg detect` of the same signal, and intervals, which
// never saw the detector, are judged by the same rules.
type fileSource struct {
	cfg config.Source
	log *slog.Logger
	progress
}

// Run implements source.
func (s *fileSource) Run(ctx context.Context, state []byte, put func(store.PatientBatch) error) error {
	rec, err := file.Open(s.cfg.File, file.Options{Options: table.Options{Content: table.Content(s.cfg.Content), Column: string(s.cfg.Column), Unit: s.cfg.Unit, RateHz: float64(s.cfg.RateHz), Likely: true}, Signal: s.cfg.Signal})
	if err != nil {
		return fmt.Errorf("open recording: %w", err)
	}
	if doubt := rec.Doubt; doubt != "" {
		s.log.Warn("a file does not say what its numbers are", "file", s.cfg.File, "taken_for", rec.Says, "why", doubt)
	}
	im := importer{ctx: ctx, put: put, state: sourceState{Kind: s.cfg.Kind}}
	run := s.intervals
	if rec.ECG != nil {
		run = s.samples
	}
	err = run(&im, rec, state)
	if err == nil && !im.old {
		s.log.Info("file read", "file", s.cfg.File, "as", rec.Says)
	}
	return err
}

func (s *fileSource) samples(im *importer, r *file.Recording, state []byte) error {
	if s.cfg.Start.IsZero() {
		return errNoStart
	}
	rec, startUs := r.ECG, s.cfg.Start.UnixMicro()
	rate := rec.Rate(r.Signal)
	digest, samples, err := signalDigest(r, startUs, rate)
	if err != nil {
		return fmt.Errorf("read signal: %w", err)
	}
	im.state.Digest = digest
	if done, err := im.known(state); done || err != nil {
		return err
	}
	// An earlier build may have found another rate in a text. What it stored stays, because its epochs are closed.
	if lasted := im.before.Until - startUs; im.before.Done && lasted > 0 {
		digest, _, err = signalDigest(r, startUs, samples*microsPerSecond*1000/lasted)
		if im.old = digest == im.before.Digest; im.old || err != nil {
			return err
		}
	}
	endUs := startUs + samples*microsPerSecond*1000/rate
	im.pending.ecg = newAnalysis(rate, nil) // an interrupted import begins again, and finds the same
	sink := im.pending.sink("missing")
	sink.Beat = func(_ ecg.Peak, b ecg.Beat) error {
		s.reached(startUs, b.At, endUs)
		im.pending.beat(b)
		return im.full()
	}
	if err := rec.Beats(r.Signal, startUs, ecg.DefaultTuning(), sink); err != nil {
		return fmt.Errorf("find beats: %w", err)
	}
	for _, doubt := range rec.Doubts() {
		s.log.Warn("a file may be damaged", "file", s.cfg.File, "why", doubt)
	}
	return im.finish(endUs)
}

// signalDigest identifies a signal by its samples, what they mean, their rate in mHz, and
// the time it is placed at. Stores hold it: it never changes.
func signalDigest(r *file.Recording, startUs, rate int64) (digest string, samples int64, err error) {
	h, s := sha256.New(), r.ECG.Signals[r.Signal]
	fmt.Fprintf(h, "wfdb %d %d {File:%s Format:%d Gain:%v Units:%s Baseline:%d ADCRes:%d ADCZero:%d Init:%d Checksum:%d HasSum:%t Name:%s}\n", startUs, rate,
		s.File, s.Format, s.Gain, s.Units, s.Baseline, s.ADCRes, s.ADCZero, s.Init, s.Checksum, s.HasSum, s.Name)
	var buffer []byte
	err = r.ECG.Read(r.Signal, func(c int32) error {
		samples++
		if buffer = binary.LittleEndian.AppendUint32(buffer, uint32(c)); len(buffer) == 1<<12 {
			h.Write(buffer)
			buffer = buffer[:0]
		}
		return nil
	})
	h.Write(buffer)
	return hex.EncodeToString(h.Sum(nil)), samples, err
}

// errNoStart reports a file that nobody can place in time.
var errNoStart = errors.New("the file has no dates: say when it begins, e.g. start: 2026-11-20T00:00:00Z")

func (s *fileSource) intervals(im *importer, r *file.Recording, state []byte) (err error) {
	im.state.Digest, err = fileDigest(s.cfg.File, s.cfg.Start)
	if err != nil {
		return fmt.Errorf("read RR list: %w", err)
	}
	if done, err := im.known(state); done || err != nil {
		return err
	}
	var startUs, last int64
	if !s.cfg.Start.IsZero() {
		startUs = s.cfg.Start.UnixMicro()
	} else if !r.Dated {
		return errNoStart
	}
	var stopped error // by put or ctx, as opposed to a fault of the list
	err = r.Beats(startUs, func(b ecg.Beat) error {
		im.pending.interval(b)
		last = b.At
		stopped = im.full()
		return stopped
	})
	if err := cmp.Or(stopped, err); err != nil {
		return err
	}
	return im.finish(last + 1)
}

// fileDigest identifies a list by its bytes and the time it is placed at.
func fileDigest(path string, start time.Time) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	fmt.Fprintf(h, "rr %v\n", start.UTC())
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// importer delivers a finite source in batches and marks its end.
type importer struct {
	ctx     context.Context // of the Run that owns the importer
	put     func(store.PatientBatch) error
	state   sourceState
	pending batcher
	before  sourceState // what the store has of this kind
	old     bool        // the store has it already
}

// known reports whether exactly this import is complete in the store.
func (im *importer) known(state []byte) (_ bool, err error) {
	im.before, err = readState(im.state.Kind, state)
	im.old = im.before.Done && im.before.Digest == im.state.Digest
	return im.old, err
}

// full puts a batch once enough beats wait. A batch that is not the last closes
// no epoch: beats of one epoch may lie on both sides of its border.
func (im *importer) full() error {
	if len(im.pending.beats) < bulkBeats {
		return nil
	}
	if err := im.ctx.Err(); err != nil {
		return err
	}
	return im.put(im.pending.take(0, im.state, true))
}

// finish puts the rest and closes every epoch through the one that holds endUs,
// so that each beat lies in a closed epoch.
func (im *importer) finish(endUs int64) error {
	im.state.Done, im.state.Until = true, endUs
	return im.put(im.pending.take(closingMark(endUs), im.state, false))
}
