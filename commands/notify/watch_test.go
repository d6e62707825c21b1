package notify

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAKillAtAnyStepLosesNothing restarts the watch from the file that each step of the round has left.
func TestAKillAtAnyStepLosesNothing(t *testing.T) {
	level.SkipIfQuick(t)
	for step, want := range map[string]int{"during the query": 1, "before the post": 1, "after the post": 2, "after the round": 1} {
		t.Run(step, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", event.Asystole, "2:01", 0, 15*second, 0)
			w.runUntil("2:18")
			var left []byte
			reach := func(reached string) {
				if reached == step && left == nil {
					left = testkit.Read(t, w.file)
				}
			}
			w.observer.(*rhythm).query = func(ctx context.Context, patients []string, from, to time.Time) (report.Trends, error) {
				reach("during the query")
				return w.query(ctx, patients, from, to)
			}
			w.notices.after = func() { reach("before the post"); reach("after the post") }
			w.step(t.Context())
			if reach("after the round"); step == "during the query" || step == "before the post" {
				w.notices.got = nil
			}
			testkit.Write(t, w.file, left)
			w.restart()
			w.runUntil("7:00")
			must.Equal(t, len(w.notices.got), want)
		})
	}
}

func TestTheSecondURLIsCalledOnlyWhileAllIsWell(t *testing.T) {
	w := newWard(t)
	w.runUntil("2:10")
	w.down = true
	w.runUntil("3:10")
	w.down = false
	w.runUntil("3:40")
	must.OK(t, os.RemoveAll(filepath.Dir(w.file))) // the state cannot be saved
	w.happens("p-0001", vf, "4:01", 0, minute, 0)
	w.runUntil("7:00")
	must.Equal(t, w.pings.got, []string{"01:03", "01:33", "02:03", "03:18"})
	w.expect("02:48 3 patients have not been watched", "04:18"+finding)
}

func answering(code int, header ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(code)
	}
}

func TestANoticeStaysPendingUntilItIsAccepted(t *testing.T) {
	abort := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	failed := answering(http.StatusInternalServerError)
	e := newEndpoint(t, failed, abort, answering(http.StatusFound, "Location", secret), answering(http.StatusTooManyRequests, "Retry-After", "600"),
		answering(http.StatusServiceUnavailable, "Date", "Tue, 22 Dec 2026 01:00:00 GMT", "Retry-After", "Tue, 22 Dec 2026 01:01:00 GMT"),
		failed, failed, failed, failed, failed)
	w := newWard(t)
	w.channel = e
	var waits []time.Duration
	for w.step(t.Context()); len(w.state.Pending) > 0; w.step(t.Context()) {
		must.Equal(t, w.pings.got, nil)
		wait, failures := w.watch.notices.wait, w.watch.notices.failures
		waits, w.clock = append(waits, wait/second), w.clock.Add(wait-second)
		w.step(t.Context())
		must.Equal(t, w.watch.notices.failures, failures)
		w.clock = w.clock.Add(second)
	}
	must.Equal(t, waits, []time.Duration{1, 2, 4, 600, 60, 32, 64, 128, 256, 300})
	must.Equal(t, e.received(), []string{"home.example: This is a test. Notices will come here. They come late and miss events: statnet is no alarm system. This notice is from 22 Dec 01:03."})
	must.Equal(t, len(w.pings.got), 1)

	w.restart()
	w.runUntil("3:00")
	must.Equal(t, len(e.received()), 1)
	if stored := w.logged.String() + string(testkit.Read(t, w.file)); strings.Contains(stored, secret) || !strings.Contains(stored, "127.0.0.1") {
		t.Errorf("want the host, but not the path, in\n%s", stored)
	}
}

func TestARefusedTextHoldsBackNoOtherNotice(t *testing.T) {
	for _, status := range []int{400, 403, 413, 422, 451} {
		e := newEndpoint(t, answering(status))
		w := newWard(t)
		w.channel = e
		w.state.Pending = []notice{{At: w.clock, Text: "First."}, {At: w.clock, Text: "Second."}}
		w.deliver(t.Context())
		must.Equal(t, e.received(), []string{"home.example: " + refusedText, "home.example: Second."})
		must.Contains(t, w.logged.String(), "First.")
	}
}

func TestAServiceThatRefusesEveryTextLosesNoNotice(t *testing.T) {
	e := newEndpoint(t, answering(http.StatusBadRequest), answering(http.StatusBadRequest))
	w := newWard(t)
	w.channel = e
	w.state.Pending = []notice{{At: w.clock, Text: "First."}}
	w.deliver(t.Context())
	must.Equal(t, len(w.state.Pending), 1)
	w.clock = w.clock.Add(second)
	w.deliver(t.Context())
	must.Equal(t, e.received(), []string{"home.example: First."})
}

func TestAHangIsAFailure(t *testing.T) {
	e := newEndpoint(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	hook := e.channel.(webhook)
	hook.timeout = time.Millisecond
	if err := hook.post(t.Context(), "text", false); err == nil || strings.Contains(err.Error(), secret) {
		t.Errorf("got %v, want an error without the path", err)
	}
}

func TestALongOutageOfTheChannelKeepsTheNewestNotices(t *testing.T) {
	w := newWard(t)
	for range maxPending + 3 {
		w.enqueue("Look.")
	}
	w.deliver(t.Context())
	must.Equal(t, len(w.notices.got), maxPending)
	must.Equal(t, w.notices.got[:2], []string{"01:03 Look. 3 earlier notices could not be delivered. Open the dashboard.", "01:03 Look."})
}

func TestADamagedStateIsReportedAndReplaced(t *testing.T) {
	level.SkipIfQuick(t)
	for _, text := range []string{"", `{"version":1,"pend`, "null", `{"version":1,"patients":{"p-0001":null}}`} {
		w := newWard(t)
		testkit.Write(t, w.file, text)
		w.restart()
		w.runUntil("2:00")
		w.restart()
		w.runUntil("3:00")
		w.expect("01:03 The watch has lost its memory.")
	}
}

func TestURLFiles(t *testing.T) {
	for text, ok := range map[string]bool{
		"https://ntfy.example/topic?a=b\n":                 true,
		"\ufeff http://me:pw@[::1]:80/t\r\n":               true,
		"\xff\xfeh\x00t\x00t\x00p\x00:\x00/\x00/\x00a\x00": true,
		"":                                     false,
		"ntfy.example/s3cr3t":                  false,
		"ftp://ntfy.example/s3cr3t":            false,
		"https:///s3cr3t":                      false,
		"https://ntfy.example/%s3cr3t":         false,
		"https://a.example\nhttps://b.example": false,
	} {
		file := filepath.Join(t.TempDir(), "url")
		testkit.Write(t, file, text)
		if _, err := readURL("--url-file", file); (err == nil) != ok || err != nil && strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%q: %v", text, err)
		}
		must.OK(t, os.Chmod(file, 0o640))
		if _, err := readURL("--url-file", file); runtime.GOOS != "windows" && (err == nil || !strings.Contains(err.Error(), "other users")) {
			t.Errorf("%q with mode 0640: %v", text, err)
		}
	}
	if _, err := readURL("--url-file", "https://ntfy.example/s3cr3t"); err == nil || strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("a URL in place of its file: %v", err)
	}
}
