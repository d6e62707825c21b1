package consensus

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Metrics is a snapshot of the values that an operator monitors. The exporter
// chooses their names and labels.
type Metrics struct {
	Status
	CosignedAge time.Duration            // age of the newest quorum-cosigned checkpoint's median time; -1 if there is none
	Voters      int                      // servers in the newest Raft configuration
	DiskFree    int64                    // free bytes on the data directory's disk; -1 if unknown
	BlobBytes   int64                    // total size of the stored blobs
	Conflicts   uint64                   // items with both valid and invalid verdicts, since the start
	Missing     []string                 // active verifiers that have not cosigned the newest checkpoint
	Clocks      map[string]time.Duration // by verifier: its last clock reading minus local time when the CUT was applied
}

// Metrics returns the node's current metrics.
func (n *Node) Metrics() Metrics {
	m := Metrics{Status: n.Status(), CosignedAge: -1, DiskFree: -1, BlobBytes: n.blobs.Used(), Clocks: map[string]time.Duration{}}
	if free, err := n.cfg.Limits.Free(); err == nil {
		m.DiskFree = free
	}
	if r := n.raftIfRunning(); r != nil {
		if f := r.GetConfiguration(); f.Error() == nil {
			m.Voters = len(f.Configuration().Servers)
		}
	}
	list := n.replica.ActiveRoster()
	n.replica.RLock()
	defer n.replica.RUnlock()
	m.Conflicts = n.leafMetrics.conflicts
	for path, d := range n.leafMetrics.clocks {
		m.Clocks[strings.TrimPrefix(path, record.RoleVerifier+"/")] = d
	}
	if n.replica.Newest.Size == 0 {
		return m
	}
	m.CosignedAge = n.cfg.Now().Sub(time.Unix(int64(n.replica.Newest.MedianTime()), 0))
	for _, v := range list.Verifiers {
		if !slices.Contains(n.replica.Newest.Signers, v.ID) {
			m.Missing = append(m.Missing, v.ID)
		}
	}
	return m
}

// leafMetrics holds the metrics that are derived from leaves as they are
// applied. It is guarded by the replica's lock.
type leafMetrics struct {
	clocks    map[string]time.Duration // by path
	conflicts uint64                   // since start
}

// observe updates the metrics for a new leaf.
func (w *leafMetrics) observe(res fsm.Result, now time.Time) {
	if res.Type != record.TypeCut && res.Type != record.TypeEvidence {
		return
	}
	e, err := record.Decode(res.Leaf)
	if err != nil {
		return
	}
	switch p := e.Payload.(type) {
	case *record.Cut:
		for _, claim := range p.Claims {
			if w.clocks == nil {
				w.clocks = map[string]time.Duration{}
			}
			w.clocks[claim.Path] = time.UnixMilli(int64(claim.UnixMS)).Sub(now)
		}
	case *record.Evidence:
		if p.Kind == record.EvidenceVerdict {
			w.conflicts++
		}
	}
}
