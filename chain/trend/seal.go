package trend

import (
	"crypto/hpke"
	"crypto/sha256"
	"fmt"

	"statnet/chain/record"
	"statnet/stat"
)

// Trends are encrypted with HPKE (RFC 9180) to a one-time key of the query. The hybrid of
// ML-KEM-768 and X25519 protects the ciphertexts that verifiers store today against a future
// quantum computer.
var (
	kem  = hpke.MLKEM768X25519()
	kdf  = hpke.HKDFSHA256()
	aead = hpke.AES256GCM()
)

const (
	// PublicSize is the length of a public key.
	PublicSize = 1216
	// Overhead is the number of bytes that [Seal] adds: the encapsulated key and a tag.
	Overhead = 1120 + 16
)

// SealedSize returns the length of each part of an ANSWER to q.
func (f Format) SealedSize(q *record.Query) int {
	spec, _ := stat.ParseSpec(q.Statistic, q.Params) // the state machine has validated it
	return f.Size(int((q.To-q.From)/record.WindowGrain), spec.ECG) + Overhead
}

// Key is a querier's one-time key pair for the trends of one query.
type Key struct{ private hpke.PrivateKey }

// NewKey generates a key pair.
func NewKey() (*Key, error) {
	k, err := kem.GenerateKey()
	if err != nil {
		return nil, fmt.Errorf("make a one-time key: %w", err)
	}
	return &Key{k}, nil
}

// ParseKey is the inverse of Bytes.
func ParseKey(secret []byte) (*Key, error) {
	k, err := kem.NewPrivateKey(secret)
	if err != nil {
		return nil, fmt.Errorf("read a one-time key: %w", err)
	}
	return &Key{k}, nil
}

// Bytes returns the secret key.
func (k *Key) Bytes() ([]byte, error) { return k.private.Bytes() }

// Public returns the public key, to which gateways encrypt. QUERY names its SHA-256.
func (k *Key) Public() []byte { return k.private.PublicKey().Bytes() }

// Context is the context to which an encrypted trend is bound: its query, gateway and patient.
type Context struct {
	Query   record.Hash
	Gateway string // "gateway/gw-1"
	Patient record.Pseudonym
}

func (o Context) info() []byte {
	d := sha256.Sum256([]byte("statnet/v1/course\x00" + string(o.Query[:]) + string(o.Patient[:]) + o.Gateway))
	return d[:]
}

// Seal encrypts an encoded trend to a query's public key.
func Seal(public, plain []byte, of Context) ([]byte, error) {
	to, err := kem.NewPublicKey(public)
	if err != nil {
		return nil, fmt.Errorf("read the public key of a query: %w", err)
	}
	sealed, err := hpke.Seal(to, kdf, aead, of.info(), plain)
	if err != nil {
		return nil, fmt.Errorf("seal a trend: %w", err)
	}
	return sealed, nil
}

// Open is the inverse of Seal.
func (k *Key) Open(sealed []byte, of Context) ([]byte, error) {
	plain, err := hpke.Open(k.private, kdf, aead, of.info(), sealed)
	if err != nil {
		return nil, fmt.Errorf("open the trend of %s: %w", of.Gateway, err)
	}
	return plain, nil
}
