package up

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// openAndApply does what up does to an existing ward before it starts the nodes, and returns what it says.
func openAndApply(t *testing.T, o options) (string, error) {
	t.Helper()
	w, said, err := open(t, o)
	if err != nil {
		return said, err
	}
	r, err := openRoster(w)
	must.OK(t, err)
	defer r.close()
	var more strings.Builder
	err = w.applyEdits(o.file, r.cluster(), &console{out: &more, err: &more})
	return said + more.String(), err
}

func restart(t *testing.T, o options) string {
	t.Helper()
	said, err := openAndApply(t, o)
	must.OK(t, err)
	return said
}

// editedStudy is a study whose gateway lists the patients a, b and c, and has the files of the first two.
type editedStudy struct {
	t        *testing.T
	o        options
	settings string    // the gateway's node.yaml
	clock    time.Time // of the last edit
}

const (
	patchOfA  = "{id: f1, patient: a, source: {kind: wfdb, file: a.txt, start: 2019-03-14T09:00:00Z}}"
	patchOfB  = "{id: f2, patient: b, source: {kind: wfdb, file: b.txt}}"
	asAtFirst = "a a.txt 2019, b b.txt 0001"
)

func newEditedStudy(t *testing.T) *editedStudy {
	file := homeFile(t, "queriers: [{id: res}]\npolicy: ["+researchRule+"]\ngateways: [{id: gw-1, patients: [a, b, c], patches: ["+patchOfA+", "+patchOfB+"]}]\n")
	for i, name := range []string{"a", "b", "c", "new", "newer"} {
		testkit.Write(t, filepath.Join(filepath.Dir(file), name+".txt"), intervals(1+i))
	}
	s := &editedStudy{t: t, o: options{dir: t.TempDir(), file: file, proofs: config.CeremonyManual}, clock: pastNoon(0)}
	must.OK(t, create(s.o, quiet()))
	s.settings = filepath.Join(s.o.dir, nodeconfig.ClusterDir, "gw-1", "node.yaml")
	return s
}

func (s *editedStudy) edit(file, old, replacement string) {
	text := string(testkit.Read(s.t, file))
	must.Contains(s.t, text, old)
	testkit.Write(s.t, file, strings.Replace(text, old, replacement, 1))
	s.clock = s.clock.Add(time.Minute)
	must.OK(s.t, os.Chtimes(file, s.clock, s.clock))
}

// expect restarts the study, and checks what it says, and the patient, file and year of each patch.
func (s *editedStudy) expect(patches string, says ...string) {
	s.t.Helper()
	said := restart(s.t, s.o)
	must.Contains(s.t, said, says...)
	must.Equal(s.t, said == "", len(says) == 0)
	must.Lacks(s.t, said, "new --dir")
	n, err := config.ReadNode(s.settings)
	must.OK(s.t, err)
	var got []string
	for _, p := range n.Patches {
		must.Equal(s.t, filepath.Dir(filepath.Dir(p.Source.File)), filepath.Dir(filepath.Dir(s.o.dir+"/x")))
		got = append(got, p.Patient+" "+filepath.Base(p.Source.File)+p.Source.Start.Format(" 2006"))
	}
	must.Equal(s.t, strings.Join(got, ", "), patches)
}

func TestAStudyTakesLateAndReplacedFiles(t *testing.T) {
	level.SkipIfQuick(t)
	s := newEditedStudy(t)
	file := s.o.file
	s.expect(asAtFirst)
	s.edit(s.settings, "patches:", "# my note\npatches:")
	s.edit(file, patchOfB, patchOfB+", {id: f3, patient: c, source: {kind: rr, file: c.txt, start: 2024-01-01T00:00:00Z}}")
	s.edit(file, "a.txt", "new.txt")
	s.o.file = "" // it is remembered
	s.expect("a new.txt 2019, b b.txt 0001, c c.txt 2024", "gw-1: the patches of a, c are taken from")
	s.expect("a new.txt 2019, b b.txt 0001, c c.txt 2024")
	s.edit(file, "new.txt, start: 2019-03-14T09:00:00Z", "a.txt")
	s.edit(file, "[{id: res}]", "[{id: res}, {id: other}]")
	s.expect("a a.txt 0001, b b.txt 0001, c c.txt 2024", "the patches of a are taken", "in more than its patches")
	must.Contains(t, string(testkit.Read(t, s.settings)), "# my note")
}

