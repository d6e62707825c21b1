package backup

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"filippo.io/age"

	"statnet/internal/disk"
)

// Every secret has 130 random bits and needs no key stretching. The work factors are the logarithms of scrypt's cost.
const (
	passphraseWork = 12 // 4 MiB; more would exhaust the memory of a Raspberry Pi Zero
	keyWork        = 1  // a restore opens thousands of files
	secretLength   = 26 // characters of base32
)

// Errors of an encrypted file.
var (
	ErrSecret  = errors.New("it is encrypted with another secret")
	ErrDamaged = errors.New("it is truncated or altered")
)

// Secret encrypts and authenticates files in the age format (age-encryption.org/v1), so the age tool opens them too.
// The zero value opens nothing.
type Secret struct {
	text string
	work int
}

// NewPassphrase returns a random secret for a person to write down.
func NewPassphrase() Secret { return ParsePassphrase(rand.Text()) }

// ParsePassphrase returns the secret that a person has typed, whatever its case and separators.
func ParsePassphrase(text string) Secret {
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
	return Secret{b.String(), passphraseWork}
}

// NewKey returns a random secret for a program to keep in a file.
func NewKey() Secret { return Secret{NewPassphrase().text, keyWork} }

// ReadPassphrase reads a passphrase that [Secret.Save] has written.
func ReadPassphrase(file string) (Secret, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return Secret{}, err
	}
	s := ParsePassphrase(string(text))
	if n := len(strings.ReplaceAll(s.text, "-", "")); n != secretLength {
		return Secret{}, disk.Damaged(file, "it has %d letters and digits, want %d", n, secretLength)
	}
	return s, nil
}

// ReadKey reads a key that [Secret.Save] has written.
func ReadKey(file string) (Secret, error) {
	s, err := ReadPassphrase(file)
	return Secret{s.text, keyWork}, err
}

// ReadOrCreate returns the secret that read finds in a file. If there is no such file, it saves fresh there.
func ReadOrCreate(file string, read func(string) (Secret, error), fresh Secret) (Secret, error) {
	s, err := read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return fresh, fresh.Save(file)
	}
	return s, err
}

// Reveal returns the secret in lower-case groups of five characters.
func (s Secret) Reveal() string { return s.text }

// String hides the secret from logs and errors.
func (Secret) String() string { return "[secret]" }

// ID tells secrets apart without revealing them.
func (s Secret) ID() [8]byte {
	digest := sha256.Sum256([]byte("statnet/v1/backup-secret\x00" + s.text))
	return [8]byte(digest[:])
}

// Save writes the secret to a file that only the owner of its folder can read.
func (s Secret) Save(file string) error {
	if err := disk.WriteFile(file, []byte(s.text+"\n")); err != nil {
		return err
	}
	return disk.LikeFolder(file)
}

// Seal encrypts to w what write produces.
func (s Secret) Seal(w io.Writer, write func(io.Writer) error) error {
	to, err := age.NewScryptRecipient(s.text)
	if err != nil {
		return err
	}
	to.SetWorkFactor(s.work)
	sealed, err := age.Encrypt(w, to)
	if err != nil {
		return err
	}
	if err := write(sealed); err != nil {
		return err // without the last chunk, so that nobody can take the file for whole
	}
	return sealed.Close()
}

// Open passes the plaintext of r to read. Each byte is authentic when read gets it, but only a nil error shows that the
// file is whole. It returns [ErrSecret], [ErrDamaged], or an error of r or read.
func (s Secret) Open(r io.Reader, read func(io.Reader) error) error {
	with, err := age.NewScryptIdentity(s.text)
	if err != nil {
		return ErrSecret
	}
	with.SetMaxWorkFactor(passphraseWork)
	source := &watched{Reader: r}
	opened, err := age.Decrypt(source, with)
	if _, isOther := errors.AsType[*age.NoIdentityMatchError](err); isOther {
		return ErrSecret
	}
	plain := &watched{Reader: opened, err: err}
	if err == nil {
		err = read(plain)
	}
	if err == nil {
		_, err = io.Copy(io.Discard, plain)
	}
	switch {
	case source.err != nil:
		return source.err
	case plain.err != nil:
		return ErrDamaged
	}
	return err
}

// watched remembers the first failure of a reader, which its consumers would reword.
type watched struct {
	io.Reader
	err error
}

func (w *watched) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if w.err == nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is a failure
		w.err = err
	}
	return n, err
}

// sealFile replaces a file with the encryption of what write produces.
func (s Secret) sealFile(file string, write func(io.Writer) error) error {
	return disk.WriteStream(file, func(w io.Writer) error { return s.Seal(w, write) })
}

// openFile is [Secret.Open] for a file. Its errors name the file.
func (s Secret) openFile(file string, read func(io.Reader) error) error {
	f, err := disk.OpenUncached(file)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := s.Open(f, read); err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	return nil
}
