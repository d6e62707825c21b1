package health

import "strings"

// Kind is the meaning of [PatchState.State], which travels as an English sentence.
type Kind int

// The kinds of a patch's state.
const (
	UnknownKind Kind = iota // a sentence that this build does not know
	Running                 // a file or a synthetic source is being read
	Ended                   // a file is completely stored; the rest of the sentence is for its hospital
	Connected               // the Bluetooth link is up
	Down                    // the link is down, and the gateway keeps trying
	Idle                    // the patch has had no heartbeat for over an hour
	Quarantined             // the patch has preceded every crash of the radio
	NoPatch                 // the patient has no entry in the gateway's node.yaml
	Waiting                 // the gateway's policy does not give it the patient
	FileFailed              // a file was not read, and is not tried again
	LinkFailed              // a Bluetooth source has failed, and is tried again
	Uncommitted             // the gateway can no longer commit the patient
	Offline                 // the gateway has left its server since the report
	Postponed               // a study's file is imported by itself once the time that it was given has passed
)

// The states that a gateway or a reader of its reports words itself. statnet 0.12 matches them, so they must not change.
const (
	OmittedPrefix = "in no answer: " // of a patient whom the gateway can no longer commit
	NoPatchState  = "no patch"
	offlinePrefix = "unknown: "
)

// kinds maps the first clause of every sentence that a gateway has ever sent to its kind.
var kinds = map[string]Kind{
	"running":                          Running,
	"ended":                            Ended,
	"connected":                        Connected,
	"down":                             Down,
	"idle":                             Idle,
	"left out":                         Quarantined,
	NoPatchState:                       NoPatch,
	"waiting":                          Waiting,
	"failed":                           FileFailed,
	"failed, tried again every minute": LinkFailed,
	"in no answer":                     Uncommitted,
	"postponed":                        Postponed,
	"unknown":                          Offline,
}

// Kind parses the state. No other code may search that sentence.
func (s PatchState) Kind() Kind {
	if strings.HasPrefix(s.State, "connected, ") { // a cause follows the comma
		return Connected
	}
	clause, _, _ := strings.Cut(s.State, ": ")
	return kinds[clause]
}

// ImportNotes returns what the gateway says of a file that has [Ended], for its hospital.
func (s PatchState) ImportNotes() []string {
	if notes, ok := strings.CutPrefix(s.State, "ended: "); ok {
		return strings.Split(notes, "; ")
	}
	return nil
}

// LosesData reports whether the patient's heartbeats no longer reach any result, however recent the last one is.
func (k Kind) LosesData() bool { return k == Uncommitted || k == FileFailed || k == LinkFailed }

// RecordsNothing reports whether the patient is not recorded in this state, even if her heartbeats still arrive.
func (k Kind) RecordsNothing() bool { return k.LosesData() || k == Waiting || k == NoPatch }

// Waits reports whether the patch records nothing because the policy does not give its patient to the gateway.
func (s PatchState) Waits() bool { return s.Kind() == Waiting }
