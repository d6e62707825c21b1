package verifier

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// candidate is an authentic SAMPLE that no BATCH has decided.
type candidate struct {
	gateway string
	record  *record.Sample
	leaf    []byte      // the signed SAMPLE
	digest  record.Hash // SHA-256 of leaf
	key     [32]byte    // that signed it

	// Guarded by the pool's mu.
	parent   *candidate  // nil if it follows the gateway's last accepted SAMPLE
	fault    record.Code // why the ledger's state rules out this SAMPLE or an ancestor, or 0
	entry    *entry      // its proofs; nil if it has a fault
	code     record.Code // the verdict; 0 until it and all its ancestors have one
	judgedAt time.Time   // when code was set
}

// link sets the candidate's parent, and reports whether its predecessor is in own or is the last
// accepted SAMPLE.
func (c *candidate) link(own candidates, last uint64) bool {
	_, c.parent = own.search(c.record.Previous)
	return c.parent != nil || c.record.Previous == last
}

// branch returns the candidate's ancestors and itself, oldest first. It is empty for nil.
func (c *candidate) branch() (out candidates) {
	for ; c != nil; c = c.parent {
		out = append(out, c)
	}
	slices.Reverse(out)
	return out
}

// tips returns a function that finds the commitment of a chain which the candidate must continue:
// the newest among its ancestors, or else the newest accepted one.
func (c *candidate) tips(s *fsm.State) func(fsm.ChainID) fsm.Link {
	byPatient := func(x record.Commitment, p record.Pseudonym) int { return bytes.Compare(x.Patient[:], p[:]) }
	return func(chain fsm.ChainID) fsm.Link {
		for a := c.parent; a != nil; a = a.parent {
			i, ok := slices.BinarySearchFunc(a.record.Patients, chain.Patient, byPatient)
			if ok && s.ChainAt(chain.Patient, a.record.Epoch) == chain {
				tip := fsm.Link{Epoch: a.record.Epoch, Beatless: a.record.BeatlessAt(i)}
				copy(tip.Commitment[:], a.record.Patients[i].Commitment) // of any length if the ancestor has a fault
				return tip
			}
		}
		return s.Head(chain)
	}
}

// judge derives the candidate's verdict. The SAMPLEs that continue a rejected one are rejected with
// its code.
func (c *candidate) judge(now time.Time) {
	code := c.fault
	switch {
	case c.parent != nil && c.parent.code != record.CodeValid:
		code = c.parent.code
	case c.entry != nil:
		code = c.entry.code
	}
	if code != c.code {
		c.code, c.judgedAt = code, now
	}
}

// noteCheck records the result of checking a candidate against the ledger's state. It returns err
// unless that is a fault for a BATCH to refuse. p.mu is held.
func (p *pool) noteCheck(c *candidate, x *fsm.Sample, err error, now time.Time) error {
	fault, isFault := errors.AsType[*fsm.SampleFault](err)
	switch {
	case err != nil && !isFault:
		return err
	case c.parent != nil && c.parent.fault != 0:
		c.fault, c.entry = c.parent.fault, nil
	case isFault:
		if c.fault != fault.Code {
			p.log.Warn("SAMPLE or key share rejected", "record", describeSample(c.gateway, c.record.Epoch), "code", fault.Code.String(), "reason", fault.Error())
		}
		c.fault, c.entry = fault.Code, nil
	case c.entry == nil, c.entry.code.Rejects() && c.entry.proofs != x.Proofs: // the gateway may have had the new keys first
		c.fault, c.entry = 0, &entry{proofs: x.Proofs, sample: x}
	}
	c.judge(now)
	return nil
}

// recheckCandidate checks a candidate against a newer state and reports whether it remains one. If
// it does not and its gateway submits it again, it is treated as new. p.mu is held.
func (p *pool) recheckCandidate(s *fsm.State, c *candidate, now time.Time) bool {
	key, _ := s.RecordKey(c.gateway)
	_, suspended := s.Suspended(c.gateway)
	barred := suspended || key != c.key
	if s.Has(fsm.BatchRefusals) && barred {
		return false // no other verifier would admit it now
	}
	x, err := s.RecheckSample(c.gateway, c.record, uint64(now.UnixMilli()), c.tips(s))
	if err == nil && c.entry != nil && !slices.EqualFunc(x.Base, c.entry.sample.Base, sameCommitment) {
		return false // the index would link it to commitments from which its proofs do not start
	}
	return p.noteCheck(c, x, err, now) == nil
}

func sameCommitment(a, b fsm.Link) bool { return a.Epoch == b.Epoch && a.Commitment == b.Commitment }
