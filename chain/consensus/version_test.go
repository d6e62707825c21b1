package consensus

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// olderBuild simulates a build for which the AUDIT of day 10 needs a newer
// protocol version.
func olderBuild(c *config.Cluster) (*fsm.State, ledger.StepFunc) {
	s, step := looseState(c)
	return s, func(s *fsm.State, index uint64, e record.Envelope) (fsm.Result, error) {
		if a, ok := e.Payload.(*record.Audit); ok && a.Day == 10 {
			return fsm.Result{}, fsm.ErrNewer
		}
		return step(s, index, e)
	}
}

// TestBuildTooOld checks that a verifier and a reader halt at a leaf of a newer
// protocol version, keep all earlier leaves, do not diverge, and continue after
// their update.
func TestBuildTooOld(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, looseState)
	h.start("v1", "v2", "v3")
	h.state = olderBuild
	h.start("v4")
	h.state = looseState
	h.writeDays("v1", 0, 5)
	h.checkAcked()
	switched := h.write("v1", 10)
	h.write("v2", 12)
	old := h.node("v4")
	h.eventually("v4 stops", func() bool { return old.Status().Halted != "" })
	if s := old.Status(); s.Size != switched || s.Diverged != "" || !strings.Contains(s.Halted, fsm.ErrNewer.Error()) {
		t.Errorf("v4 has %d leaves, stopped %q, diverged %q; want %d, and that it is too old", s.Size, s.Halted, s.Diverged, switched)
	}
	for range 2 { // a restart helps only with another build
		if err := h.end("v4"); !errors.Is(err, fsm.ErrNewer) {
			t.Errorf("v4 ended with %v, want ErrNewer", err)
		}
		h.state = olderBuild
		h.start("v4")
		again := h.node("v4")
		h.eventually("v4 stops again", func() bool { return again.Status().Halted != "" })
	}
	_ = h.end("v4")

	file := filepath.Join(t.TempDir(), "ledger.db")
	h.cosigned(h.acked[12] + 1)
	for _, reader := range []struct {
		build ledger.StateFactory
		want  error
	}{{olderBuild, fsm.ErrNewer}, {olderBuild, fsm.ErrNewer}, {looseState, nil}} {
		f := h.reader(file, reader.build, "v1")
		if err := ledgertest.Follow(t, f, h.acked[12]+1); !errors.Is(err, reader.want) || (f.Size() == switched) != (reader.want != nil) {
			t.Errorf("a reader has %d leaves, %v; want %v, and %d if it is too old", f.Size(), err, reader.want, switched)
		}
		must.OK(t, f.Close())
	}

	h.state = looseState
	h.start("v4")
	h.write("v4", 11)
	h.checkAcked()
	h.noDoubleSign()
}
