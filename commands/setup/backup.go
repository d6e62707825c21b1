package setup

import (
	"archive/tar"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/node"
)

// A backup is a tar archive of a node's folder, encrypted in the age format
// (age-encryption.org/v1), so the age tool can open it too. The passphrase has 130 random bits and
// needs no key stretching. A higher scrypt work factor would exhaust the memory of a Raspberry Pi
// Zero.
const (
	passphraseWork = 12 // 4 MiB
	maxBackup      = 1 << 30
)

// newPassphrase returns a random passphrase. Every backup has its own, so that no passphrase
// unlocks the backups of two servers.
func newPassphrase() string {
	return formatPassphrase(rand.Text()) // 26 characters of base32
}

// formatPassphrase normalises a passphrase to lower-case groups of five characters.
func formatPassphrase(text string) string {
	var b strings.Builder
	n := 0
	for _, r := range strings.ToLower(text) {
		if (r < 'a' || r > 'z') && (r < '0' || r > '9') {
			continue
		}
		if n > 0 && n%5 == 0 {
			b.WriteByte('-')
		}
		b.WriteRune(r)
		n++
	}
	return b.String()
}

// writeBackup encrypts the folder of n, without the data directory, to w. The folder must contain
// all files of the node. The certificate is replaced by its newest renewal.
func writeBackup(w io.Writer, passphrase string, n *config.Node) error {
	to, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return err
	}
	to.SetWorkFactor(passphraseWork)
	sealed, err := age.Encrypt(w, to)
	if err != nil {
		return err
	}
	files := tar.NewWriter(sealed)
	err = filepath.WalkDir(n.Dir, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && sameFile(path, n.DataDir):
			return fs.SkipDir
		case d.IsDir():
			return nil
		}
		name, err := filepath.Rel(n.Dir, path)
		if err != nil {
			return err
		}
		from := path
		if sameFile(path, n.Keys.Certificate) {
			renewed := filepath.Join(n.DataDir, node.RenewedFile)
			if err := pki.CheckRenewedFile(renewed); err != nil {
				return err
			}
			from = pki.NewestCertificateFile(path, renewed)
		}
		return addFile(files, name, from)
	})
	return errors.Join(err, files.Close(), sealed.Close())
}

func addFile(to *tar.Writer, name, path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := to.WriteHeader(&tar.Header{Name: filepath.ToSlash(name), Mode: int64(info.Mode().Perm()), Size: int64(len(data)), ModTime: info.ModTime()}); err != nil {
		return err
	}
	_, err = to.Write(data)
	return err
}

// fileOutsideFolder returns a file of the node that is not in the node's folder, or "".
func fileOutsideFolder(n *config.Node) string {
	for _, file := range append([]string{n.Cluster, n.Genesis, n.Keys.Root, n.Keys.Certificate, n.Keys.TLSKeyFile, n.Keys.RecordKeyFile, n.Proofs.Manifest}, n.Radio.Profiles...) {
		if rel, err := filepath.Rel(n.Dir, file); file != "" && (err != nil || !filepath.IsLocal(rel)) {
			return file
		}
	}
	return ""
}

var errPassphrase = errors.New("the passphrase is wrong, or the file is damaged")

// readBackup unpacks a backup into an empty folder.
func readBackup(r io.Reader, passphrase, dir string) error {
	with, err := age.NewScryptIdentity(formatPassphrase(passphrase))
	if err != nil {
		return errPassphrase
	}
	with.SetMaxWorkFactor(passphraseWork)
	opened, err := age.Decrypt(r, with)
	if err != nil {
		return fmt.Errorf("%w: %w", errPassphrase, err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	files := tar.NewReader(io.LimitReader(opened, maxBackup))
	for {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%w: %w", errPassphrase, err)
		}
		data, err := io.ReadAll(files)
		if err != nil {
			return fmt.Errorf("%w: %w", errPassphrase, err)
		}
		name := filepath.FromSlash(h.Name)
		if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		if err := root.WriteFile(name, data, fs.FileMode(h.Mode).Perm()); err != nil {
			return err
		}
	}
}

// describeLoss says what a node of this role loses with its disk.
func describeLoss(role string) string {
	switch role {
	case config.RoleGateway:
		return "the heartbeats of this gateway are lost; results for that time will lack them. Recording resumes at once"
	case config.RoleServer:
		return "its share of the collective key is lost; the other servers decrypt results until the next key generation"
	case config.RoleQuerier:
		return "the results of open queries can no longer be decrypted, and receipts are gone; run the queries again"
	case config.RoleOperator:
		return "unused enrolment tokens are void"
	}
	return ""
}

// pairingNotes returns a note for each paired patch. Its key is in /var/lib/bluetooth, which is not
// backed up.
func pairingNotes(n *config.Node) (notes string) {
	for _, p := range n.Patches {
		if p.Paired {
			legacy := ""
			if p.LegacyPairing {
				legacy = " --legacy"
			}
			notes += fmt.Sprintf("note: the key of %s is not in the backup; on a new disk or machine, pair it again: sudo statnet patch pair %s%s\n", p.ID, p.Address, legacy)
		}
	}
	return notes
}

// refuseVerifier returns an error if n is a verifier. A backup lacks the record of what the
// verifier has signed, and without that record it could equivocate.
func refuseVerifier(n *config.Node) error {
	if n.Role != config.RoleVerifier {
		return nil
	}
	return &cli.Error{Code: cli.Refused, What: "backup of " + n.Path() + ": a verifier cannot be backed up",
		Cause: "a restored verifier would not know what it has signed and could sign conflicting checkpoints; if its disk is lost, replace it with a new verifier",
		Next:  "statnet token create --role verifier --id NEW, then roster propose --remove-verifier " + n.ID}
}
