package consensus

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogPause is how long repeats of a Raft warning are suppressed. While a
// peer is offline, Raft logs three a second.
const raftLogPause = time.Minute

// raftLogger returns a logger that forwards Raft's messages to log. They
// contain addresses, terms and indexes, never a record.
func raftLogger(log *slog.Logger, now func() time.Time) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Debug})
	l.RegisterSink(&raftSink{log: log, now: now, warned: map[string]time.Time{}})
	return l
}

type raftSink struct {
	log *slog.Logger
	now func() time.Time

	mu     sync.Mutex
	warned map[string]time.Time // when a message was last logged above debug
}

// Accept implements hclog.SinkAdapter.
func (s *raftSink) Accept(_ string, level hclog.Level, msg string, args ...any) {
	l := slog.LevelDebug // this package logs the events that Raft reports at Info
	if level >= hclog.Warn && s.mayWarn(msg, args) {
		// Raft's errors become warnings, because it counts an offline peer as
		// an error.
		l = slog.LevelWarn
	}
	s.log.Log(context.Background(), l, "raft: "+msg, slogArgs(args)...)
}

// slogArgs converts hclog arguments for slog. It renames the key "error" to
// "err", and adds an empty value after a trailing key.
func slogArgs(args []any) []any {
	out := slices.Clone(args)
	if len(out)%2 == 1 {
		out = append(out, "")
	}
	for i := 0; i < len(out); i += 2 {
		if out[i] == "error" {
			out[i] = "err"
		}
	}
	return out
}

// lacksNewest recognises raft's warning that a restarted follower lacks the entries
// after its last one. It comes with every restart, and the leader sends them. An
// entry missing before the last one is a real problem.
func lacksNewest(msg string, args []any) bool {
	var previous, last uint64
	for i := 0; i+1 < len(args); i += 2 {
		switch v, _ := args[i+1].(uint64); args[i] {
		case "previous-index":
			previous = v
		case "last-index":
			last = v
		}
	}
	return msg == "failed to get previous log" && previous > last
}

// ordinaryErrors are the texts of errors that Raft logs during a clean start, stop or restore.
var ordinaryErrors = []string{"use of closed network connection", "transport shutdown", errFetching.Error(), errAbstains.Error(), raft.ErrNothingNewToSnapshot.Error()}

// mayWarn reports whether a message deserves the warning level. Messages of a
// clean start, stop or restore do not, nor do repeats about the same peer
// within raftLogPause.
func (s *raftSink) mayWarn(msg string, args []any) bool {
	if lacksNewest(msg, args) {
		return false
	}
	key := msg
	for i := 0; i+1 < len(args); i += 2 {
		switch v := fmt.Sprint(args[i+1]); args[i] {
		case "error":
			if slices.ContainsFunc(ordinaryErrors, func(text string) bool { return strings.Contains(v, text) }) {
				return false
			}
		case "peer", "target", "remote-address":
			key += " " + v
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	if last, ok := s.warned[key]; ok && now.Sub(last) < raftLogPause {
		return false
	}
	if len(s.warned) > 1000 { // remote ports differ each time
		clear(s.warned)
	}
	s.warned[key] = now
	return true
}
