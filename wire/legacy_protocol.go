package wire

import (
	"maps"
	"strconv"
)

// The status command and the operator's watch of statnet 0.5 to 0.10 take a gateway whose build is
// newer than the ledger for faulty, although it serves a ledger of their version. They must
// therefore not learn of a newer version:
//
//   - A gateway's Hello claims at most that version, because their servers pass the claim on. A
//     newer server reads the gateway's version from the call instead: see [PeerProtocol].
//   - A newer server reports at most that version to them, until the ledger is upgraded.

// lastStrictProtocol is the ledger protocol version of those releases.
const lastStrictProtocol = 7

// protocolInHello returns the version that a gateway's Hello claims.
func protocolInHello(known uint32) uint32 { return min(known, lastStrictProtocol) }

// protocolOfGateway returns the newest version that a gateway supports, from the claims of its
// Hello and of its call. The first release makes neither, and supports version 1.
func protocolOfGateway(hello uint32, call uint64) uint32 {
	return max(hello, uint32(call), 1) // PeerProtocol parses 32 bits
}

// hideNewerGateways returns a server's status as a caller of the given version may see it.
func hideNewerGateways(st NodeStatus, caller uint64) NodeStatus {
	strict := strconv.Itoa(lastStrictProtocol)
	if caller > lastStrictProtocol || st.Detail[ProtocolActive] != strict {
		return st
	}
	st.Detail = maps.Clone(st.Detail)
	for _, id := range st.Attached {
		key := ProtocolKnown + " " + id
		if known, _ := strconv.Atoi(st.Detail[key]); known > lastStrictProtocol {
			st.Detail[key] = strict
		}
	}
	return st
}
