//go:build linux

package up

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/backup"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// releasedEnd is the ledger time at which the backup of d9791532 ends.
var releasedEnd = time.Date(2026, 12, 30, 18, 8, 10, 0, time.UTC)

// drill is a rehearsal of the backup of d9791532, a minute after its end.
type drill struct {
	*testing.T
	nas, scratch, passphrase string
}

func withDrill(t *testing.T, test func(*drill)) {
	nas := filepath.Join(released.Unpack(t, "../../testdata/released-d9791532-no-proofs.tar.gz"), "backup")
	testkit.At(t, releasedEnd.Add(time.Minute), func(t *testing.T) {
		d := &drill{T: t, nas: nas, scratch: t.TempDir(), passphrase: string(testkit.Read(t, nas, "backup.passphrase"))}
		d.dateDeposits(releasedEnd.Add(-time.Minute))
		test(d)
	})
}

// find returns the files of the backup that match a pattern, ascending.
func (d *drill) find(pattern string) []string {
	files, err := filepath.Glob(filepath.Join(backup.FolderIn(d.nas), pattern))
	must.OK(d, err)
	return files
}

func (d *drill) deposits() []string { return d.find("deposits/*/*.age") }

func (d *drill) dateDeposits(at time.Time) {
	for _, file := range d.deposits() {
		must.OK(d, os.Chtimes(file, at, at))
	}
}

// folder returns the backup as the ward's issuer has it.
func (d *drill) folder() (backup.Folder, *config.Cluster) {
	computer := filepath.Join(d.nas, "computer")
	key, err := backup.ReadKey(filepath.Join(computer, "op-1", backup.KeyFile))
	must.OK(d, err)
	cluster, err := config.ReadCluster(filepath.Join(computer, "cluster.yaml"))
	must.OK(d, err)
	return backup.Folder{Dir: backup.FolderIn(d.nas), Origin: record.Origin(cluster.Name, testkit.Read(d, computer, "genesis.cbor")), Key: key}, cluster
}

// editKeys changes the nodes' folders in the archive of keys.
func (d *drill) editKeys(edit func(cluster string)) {
	unpacked, passphrase := d.TempDir(), backup.ParsePassphrase(d.passphrase)
	must.OK(d, backup.ReadKeys(backup.FolderIn(d.nas), passphrase, unpacked))
	edit(filepath.Join(unpacked, "cluster"))
	var files []backup.File
	must.OK(d, fs.WalkDir(os.DirFS(unpacked), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files = append(files, backup.File{Name: name, Path: filepath.Join(unpacked, name)})
		}
		return err
	}))
	folder, _ := d.folder()
	must.OK(d, folder.WriteKeys(passphrase, files))
}

// rehearse requires that the rehearsal changes neither the backup nor the folder in which it works.
func (d *drill) rehearse(ctx context.Context, progress io.Writer) (said string, err error) {
	d.Helper()
	nas, scratch := describeTree(d.T, d.nas), describeTree(d.T, d.scratch)
	var out strings.Builder
	o := options{dir: d.scratch, restore: d.nas, answers: strings.NewReader(d.passphrase)}
	err = rehearse(ctx, o, &console{out: &out, err: io.MultiWriter(&out, progress)})
	must.Equal(d, describeTree(d.T, d.nas), nas)
	must.Equal(d, describeTree(d.T, d.scratch), scratch)
	return out.String(), err
}

// describeTree returns the name, time and digest of everything below a folder.
func describeTree(t *testing.T, dir string) (entries []string) {
	must.OK(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && path != dir {
			content, _ := os.ReadFile(path) // a folder has none
			entries = append(entries, fmt.Sprintf("%s %v %x", path, info.ModTime(), sha256.Sum256(content)))
		}
		return err
	}))
	return entries
}

