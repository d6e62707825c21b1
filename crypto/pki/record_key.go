package pki

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// RecordKey is a node's Ed25519 key for signing records or, on a verifier,
// checkpoints. It is safe for concurrent use and prints as "pki: secret".
type RecordKey struct {
	secret
	path string
	// key is a function so that fmt prints only an address. fmt cannot call
	// Format on a RecordKey in another struct's unexported field, and would
	// follow a pointer to the key's bytes.
	key func() ed25519.PrivateKey
}

// GenerateKey makes a new key of the node at path, e.g. "gateway/gw-1".
func GenerateKey(path string) (*RecordKey, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make record key of %s: %w", path, err)
	}
	return NewRecordKey(path, key), nil
}

// NewRecordKey returns the record key of the node at path.
func NewRecordKey(path string, key ed25519.PrivateKey) *RecordKey {
	return &RecordKey{path: path, key: func() ed25519.PrivateKey { return key }}
}

// LoadRecordKey reads the Ed25519 key of the node at path from file, under the
// rules of LoadKey. It does not check that the roster lists the key.
func LoadRecordKey(file, path string) (*RecordKey, error) {
	signer, err := LoadKey(file)
	if err != nil {
		return nil, err
	}
	key, ok := signer.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("read record key %s: file holds %T, want an Ed25519 key", file, signer)
	}
	return NewRecordKey(path, key), nil
}

// WriteFile writes the key to a new file under the rules of WriteKey.
func (k *RecordKey) WriteFile(file string) error { return WriteKey(file, k.key()) }

// Path returns the node in whose name the key signs.
func (k *RecordKey) Path() string { return k.path }

// Sign returns the Ed25519 signature of msg. The caller provides domain
// separation: records, clock readings and checkpoints have different prefixes.
func (k *RecordKey) Sign(msg []byte) ([]byte, error) { return ed25519.Sign(k.key(), msg), nil }

// Public returns the public key.
func (k *RecordKey) Public() ed25519.PublicKey { return k.key().Public().(ed25519.PublicKey) }

// PublicHex returns the public key in hexadecimal, as cluster.yaml lists it.
func (k *RecordKey) PublicHex() string { return hex.EncodeToString(k.Public()) }

// PrivateKey returns the raw key, for chain/signer, which cosigns checkpoints
// with it. It must never be logged, printed or stored.
func (k *RecordKey) PrivateKey() ed25519.PrivateKey { return k.key() }

// KeyID returns the first 8 bytes of the SHA-256 of the public key.
func (k *RecordKey) KeyID() [8]byte {
	sum := sha256.Sum256(k.Public())
	return [8]byte(sum[:8])
}
