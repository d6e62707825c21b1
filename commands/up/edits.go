package up

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/filesource"
	"statnet/roles/node/nodeconfig"
)

// A study takes late and replaced recordings from the hospital's YAML file. That file may be older than node.yaml, which an
// operator, an erasure and a restore change too. So a patch is applied only if the file has changed it and node.yaml has not.

// appliedFile is the file of [applied] in a ward's folder, or in that of a gateway that is alone on its machine.
const appliedFile = "patches.applied.json"

// applied says what the YAML file and node.yaml had when they last agreed. Its JSON keys must not change.
type applied struct {
	Edited  time.Time         `json:"edited"`  // when the newest file that has changed a patch was written
	Sources map[string]agreed `json:"sources"` // by patient
}

// agreed is a source in the form of [textOf].
type agreed struct {
	Asked   string `json:"asked"`   // in the YAML file
	Written string `json:"written"` // in node.yaml, with an absolute path and any start that up has chosen
}

func textOf(s config.Source) string {
	return config.FormatPatches([]config.Patch{{ID: "patch", Patient: "patient", Source: s}})
}

// firstSources returns the sources with which the cluster was created.
func (w *ward) firstSources() map[string]agreed {
	original, err := config.ReadWard(filepath.Join(w.dir, originalFile))
	if err != nil {
		original = &config.Ward{} // a patch without an agreed source is kept, with a warning
	}
	sources, written := map[string]agreed{}, w.Patches()
	for _, p := range original.Patches() {
		if i := indexOf(written, p.Patient); i >= 0 {
			sources[p.Patient] = agreed{textOf(p.Source), textOf(written[i].Source)}
		}
	}
	return sources
}

func indexOf(patches []config.Patch, patient string) int {
	return slices.IndexFunc(patches, func(p config.Patch) bool { return p.Patient == patient })
}

// studyGateways returns those of some gateways that date and replace their recordings under a policy.
func studyGateways(policy []config.Rule, gateways ...*config.Node) []*config.Node {
	return slices.DeleteFunc(gateways, func(n *config.Node) bool {
		return !nodeconfig.IsResearchGateway(n.Dir) || !filesource.IsStudy(policy, n.Patches)
	})
}

// applyEdits gives a study's gateways the patches of the named file, or else of the one that was named last. It only warns
// of a fault, because a hospital that does not start halts the study. Any other research cluster refuses an edit.
func (w *ward) applyEdits(named string, now *config.Cluster, c *console) error {
	gateways := studyGateways(now.Policy, nodeconfig.NodesIn(w.folder(""), config.RoleGateway)...)
	switch {
	case !w.isResearch:
		return nil
	case len(gateways) == 0 && named == "" && !w.IsFounding():
		c.progress("the cluster starts as it was created, whatever its YAML file now says")
		return nil
	case len(gateways) == 0:
		return w.compareFile(named, false, c)
	}
	file := cmp.Or(named, nodeconfig.RememberedFile(w.dir))
	if file == "" {
		c.progress("to add or replace a recording, name your YAML file: %s -f FILE", nodeconfig.UpCommand(w.dir))
		return nil
	}
	if err := w.compareFile(file, true, c); err != nil || disk.SameFile(file, filepath.Join(w.dir, originalFile)) {
		return err
	}
	err := applyFile(file, w.dir, w.firstSources(), gateways, now, c)
	warnOfUnapplied(err, file, "repeat "+nodeconfig.UpCommand(w.dir)+" -f "+cli.QuotePath(file), c)
	return nil
}

// ApplyGatewayEdits is [ward.applyEdits] for a study's gateway that is alone on its machine, where up does not run.
func ApplyGatewayEdits(n *node.Node) {
	file, c := nodeconfig.RememberedFile(n.Config.Dir), &console{out: os.Stdout, err: os.Stderr}
	if file == "" {
		return
	}
	ledger, err := n.Follower()
	if err != nil {
		return // the gateway reports that
	}
	defer ledger.Close()
	now, first := (&roster{ledger: ledger}).cluster(), map[string]agreed{}
	for _, p := range n.Config.Patches {
		first[p.Patient] = agreed{Written: textOf(p.Source)}
	}
	err = applyFile(file, n.Config.Dir, first, studyGateways(now.Policy, n.Config), now, c)
	warnOfUnapplied(err, file, "start the gateway again", c)
}

func warnOfUnapplied(err error, file, next string, c *console) {
	if err != nil {
		c.warn("the gateways keep their patches, because those of %s cannot be applied:\n  %s\n  Correct that, and %s",
			cli.QuotePath(file), strings.ReplaceAll(err.Error(), "\n", "\n  "), next)
	}
}

