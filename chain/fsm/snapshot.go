package fsm

import (
	"fmt"
	"sync"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/record"
	"statnet/config"
)

// snapshotFormat must change whenever the meaning of data does. A snapshot in another format is not
// read, and the leaves are applied again.
const snapshotFormat = 4

// snapshot is the stored form of a [State]. It omits everything that can be derived from
// cluster.yaml and the leaves of [State.Basis].
type snapshot struct {
	_      struct{} `cbor:",toarray"`
	Format uint64
	Data   data
}

// Snapshot encodes the state for [Restore].
func (s *State) Snapshot() ([]byte, error) {
	b, err := cbor.Marshal(snapshot{Format: snapshotFormat, Data: s.d})
	if err != nil {
		return nil, fmt.Errorf("encode state: %w", err)
	}
	return b, nil
}

// snapshotMode decodes a state of any size, because the node wrote the snapshot itself.
var snapshotMode = func() cbor.DecMode {
	m, err := cbor.DecOptions{MaxMapPairs: 1<<31 - 1, MaxArrayElements: 1<<31 - 1}.DecMode()
	if err != nil {
		panic("fsm: codec options: " + err.Error()) // constants of this file
	}
	return m
}()

// Restore rebuilds a state from a snapshot. The result behaves like the state that applied every leaf.
//
// Restore reads only GENESIS and the [State.Basis] of the state and its open queries. A closed query
// calls leaf later, when it first needs its roster and policy, so the time of a restore does not grow
// with the number of policies.
func Restore(cluster *config.Cluster, snap []byte, leaf func(index uint64) ([]byte, error)) (*State, error) {
	in := snapshot{Data: newData()}
	if err := snapshotMode.Unmarshal(snap, &in); err != nil {
		return nil, fmt.Errorf("decode state: %w", err)
	}
	if in.Format != snapshotFormat {
		return nil, fmt.Errorf("state in format %d, this build reads %d", in.Format, snapshotFormat)
	}
	r := &restorer{cluster: cluster, leaf: leaf, known: map[string]*State{}}
	s, err := r.replayBasis((&State{d: in.Data}).Basis())
	if err != nil {
		return nil, err
	}
	s = &State{d: in.Data, settings: s.settings, base: s.base, doc: s.doc, pendingBase: s.pendingBase, pending: s.pending,
		open: map[record.Hash]*Query{}}
	s.indexStays()
	for _, q := range s.d.Queries {
		if len(q.Tallies) > 0 {
			q.included, _ = record.PatientsInBitmap(q.Patients, q.Tallies[0].Patients)
		}
		if q.logged = r.settingsOf(q.Basis); q.Phase == Closed {
			continue
		}
		s.open[q.ID] = q
		if _, err := q.logged(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// restorer replays the leaves that determine the settings, and caches the result for each basis.
type restorer struct {
	cluster *config.Cluster
	leaf    func(uint64) ([]byte, error)

	mu    sync.Mutex
	known map[string]*State // guarded by mu
}

// settingsOf returns a function that replays a basis when it is first called.
func (r *restorer) settingsOf(basis []uint64) func() (*settings, error) {
	return sync.OnceValues(func() (*settings, error) {
		s, err := r.replayBasis(basis)
		if err != nil {
			return nil, err
		}
		return s.settings, nil
	})
}

func (r *restorer) replayBasis(leaves []uint64) (*State, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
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
			return nil, fmt.Errorf("replay leaf %d for the roster and policy: %w", i, err)
		}
	}
	r.known[name] = s
	return s, nil
}
