package intake

import (
	"statnet/config"
	"statnet/ecg/ble"
)

// State is where the source of a patch stands.
type State string

// The states of a source.
const (
	Running State = "running"
	Ended   State = "ended" // a finite source, completely stored
	Failed  State = "failed"
	Waiting State = "waiting" // the policy does not give its patient to this gateway
)

// Status is how the patches are, for operators. Patches go by their ids in
// node.yaml, which name no patient.
type Status struct {
	Patches []PatchStatus
	Radio   *RadioStatus // nil without Bluetooth patches
}

// PatchStatus is how one patch is.
type PatchStatus struct {
	ID        string
	Patient   string
	State     State
	Synthetic bool
	Why       string      // it failed
	Link      *LinkStatus // nil unless it is a Bluetooth patch that does not wait
}

// Summary is whether heartbeats come from it, and why not. The status command of released builds
// recognises a failed patch by the prefix [Failed].
func (s PatchStatus) Summary() string {
	switch {
	case s.Link != nil:
		return s.Link.summary()
	case s.State == Waiting:
		return string(Waiting) + ": the policy does not give its patient to this gateway"
	case s.State == Failed:
		return string(Failed) + ": " + s.Why
	}
	return string(s.State)
}

// RadioStatus is how the process is that holds the Bluetooth adapter.
type RadioStatus struct {
	Up     bool
	State  string // "up", "starting", or "down" with the cause
	Starts int    // since the start of this process
}

// LinkStatus is how a Bluetooth patch is.
type LinkStatus struct {
	Up         bool
	Encrypted  bool   // it is up, and encrypted with the key of its bond
	Cause      string // why it is down
	Battery    int    // percent; -1 unknown
	Excluded   bool   // for a while: it comes before every crash of the radio
	Idle       bool   // no heartbeat for over an hour: it may be disconnected. Reports to other nodes must not show Up then
	Unusable   bool   // it cannot be used as its profile says
	Failed     string // why its source ended; "" while it runs
	Unreadable uint64
	Links      uint64 // times that a link came up
	Gaps       uint64 // stretches of time that are missing, lost leads included
	Counts     ble.Counts
}

// Status reads the current state.
func (c *Collector) Status() Status {
	var s Status
	if len(c.hub.sources()) > 0 {
		radio := c.hub.status()
		s.Radio = &radio
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.patches {
		st := PatchStatus{ID: p.ID, Patient: p.Patient, State: c.state[p.Patient], Why: c.why[p.Patient], Synthetic: p.Source.Kind == config.SourceSynth}
		if radio, ok := p.source.(*radioSource); ok {
			link := radio.link()
			st.Link = &link
		}
		s.Patches = append(s.Patches, st)
	}
	return s
}

// summary is whether the patch is there, and why not.
func (s LinkStatus) summary() string {
	switch {
	case s.Failed != "":
		return string(Failed) + ", tried again every minute: " + s.Failed
	case s.Excluded:
		return "left out: it comes before every crash of the radio"
	case s.Idle && !s.Unusable:
		return stateIdle
	case !s.Up:
		return "down: " + s.Cause
	case s.Cause != "":
		return "connected, " + s.Cause
	}
	return "connected"
}
