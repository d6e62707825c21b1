package setup

import (
	"context"
	"fmt"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
)

// snapshotMember is the stream of a backup file that has a gateway's recordings. statnet 0.11 skips it.
const snapshotMember = backup.RecordsPrefix + "gateway.snapshot"

// writeWithRecordings is [writeBackup] with the recordings of a gateway whose sources are all finished
// files. The note says whether such a gateway's file has them, and is empty for any other node.
func writeWithRecordings(ctx context.Context, s *nodeconfig.Setup, path string, files []backup.File) (passphrase backup.Secret, note string, err error) {
	if s.Node.Role != config.RoleGateway || !gateway.ReadsOnlyFiles(s.Node.Patches) {
		passphrase, err = writeBackup(path, files)
		return passphrase, "", err
	}
	const lacks = "note: the file lacks the recordings, because "
	snapshot, err := gateway.OpenSnapshot(ctx, s.Node, s.Cluster, time.Now())
	if err != nil {
		note = fmt.Sprintf(lacks+"they cannot be read (%v). Repeat this command once the gateway runs.\n", err)
		passphrase, err = writeBackup(path, files)
		return passphrase, note, err
	}
	defer snapshot.Close()
	if snapshot.Unfinished != "" {
		passphrase, err = writeBackup(path, files)
		return passphrase, lacks + snapshot.Unfinished + " yet. Repeat this command once the gateway has caught up. " +
			"If statnet status --patches shows that a file has failed, first correct or remove its entry in node.yaml.\n", err
	}
	if passphrase, err = writeBackup(path, append(files, backup.File{Name: snapshotMember, Stream: snapshot.Write})); err != nil {
		return passphrase, "", err
	}
	if err := gateway.NoteBackupFile(s.Node, path, snapshot.BackupFile); err != nil {
		note = fmt.Sprintf("note: statnet patient erase will not name this file (%v).\n", err)
	}
	return passphrase, fmt.Sprintf("It also holds the recordings of %s, so keep it like a patient record. "+
		"Repeat the backup after adding a file, after turning proofs on, and after a patient has left or is erased.\n%s", cli.Count(len(snapshot.Patients), "patient"), note), nil
}

// describeProtection joins the notes on the recordings in a file and on the deposits. A gateway of
// files needs no deposits, so their absence is not mentioned.
func describeProtection(n *config.Node, recordings, deposits string) string {
	if recordings != "" && !gateway.HasDepositKey(n) {
		return recordings
	}
	return recordings + deposits
}
