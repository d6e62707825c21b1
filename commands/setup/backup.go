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

// A backup is a tar of a node's folder in age's format (age-encryption.org/v1), which
// its own tool opens, too. The passphrase has 130 random bits, so guessing needs no
// slowing down: with more of it a Raspberry Pi Zero would run out of memory.
const (
	passphraseWork = 12 // 4 MiB
	maxBackup      = 1 << 30
)

// newPassphrase is never chosen by a person: each backup has one of its own, so that
// none opens two servers'.
func newPassphrase() string {
	return asShown(rand.Text()) // 26 characters of base32
}

// asShown writes a passphrase in lower-case groups of five, however it was typed.
func asShown(text string) string {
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

// writeBackup writes the folder of n, which must have all its files, without its data.
// The certificate is the newest one.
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
		case d.IsDir() && same(path, n.DataDir):
			return fs.SkipDir
		case d.IsDir():
			return nil
		}
		name, err := filepath.Rel(n.Dir, path)
		if err != nil {
			return err
		}
		from := path
		if same(path, n.Keys.Certificate) {
			renewed := filepath.Join(n.DataDir, node.RenewedFile)
			if err := pki.Unread(renewed); err != nil {
				return err
			}
			from = pki.Newest(path, renewed)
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

// outside names a file of the node that lies elsewhere than in its folder.
func outside(n *config.Node) string {
	for _, file := range append([]string{n.Cluster, n.Genesis, n.Keys.Root, n.Keys.Certificate, n.Keys.TLSKeyFile, n.Keys.RecordKeyFile, n.Proofs.Manifest}, n.Radio.Profiles...) {
		if rel, err := filepath.Rel(n.Dir, file); file != "" && (err != nil || !filepath.IsLocal(rel)) {
			return file
		}
	}
	return ""
}

var errPassphrase = errors.New("the passphrase is another one, or the file is damaged")

// readBackup unpacks a backup into an empty folder.
func readBackup(r io.Reader, passphrase, dir string) error {
	with, err := age.NewScryptIdentity(asShown(passphrase))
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

// lost says what a role loses with its disk.
func lost(role string) string {
	switch role {
	case config.RoleGateway:
		return "the heartbeats of this gateway are lost; answers about that time are without them. New ones are taken at once"
	case config.RoleServer:
		return "its part of the collective key is lost; the other servers open results until all of them have made the next key"
	case config.RoleQuerier:
		return "questions that were open cannot be read any more, and receipts are gone; both can be asked again"
	case config.RoleOperator:
		return "tokens that were not used yet are void"
	}
	return ""
}

// pairAgain returns a note for each paired patch. Its key is in /var/lib/bluetooth and in no backup.
func pairAgain(n *config.Node) (notes string) {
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

// irreplaceable refuses a verifier: what it has signed is in no backup, and without it
// it could contradict itself.
func irreplaceable(n *config.Node) error {
	if n.Role != config.RoleVerifier {
		return nil
	}
	return &cli.Error{Code: cli.Refused, What: "backup of " + n.Path() + ": a verifier has none",
		Cause: "one that has forgotten what it signed could sign something else; when its disk is lost, a new verifier takes its place",
		Next:  "statnet token create --role verifier --id NEW, then roster propose --remove-verifier " + n.ID}
}