func TestAStudyThatKnowsNoYAMLFileAsksForIt(t *testing.T) {
	s := newEditedStudy(t)
	must.OK(t, os.RemoveAll(filepath.Join(s.o.dir, nodeconfig.PathFile)))
	s.o.file = ""
	s.expect(asAtFirst, "to add or replace a recording", " -f FILE")
}

func TestALoneGatewayTakesTheEditsOfItsFile(t *testing.T) {
	s := newEditedStudy(t)
	dir := filepath.Dir(s.settings)
	must.OK(t, os.Remove(filepath.Join(dir, "..", nodeconfig.ResearchMark)))
	start := func() string {
		n, err := node.OpenFile(s.settings)
		must.OK(t, err)
		defer n.Close()
		ApplyGatewayEdits(n)
		return string(testkit.Read(t, s.settings))
	}
	s.edit(s.o.file, "a.txt", "new.txt")
	must.Lacks(t, start(), "new.txt")
	must.OK(t, nodeconfig.RememberFile(dir, s.o.file))
	must.Contains(t, start(), "new.txt", "2019-03-14")
	s.edit(s.o.file, patchOfB, patchOfB+", {id: f3, patient: c, source: {kind: rr, file: c.txt}}")
	must.Contains(t, start(), "new.txt", "c.txt")
}

func TestAResearchRuleThatIsGrantedLaterMakesAStudy(t *testing.T) {
	o := options{dir: t.TempDir(), file: studyFile(t, undatedList)}
	w, _, err := open(t, o)
	must.OK(t, err)
	r, err := openRoster(w)
	must.OK(t, err)
	defer r.close()
	testkit.Write(t, o.file, strings.Replace(string(testkit.Read(t, o.file)), "rr.txt", "new.txt", 1))
	now := *r.cluster()
	must.Equal(t, w.applyEdits(o.file, &now, quiet()) != nil, true)
	now.Policy = []config.Rule{{Purpose: "research"}}
	must.OK(t, w.applyEdits(o.file, &now, quiet()))
	must.Contains(t, string(testkit.Read(t, w.file("gw-1"))), "new.txt")
}

func TestAFaultyFileChangesNoPatchAndStopsNoNode(t *testing.T) {
	level.SkipIfQuick(t)
	for says, edit := range map[string][2]string{
		"queriesr":                             {"queriers", "queriesr"},
		"it describes other.example":           {"home.example", "other.example"},
		"lacks the patches of b":               {", " + patchOfB, ""},
		"patient admit PATIENT --gateway gw-1": {"c], patches: [", "c, d], patches: [{id: f4, patient: d, source: {kind: rr, file: new.txt}}, "},
	} {
		s := newEditedStudy(t)
		s.edit(s.o.file, edit[0], edit[1])
		s.expect(asAtFirst, says)
	}
	s := newEditedStudy(t)
	must.OK(t, os.Remove(s.o.file))
	s.expect(asAtFirst, "the gateways keep their patches")
}

func TestAnOutdatedFileUndoesNothing(t *testing.T) {
	level.SkipIfQuick(t)
	const isKept = "which may be newer and is kept"
	t.Run("an edit of node.yaml", func(t *testing.T) {
		s := newEditedStudy(t)
		s.edit(s.settings, "b.txt", "newer.txt")
		s.expect("a a.txt 2019, b newer.txt 0001", isKept)
		s.edit(s.o.file, "b.txt", "new.txt")
		s.expect("a a.txt 2019, b newer.txt 0001", isKept)
		s.edit(s.o.file, "new.txt", "newer.txt")
		s.expect("a a.txt 2019, b newer.txt 0001")
		s.edit(s.o.file, "newer.txt", "b.txt")
		s.expect(asAtFirst, "are taken")
	})
	t.Run("an erasure", func(t *testing.T) {
		s := newEditedStudy(t)
		_, err := nodeconfig.RemovePatches(s.settings, "b")
		must.OK(t, err)
		s.expect("a a.txt 2019", isKept)
		s.edit(s.o.file, "b.txt", "new.txt")
		s.expect("a a.txt 2019", isKept)
	})
	t.Run("an older copy", func(t *testing.T) {
		s := newEditedStudy(t)
		s.edit(s.o.file, "b.txt", "new.txt")
		s.expect("a a.txt 2019, b new.txt 0001", "are taken")
		s.clock = pastNoon(-60)
		s.edit(s.o.file, "new.txt", "b.txt")
		s.expect("a a.txt 2019, b new.txt 0001", isKept)
	})
}

