package consensus

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"statnet/test/must"
)

// late answers as a verifier on a busy machine does.
type late struct {
	*raft.InmemTransport
	by time.Duration
}

// AppendEntries implements raft.Transport.
func (l late) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	time.Sleep(l.by) // a fake clock's
	return l.InmemTransport.AppendEntries(id, target, args, resp)
}

// AppendEntriesPipeline implements raft.Transport.
func (late) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// TestLateAnswers checks that a leader keeps its place if followers respond
// late but within the election timeout.
func TestLateAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const heartbeat = time.Second
		ids := []string{"v1", "v2", "v3"}
		var voters raft.Configuration
		trans := map[string]*raft.InmemTransport{}
		for _, id := range ids {
			_, tr := raft.NewInmemTransport(raft.ServerAddress(id))
			for other, o := range trans {
				o.Connect(raft.ServerAddress(id), tr)
				tr.Connect(raft.ServerAddress(other), o)
			}
			trans[id] = tr
			voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
		}
		var nodes []*raft.Raft
		for _, id := range ids {
			n := &Node{cfg: Config{ID: id, Heartbeat: heartbeat, Now: time.Now}, log: slog.New(slog.DiscardHandler)}
			store, snaps, tr := raft.NewInmemStore(), raft.NewInmemSnapshotStore(), late{trans[id], heartbeat * 7 / 10}
			must.OK(t, raft.BootstrapCluster(n.baseRaftConfig(), store, store, snaps, tr, voters))
			r, err := raft.NewRaft(n.baseRaftConfig(), &raft.MockFSM{}, store, store, snaps, tr)
			must.OK(t, err)
			defer func() {
				if err := r.Shutdown().Error(); err != nil {
					t.Error(err)
				}
			}()
			nodes = append(nodes, r)
		}
		terms := func() (out [3]uint64) {
			for i, r := range nodes {
				out[i] = r.CurrentTerm()
			}
			return out
		}
		time.Sleep(10 * heartbeat)
		before := terms()
		time.Sleep(100 * heartbeat)
		if now := terms(); now != before || before[0] == 0 {
			t.Errorf("terms %v after 10 s, %v after 110 s, want one leader all the time", before, now)
		}
	})
}