func TestReleasedBackupPassesARehearsal(t *testing.T) {
	level.SkipIfQuick(t)
	withDrill(t, func(d *drill) {
		testkit.Write(d, filepath.Join(d.scratch, originalFile), "the folder of a running ward")
		unlock, err := lock(d.scratch)
		must.OK(d, err)
		defer unlock()
		said, err := d.rehearse(d.Context(), io.Discard)
		must.OK(d, err)
		must.Contains(d.T, said, "The computer would return until 2026-12-30T18:08:10Z, with its keys and 38 records")
		must.Contains(d.T, said, "gateway/gw-1 would return until 2026-12-30T18:07:10Z, from 4 deposits. An older statnet has stored 4 of them without a digest")
		must.Contains(d.T, said, "does not find one that is truncated or altered")
		must.Contains(d.T, said, "This backup has nothing of querier/dr-a.")
		must.Contains(d.T, said, "only by sequence and digest")
		must.Lacks(d, said, "warning")
		must.HasSuffix(d, said, "The rehearsal has passed. It has changed nothing.\n")

		time.Sleep(backup.MaxAge)
		said, err = d.rehearse(d.Context(), io.Discard)
		must.Equal(d, cli.CodeOf(err), cli.Unavailable)
		must.Contains(d.T, said, "warning: the backup ends at 2026-12-30T18:08:10Z")
		must.Contains(d.T, err.Error(), "would restore the ward ONLY until 2026-12-30T18:08:10Z")
		must.Lacks(d, said, "has passed")
	})
}

func TestARehearsalSuspectsTheClockOfTheNAS(t *testing.T) {
	level.SkipIfQuick(t)
	withDrill(t, func(d *drill) {
		d.dateDeposits(releasedEnd.Add(-time.Hour))
		_, err := d.rehearse(d.Context(), io.Discard)
		known, isKnown := errors.AsType[*cli.Error](err)
		must.Equal(d, isKnown, true)
		must.Contains(d.T, known.Next, "the clock of the NAS")
	})
}

func TestARehearsalPassesOnlyOnEvidence(t *testing.T) {
	shorten := func(b []byte) []byte { return b[:len(b)-1] }
	cases := map[string]struct {
		spoil func(*drill)
		code  cli.Code
		want  string
	}{
		"a wrong passphrase":    {func(d *drill) { d.passphrase = "wrong\n" }, cli.Usage, "the passphrase is wrong"},
		"empty keys":            {func(d *drill) { testkit.Write(d, d.find("keys.age")[0], "") }, cli.VerificationFailed, "keys.age: it is truncated"},
		"no mark":               {func(d *drill) { must.OK(d, os.Remove(d.find("ward.age")[0])) }, cli.VerificationFailed, "holds no backup"},
		"a truncated ledger":    {func(d *drill) { testkit.Edit(d, d.find("ledger/*")[0], shorten) }, cli.VerificationFailed, "000000000000.age: it is truncated"},
		"no ledger":             {func(d *drill) { must.OK(d, os.RemoveAll(d.find("ledger")[0])) }, cli.VerificationFailed, errNoLedger.Error()},
		"no deposits":           {func(d *drill) { must.OK(d, os.RemoveAll(d.find("deposits")[0])) }, cli.Unavailable, "gw-1 would NOT return"},
		"no whole dump":         {func(d *drill) { must.OK(d, os.Remove(d.deposits()[0])) }, cli.VerificationFailed, "gw-1 would NOT return"},
		"a missing deposit":     {func(d *drill) { must.OK(d, os.Remove(d.deposits()[2])) }, cli.VerificationFailed, "ONLY until 2026-12-30T18:07:10Z: the deposit 05995512-000002.age"},
		"an altered deposit":    {addAlteredDeposit, cli.VerificationFailed, "05995512-000004.age is missing or damaged"},
		"stopped deposits":      {func(d *drill) { d.dateDeposits(releasedEnd.Add(-time.Hour)) }, cli.Unavailable, "when its deposits stopped"},
		"a copy without times":  {func(d *drill) { d.dateDeposits(releasedEnd.Add(time.Hour)) }, cli.Unavailable, "UNKNOWN time"},
		"a server without keys": {withoutInKeys("s2"), cli.VerificationFailed, "restore server/s2"},
		"no cosigning key":      {withoutInKeys("v4/cosign.key"), cli.VerificationFailed, "restore verifier/v4"},
		"data outside a folder": {moveDataOutside, cli.Usage, "outside its folder"},
	}
	for name, c := range level.Cases(t, cases, "an altered deposit") {
		t.Run(name, func(t *testing.T) {
			withDrill(t, func(d *drill) {
				c.spoil(d)
				said, err := d.rehearse(d.Context(), io.Discard)
				must.Equal(d, cli.CodeOf(err), c.code)
				must.Contains(d.T, said+err.Error(), c.want)
				must.Lacks(d, said, "has passed")
			})
		})
	}
}

