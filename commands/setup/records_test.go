package setup

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/backup"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// doctorsRecords has the files of a data directory that a backup must bring back.
var doctorsRecords = map[string]string{
	"names.csv": "patient,name\np-0001,Erika Muster\n", "queries/read.json": `[{"patient":"p-0001","note":"called her"}]`,
	"names.json":            `{"format":"statnet-names-1","patients":{"p-0002":{"name":"Max Muster"}}}`,
	"queries/aa/query.cbor": "query", "queries/aa/answer.json": "strips", "queries/aa/receipt.tar": "receipt", "queries/aa/weekly": "",
	"queries/bb/query.cbor": "an open query", "queries/bb/querier.key": "its key",
}

// practisingDoctor returns the folder of a doctor who has records, and files that need no backup.
func practisingDoctor(t *testing.T) (folder string) {
	folder = filepath.Join(write(t), "dr-a")
	for _, files := range []map[string]string{doctorsRecords, {"dashboard.db": "ledger", "dashboard.html": "token", "queries/bb/.tmp-1": "half"}} {
		for name, text := range files {
			must.OK(t, os.MkdirAll(filepath.Dir(filepath.Join(folder, "data", name)), 0o700))
			hasRun(t, folder, name, text)
		}
	}
	return folder
}

// restoreTo restores a backup, and returns what that prints.
func restoreTo(file, passphrase string, to target) (string, error) {
	var out strings.Builder
	cmd := &cobra.Command{}
	cmd.SetContext(context.Background())
	cmd.SetIn(strings.NewReader(passphrase))
	cmd.SetOut(&out)
	cmd.SetErr(io.Discard)
	_, err := restore(cmd, file, &to)
	return out.String(), err
}

func filesIn(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	must.OK(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[name] = string(testkit.Read(t, dir, name))
		}
		return err
	}))
	return files
}

func requireSaid(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, want := range texts {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

func TestADoctorsBackupBringsBackHerRecords(t *testing.T) {
	level.SkipIfQuick(t)
	const contents = "your readings and notes, the patients' names, and 2 queries"
	folder, file := practisingDoctor(t), filepath.Join(t.TempDir(), "dr-a.age")
	out, _, err := run(t, "backup", file, "--config", filepath.Join(folder, "node.yaml"))
	must.OK(t, err)
	requireSaid(t, out, contents)
	to := newDisk(t)
	out, err = restoreTo(file, shown.FindStringSubmatch(out)[1], to)
	must.OK(t, err)
	requireSaid(t, out, contents, "not restored: every reading, note, name and result since then")
	must.Equal(t, filesIn(t, to.data), doctorsRecords)
	for name := range filesIn(t, to.dir) {
		must.Lacks(t, name, "statnet-records")
	}
}

func TestADoctorsBackupRestoresFromAPipe(t *testing.T) {
	level.SkipIfQuick(t)
	file, passphrase := backedUp(t, practisingDoctor(t))
	content, to, scratch := testkit.Read(t, file), newDisk(t), t.TempDir()
	t.Setenv("TMPDIR", scratch)
	r, w, err := os.Pipe()
	must.OK(t, err)
	defer r.Close()
	go func() {
		_, _ = w.Write(content)
		_ = w.Close()
	}()
	_, err = restoreTo(fmt.Sprint("/dev/fd/", r.Fd()), passphrase, to)
	must.OK(t, err)
	must.Equal(t, filesIn(t, to.data), doctorsRecords)
	must.Equal(t, len(filesIn(t, scratch)), 0)
}

func TestAFolderThatIsASymbolicLinkIsBackedUp(t *testing.T) {
	level.SkipIfQuick(t)
	link := filepath.Join(t.TempDir(), "link")
	must.OK(t, os.Symlink(practisingDoctor(t), link))
	file, passphrase := backedUp(t, link)
	to := newDisk(t)
	_, err := restoreTo(file, passphrase, to)
	must.OK(t, err)
	must.Equal(t, filesIn(t, to.data), doctorsRecords)
}

func TestARepeatedRestoreAddsRecordsAndOverwritesNone(t *testing.T) {
	level.SkipIfQuick(t)
	folder := practisingDoctor(t)
	file, passphrase := backedUp(t, folder)
	to := newDisk(t)
	must.OK(t, os.MkdirAll(filepath.Join(to.data, "queries"), 0o700))
	obstacle := testkit.Write(t, filepath.Join(to.data, "queries", "bb"), "")
	_, err := restoreTo(file, passphrase, to)
	requireSaid(t, err.Error(), "some of its records are not")
	must.OK(t, os.Remove(obstacle))
	testkit.Write(t, filepath.Join(to.data, "queries/read.json"), "newer")

	out, err := restoreTo(file, passphrase, to)
	must.OK(t, err)
	requireSaid(t, out, "installed already", "read.json.restored")
	got := filesIn(t, to.data)
	must.Equal(t, got["queries/read.json"], "newer")
	got["queries/read.json"] = got["queries/read.json.restored"]
	delete(got, "queries/read.json.restored")
	must.Equal(t, got, doctorsRecords)

	namesake, passphrase := backedUp(t, practisingDoctor(t)) // of another ward
	_, err = restoreTo(namesake, passphrase, to)
	must.Equal(t, cli.CodeOf(err), cli.Usage)
}

func TestARestoreKeepsNewerEnteredNamesAndSaysSo(t *testing.T) {
	level.SkipIfQuick(t)
	folder := practisingDoctor(t)
	must.OK(t, os.Remove(filepath.Join(folder, "data", "names.csv")))
	file, passphrase := backedUp(t, folder)
	to := newDisk(t)
	must.OK(t, os.MkdirAll(to.data, 0o700))
	testkit.Write(t, filepath.Join(to.data, "names.json"), "newer")
	out, err := restoreTo(file, passphrase, to)
	must.OK(t, err)
	requireSaid(t, out, "the patients' names", "names.json.restored")
	got := filesIn(t, to.data)
	must.Equal(t, got["names.json"], "newer")
	must.Equal(t, got["names.json.restored"], doctorsRecords["names.json"])
}

func TestADoctorHearsWhatHerFileLacks(t *testing.T) {
	level.SkipIfQuick(t)
	file, passphrase := backedUp(t, filepath.Join(write(t), "dr-a"))
	out, err := restoreTo(file, passphrase, newDisk(t))
	must.OK(t, err)
	requireSaid(t, out, "no readings or notes, no names, and no queries")

	n, err := config.ReadNode(filepath.Join(practisingDoctor(t), "node.yaml"))
	must.OK(t, err)
	identity, err := identityOf(n) // all that d9791532 wrote
	must.OK(t, err)
	key := backup.NewPassphrase()
	testkit.Write(t, file, testkit.Written(t, func(w io.Writer) error { return backup.WriteArchive(w, key, identity) }))
	out, err = restoreTo(file, key.Reveal(), newDisk(t))
	must.OK(t, err)
	requireSaid(t, out, "not restored: your readings, notes, results and the patients' names, because this file has only your keys")
}
