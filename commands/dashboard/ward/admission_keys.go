package ward

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/singleflight"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/commands/dashboard/stick"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// keyring holds the officers' keys that are within reach at one moment. It has no private key.
type keyring struct {
	IsTrial   bool   // they lie in the folder of a trial, and not on a stick
	IsStalled bool   // a volume does not answer, so no stick is known
	HasStick  bool   // a stick with a key file is in the computer
	Problems  []need // of the files that cannot sign

	usable map[string]stick.Key // by officer's id
}

// searchTimeout limits the wait for the volumes, because Ward must also appear while a NAS or a stick hangs.
const searchTimeout = 3 * time.Second

var errStalled = errors.New("a stick or a network folder does not answer, so no key can be read: remove the stick, or ask the operator to unmount that folder")

// withinTime returns a search that waits for at most searchTimeout. While one call of search hangs, it makes no other.
func withinTime(search func() []stick.Key) func() []stick.Key {
	var searches singleflight.Group
	return func() []stick.Key {
		select {
		case found := <-searches.DoChan("", func() (any, error) { return search(), nil }):
			return found.Val.([]stick.Key)
		case <-time.After(searchTimeout):
			return []stick.Key{{File: mediaDirs[0], Err: errStalled}}
		}
	}
}

// findKeys looks for the keys of the officers in force.
func (s *Pages) findKeys() keyring {
	c := s.roster()
	files := s.trialKeys(c)
	ring := keyring{IsTrial: len(files) > 0, usable: map[string]stick.Key{}}
	if !ring.IsTrial {
		files = s.desk.findOnSticks()
		ring.HasStick = slices.ContainsFunc(files, func(k stick.Key) bool { return filepath.Ext(k.File) == ".key" }) // the others are folders
		ring.IsStalled = slices.ContainsFunc(files, func(k stick.Key) bool { return errors.Is(k.Err, errStalled) })
	}
	officers := c.OfficersInForce()
	for _, key := range files {
		i := slices.IndexFunc(officers, func(o config.Officer) bool { return bytes.Equal(o.RecordKey, key.Public) })
		if key.Err == nil && i >= 0 {
			ring.usable[officers[i].ID] = key
		} else {
			ring.Problems = append(ring.Problems, s.explainKey(key))
		}
	}
	if !ring.IsTrial && ring.hasSharedStick() {
		ring.Problems = append(ring.Problems, need{"This stick has the keys of several officers.",
			"Anybody at this screen can sign for each of them, and it may also have the root key. Ask the operator for a stick with only your own key."})
	}
	return ring
}

// hasSharedStick reports whether one stick has the keys of several officers.
func (r keyring) hasSharedStick() bool {
	sticks := map[string]bool{}
	for _, key := range r.usable {
		sticks[filepath.Dir(key.File)] = true
	}
	return len(sticks) < len(r.usable)
}

// trialKeys returns the officers' keys in the folder of a trial. The folder of a real ward may still have such keys
// too, but there they would let the staff sign without an officer.
func (s *Pages) trialKeys(c *config.Cluster) []stick.Key {
	dir := nodeconfig.WardOf(s.node.Config.Dir)
	if dir == "" || !(node.Ward{Dir: dir, Roster: c}).IsTrial() {
		return nil
	}
	return stick.FindIn(filepath.Join(dir, nodeconfig.ClusterDir, "officers"))
}

// explainKey says why a file is not the key of an officer in force.
func (s *Pages) explainKey(key stick.Key) need {
	subject := key.File
	if key.Err != nil {
		return need{subject + " cannot be used.", asSentence(key.Err.Error())}
	}
	var isRevoked bool
	s.ledger.View(func(state *fsm.State) { _, isRevoked = state.RevokedOfficerKey(record.KeyID(key.Public)) })
	if isRevoked {
		return need{subject + " is revoked.", "It can never sign again. Use the officer’s new stick, or ask another officer."}
	}
	return need{subject + " belongs to no officer of this ward.", "Check that this is the right stick."}
}
