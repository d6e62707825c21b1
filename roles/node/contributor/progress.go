package contributor

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"statnet/crypto/zk/ceremony"
	"statnet/wire"
)

// The states of an automatic ceremony.
const (
	Running = "running" // it ends by itself once the node that it waits for has done its part
	Blocked = "blocked" // proofs may not begin without an operator
	Stopped = "stopped" // a check has failed
)

// StatusKey is the key under which the coordinating verifier's status holds [Progress] as JSON.
const StatusKey = "ceremony"

// Progress is how far an automatic ceremony is. Its steps are the turns, each node's computation of the
// keys, and their activation.
type Progress struct {
	State      string `json:"state"`
	Step       int    `json:"step,omitempty"` // from 1
	Steps      int    `json:"steps,omitempty"`
	WaitingFor string `json:"waiting_for,omitempty"`          // path of a node
	Invalid    string `json:"invalid_contribution,omitempty"` // path of its author
	Reason     string `json:"reason,omitempty"`               // why the ceremony does not advance
}

// String returns a text such as "setting up, step 9 of 43, waiting for server/s2".
func (p Progress) String() string {
	switch {
	case p.Invalid != "":
		return "stopped: the contribution of " + p.Invalid + " is invalid"
	case p.State != Running:
		return p.State + ": " + p.Reason
	}
	text := "setting up"
	if p.Step > 0 {
		text += fmt.Sprintf(", step %d of %d", p.Step, p.Steps)
	}
	if p.WaitingFor != "" {
		text += ", waiting for " + p.WaitingFor
	}
	if p.Reason != "" {
		text += ": " + p.Reason
	}
	return text
}

// Progress returns the current step, and the failure that holds it up.
func (c *Coordinator) Progress() Progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.step
	p.State = Running
	for _, path := range slices.Sorted(maps.Keys(c.failures)) {
		reason := c.failures[path].Error()
		if e, ok := errors.AsType[*wire.Error](c.failures[path]); ok {
			reason = e.Text
		}
		switch code := wire.Code(c.failures[path]); {
		case code == codeBlocked:
			return Progress{State: Blocked, Reason: reason}
		case p.Reason != "":
		case code == wire.CodeUnavailable:
			p.WaitingFor, p.Reason = path, "it is unreachable"
		default:
			p.WaitingFor, p.Reason = path, reason
		}
	}
	return p
}

// beginStep records and prints that the next step of a ceremony is up to the node at path, or to all
// nodes if path is empty.
func (c *Coordinator) beginStep(cer *ceremony.Ceremony, path, what string) {
	n := len(cer.Head().Contributors)
	done := len(rounds) * n
	if round, by, more := cer.Due(); more {
		done = slices.Index(rounds, round)*n + slices.Index(cer.Head().Contributors, by)
	}
	c.mu.Lock()
	c.step = Progress{Step: done + 1, Steps: (len(rounds)+1)*n + 1, WaitingFor: path}
	c.mu.Unlock()
	if path != "" {
		what = path + ": " + what
	}
	c.Print(what)
}

var rounds = []ceremony.Round{ceremony.RoundCommit, ceremony.RoundPhase1, ceremony.RoundReveal, ceremony.RoundPhase2, ceremony.RoundFinish}

// advance records and prints that a step is done.
func (c *Coordinator) advance(line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.step.Step++
	c.Print(line)
}

// noteResult records how the newest call to a node has ended, and reports whether it failed otherwise
// than the one before.
func (c *Coordinator) noteResult(path string, err error) (isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.failures[path]
	if err == nil {
		delete(c.failures, path)
		return false
	}
	if c.failures == nil {
		c.failures = map[string]error{}
	}
	c.failures[path] = err
	return before == nil || before.Error() != err.Error()
}
