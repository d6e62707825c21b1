package wire

import (
	"context"
	"time"

	"statnet/wire/pb"
)

// Import is the progress of a gateway that reads recordings or generates a synthetic history. The
// zero value means that no import is running.
type Import struct {
	Running bool
	Percent uint32 // below 100
}

// ImportingPrefix, followed by a gateway's id, is the key under which a server's status holds
// [Import.Percent] while that gateway's import is running.
const ImportingPrefix = "importing "

// importEvery is how often a link checks the progress of a running import.
const importEvery = time.Second

func importToPB(i Import) *pb.Import { return &pb.Import{Running: i.Running, Percent: i.Percent} }

func importFromPB(m *pb.Import) Import {
	return Import{Running: m.GetRunning(), Percent: min(m.GetPercent(), 99)}
}

// currentImport returns the gateway's progress now.
func (l *Link) currentImport() Import {
	if l.cfg.Import == nil {
		return Import{}
	}
	return l.cfg.Import()
}

// reportImport sends every change of the progress that Hello reported, until the import or the
// stream ends. Imports begin only when the gateway starts.
func (l *Link) reportImport(ctx context.Context, s *session) {
	tick := time.NewTicker(importEvery)
	defer tick.Stop()
	for sent := s.importing; sent.Running; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		now := l.currentImport()
		if now == sent {
			continue
		}
		select {
		case <-ctx.Done():
			return
		case s.out <- &pb.AttachRequest{Message: &pb.AttachRequest_Import{Import: importToPB(now)}}:
			sent = now
		}
	}
}

// setImport records the progress that a gateway has reported on its stream.
func (h *LinkHub) setImport(l *link, m *pb.Import) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l.importing = importFromPB(m)
}
