package gateway

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"statnet/config"
	"statnet/ecg/ble"
)

// Assignments is the list patches of a gateway's node.yaml at some time. Every deposit has one, and so has the file of
// `statnet backup`.
type Assignments struct {
	// Patches names a file below the node's folder by a relative path.
	Patches []config.Patch

	// Revision orders the lists of a gateway, whatever its clock reads. It is a hybrid logical clock (Kulkarni et al., 2014):
	// a change raises it by at least one, and to the ledger's time in Unix seconds. It is 0 for a list of statnet 0.6.
	// Only a deposit that the issuer acknowledges raises it, so an old image of a card cannot overtake the deposits.
	Revision int64
	Draft    int64 // counts the changes since that revision which have gone into backup files

	At time.Time // when the gateway was last known to have this list, by its own clock

	IsUnconfirmed bool // a restore on this card has not compared the list with the deposits yet
	IsOutdated    bool // node.yaml on this card is older than the list, which a start has fetched

	// Installed is set with either of those. It is the list in node.yaml, without the changes that have been made there since.
	Installed []config.Patch

	Copies Copies // only in a deposit
}

// base returns the list against which the changes in a card's node.yaml show.
func (a Assignments) base() []config.Patch {
	if a.IsUnconfirmed || a.IsOutdated {
		return a.Installed
	}
	return a.Patches
}

// storedAssignments is the JSON form of [Assignments].
type storedAssignments struct {
	Patches    string    `json:"patches"` // see [config.FormatPatches]
	Revision   int64     `json:"revision"`
	Draft      int64     `json:"draft,omitempty"`
	At         time.Time `json:"at"`
	Installed  string    `json:"installed,omitempty"` // like Patches; "" unless the list is unconfirmed or outdated
	IsOutdated bool      `json:"outdated,omitempty"`
	Copies     Copies    `json:"copies,omitzero"`
}

// Encode returns the content of an [AssignmentsFile].
func (a Assignments) Encode() ([]byte, error) {
	s := storedAssignments{Patches: config.FormatPatches(a.Patches), Revision: a.Revision, Draft: a.Draft, At: a.At.UTC().Truncate(time.Second), IsOutdated: a.IsOutdated, Copies: a.Copies}
	if a.IsUnconfirmed || a.IsOutdated {
		s.Installed = config.FormatPatches(a.Installed)
	}
	return json.Marshal(s)
}

func decodeAssignments(text []byte) (*Assignments, error) {
	var s storedAssignments
	err := json.Unmarshal(text, &s)
	a := &Assignments{Revision: s.Revision, Draft: s.Draft, At: s.At, IsUnconfirmed: s.Installed != "" && !s.IsOutdated, IsOutdated: s.IsOutdated, Copies: s.Copies}
	if err == nil {
		a.Patches, err = config.ParsePatches(s.Patches)
	}
	if err == nil && s.Installed != "" {
		a.Installed, err = config.ParsePatches(s.Installed)
	}
	if err != nil {
		return nil, fmt.Errorf("read the assignments: %w", err)
	}
	return a, nil
}

func (a Assignments) compareRevision(b Assignments) int {
	return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Draft, b.Draft))
}

// isNewerThan reports whether a is the later list. The clock decides only between equal revisions.
func (a Assignments) isNewerThan(b Assignments) bool {
	return cmp.Or(a.compareRevision(b), a.At.Compare(b.At)) > 0
}

// portablePatches returns the patches of a node in the form of [Assignments.Patches].
func portablePatches(n *config.Node) []config.Patch {
	patches := slices.Clone(n.Patches)
	for i, p := range patches {
		if rel, err := filepath.Rel(n.Dir, p.Source.File); err == nil && filepath.IsAbs(p.Source.File) && filepath.IsLocal(rel) {
			patches[i].Source.File = rel
		}
	}
	return patches
}

func hasPatch(patches []config.Patch, p config.Patch) bool {
	want := config.FormatPatches([]config.Patch{p})
	return slices.ContainsFunc(patches, func(q config.Patch) bool {
		return q.ID == p.ID && config.FormatPatches([]config.Patch{q}) == want
	})
}

// areSamePatches reports whether two lists differ at most in their order.
func areSamePatches(a, b []config.Patch) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(p config.Patch) bool { return !hasPatch(b, p) })
}

// areSameButForIDs reports whether two lists differ at most in their order and in the ids of their entries.
func areSameButForIDs(a, b []config.Patch) bool {
	withoutIDs := func(patches []config.Patch) []config.Patch {
		patches = slices.Clone(patches)
		for i := range patches {
			patches[i].ID = ""
		}
		return patches
	}
	return areSamePatches(withoutIDs(a), withoutIDs(b))
}

// rebasePatches applies the changes that have made edited of base to another list. An entry of that list gives way to a
// change that concerns its patient or its device.
func rebasePatches(base, edited, onto []config.Patch) []config.Patch {
	added := slices.DeleteFunc(slices.Clone(edited), func(p config.Patch) bool { return hasPatch(base, p) })
	removed := slices.DeleteFunc(slices.Clone(base), func(p config.Patch) bool { return hasPatch(edited, p) })
	out := slices.DeleteFunc(slices.Clone(onto), func(p config.Patch) bool {
		isSamePatient := func(q config.Patch) bool { return q.Patient == p.Patient }
		hasDevice := func(q config.Patch) bool { return isSameDevice(p, q) }
		return slices.ContainsFunc(slices.Concat(added, removed), isSamePatient) || slices.ContainsFunc(added, hasDevice)
	})
	for _, p := range added {
		if slices.ContainsFunc(out, func(q config.Patch) bool { return q.ID == p.ID }) {
			p.ID = config.UnusedPatchID(out)
		}
		out = append(out, p)
	}
	return out
}

func isSameDevice(p, q config.Patch) bool {
	a, errA := ble.ParseAddress(p.Address)
	b, errB := ble.ParseAddress(q.Address)
	return errA == nil && errB == nil && a == b
}
