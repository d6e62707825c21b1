package gateway

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/samples"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/numbered"
)

// A restore installs the node.yaml of a backup file before it can ask for the deposits. Until it has compared the two, the
// card's AssignmentsFile says so, and the gateway does not start with a list that the deposits contradict:
//
//	BeginAssignments ─▶ node.yaml is installed ─▶ FetchAssignments ─▶ FinishAssignments

// AssignmentsInBackup returns the assignments of a backup file that is unpacked in the folder of n. It removes their file from
// there, because a card has it in the data directory.
func AssignmentsInBackup(n *config.Node) (Assignments, error) {
	stored, _ := readAssignments(n.Dir) // an unreadable one counts as that of statnet 0.6
	if err := os.RemoveAll(filepath.Join(n.Dir, AssignmentsFile)); err != nil {
		return Assignments{}, err
	}
	if stored != nil && areSamePatches(stored.Patches, portablePatches(n)) {
		return *stored, nil
	}
	return assignmentsIn(n)
}

// assignmentsIn returns the list in a node.yaml, without a revision.
func assignmentsIn(n *config.Node) (Assignments, error) {
	info, err := os.Stat(n.File)
	if err != nil {
		return Assignments{}, err
	}
	return Assignments{Patches: portablePatches(n), At: info.ModTime()}, nil
}

// BeginAssignments notes in a data directory that a restore is about to install the node.yaml of a backup file.
func BeginAssignments(dataDir string, file Assignments) error {
	file.IsUnconfirmed, file.Installed = true, file.Patches
	return file.save(dataDir)
}

// BeginAssignmentsAgain is [BeginAssignments] for a gateway that is installed already. It reports whether the card's own list
// is newer than the file's.
func BeginAssignmentsAgain(n *config.Node, file Assignments) (isCardNewer bool, err error) {
	card, _ := readAssignments(n.DataDir) // node.yaml replaces a damaged one
	if card == nil {
		own, err := assignmentsIn(n)
		if err != nil {
			return false, err
		}
		card = &own
	}
	newest := file
	if isCardNewer = card.isNewerThan(file); isCardNewer {
		newest = *card
	}
	newest.IsUnconfirmed, newest.IsOutdated, newest.Installed = true, false, card.base()
	if err := disk.MakeFolder(n.DataDir); err != nil {
		return false, err
	}
	return isCardNewer, newest.save(n.DataDir)
}

// AwaitsAssignments reports whether a restore has yet to compare a gateway's assignments with its deposits.
func AwaitsAssignments(n *config.Node) bool {
	card, _ := readAssignments(n.DataDir)
	return card != nil && card.IsUnconfirmed && HasDepositKey(n)
}

// HasOutdatedAssignments reports whether a start has found newer assignments in a gateway's deposits than in its node.yaml.
func HasOutdatedAssignments(n *config.Node) bool {
	card, _ := readAssignments(n.DataDir)
	return card != nil && card.IsOutdated
}

// Choice is the list that a restore gives a gateway.
type Choice struct {
	Assignments // the newest that it has found

	IsDeposited bool           // those are the last deposit's
	IsEdited    bool           // node.yaml has changed since, and Result has these changes too
	Result      []config.Patch // for node.yaml
	LeftOut     []string       // one sentence for each entry that would keep the gateway from starting
}

// chooseAssignments takes the newer of a card's and a deposit's list, which may be nil. present is the list in node.yaml.
func chooseAssignments(n *config.Node, card Assignments, deposited *Assignments, present []config.Patch) Choice {
	c := Choice{Assignments: card, IsEdited: !areSamePatches(card.Installed, present)}
	if c.IsDeposited = deposited != nil && !card.isNewerThan(*deposited); c.IsDeposited {
		c.Assignments = *deposited
	}
	c.IsUnconfirmed, c.IsOutdated, c.Installed = false, false, nil
	c.Patches = slices.DeleteFunc(slices.Clone(c.Patches), func(p config.Patch) bool {
		if hasPatch(present, p) {
			return false
		}
		err := checkUsable(n, p)
		if err != nil {
			c.LeftOut = append(c.LeftOut, fmt.Sprintf("%s is not recorded until you assign %s again: %v", p.Patient, describeSource(p), err))
		}
		return err != nil
	})
	c.Result = rebasePatches(card.Installed, present, c.Patches)
	return c
}

// checkUsable returns why a gateway would not start with a patch. The rest of its folder may be older than the patch.
func checkUsable(n *config.Node, p config.Patch) error {
	_, err := intake.New(intake.Config{Patches: []config.Patch{p}, Radio: n.Radio, InResearchFolder: true, Log: slog.New(slog.DiscardHandler), Assigned: func(string) bool { return false }})
	return err
}

