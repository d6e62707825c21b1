package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

// maxSharedDelay is the longest delay of a stream that may hold back a prompter patch. A gateway commits to an epoch for all
// its patients together, and notices wait for that.
const maxSharedDelay = Duration(30 * time.Second)

func (s Source) checkStream(ps *Problems, at string) {
	s.checkFile(ps, at, "file: /var/spool/statnet/p-0001")
	checkRange(ps, at+".delay", "delay: 4m", s.Delay, Duration(time.Second), Duration(5*time.Minute))
	switch {
	case s.Content != "ecg" && s.Content != "rr":
		ps.addCross(at+".content", "content: rr", "must be ecg or rr for kind stream")
	case s.Content == "rr" && s.RateHz != 0:
		ps.addCross(at+".rate_hz", "", "has no meaning for a stream of intervals")
	case s.Content == "ecg" && s.RateHz == 0:
		ps.addCross(at+".rate_hz", "rate_hz: 250", "required for a stream of ECG")
	case s.Content == "ecg":
		checkRange(ps, at+".rate_hz", "rate_hz: 250", s.RateHz, 100, 1000)
	}
}

// checkStreams checks that no stream shares its file, or holds back another patch.
func (n *Node) checkStreams(ps *Problems) {
	files := unique{}
	for i, p := range n.Patches {
		if !p.Source.IsStream() || p.Source.File == "" {
			continue
		}
		at := fmt.Sprintf("patches[%d].source", i)
		files.claim(ps, at+".file", filepath.Clean(p.Source.File), "file")
		isPrompter := func(q Patch) bool { return q.Radio() || q.Source.IsStream() && q.Source.Delay < p.Source.Delay }
		if j := slices.IndexFunc(n.Patches, isPrompter); j >= 0 && p.Source.Delay > maxSharedDelay {
			ps.addCross(at+".delay", "delay: 30s", "%v would also delay the results and notices of %s; shorten it, or give the stream a gateway of its own", p.Source.Delay, n.Patches[j].ID)
		}
	}
}
