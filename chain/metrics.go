package chain

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Metrics are the values an operator watches, read at one moment. Whoever
// exports them names and labels them.
type Metrics struct {
	Status
	CosignedAge time.Duration            // since the median time of the newest q-cosigned checkpoint; -1 without one
	Voters      int                      // of raft's newest configuration here
	DiskFree    int64                    // bytes on the data directory's disk, -1 if unknown
	BlobBytes   int64                    // of stored blobs
	Conflicts   uint64                   // items that got valid and invalid verdicts, since start
	Missing     []string                 // verifiers in force without a line under the newest q-cosigned checkpoint
	Clocks      map[string]time.Duration // by verifier: its last clock reading less this machine's time when it was applied
}

// Metrics reports them. Every leaf has been hashed and folded by then: Open does
// it before it returns, so nothing is ever signed before.
func (n *Node) Metrics() Metrics {
	m := Metrics{Status: n.Status(), CosignedAge: -1, DiskFree: -1, BlobBytes: n.blobs.Used(), Clocks: map[string]time.Duration{}}
	if free, err := n.cfg.Limits.Free(); err == nil {
		m.DiskFree = free
	}
	if r := n.running(); r != nil {
		if f := r.GetConfiguration(); f.Error() == nil {
			m.Voters = len(f.Configuration().Servers)
		}
	}
	list := n.inForce()
	n.mu.RLock()
	defer n.mu.RUnlock()
	m.Conflicts = n.watch.conflicts
	for path, d := range n.watch.clocks {
		m.Clocks[strings.TrimPrefix(path, record.RoleVerifier+"/")] = d
	}
	if n.newest.Size == 0 {
		return m
	}
	m.CosignedAge = n.cfg.Now().Sub(time.Unix(int64(n.newest.MedianTime()), 0))
	for _, v := range list.Verifiers {
		if !slices.Contains(n.newest.Signers, v.ID) {
			m.Missing = append(m.Missing, v.ID)
		}
	}
	return m
}

// watched is what metrics count of the leaves as they are applied. Guarded by
// Node.mu.
type watched struct {
	clocks    map[string]time.Duration // by path
	conflicts uint64                   // since start
}

// leaf takes note of a new leaf.
func (w *watched) leaf(res fsm.Result, now time.Time) {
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