func withoutInKeys(name string) func(*drill) {
	return func(d *drill) {
		d.editKeys(func(cluster string) { must.OK(d, os.RemoveAll(filepath.Join(cluster, name))) })
	}
}

func moveDataOutside(d *drill) {
	d.editKeys(func(cluster string) {
		must.OK(d, setKey(filepath.Join(cluster, "v1", "node.yaml"), "data_dir", filepath.Join(d.scratch, "live")))
	})
}

// addAlteredDeposit changes one bit in the middle of a deposit that has a digest.
func addAlteredDeposit(d *drill) {
	folder, cluster := d.folder()
	key, _ := cluster.RecordKey("gateway/gw-1")
	must.OK(d, folder.DepositsOf("gw-1", key).Put(5995512, 4, bytes.NewReader(testkit.Read(d, d.deposits()[3]))))
	testkit.Edit(d, d.deposits()[4], func(b []byte) []byte {
		b[len(b)/2] ^= 1
		return b
	})
}

// onLine calls a function when a text is written.
type onLine struct {
	text string
	call func()
}

func (w onLine) Write(p []byte) (int, error) {
	if strings.Contains(string(p), w.text) {
		w.call()
	}
	return len(p), nil
}

// TestARehearsalPutsNoKeyOnADisk looks at what kill -9 would leave, and then interrupts the rehearsal.
func TestARehearsalPutsNoKeyOnADisk(t *testing.T) {
	level.SkipIfQuick(t)
	withDrill(t, func(d *drill) {
		ctx, interrupt := context.WithCancel(d.Context())
		defer interrupt()
		var links, files int
		_, err := d.rehearse(ctx, onLine{"reading the backup", func() {
			must.OK(d, filepath.WalkDir(d.scratch, func(_ string, e fs.DirEntry, err error) error {
				if e.Type().IsRegular() {
					files++
				} else if strings.HasSuffix(e.Name(), ".key") {
					links++
				}
				return err
			}))
			interrupt()
		}})
		must.Equal(d, cli.CodeOf(err), cli.Interrupted)
		must.Equal(d, files, 0)
		must.Equal(d, links, 8*2+4+5+1) // two of each node, and those for cosigning, of the issuer and of the backup
	})
}

func TestARehearsalDeletesOnlyAbandonedFolders(t *testing.T) {
	parent := t.TempDir()
	running, remove, err := makeScratch(parent)
	must.OK(t, err)
	defer remove()
	killed, foreign := filepath.Join(parent, scratchPrefix+"1"), filepath.Join(parent, "cluster")
	for _, dir := range []string{running, killed, foreign} {
		must.OK(t, os.MkdirAll(filepath.Join(dir, rebuiltDir), 0o700))
	}
	_, removeNext, err := makeScratch(parent)
	must.OK(t, err)
	removeNext()
	must.Equal(t, []bool{exists(running), exists(killed), exists(foreign)}, []bool{true, false, true})
}

