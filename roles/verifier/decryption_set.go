package verifier

import (
	"cmp"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// readyFor is how long a server counts as able to decrypt after it has requested a query's answers.
const readyFor = 5 * time.Second

// standing is how likely a server is to deliver a valid share for a query. Lower is better.
type standing int

const (
	delivered    standing = iota // it has sent a valid share for the first TALLY
	ready                        // it has announced itself lately, and no TALLY has named it
	pardoned                     // it is suspect, but time is running out
	slow                         // it is ready, and has sent no share for the first TALLY
	suspect                      // it is ready, but the ledger shows an invalid share as its last
	offline                      // it has not announced itself lately
	unresponsive                 // it is offline, and has sent no share for the first TALLY
)

// decryptor is a server that a TALLY could name for threshold decryption.
type decryptor struct {
	fsm.ShareFault
	server      byte // index from 1
	standing    standing
	coordinator int // 1 for the query's coordinator, which has other work
}

// byRejection puts servers without a rejected share first, then those whose rejection is oldest.
func byRejection(a, b decryptor) int { return cmp.Compare(a.Rejected, b.Rejected) }

// byStanding orders servers by their standing in this query, then by their faults in others.
func byStanding(a, b decryptor) int {
	order := cmp.Compare(a.standing, b.standing)
	if order != 0 || a.standing == delivered {
		return order
	}
	return cmp.Or(byRejection(a, b), cmp.Compare(a.Missed, b.Missed))
}

// requiredOrder returns the order that approvers enforce for the query's next TALLY. For the first
// one it rests on the ledger alone, because verifiers may not have heard from the servers yet. The
// second one is the last, so it must also respect which servers are there.
func requiredOrder(q *fsm.Query) func(a, b decryptor) int {
	if q.LatestTally() == nil {
		return byRejection
	}
	return byStanding
}

// candidates returns all servers in roster order, and how many of them a TALLY names.
func (b *inbox) candidates(q *fsm.Query) (all []decryptor, need int) {
	var faults map[byte]fsm.ShareFault
	b.v.Ledger.View(func(s *fsm.State) { faults, need = s.ShareFaults(), s.Cluster().Decryption.Threshold })
	for i, path := range q.Servers {
		c := decryptor{server: byte(i + 1), ShareFault: faults[byte(i+1)]}
		if c.standing = b.standingOf(q, c); path == q.Record.Coordinator {
			c.coordinator = 1
		}
		all = append(all, c)
	}
	return all, need
}

// standingOf derives a server's standing from what this verifier has received for the query.
func (b *inbox) standingOf(q *fsm.Query, c decryptor) standing {
	named := q.LatestTally() != nil && slices.Contains(q.LatestTally().Servers, c.server)
	if named {
		good, _ := b.sharesOf(q)
		if slices.ContainsFunc(good, func(s record.EndShare) bool { return s.Server == c.server }) {
			return delivered
		}
	}
	b.mu.Lock()
	absent := b.v.Now().Sub(b.ready[q.Servers[c.server-1]]) > readyFor
	b.mu.Unlock()
	switch {
	case absent && named:
		return unresponsive
	case absent:
		return offline
	case named:
		return slow
	case c.Rejected == 0:
		return ready
	case b.passed(pardonFrom):
		return pardoned
	}
	return suspect
}

// chooseDecryptionSet returns the servers that this verifier proposes for the query's next TALLY,
// in ascending order.
func (b *inbox) chooseDecryptionSet(q *fsm.Query) (servers []byte) {
	all, need := b.candidates(q)
	required := requiredOrder(q)
	slices.SortStableFunc(all, func(x, y decryptor) int {
		return cmp.Or(required(x, y), byStanding(x, y), cmp.Compare(x.coordinator, y.coordinator))
	})
	for _, c := range all[:min(need, len(all))] {
		servers = append(servers, c.server)
	}
	slices.Sort(servers)
	return servers
}

// checkDecryptionSet returns an error if a proposal for the query's next TALLY names a server and
// passes over a better one.
func (b *inbox) checkDecryptionSet(q *fsm.Query, servers []byte) error {
	all, _ := b.candidates(q)
	required := requiredOrder(q)
	for _, named := range all {
		for _, other := range all {
			if slices.Contains(servers, named.server) && !slices.Contains(servers, other.server) && required(other, named) < 0 {
				return wire.NewError(wire.CodePhase, "TALLY names %s for decryption, but %s is more likely to deliver a valid share",
					q.Servers[named.server-1], q.Servers[other.server-1])
			}
		}
	}
	return nil
}
