package setup

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"statnet/chain"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// foundedMachine makes study/ in a new working directory, and returns the backups of the nodes that it has lost.
func foundedMachine(t *testing.T, lost ...string) map[string]backupFile {
	t.Helper()
	testkit.NeedLinux(t, "symbolic links")
	nodes, study := write(t), testkit.Read(t, "..", "..", "deploy", "study.yaml")
	t.Chdir(t.TempDir())
	must.OK(t, os.MkdirAll("study/cluster", 0o700))
	plan := strings.NewReplacer("op-a", "op-1", "gw-a", "gw-1").Replace(string(study))
	testkit.Write(t, "study/cluster/ward.yaml", plan)
	testkit.Write(t, filepath.Join("study", nodeconfig.OriginalFile), plan)
	testkit.Write(t, "study/cluster/genesis.cbor", string(testkit.Read(t, nodes, "s1", "genesis.cbor")))
	must.OK(t, os.Symlink("cluster/op-1", "study/operator"))
	files := map[string]backupFile{}
	for _, id := range lost {
		path, passphrase := backedUp(t, filepath.Join(nodes, id))
		files[id] = backupFile{path: path, passphrase: passphrase}
	}
	return files
}

// restoreWith restores a file with --config, and returns the advice.
func restoreWith(t *testing.T, f backupFile, named string) (string, error) {
	t.Helper()
	cmd, to := &cobra.Command{}, newDisk(t)
	cmd.Flags().String(cli.FlagConfig, named, "")
	cmd.SetIn(strings.NewReader(f.passphrase))
	cmd.SetErr(new(bytes.Buffer))
	n, err := restore(cmd, f.path, &to)
	if err != nil {
		return "", err
	}
	return adviseAfterInstall(n, to), nil
}

func TestTheNodesOfAFoundedMachineReturnToItsFolder(t *testing.T) {
	level.SkipIfQuick(t)
	files := foundedMachine(t, "s1", "gw-1", "op-1")
	for id, named := range map[string]string{"s1": "", "gw-1": "study/cluster/gw-1/node.yaml", "op-1": ""} {
		advice, err := restoreWith(t, files[id], named)
		must.OK(t, err)
		must.Contains(t, advice, "next: statnet up --dir study;")
	}
	must.OK(t, os.Rename("study", "moved"))
	for id := range files {
		n, err := config.ReadNode(filepath.Join("moved", "cluster", id, "node.yaml"))
		must.OK(t, err)
		must.Contains(t, n.DataDir, filepath.Join("moved", "cluster", id, "data"))
		must.Equal(t, nodeconfig.WasInstalled(n), false)
	}
}

func TestAnotherMachinesNodeStaysOutOfTheFolder(t *testing.T) {
	level.SkipIfQuick(t)
	file := foundedMachine(t, "s1")["s1"]
	must.OK(t, os.Remove("study/operator"))
	must.OK(t, os.Symlink("cluster/op-b", "study/operator")) // s1 belongs to hospital a
	advice, err := restoreWith(t, file, "")
	must.OK(t, err)
	must.Lacks(t, advice, "study")
	_, err = os.Stat("study/cluster/s1")
	must.Equal(t, os.IsNotExist(err), true)
}

func TestARestoreKeepsOutOfAnotherNodesPlace(t *testing.T) {
	level.SkipIfQuick(t)
	file := foundedMachine(t, "s1")["s1"]
	_, err := restoreWith(t, file, "study/cluster/s2/node.yaml")
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Contains(t, err.Error(), "the backup holds server/s1")

	testkit.Write(t, "study/cluster/genesis.cbor", "another")
	_, err = restoreWith(t, file, "study/cluster/s1/node.yaml")
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Contains(t, err.Error(), "another cluster")
	advice, err := restoreWith(t, file, "")
	must.OK(t, err)
	must.Lacks(t, advice, "study")

	advice, err = restoreWith(t, file, "new/cluster/s1/node.yaml") // the whole folder is lost
	must.OK(t, err)
	must.Equal(t, advice, "next: statnet server --config new/cluster/s1/node.yaml\n")
}

func TestAGatewayWithOnlyFilesImportsThemAgain(t *testing.T) {
	n := &config.Node{Role: config.RoleGateway, Patches: []config.Patch{{Source: config.Source{File: "a.txt"}}}}
	must.Contains(t, describeLoss(n), "imports its files again")
	n.Patches = append(n.Patches, config.Patch{})
	must.Contains(t, describeLoss(n), "are lost")
}

func TestAVerifierReturnsAsTheManualSays(t *testing.T) {
	level.SkipIfQuick(t)
	for verifiers, want := range map[int]string{1: "it cannot return", 3: "every other verifier must be running"} {
		w, err := provision.Write(filepath.Join(t.TempDir(), "c"), provision.Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: verifiers, BasePort: 1})
		must.OK(t, err)
		file, passphrase := backedUp(t, filepath.Join(w.Dir, "v1"))
		_, to, err := restored(t, file, passphrase)
		must.OK(t, err)
		n, err := config.ReadNode(filepath.Join(to.dir, "node.yaml"))
		must.OK(t, err)
		must.Contains(t, describeLoss(n), want)
		must.Equal(t, chain.IsReturning(n.DataDir), true)
	}
}

func TestARestoreGoesToTheFolderOfConfig(t *testing.T) {
	level.SkipIfQuick(t)
	nodes := write(t)
	for _, id := range []string{"gw-1", "dr-a"} {
		path, passphrase := backedUp(t, filepath.Join(nodes, id))
		for _, dir := range []string{filepath.Join(nodes, id), filepath.Join(t.TempDir(), "absent")} {
			advice, err := restoreWith(t, backupFile{path, passphrase}, filepath.Join(dir, "node.yaml"))
			must.OK(t, err)
			must.Contains(t, advice, filepath.Join(filepath.Base(dir), "node.yaml"))
			must.Equal(t, readNode(t, dir).ID, id)
		}
		folder := filepath.Join(t.TempDir(), id)
		_, err := restoreWith(t, backupFile{path, passphrase}, folder)
		must.OK(t, err)
		must.Equal(t, readNode(t, folder).ID, id)
		study := t.TempDir()
		must.OK(t, os.Mkdir(filepath.Join(study, "cluster"), 0o700))
		testkit.Write(t, filepath.Join(study, "cluster", "ward.yaml"), "")
		for _, wrong := range []string{filepath.Join(nodes, "s1", "node.yaml"), study, filepath.Join(study, "cluster"), filepath.Join(t.TempDir(), "node.yml")} {
			_, err = restoreWith(t, backupFile{path, passphrase}, wrong)
			must.Equal(t, cli.CodeOf(err), cli.Usage)
		}
	}
}

func TestANodeWithAnExpiredCertificateIsInstalledAndToldTheRemedy(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		w, err := provision.Write(filepath.Join(t.TempDir(), "c"), provision.Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: 1, BasePort: 1, Validity: time.Hour})
		must.OK(t, err)
		for id, then := range map[string]string{"gw-1": "then the same statnet restore again", "s1": "then statnet server --config"} {
			file, passphrase := backedUp(t, filepath.Join(w.Dir, id))
			time.Sleep(2 * time.Hour)
			_, to, err := restored(t, file, passphrase)
			e, ok := errors.AsType[*cli.Error](err)
			must.Equal(t, ok, true)
			must.Contains(t, e.What, "is installed", "its certificate has expired")
			must.Contains(t, e.Next, "--again --config "+cli.QuotePath(readNode(t, to.dir).File), then)
		}
	})
}
