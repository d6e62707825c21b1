package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/wire"
)

// seenDir, in the data directory, has an empty file for each gateway that has ever attached here.
// A gateway signs nothing without a server's lease, so one that no server has seen has nothing to
// lose when the proof keys are replaced. The ledger cannot tell it from one whose first SAMPLEs no
// BATCH has accepted.
const seenDir = "gateways-seen"

// noteSeen records that a gateway attaches. A failure must not keep the gateway out.
func (s *Server) noteSeen(gateway string) {
	if s.hasSeen(gateway) {
		return
	}
	dir := filepath.Join(s.Dir, seenDir)
	if err := errors.Join(os.MkdirAll(dir, 0o700), disk.WriteFile(filepath.Join(dir, gateway), nil)); err != nil {
		s.Log.Warn("cannot note that a gateway has attached", "gateway", gateway, "err", err)
	}
}

// hasSeen reports whether a gateway may have been attached here.
func (s *Server) hasSeen(gateway string) bool {
	_, err := os.Stat(filepath.Join(s.Dir, seenDir, gateway))
	return !errors.Is(err, fs.ErrNotExist)
}

// describeAbsent adds to the detail of a status whether the gateways that are not attached ever were.
func (s *Server) describeAbsent(attached []string, detail map[string]string) {
	var gateways []config.Gateway
	s.Ledger.View(func(l *fsm.State) {
		if l.Size() > 0 {
			gateways = l.Cluster().Gateways
		}
	})
	for _, g := range gateways {
		switch {
		case g.Removed, slices.Contains(attached, g.ID):
		case s.hasSeen(g.ID):
			detail[wire.CommitsPrefix+g.ID] = wire.GatewayLeft
		case g.Server == s.ID:
			detail[wire.CommitsPrefix+g.ID] = wire.GatewayUnseen
		}
	}
}
