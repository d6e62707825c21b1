package fsm

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/record"
	"statnet/config"
)

// ReplacementQuorums returns the quorums that must all approve the replacement of the server with
// the path old: surviving servers, officers and operators. As many servers must approve as can
// decrypt together, so a replacement gives no coalition a power that it did not have. The error is
// a [Refusal] that says why this server cannot be replaced at all.
func (s *State) ReplacementQuorums(old string) ([]Quorum, error) {
	cfg := s.settings
	survivors := Quorum{Role: config.RoleServer, Keys: map[string][32]byte{}, Need: cfg.threshold}
	for _, path := range cfg.servers {
		if path != old {
			survivors.Keys[path] = cfg.keys[path]
		}
	}
	officers, operators := s.officerQuorum(), s.operatorQuorum()
	switch {
	case !s.Has(ServerReplacement):
		return nil, refuse(Unsupported, "ROSTER: replacing a server needs protocol version %d, the ledger has %d; update every node first", ServerReplacement.Since(), s.d.Protocol)
	case !slices.Contains(cfg.servers, old):
		return nil, refuse(Stale, "ROSTER: %s is not a server of the roster, which has %s", old, strings.Join(cfg.servers, ", "))
	case len(survivors.Keys) < survivors.Need:
		return nil, refuse(WrongRole, "ROSTER: %s cannot be replaced: the threshold is %d of %d servers, so the other %d are too few to approve it",
			old, cfg.threshold, len(cfg.servers), len(survivors.Keys))
	case len(officers.Keys) == 0:
		return nil, refuse(WrongRole, "ROSTER: %s cannot be replaced: officers must approve it, and cluster.yaml names none", old)
	}
	if err := s.CheckOfficerQuorum(); err != nil {
		return nil, err
	}
	return []Quorum{survivors, officers, operators}, nil
}

// validateReplacement validates a ROSTER that gives a server's position and gateways to a new
// server. The predecessor's disk may be compromised, so nothing more is encrypted or decrypted
// under a key of which it has a share.
func (s *State) validateReplacement(index uint64, b *record.RosterBody) (effect, error) {
	r := b.Replace
	if r == nil || changesMembers(b) {
		return nil, refuse(Malformed, "ROSTER: kind 4 replaces one server, and nothing else")
	}
	if _, err := s.ReplacementQuorums(r.Old); err != nil {
		return nil, err
	}
	if s.keyWasUsed(r.Key) {
		return nil, refuse(Malformed, "ROSTER: %s has a record key that was in use before", r.New)
	}
	const prefix = record.RoleServer + "/"
	base, err := s.base.WithServerReplaced(strings.TrimPrefix(r.Old, prefix),
		config.Server{ID: strings.TrimPrefix(r.New, prefix), Address: r.Address, RecordKey: slices.Clone(r.Key[:])})
	if err != nil {
		return nil, refuse(Malformed, "ROSTER: %v", oneLine(err))
	}
	next, err := s.deriveSettings(base, s.doc, s.d.Policy.Leaf, s.d.Suspended)
	if err != nil {
		return nil, err
	}
	return func() bool {
		s.abortOpenQueries(index)
		s.retireKeys(fmt.Sprintf("%s replaced %s (leaf %d)", r.New, r.Old, index))
		s.d.RosterSeq = b.Seq
		s.d.MemberLeaves = append(s.d.MemberLeaves, index)
		s.installSettings(base, next)
		return true
	}, nil
}

// keyWasUsed reports whether any node or officer has ever had the key, for records or for checkpoints.
func (s *State) keyWasUsed(key [32]byte) bool {
	for _, keys := range s.d.Keys {
		if slices.Contains(keys, key) {
			return true
		}
	}
	return slices.ContainsFunc(allVerifiers(s.d.Rosters), func(v record.GenesisVerifier) bool { return v.CosignKey == key })
}

// retireKeys retires every active key and aborts a running key generation. The settings in force must
// still be those from before the replacement.
func (s *State) retireKeys(reason string) {
	for _, k := range s.d.Keygens {
		if k.Servers == nil {
			k.Servers = s.settings.serverMembers()
		}
		switch k.Status {
		case KeyActive:
			k.Status, k.Reason = KeyRetired, reason
		case KeyRunning:
			k.Status, k.Reason = KeyAborted, reason
		case KeyAborted, KeyRetired:
		}
	}
}

// serverMembers returns the servers with their record keys, in roster order.
func (cfg *settings) serverMembers() []record.Member {
	var members []record.Member
	for _, path := range cfg.servers {
		members = append(members, record.Member{Path: path, Key: cfg.keys[path]})
	}
	return members
}

// RetiredThrough returns the newest key generation that began before a server was replaced, or zero.
// Nothing is decrypted under it or under an older one.
func (s *State) RetiredThrough() (generation uint64) {
	current := s.settings.serverMembers()
	for _, k := range s.d.Keygens {
		if k.Servers != nil && !slices.Equal(k.Servers, current) {
			generation = max(generation, k.Generation)
		}
	}
	return generation
}

// AwaitedServers returns the paths of the servers that have not yet joined the next key generation,
// in roster order. A generation that stalls in a later round begins again, so a lost server ends up
// in this list. It is empty while the newest generation is active.
func (s *State) AwaitedServers() []string {
	k := s.d.Keygens[s.d.Latest]
	if k != nil && k.Status == KeyActive {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.settings.servers), func(path string) bool {
		return k != nil && k.Status == KeyRunning && k.Commits[path] != Entry{}
	})
}
