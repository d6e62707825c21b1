package failure

import (
	"time"

	"statnet/chain/record"
)

// These kinds say that the cluster, or this computer, did not do its part.

// LedgerUnavailable is a ledger that accepts no records or cannot be read.
type LedgerUnavailable struct {
	unavailable
	Operation                    string
	Reachable, Verifiers, Quorum int
	Unhealthy                    []string // what the unhealthy verifiers say about themselves
	Hold                         string   // the one of these that explains a hold; "" if no verifier holds
}

// Updating is a ledger that waits for an update of its verifiers.
type Updating struct {
	unavailable
	Operation string
	Notice    string // a verifier's text, which names the verifiers to update; empty if none has given one
}

// LedgerRefusal is a query that the ledger refuses for a reason that will pass.
type LedgerRefusal struct {
	unavailable
	Refusal
}

// WrongClock is a query that the ledger has refused while this computer's clock is wrong.
type WrongClock struct {
	unavailable
	Lead time.Duration // over the verifiers' clocks; negative if it is behind
}

// NoKey is a cluster without an active collective key.
type NoKey struct {
	unavailable
	Retired bool     // a server was replaced; otherwise the cluster has not had a key yet
	Awaited []string // paths of the servers that have not contributed to the next key
}

// TooFewServers is a query for which too few servers are reachable.
type TooFewServers struct {
	unavailable
	Trend           bool // servers only relay a trend
	Servers, Needed int
	Offline         []string
}

// NoValidPlan is a query for which every verifier returned an invalid plan. The underlying error is the last one's.
type NoValidPlan struct{ unavailable }

// NotCosigned is a query that is on the ledger, but in no co-signed checkpoint.
type NotCosigned struct {
	unavailable
	Query             record.Hash
	Verifiers, Quorum int
}

// NotClosed is a query that was still open after Waited.
type NotClosed struct {
	unavailable
	Query  record.Hash
	Waited time.Duration
}

// NeverRegistered is a stored query that did not reach the ledger in time.
type NeverRegistered struct {
	unavailable
	Query record.Hash
}

// Pruned is a stored query so old that the ledger's state no longer shows whether it was registered.
type Pruned struct {
	unavailable
	Query   record.Hash
	Asked   time.Time
	Receipt string // its path, if the result was read
}

// NotYetRegistered is a stored query that the ledger lacks, and may accept until Deadline.
type NotYetRegistered struct {
	unavailable
	Query    record.Hash
	Deadline time.Time
}

// NotFetched is data of a closed query that no verifier has delivered.
type NotFetched struct {
	unavailable
	Data    string // "the list of answers"
	Query   record.Hash
	Asked   time.Time
	Expired bool   // the query is so old that verifiers may have deleted the data
	Receipt string // path of the stored receipt, if the data has expired and there is one
}

// NoProofKeys is a result that cannot be reverified, because the verifying keys of a manifest are unavailable.
type NoProofKeys struct {
	invalid
	Query, Manifest record.Hash
}

// NotStored is a receipt that cannot be written to Dir. The verifiers still have the answers.
type NotStored struct {
	local
	Query record.Hash
	Dir   string
}

// Interrupted is a query that the user has stopped waiting for. Query is zero if it was not sent.
type Interrupted struct {
	interruption
	Query record.Hash
}
