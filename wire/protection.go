package wire

import "strings"

// Protection is what a gateway reports about the copy of its recordings. Every node of the cluster
// may read it.
type Protection struct {
	State  ProtectionState
	Holder string // the path of the node that last answered it about its deposits, or ""

	// IsLocal is set if statnet up runs the gateway on the computer of the issuer and all verifiers.
	IsLocal bool
}

// ProtectionState says whether a gateway's recordings would outlast its disk, or why not.
type ProtectionState string

// The values of [ProtectionState]. They cross the wire, so they must not change.
const (
	ProtectionUnknown  ProtectionState = ""          // no server has a report of it
	ProtectionOff      ProtectionState = "off"       // its node.yaml has deposits: false
	ProtectionNeedless ProtectionState = "needless"  // it has no real recordings
	ProtectionNoIssuer ProtectionState = "no-issuer" // its node.yaml names none
	ProtectionNoKey    ProtectionState = "no-key"    // it has no deposit key
	ProtectionOwnDisk  ProtectionState = "own-disk"  // every possible holder runs on its own machine
	ProtectionFailing  ProtectionState = "failing"   // its last deposit has failed
	ProtectionPending  ProtectionState = "pending"   // the deposit that follows its start or an import is under way
	ProtectionHeld     ProtectionState = "held"      // the holder has acknowledged its last deposit
)

// ProtectionPrefix, followed by a gateway's id, is the key under which a server's status holds
// [Protection.String] of an attached gateway.
const ProtectionPrefix = "protection "

const localWord = "local"

// String returns the state, the holder and the word "local" if that applies, separated by commas.
func (p Protection) String() string {
	text := string(p.State) + "," + p.Holder
	if p.IsLocal {
		text += "," + localWord
	}
	return text
}

// ParseProtection is the inverse of [Protection.String]. It keeps a state that this build does not know.
func ParseProtection(text string) Protection {
	fields := strings.Split(text+",,", ",")
	return Protection{State: ProtectionState(fields[0]), Holder: fields[1], IsLocal: fields[2] == localWord}
}