func TestACorrectedPseudonymLeavesNoPatchBehind(t *testing.T) {
	level.SkipIfQuick(t)
	s := newEditedStudy(t)
	s.edit(s.o.file, "patient: b", "patient: c")
	s.expect("a a.txt 2019, c b.txt 0001", "the patches of c are taken", "the patches of b are removed")
	s.edit(s.o.file, "patient: c", "patient: b")
	s.expect(asAtFirst, "the patches of b are taken", "the patches of c are removed")
}

// imported stores the state that the gateway has after it has imported a patient's file.
func (s *editedStudy) imported(patient, file string) {
	n, err := config.ReadNode(s.settings)
	must.OK(s.t, err)
	sum := sha256.Sum256(testkit.Read(s.t, file))
	must.OK(s.t, os.MkdirAll(n.DataDir, 0o700))
	st, err := store.Open(filepath.Join(n.DataDir, gateway.StoreFile), store.Options{})
	must.OK(s.t, err)
	_, err = st.Append(store.Batch{patient: {State: fmt.Appendf(nil, `{"kind":"wfdb","done":true,"content":{"checksum":"%x"}}`, sum)}})
	must.OK(s.t, errors.Join(err, st.Close()))
}

func TestAMissingFileRemovesAPatchOnlyIfAnotherHasItsRecording(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		isImported bool
		becomes    string // the name of b's file, which the YAML file drops
		want, says string
	}{
		"it was lost with the disk":    {true, "lost.txt", asAtFirst + ", c c.txt 0001", "lacks the patches of b"},
		"it has never been imported":   {false, "lost.txt", asAtFirst + ", c c.txt 0001", "lacks the patches of b"},
		"it was renamed for its owner": {true, "c.txt", "a a.txt 2019, c c.txt 0001", "the patches of b are removed"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newEditedStudy(t)
			dir := filepath.Dir(s.o.file)
			if tt.isImported {
				s.imported("b", filepath.Join(dir, "b.txt"))
			}
			must.OK(t, os.Rename(filepath.Join(dir, "b.txt"), filepath.Join(dir, tt.becomes)))
			s.edit(s.o.file, patchOfB, "{id: f3, patient: c, source: {kind: wfdb, file: c.txt}}")
			s.expect(tt.want, tt.says)
		})
	}
}

func TestALatePatchTakesNoOtherPatientsID(t *testing.T) {
	s := newEditedStudy(t)
	s.edit(s.o.file, patchOfB, "{id: f2, patient: c, source: {kind: rr, file: c.txt}}")
	s.expect(asAtFirst+", c c.txt 0001", "the patches of c are taken")
}

func TestAFoundedStudyKeepsTrueDatesOnItsMachine(t *testing.T) {
	level.SkipIfQuick(t)
	o, recording := describeAlone(t, config.CeremonyAuto)
	testkit.Write(t, o.file, strings.Replace(string(testkit.Read(t, o.file)), "a.txt", "a.txt, start: 2019-03-14T09:00:00Z", 1)+"queriers: [{id: res, host: 127.0.0.1}]\npolicy: ["+researchRule+"]\n")
	must.OK(t, found(t.Context(), o, quiet()))
	must.Equal(t, nodeconfig.RememberedFile(o.dir), o.file)
	must.OK(t, os.Remove(recording))
	w, _, err := open(t, o) // a missing file stops no node
	must.OK(t, err)
	must.Contains(t, string(testkit.Read(t, w.file("gw-a"))), "start: 2019-03-14T09:00:00Z")
	for _, shared := range []string{"cluster.yaml", "genesis.cbor"} {
		must.Lacks(t, string(testkit.Read(t, w.folder(shared))), "2019-03")
	}
}

func TestARestoredGatewayFirstTakesThePatchesOfItsBackup(t *testing.T) {
	s := newEditedStudy(t)
	n, err := config.ReadNode(s.settings)
	must.OK(t, err)
	testkit.Write(t, filepath.Join(n.Dir, backup.DepositKeyFile), "key")
	must.OK(t, markRestoredGateways(filepath.Dir(n.Dir)))
	s.edit(s.o.file, "b.txt", "new.txt")
	s.expect(asAtFirst, "takes its patches from its backup first")
}
