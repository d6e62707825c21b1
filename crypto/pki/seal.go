package pki

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io"

	"filippo.io/age"
	"filippo.io/age/agessh"
	"golang.org/x/crypto/ssh"
)

// maxOpened bounds what Open returns.
const maxOpened = 1 << 20

// Seal encrypts data to a record key in the age format. It does not
// authenticate the sender.
func Seal(to ed25519.PublicKey, data []byte) ([]byte, error) {
	key, err := ssh.NewPublicKey(to)
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	owner, err := agessh.NewEd25519Recipient(key) //nolint:staticcheck // deprecated as not post-quantum, but servers of 0.12 open no other seal
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	var out bytes.Buffer
	w, err := age.Encrypt(&out, owner)
	if err == nil {
		_, err = w.Write(data)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	return out.Bytes(), nil
}

// Open decrypts what was sealed for this key.
func (k *RecordKey) Open(sealed []byte) ([]byte, error) {
	owner, err := agessh.NewEd25519Identity(k.key())
	if err != nil {
		return nil, fmt.Errorf("open with the key of %s: %w", k.path, err)
	}
	r, err := age.Decrypt(bytes.NewReader(sealed), owner)
	if err != nil {
		return nil, fmt.Errorf("open with the key of %s: %w", k.path, err)
	}
	data, err := io.ReadAll(io.LimitReader(r, maxOpened))
	if err != nil {
		return nil, fmt.Errorf("open with the key of %s: %w", k.path, err)
	}
	return data, nil
}
