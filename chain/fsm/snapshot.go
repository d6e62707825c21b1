package fsm

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/record"
	"statnet/config"
)

// snapshotFormat changes with the meaning of what data holds: a state in another format
// is not read, and its leaves are folded again.
const snapshotFormat = 3

// snapshot is a State in bytes. What follows from cluster.yaml and the leaves of Basis is
// not in it.
type snapshot struct {
	_      struct{} `cbor:",toarray"`
	Format uint64
	Data   data
}

// Snapshot is the state in bytes, for Restore.
func (s *State) Snapshot() ([]byte, error) {
	b, err := cbor.Marshal(snapshot{Format: snapshotFormat, Data: s.d})
	if err != nil {
		return nil, fmt.Errorf("encode state: %w", err)
	}
	return b, nil
}

// snapshotMode reads a state of any size: its bytes are this machine's own.
var snapshotMode = func() cbor.DecMode {
	m, err := cbor.DecOptions{MaxMapPairs: 1<<31 - 1, MaxArrayElements: 1<<31 - 1}.DecMode()
	if err != nil {
		panic("fsm: codec options: " + err.Error()) // constants of this file
	}
	return m
}()

// Restore makes a state of its bytes, of the leaves that Basis lists, and of nothing
// else. It goes on as the state did that was folded.
func Restore(cluster *config.Cluster, snap []byte, leaf func(index uint64) ([]byte, error)) (*State, error) {
	in := snapshot{Data: newData()}
	if err := snapshotMode.Unmarshal(snap, &in); err != nil {
		return nil, fmt.Errorf("decode state: %w", err)
	}
	if in.Format != snapshotFormat {
		return nil, fmt.Errorf("state in format %d, this build reads %d", in.Format, snapshotFormat)
	}
	r := restorer{cluster: cluster, leaf: leaf, known: map[string]*State{}}
	s, err := r.basis((&State{d: in.Data}).Basis())
	if err != nil {
		return nil, err
	}
	s = &State{d: in.Data, rules: s.rules, base: s.base, doc: s.doc, waitingBase: s.waitingBase, waiting: s.waiting,
		open: map[record.Hash]*Query{}}
	for _, q := range s.d.Queries {
		if q.Phase != Closed {
			s.open[q.ID] = q
		}
		if len(q.Tallies) > 0 {
			q.in, _ = record.Choose(q.Patients, q.Tallies[0].Patients)
		}
		old, err := r.basis(q.Basis)
		if err != nil {
			return nil, err
		}
		q.rules = old.rules
	}
	return s, nil
}

// restorer folds the leaves on which rules rest, each set of them once.
type restorer struct {
	cluster *config.Cluster
	leaf    func(uint64) ([]byte, error)
	known   map[string]*State
}

func (r *restorer) basis(leaves []uint64) (*State, error) {
	name := fmt.Sprint(leaves)
	if s, ok := r.known[name]; ok {
		return s, nil
	}
	s := NewReplay(r.cluster)
	for _, i := range append([]uint64{0}, leaves...) {
		leaf, err := r.leaf(i)
		if err != nil {
			return nil, err
		}
		cmd, err := record.Command(leaf)
		if err == nil {
			_, err = s.Step(i, cmd)
		}
		if err != nil {
			return nil, fmt.Errorf("leaf %d of the rules: %w", i, err)
		}
	}
	r.known[name] = s
	return s, nil
}
