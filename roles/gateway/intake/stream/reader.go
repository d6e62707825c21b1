// Package stream reads the ECG or RR intervals that another program writes to a named pipe or a growing file.
// A line is a Unix time in seconds, and then the values that had been measured by then:
//
//	1799503501.04 812 790
//
//	file ▸ follower ▸ parse ▸ repeated, late or early? ▸ pacer ▸ lines with the times of their measurement
//
// Every stage skips what it cannot use, and gives the cause.
package stream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"time"
	"unicode"
)

// maxLead is how far a line may lie in the future.
const maxLead = time.Minute

var (
	errRepeated = errors.New("it repeats an earlier line, or is dated before one")
	errStored   = errors.New("it is dated before what was stored at the start, as after a restore or with a writer's clock that is far behind")
)

// Mark is the point from which a reader resumes. It is stored, so its JSON keys must not change.
type Mark struct {
	Position Position `json:"position"`
	Newest   int64    `json:"newest"`            // the time of the newest line, in Unix microseconds
	Heading  uint32   `json:"heading,omitempty"` // its checksum
}

// Config configures a [Reader]. All functions are required.
type Config struct {
	File   string
	RateHz int  // 0 for intervals
	From   Mark // zero for a new stream

	Check  func() error     // whether the file may be read now
	Now    func() time.Time // the gateway's clock
	Stored func() time.Time // before which nothing can be added
	Skip   func(lines int, cause error)
}

// Reader follows one stream. It is not safe for concurrent use.
type Reader struct {
	cfg    Config
	began  time.Time // what was stored then
	file   follower
	pacer  pacer
	mark   Mark            // after the last line
	seen   map[uint32]bool // the checksums of the lines with the newest time; nil if all such lines are repeated
	late   lateError
	isLost bool // a line with a time was skipped since the last one
}

// NewReader returns a reader that opens its file at the first [Reader.Poll].
func NewReader(cfg Config) *Reader {
	return &Reader{cfg: cfg, began: cfg.Stored(), mark: cfg.From, pacer: pacer{rateHz: cfg.RateHz, skip: cfg.Skip},
		file: follower{path: cfg.File, check: cfg.Check, at: cfg.From.Position}}
}

// Poll reads to the end of a file, or a pipe for at most wait, and passes on the lines that can be dated.
func (r *Reader) Poll(ctx context.Context, wait time.Duration, put func([]Line) error) error {
	defer func() { r.mark.Position = r.file.at }() // it may have passed the rest of a long line
	return r.file.poll(wait, func(text []byte) error {
		before := r.mark
		r.mark.Position = r.file.at
		l, err := r.accept(text)
		if err != nil {
			r.cfg.Skip(1, err)
		}
		if err != nil || len(l.Values) == 0 {
			return ctx.Err()
		}
		l.before, l.AfterGap, r.isLost = before, r.isLost, false
		if lines := r.pacer.add(l); len(lines) > 0 {
			return errors.Join(put(lines), ctx.Err())
		}
		return ctx.Err()
	})
}

// accept returns the line, or the cause for skipping it. A heading or an empty line has no values.
func (r *Reader) accept(text []byte) (Line, error) {
	isLong := len(text) >= maxBytes
	text = bytes.TrimSpace(bytes.TrimPrefix(text, []byte("\ufeff")))
	sum := crc32.ChecksumIEEE(text)
	l, err := parse(text, r.cfg.RateHz, r.cfg.Stored())
	if isLong {
		err = errTooLong
	}
	if errors.Is(err, errNoTime) && !unicode.IsDigit(rune(text[0])) && (sum == r.mark.Heading || r.mark.Heading == 0 && r.mark.Newest == 0) {
		r.mark.Heading = sum
		return Line{}, nil
	}
	if err != nil || len(l.Values) == 0 {
		r.isLost = r.isLost || err != nil && !l.At.IsZero()
		return l, err
	}
	at := l.At.UnixMicro()
	if lead := l.At.Sub(r.cfg.Now()); lead > maxLead {
		return l, fmt.Errorf("the writer's clock is %s ahead of the gateway's", lead.Round(time.Second))
	}
	if at < r.mark.Newest {
		r.seen = nil // the piece that is being repeated ends with the newest lines
	}
	mayRecur := l.At.Nanosecond() == 0 && l.Span < time.Second // two equal intervals within one whole second
	if at <= r.mark.Newest && (r.seen == nil || r.seen[sum] && !mayRecur) {
		return l, errRepeated
	}
	if err := r.CheckLate(l); err != nil {
		return l, err
	}
	if at > r.mark.Newest || len(r.seen) == maxHeld {
		r.seen = map[uint32]bool{}
	}
	r.mark.Newest, r.seen[sum], r.late = at, true, 0
	return l, nil
}

// CheckLate returns the cause for skipping a line that begins before what is stored.
func (r *Reader) CheckLate(l Line) error {
	if !l.Start().Before(r.cfg.Stored()) {
		return nil
	}
	if l.Start().Before(r.began) {
		return errStored
	}
	r.late = max(r.late, lateError(r.cfg.Now().Sub(l.Start())))
	return r.late
}

// lateError is the greatest age of some lines in a row that were too late.
type lateError time.Duration

// Error implements error.
func (e lateError) Error() string {
	return fmt.Sprintf("lines came up to %s late, and so before what is stored: flush each line, and check the writer's clock, or set a longer delay",
		time.Duration(e).Round(time.Second))
}

// Drain returns those of the held lines that can be dated, when no more will follow soon.
func (r *Reader) Drain() []Line { return r.pacer.drain() }

// Newest returns the time of the newest line that was accepted.
func (r *Reader) Newest() time.Time { return time.UnixMicro(r.mark.Newest) }

// Mark returns the point after the lines that were passed on, and the start of the held ones, or the zero time.
func (r *Reader) Mark() (m Mark, held time.Time) {
	if len(r.pacer.held) == 0 {
		return r.mark, held
	}
	return r.pacer.held[0].before, r.pacer.held[0].Start()
}

// Close closes the file.
func (r *Reader) Close() { r.file.close() }
