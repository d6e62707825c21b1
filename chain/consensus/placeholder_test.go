package consensus

import (
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain/raftstore"
	"statnet/test/must"
)

// A leader reads the entries of a request one by one, so a compaction can come between two of them.
func TestACompactedEntryIsNotReplicatedAsAnEmptyOne(t *testing.T) {
	store, err := raftstore.Open(filepath.Join(t.TempDir(), "raft.db"))
	must.OK(t, err)
	defer store.Close()
	logs := logStore{store, new(atomic.Pointer[entryID])}
	for i := range uint64(3) {
		must.OK(t, logs.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: []byte("a record")}))
	}
	request := &raft.AppendEntriesRequest{Term: 1, Entries: []*raft.Log{{}, {}}}
	must.OK(t, logs.GetLog(1, request.Entries[0]))
	logs.newest.Store(&entryID{index: 2, term: 1})
	must.OK(t, logs.DeleteRange(1, 2))
	must.OK(t, logs.GetLog(2, request.Entries[1]))

	if checkEntries(request) == nil {
		t.Fatal("a follower accepts the placeholder")
	}
	must.Is(t, snapshotSender{}.AppendEntries("v2", "", request, nil), raft.ErrLogNotFound)
}