// applyFile applies a file to some gateways. first stands for the sources that the [appliedFile] in dir lacks.
func applyFile(file, dir string, first map[string]agreed, gateways []*config.Node, now *config.Cluster, c *console) error {
	described, err := config.ReadWard(file)
	info, errStat := os.Stat(file)
	base := applied{Sources: first}
	text, errBase := os.ReadFile(filepath.Join(dir, appliedFile))
	if errBase == nil {
		errBase = json.Unmarshal(text, &base)
	} else if errors.Is(errBase, fs.ErrNotExist) {
		errBase = nil
	}
	if err := cmp.Or(err, errStat, errBase); err != nil {
		return err
	}
	if described.Name != now.Name {
		return errors.New("it describes " + described.Name + ", and not " + now.Name)
	}
	described.Gateways = slices.DeleteFunc(described.Gateways, func(g config.WardGateway) bool {
		return !slices.ContainsFunc(gateways, func(n *config.Node) bool { return n.ID == g.ID })
	})
	files := filesource.NewCluster{Ward: described, File: file}
	if err := cmp.Or(nodeconfig.RememberFile(dir, file), files.CheckCopies()); err != nil {
		return err
	}
	for _, g := range described.Gateways {
		n := gateways[slices.IndexFunc(gateways, func(n *config.Node) bool { return n.ID == g.ID })]
		if gateway.AwaitsAssignments(n) {
			c.warn("%s takes its patches from its backup first, so it takes those of %s only at the next start", n.ID, file)
			continue
		}
		m := merge{base: &base, files: files, edited: info.ModTime(), listed: now.PatientsAt(g.ID)}
		m.stored = sync.OnceValue(func() map[string]filesource.Identity { return gateway.ImportedFiles(n) })
		if _, err := nodeconfig.EditPatches(n.File, "", func(present []config.Patch) ([]config.Patch, error) { return m.of(g.Patches, present), nil }); err != nil {
			return err
		}
		m.report(n, c)
		text, err := json.Marshal(base)
		if err := cmp.Or(err, disk.WriteFile(filepath.Join(dir, appliedFile), text)); err != nil {
			return err
		}
	}
	return nil
}

// merge applies a YAML file to one gateway.
type merge struct {
	base   *applied
	files  filesource.NewCluster
	edited time.Time // when the file was written
	listed []string  // the gateway's patients on the ledger

	stored func() map[string]filesource.Identity // see [gateway.ImportedFiles]

	changed, removed, kept, unlisted []string // patients
}

// of returns the present patches with the edits of the asked ones, and updates the base. It removes a patch only if it [merge.isMisplaced].
func (m *merge) of(asked, present []config.Patch) []config.Patch {
	present = slices.Clone(present)
	for _, p := range asked {
		was, text, i := m.base.Sources[p.Patient], textOf(p.Source), indexOf(present, p.Patient)
		p.Source.File = m.files.Locate(p.Source)
		var written string
		if i >= 0 {
			written = textOf(present[i].Source)
			if p.Source.Start.IsZero() && !strings.Contains(was.Asked, " start: ") { // a start that the file never had is not its to remove
				p.Source.Start = present[i].Source.Start
			}
		}
		isUnchanged := text == was.Asked && written == was.Written && i >= 0 && p.Source.File == present[i].Source.File
		switch {
		case isUnchanged:
			continue
		case written == textOf(p.Source): // both have the same edit
		case text == was.Asked, written != was.Written, m.edited.Before(m.base.Edited), isLive(p):
			m.kept = append(m.kept, p.Patient)
			continue
		case !slices.Contains(m.listed, p.Patient):
			m.unlisted = append(m.unlisted, p.Patient)
			continue
		case i >= 0:
			present[i].Source, m.changed, m.base.Edited = p.Source, append(m.changed, p.Patient), m.edited
		default:
			if slices.ContainsFunc(present, func(other config.Patch) bool { return other.ID == p.ID }) {
				p.ID = config.UnusedPatchID(present)
			}
			present, m.changed, m.base.Edited = append(present, p), append(m.changed, p.Patient), m.edited
		}
		m.base.Sources[p.Patient] = agreed{text, textOf(p.Source)}
	}
	for _, p := range slices.Clone(present) {
		switch i := indexOf(present, p.Patient); {
		case indexOf(asked, p.Patient) >= 0:
		case m.isMisplaced(p, slices.Delete(slices.Clone(present), i, i+1)):
			present, m.removed, m.base.Edited = slices.Delete(present, i, i+1), append(m.removed, p.Patient), m.edited
			m.base.Sources[p.Patient] = agreed{} // a missing entry would stand for the first source
		default:
			m.kept = append(m.kept, p.Patient)
		}
	}
	return present
}

// isMisplaced reports whether the YAML file has dropped a patch whose file is now that of another, as after the
// correction of a pseudonym. The gateway takes the recording from her if it imports that for another patient. A file that
// is gone may have been renamed, or lost with a disk, so her stored recording stands for it.
func (m *merge) isMisplaced(p config.Patch, others []config.Patch) bool {
	if textOf(p.Source) != m.base.Sources[p.Patient].Written || m.edited.Before(m.base.Edited) {
		return false
	}
	hers, err := filesource.Identify(p.Source)
	if err != nil {
		hers = m.stored()[p.Patient]
	}
	return slices.ContainsFunc(others, func(other config.Patch) bool {
		id, err := filesource.IdentifyAs(other.Source, p.Source.File)
		return err == nil && id.MayEqual(hers)
	})
}

func (m *merge) report(n *config.Node, c *console) {
	if len(m.changed) > 0 {
		c.print("%s: the patches of %s are taken from %s.", n.ID, strings.Join(m.changed, ", "), m.files.File)
	}
	if len(m.removed) > 0 {
		c.print("%s: the patches of %s are removed. Results leave these patients out, unless one has counted them already.", n.ID, strings.Join(m.removed, ", "))
	}
	if len(m.kept) > 0 {
		c.warn("%s: %s lacks the patches of %s, or has others than %s, which may be newer and is kept. To change one, edit it there too; to delete a recording, use statnet patient erase",
			n.ID, m.files.File, strings.Join(m.kept, ", "), n.File)
	}
	if len(m.unlisted) > 0 {
		c.warn("%s does not list %s, so their patches in %s are not applied. Correct the pseudonym, or have the officers approve statnet patient admit PATIENT --gateway %[1]s, and then start again",
			n.ID, strings.Join(m.unlisted, ", "), m.files.File)
	}
}
