// Package nodestate turns a node's health, which travels as an English sentence, into a value. No other code may search
// that sentence.
package nodestate

import (
	"strings"

	"statnet/chain"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// Kind is the meaning of a node's health.
type Kind int

// The kinds of a node's health. The constants that [Parse] matches describe them.
const (
	OtherFault Kind = iota // a sentence that selects no advice, or that this build does not know
	OK
	Unreachable
	Suspended
	Rival
	Importing
	NotCommitted
	NotAttached
	ServerAway
	Lagging
	LostImports
	NoImport
	Updating
	TooNew
	TooOld
	NoProofKeys
	DiskNearlyFull
	FullCard
	QuotaUsedUp
	Diverged
	Returning
	Restoring
	AwaitsHandover
	ClockJumped
	OldCopy
	WrongClock
	NoAdapter
	DamagedStore
	OldAssignments
	Stale
	NoLedger
)

// These are a whole health. They are in the JSON output, and must not change.
const (
	OKText           = "ok"
	UnreachableText  = "unreachable"                 // the node did not respond
	NotCommittedText = "no heartbeats committed yet" // a gateway's patients would be missing from every result

	// LostImportsText is the health of a gateway that has lost the store with which it had committed its files.
	LostImportsText = "has lost gateway.db: imported recordings are in no result"
	// NoImportText is the health of a gateway that has only files, and no recording of any.
	NoImportText = "has no recordings: none of its files could be imported"
)

// These begin a health that is worded from the reports of other nodes. They are in the JSON output, and must not change.
const (
	SuspendedPrefix   = "suspended"
	RivalPrefix       = "a second machine"          // has a gateway's identity
	ImportingPrefix   = "importing its history"     // a gateway is reading files, or generating a synthetic history
	NotAttachedPrefix = "not attached to "          // a gateway's server answers, and has no connection from it
	LaggingPrefix     = "lags behind the verifiers" // a server lacks cosigned records

	serverAwayPrefix = "unknown: "
	serverAwaySuffix = " is unreachable"
)

// ServerAwayText returns the health of a gateway that is attached nowhere while its home server is stopped.
func ServerAwayText(server string) string { return serverAwayPrefix + server + serverAwaySuffix }

var sentences = map[string]Kind{
	OKText:           OK,
	UnreachableText:  Unreachable,
	NotCommittedText: NotCommitted,
	LostImportsText:  LostImports,
	NoImportText:     NoImport,
}

// prefixes has no key that begins another.
var prefixes = map[string]Kind{
	SuspendedPrefix:           Suspended,
	RivalPrefix:               Rival,
	ImportingPrefix:           Importing,
	NotAttachedPrefix:         NotAttached,
	LaggingPrefix:             Lagging,
	serverAwayPrefix:          ServerAway,
	chain.Updating:            Updating,
	chain.DiskNearlyFull:      DiskNearlyFull,
	chain.QuotaUsedUp:         QuotaUsedUp,
	chain.Diverged:            Diverged,
	chain.Returning:           Returning,
	chain.Restoring:           Restoring,
	chain.AwaitsHandover:      AwaitsHandover,
	clock.HealthWrong:         WrongClock,
	clock.HealthStale:         Stale,
	wire.HealthTooNew:         TooNew,
	wire.HealthTooOld:         TooOld,
	wire.HealthNoProofKeys:    NoProofKeys,
	wire.HealthFullCard:       FullCard,
	wire.HealthClockJumped:    ClockJumped,
	wire.HealthOldCopy:        OldCopy,
	wire.HealthNoAdapter:      NoAdapter,
	wire.HealthDamagedStore:   DamagedStore,
	wire.HealthOldAssignments: OldAssignments,
	wire.HealthNoLedger:       NoLedger,
}

// State is a node's health: its kind, and the facts that the sentence gives for that kind.
type State struct {
	Kind Kind

	Server          string         // ServerAway: the gateway's home server
	IsSecondReturn  bool           // Returning: another verifier has lost its disk too
	LacksBluetoothd bool           // NoAdapter: the daemon is not running
	HasConflict     bool           // WrongClock: a gateway records nothing, because its server has another time
	Conflict        clock.Conflict // the two times
}

// Parse returns the meaning of a health.
func Parse(health string) State {
	s := State{Kind: kindOf(health)}
	switch s.Kind {
	case ServerAway:
		s.Server = strings.TrimSuffix(strings.TrimPrefix(health, serverAwayPrefix), serverAwaySuffix)
	case Returning:
		s.IsSecondReturn = strings.Contains(health, chain.ReturnsToo)
	case NoAdapter:
		s.LacksBluetoothd = strings.Contains(health, "bluetoothd is not running")
	case WrongClock:
		s.Conflict, s.HasConflict = clock.ParseConflict(health)
	default: // the other kinds have no facts
	}
	return s
}

func kindOf(health string) Kind {
	for prefix, kind := range prefixes {
		if strings.HasPrefix(health, prefix) {
			return kind
		}
	}
	return sentences[health]
}

// StopsLedger reports whether a verifier holds or waits for a handover, and so takes no part in advancing the ledger.
func (k Kind) StopsLedger() bool { return k == ClockJumped || k == OldCopy || k == AwaitsHandover }
