package fsm

import (
	"fmt"
	"slices"
	"sync"

	"statnet/chain/record"
	"statnet/config"
)

// SetLeaves gives a new state access to the stored leaves. A closed query then holds no roster and
// policy in memory, and reads them again when it is asked about them. [State.Step] never calls leaf.
func (s *State) SetLeaves(leaf func(index uint64) ([]byte, error)) {
	s.archive = &archive{cluster: s.settings.own.cluster, leaf: leaf}
}

// archiveSettings makes a closed query release its settings, if they can be read again.
func (s *State) archiveSettings(q *Query) {
	if s.archive != nil {
		s.archive.remember(q.Basis, q.logged) // the querier is about to read them
		q.logged, q.archive = nil, s.archive
	}
}

// maxRecent is the number of settings that an [archive] keeps in memory.
const maxRecent = 4

// archive derives the settings of closed queries from the ledger's leaves. It is safe for concurrent use.
type archive struct {
	cluster *config.Cluster
	leaf    func(uint64) ([]byte, error)

	mu     sync.Mutex
	recent []archived // the most recently used first; guarded by mu
}

type archived struct {
	basis    []uint64
	settings *settings
}

// settingsOf returns the settings that the leaves of a [State.Basis] determine.
func (a *archive) settingsOf(basis []uint64) (*settings, error) {
	cfg := a.findRecent(basis)
	if cfg == nil {
		s, err := a.replayBasis(basis)
		if err != nil {
			return nil, err
		}
		cfg = s.settings
	}
	a.remember(basis, cfg)
	return cfg, nil
}

func (a *archive) findRecent(basis []uint64) *settings {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, x := range a.recent {
		if slices.Equal(x.basis, basis) {
			return x.settings
		}
	}
	return nil
}

// remember makes cfg the most recently used settings.
func (a *archive) remember(basis []uint64, cfg *settings) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.recent = slices.DeleteFunc(a.recent, func(x archived) bool { return slices.Equal(x.basis, basis) })
	a.recent = slices.Insert(a.recent[:min(len(a.recent), maxRecent-1)], 0, archived{basis, cfg})
}

// replayBasis applies GENESIS and the leaves of a [State.Basis] to a new state.
func (a *archive) replayBasis(leaves []uint64) (*State, error) {
	s := NewReplay(a.cluster)
	for _, i := range append([]uint64{0}, leaves...) {
		leaf, err := a.leaf(i)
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
	return s, nil
}
