package pki

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// ModeError reports a key file that other users could read or replace. The key
// may already be compromised, so the file is refused rather than repaired.
type ModeError struct {
	Path string      // the file, or the directory that holds it
	Mode os.FileMode // its permission bits
	Want os.FileMode // bits to set
}

func (e *ModeError) Error() string {
	return fmt.Sprintf("%s has mode %04o, others could read or replace the key: run chmod %04o '%s'", e.Path, e.Mode, e.Want, strings.ReplaceAll(e.Path, "'", `'\''`))
}

// ContentError means that a file could be read, and holds no key or certificate.
type ContentError struct{ error }

// Unwrap returns what is wrong with the content.
func (e ContentError) Unwrap() error { return e.error }

// NewTLSKey makes an ECDSA P-256 key for a certificate.
func NewTLSKey() (crypto.Signer, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make TLS key: %w", err)
	}
	return key, nil
}

// WriteKey writes a private key (ECDSA or Ed25519) as PKCS#8 PEM to a new file
// of mode 0600, making its directory with mode 0700 if there is none. An
// existing file is an error: a key is never overwritten.
func WriteKey(file string, key crypto.Signer) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("write key %s: %w", file, err)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return fmt.Errorf("write key: %w", err)
	}
	folder, err := os.Stat(filepath.Dir(file))
	if err != nil {
		return fmt.Errorf("write key %s: %w", file, err)
	}
	if err := checkMode(filepath.Dir(file), folder, 0o022, 0o700); err != nil {
		return fmt.Errorf("write key %s: %w", file, err)
	}
	block := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	if err := writeNew(file, block, 0o600); err != nil {
		return fmt.Errorf("write key: %w", err)
	}
	return nil
}

// LoadKey reads a key written by [WriteKey]. It returns a [*ModeError] if other
// users may read or write the file, or write its directory. A file directly in
// systemd's $CREDENTIALS_DIRECTORY may have mode 0440. Windows has no mode
// bits, so the check is skipped there.
func LoadKey(file string) (crypto.Signer, error) {
	folder, folderErr := os.Stat(filepath.Dir(file))
	info, err := os.Stat(file)
	if err := cmp.Or(err, folderErr); err != nil {
		return nil, fmt.Errorf("read key %s: %w", file, err)
	}
	if err := checkKeyModes(file, info, folder); err != nil {
		return nil, err
	}
	data, err := readBounded(file)
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	defer clear(data)
	return parseKey(file, data)
}

// ReadKey is [LoadKey] for a file that the caller has opened in the given folder. It checks the
// modes of the open file, so the file cannot be replaced between the check and the read.
func ReadKey(f *os.File, folder fs.FileInfo) (crypto.Signer, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	if err := checkKeyModes(f.Name(), info, folder); err != nil {
		return nil, err
	}
	data, err := readOpened(f)
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	defer clear(data)
	return parseKey(f.Name(), data)
}

// checkKeyModes refuses a key file that other users could read or replace.
func checkKeyModes(file string, info, folder fs.FileInfo) error {
	forbidden, want := os.FileMode(0o077), os.FileMode(0o600)
	if dir := os.Getenv("CREDENTIALS_DIRECTORY"); dir != "" && filepath.Dir(file) == filepath.Clean(dir) {
		// systemd grants access through an ACL, whose mask appears as group
		// read permission. The directory is private to the service.
		forbidden, want = 0o037, 0o440
	}
	if err := errors.Join(checkMode(filepath.Dir(file), folder, 0o022, 0o700), checkMode(file, info, forbidden, want)); err != nil {
		return fmt.Errorf("read key %s: %w", file, err)
	}
	return nil
}

// parseKey decodes the content of a key file.
func parseKey(file string, data []byte) (crypto.Signer, error) {
	block, rest := pem.Decode(data)
	if block != nil {
		defer clear(block.Bytes)
	}
	if block == nil || block.Type != "PRIVATE KEY" || len(bytes.TrimSpace(rest)) != 0 {
		return nil, ContentError{fmt.Errorf("read key %s: want one PEM block PRIVATE KEY and nothing else", file)}
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		// The parser's error may quote the input.
		return nil, ContentError{fmt.Errorf("read key %s: not a PKCS#8 private key", file)}
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("read key %s: %T cannot sign", file, key)
	}
	return signer, nil
}

// checkMode refuses a path whose mode has any of the forbidden bits.
func checkMode(path string, info fs.FileInfo, forbidden, want os.FileMode) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	if mode := info.Mode().Perm(); mode&forbidden != 0 {
		return &ModeError{Path: path, Mode: mode, Want: want}
	}
	return nil
}

// sameKey reports whether two public keys are equal.
func sameKey(a, b crypto.PublicKey) bool {
	k, ok := a.(interface{ Equal(crypto.PublicKey) bool })
	return ok && k.Equal(b)
}

// isP256 reports whether pub is an ECDSA P-256 key, the only type that statnet
// uses for TLS.
func isP256(pub crypto.PublicKey) bool {
	k, ok := pub.(*ecdsa.PublicKey)
	return ok && k.Curve == elliptic.P256()
}
