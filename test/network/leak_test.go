package network

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestTheSearchFindsALeak checks that the search finds each kind of accidentally logged secret, as
// slog would print it, and finds nothing in a clean log.
func TestTheSearchFindsALeak(t *testing.T) {
	h := newHeart(t, 1, time.Unix(1_795_000_200, 0), 10*time.Minute)
	key := []byte("0123456789abcdefghijklmnopqrstuv")
	s := secrets{rows: map[[3]string]bool{}, numbers: map[string]string{"41230987": "a sum"}, texts: map[string]string{}}
	s.addHeart(h)
	s.secret("a key", key)
	for _, tt := range []struct {
		name string
		line func(*slog.Logger)
		want bool
	}{
		{"nothing", func(l *slog.Logger) { l.Info("encrypted", "query", "1925dbe86352e9e1", "parts", 1, "ms", 812) }, false},
		{"one number in the range of intervals", func(l *slog.Logger) { l.Info("done", "ms", h.rr[0]) }, false},
		{"patient", func(l *slog.Logger) { l.Info("flushed", "patient", "p-0001") }, true},
		{"intervals", func(l *slog.Logger) { l.Info("batch", "rr", h.rr[3:9]) }, true},
		{"beats", func(l *slog.Logger) { l.Info("batch", "beats", h.beats[3:5]) }, true},
		{"one beat", func(l *slog.Logger) { l.Info("beat", "b", ecg.Beat{At: h.beats[7].At, RR: 1}) }, true},
		{"time of a beat in ms", func(l *slog.Logger) { l.Info("beat", "at", h.beats[7].At/1000) }, true},
		{"sum", func(l *slog.Logger) { l.Info("totals", "s1", 41230987) }, true},
		{"key, hexadecimal", func(l *slog.Logger) { l.Info("key", "k", hex.EncodeToString(key)) }, true},
		{"key, %x of something larger", func(l *slog.Logger) { l.Info("key", "k", fmt.Sprintf("%X", append([]byte("header"), key...))) }, true},
		{"key, base64", func(l *slog.Logger) { l.Info("key", "k", base64.StdEncoding.EncodeToString(key)) }, true},
		{"key, base64 at another alignment", func(l *slog.Logger) { l.Info("key", "k", base64.URLEncoding.EncodeToString(append([]byte{1}, key...))) }, true},
		{"key, base64 at the third alignment", func(l *slog.Logger) {
			l.Info("key", "k", base64.StdEncoding.EncodeToString(append([]byte{1, 2}, key...)))
		}, true},
		{"key, as numbers", func(l *slog.Logger) { l.Info("key", "k", fmt.Sprint(key)) }, true},
		{"key, as text", func(l *slog.Logger) { l.Info("key", "k", key) }, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var b strings.Builder
			tt.line(slog.New(slog.NewTextHandler(&b, nil)))
			if found := s.leaks(b.String()); (len(found) > 0) != tt.want {
				t.Errorf("leaks in %q = %v, want any: %v", b.String(), found, tt.want)
			}
		})
	}
}

// listener records the failures that a network reports to its test.
type listener struct {
	testing.TB
	heard []string
}

func (l *listener) Helper() {}
func (l *listener) Errorf(format string, args ...any) {
	l.heard = append(l.heard, fmt.Sprintf(format, args...))
}

// TestLogsAreSearched checks that each log is searched for the secrets of every node, not only its
// own.
func TestLogsAreSearched(t *testing.T) {
	l := &listener{TB: t}
	n := write(l, Options{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 2}, time.Unix(1_795_000_200, 0).UTC()) // no node starts
	n.searchLogs()
	if len(l.heard) > 0 {
		t.Errorf("quiet logs: %q", l.heard)
	}
	key := testkit.Read(t, n.Dir("s1"), "record.key")
	seed, err := secretPart(key)
	must.OK(t, err)
	sum := n.hearts["p-0001"].totals(n.From.Unix()/epochSeconds, n.To.Unix()/epochSeconds)
	n.members["gw-1"].log.Logger().Debug("key", "k", fmt.Sprintf("%x", seed))
	n.members["v1"].log.Logger().Debug("sum", "s1", sum.S1)
	n.searchLogs()
	if said := strings.Join(l.heard, "\n"); len(l.heard) != 2 || !strings.Contains(said, "the log of gw-1 has record.key of s1") || !strings.Contains(said, "the log of v1 has a sum of one patient") {
		t.Errorf("found:\n%s", said)
	}
	n.hearts["p-0001"], n.hearts["p-0002"] = heart{beats: make([]ecg.Beat, 1)}, heart{beats: make([]ecg.Beat, 1)}
	l.heard = nil
	n.searchLogs()
	if len(l.heard) == 0 || !strings.HasPrefix(l.heard[0], "only 0 intervals") {
		t.Errorf("nothing to look for: %q", l.heard)
	}
}
