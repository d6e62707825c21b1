package wire

// Commits is what a gateway reports about its SAMPLEs. Verifiers refuse proofs of replaced keys, and
// a signed epoch cannot be committed again, so proof keys are replaced only while none is pending.
type Commits uint32

// The values of [Commits]. They cross the wire, so they must not change.
const (
	CommitsUnknown Commits = iota // it has reported nothing
	CommitsPending                // it is starting, proving an epoch, or waiting for a BATCH
	CommitsDecided                // it has nothing to sign, and awaits no decision that it can get
)

// CommitsPrefix, followed by a gateway's id, is the key under which a server's status holds
// [Commits.String] of an attached gateway.
const CommitsPrefix = "commits "

// String returns "pending", "decided" or "unknown".
func (c Commits) String() string {
	switch c {
	case CommitsPending:
		return "pending"
	case CommitsDecided:
		return "decided"
	}
	return "unknown"
}