// FinishAssignments writes the newest assignments into node.yaml. deposited is nil if no deposit has a list. Unless the ward
// has answered, a later restore can still replace the list.
func FinishAssignments(n *config.Node, deposited *Assignments, hasWardAnswered bool) (c Choice, err error) {
	card, err := readAssignments(n.DataDir)
	if err != nil {
		return c, err
	}
	if card == nil {
		return c, fmt.Errorf("finish the restore of %s: %s has disappeared", n.Path(), AssignmentsFile)
	}
	card.Installed = card.base() // the service may have confirmed the list meanwhile
	_, err = nodeconfig.EditPatches(n.File, "", func(present []config.Patch) ([]config.Patch, error) {
		c = chooseAssignments(n, *card, deposited, portablePatches(&config.Node{Dir: n.Dir, Patches: present}))
		return c.Result, nil
	})
	if err != nil {
		return c, &cli.Error{Code: cli.Usage, What: "write the newest assignments into " + n.File, Cause: err.Error(), Err: err,
			Next: "correct that file, and repeat this"}
	}
	stored := c.Assignments
	switch {
	case !hasWardAnswered:
		stored.IsUnconfirmed, stored.Installed = true, c.Patches
	case !HasDepositKey(n): // no deposit would renew the file, so it would outlast an erasure
		return c, os.Remove(filepath.Join(n.DataDir, AssignmentsFile))
	}
	return c, stored.save(n.DataDir)
}

// confirmAssignments is [FinishAssignments] for a gateway that starts, and must not change node.yaml. It fails if that needs
// a change.
func confirmAssignments(n *config.Node, deposited *Assignments) error {
	card, err := readAssignments(n.DataDir)
	if err != nil || card == nil || !card.IsUnconfirmed {
		return err
	}
	present := portablePatches(n)
	c := chooseAssignments(n, *card, deposited, present)
	if !areSamePatches(c.Result, present) {
		return &cli.Error{Code: cli.Usage, What: "start gateway " + n.ID + ": its restore is not finished",
			Cause: "the backup has newer assignments than " + n.File + ", so a patch could be recorded for its former wearer",
			Next:  "repeat sudo statnet restore FILE, which writes them"}
	}
	return c.save(n.DataDir)
}

// keepAssignments stores the list of the deposits that a gateway fetches at a start, if that is newer than the card's. It
// reports whether node.yaml is outdated by it.
func keepAssignments(n *config.Node, deposited Assignments) (isOutdated bool, err error) {
	present := portablePatches(n)
	card, _ := readAssignments(n.DataDir)
	if card == nil {
		card = &Assignments{Patches: present}
	}
	if card.IsUnconfirmed || card.compareRevision(deposited) >= 0 {
		return card.follow(present).IsOutdated, nil
	}
	deposited.IsOutdated, deposited.Installed = !areSamePatches(card.base(), deposited.Patches), card.base()
	if err := disk.MakeFolder(n.DataDir); err != nil {
		return false, err
	}
	return deposited.follow(present).IsOutdated, deposited.save(n.DataDir)
}

// Describe returns lines that list the assignments, and say where they come from and how old they are.
func (c Choice) Describe(source string, now time.Time) string {
	text := "the assignments are those of " + source + ", as of " + c.At.UTC().Format(time.RFC3339)
	if age := now.Sub(c.At); age > -time.Minute {
		text += " (" + samples.Span(age) + " ago)"
	} else {
		text += " (a clock is wrong, so their age is not known)"
	}
	if c.IsEdited {
		text += ", with the later changes on this card"
	}
	if text += ":\n"; len(c.Result) == 0 {
		text += "  no patient has a patch\n"
	}
	for _, p := range c.Result {
		text += "  " + p.Patient + "  " + describeSource(p) + "\n"
	}
	for _, note := range c.LeftOut {
		text += "note: " + note + "\n"
	}
	return text + adviseOnWearers(c.Result)
}

// adviseOnWearers says which entries of a restored list the operator must check.
func adviseOnWearers(patches []config.Patch) string {
	const correct = "has changed its wearer since, correct that before the start: sudo statnet patch assign PATIENT ADDRESS --reassign\n"
	const stock = "Numbered patches need no correction, because the policy says who wears them.\n"
	own := slices.DeleteFunc(slices.Clone(patches), func(p config.Patch) bool {
		_, isLabel := numbered.FromLabel(p.Patient)
		return isLabel
	})
	if ReadsOnlyFiles(patches) {
		return "Enter any file that was added since into node.yaml again.\n"
	}
	switch len(own) {
	case len(patches):
		return "If a patch " + correct
	case 0:
		return stock
	}
	return stock + "If a patient's own patch " + correct
}

func describeSource(p config.Patch) string {
	switch {
	case p.Radio():
		return p.Address
	case p.Source.Kind == config.SourceSynth:
		return "a synthetic source"
	}
	return p.Source.File
}