func TestARehearsalLeavesTheWardItsDiskSpace(t *testing.T) {
	level.SkipIfQuick(t)
	withDrill(t, func(d *drill) {
		folder, _ := d.folder()
		one, err := folder.RebuiltBytes()
		must.OK(d, err)
		must.Equal(d, one, 4*int64(len(testkit.Read(d, d.find("ledger/*")[0]))))
		must.OK(d, os.Mkdir(filepath.Join(d.scratch, "cluster"), 0o700))
		scratch, remove, err := makeScratch(d.scratch)
		must.OK(d, err)
		defer remove()
		need, err := roomFor(folder, scratch)
		must.OK(d, err)
		must.Equal(d, need, 2*one+wardReserve)

		free, err := disk.Free(scratch)
		must.OK(d, err)
		must.OK(d, checkRoom(scratch, 0))
		must.Equal(d, cli.CodeOf(checkRoom(scratch, 100*free)), cli.Usage)
	})
}

func TestARehearsalNeedsTheProofKeys(t *testing.T) {
	level.SkipIfQuick(t)
	withDrill(t, func(d *drill) {
		w, err := restoreKeys(d.Context(), options{restore: d.nas, answers: strings.NewReader(d.passphrase)}, testkit.PrivateDir(d), &console{err: io.Discard})
		must.OK(d, err)
		folder, _ := d.folder()
		r, err := w.rehearseLedger(d.Context(), folder, &console{err: io.Discard})
		must.OK(d, err)
		r.manifests = []record.Hash{{1}}
		must.Contains(d.T, w.rehearseNodes(d.Context(), r).Error(), "restore the proof key")
	})
}

func TestDepositsBeforeTheLastCommitmentDoNotPass(t *testing.T) {
	gateway := config.Member{Role: config.RoleGateway, ID: "gw-1"}
	r := &rehearsal{until: releasedEnd, committed: map[string]time.Time{gateway.Path(): releasedEnd}}
	for lag, want := range map[time.Duration]cli.Code{diskClockSlack: cli.OK, diskClockSlack + time.Second: cli.Unavailable} {
		_, err := r.judgeDeposits(gateway, backup.Held{Series: 1, Count: 2, Intact: 2, IntactUntil: releasedEnd.Add(-lag)})
		must.Equal(t, cli.CodeOf(err), want)
	}
}

func TestARehearsalNamesVerifiersOnOtherMachines(t *testing.T) {
	k := newCollector(t, fsmtest.Keyed(t, fsmtest.Options{Gateways: 1}), io.Discard)
	r := &rehearsal{elsewhere: membersElsewhere(k.rebuild, k.shared[1:])}
	var said strings.Builder
	must.Equal(t, cli.CodeOf(r.reportComputer(&console{out: &said})), cli.Refused)
	must.Contains(t, said.String(), "would NOT return, because other machines run verifier/v1, of which")
}

func TestARehearsalTakesNoFlagThatChangesTheWard(t *testing.T) {
	for _, o := range []options{{}, {restore: "nas", backupTo: "nas"}, {restore: "nas", keysTo: "usb"}, {restore: "nas", timeIsRight: true}} {
		o.rehearses = true
		must.Equal(t, cli.CodeOf(o.checkBackupFlags()), cli.Usage)
	}
	must.OK(t, (&options{rehearses: true, restore: "nas", file: "ward.yaml", without: []string{"gw-1"}}).checkBackupFlags())
}

func TestLostProofKeysFailARehearsalButNoRestore(t *testing.T) {
	level.SkipIfQuick(t)
	withDrill(t, func(d *drill) {
		w, err := restoreKeys(d.Context(), options{restore: d.nas, answers: strings.NewReader(d.passphrase)}, testkit.PrivateDir(d), &console{err: io.Discard})
		must.OK(d, err)
		folder, _ := d.folder()
		r, err := w.rehearseLedger(d.Context(), folder, &console{err: io.Discard})
		must.OK(d, err)
		r.manifests = []record.Hash{{1}}
		must.OK(d, r.findKeyLoss(folder))
		must.OK(d, w.rehearseNodes(d.Context(), r))
		known, isKnown := errors.AsType[*cli.Error](r.reportComputer(&console{out: io.Discard}))
		must.Equal(d, isKnown, true)
		must.HasSuffix(d, known.Next, "sudo statnet ceremony run keys-after-01000000")
	})
}
