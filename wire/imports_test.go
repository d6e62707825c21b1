package wire

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/testkit"
	"statnet/wire/pb"
)

// TestImportReachesTheServer checks that a gateway is known to be importing from the moment it is
// attached, and that the server follows the import to its end.
func TestImportReachesTheServer(t *testing.T) {
	s := startServer(t, "server/s1", &fakeNode{})
	var progress atomic.Pointer[Import]
	progress.Store(&Import{Running: true, Percent: 5})
	startLink(t, "gw-1", s.address, func(c *LinkConfig) { c.Import = func() Import { return *progress.Load() } }).attached(t)
	if got, _ := s.hub.Gateway("gw-1"); got.Import != *progress.Load() {
		t.Fatalf("import at the attachment = %+v, want %+v", got.Import, *progress.Load())
	}
	progress.Store(&Import{})
	testkit.Eventually(t, "the end of the import", func() bool {
		got, attached := s.hub.Gateway("gw-1")
		return attached && !got.Import.Running
	})
}

// TestImportIsReportedOnChangeOnly also checks that a gateway without an import sends nothing.
func TestImportIsReportedOnChangeOnly(t *testing.T) {
	for name, tt := range map[string]struct {
		hello Import
		want  int
	}{"with an import": {Import{Running: true}, 2}, "without one": {Import{}, 0}} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			l := &Link{cfg: LinkConfig{Import: func() Import {
				if time.Since(start) < time.Minute {
					return Import{Running: true, Percent: 50}
				}
				return Import{}
			}}}
			s := &session{out: make(chan *pb.AttachRequest, linkQueue), importing: tt.hello}
			l.reportImport(testkit.Within(t, time.Hour), s)
			if got := len(s.out); got != tt.want {
				t.Errorf("%s: %d messages, want %d", name, got, tt.want)
			}
		})
	}
}

func TestImportPercentIsBounded(t *testing.T) {
	if got := importFromPB(&pb.Import{Running: true, Percent: 1 << 31}); got.Percent != 99 {
		t.Errorf("percent = %d, want 99", got.Percent)
	}
}
