package provision

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"statnet/chain"
	"statnet/config"
	"statnet/crypto/pki"
)

// NewKeys are a new node's keys. They leave its directory only in an encrypted backup.
type NewKeys struct {
	TLSKeyFile string
	TLS        crypto.Signer
	Record     *pki.RecordKey
	Cosign     *pki.RecordKey // of a verifier
	Instance   [16]byte       // of a verifier

	dir     string
	created bool
}

// Discard removes the files that [GenerateKeys] wrote, for keys that were never registered.
func (k *NewKeys) Discard() { discard(k.dir, k.created) }

// GenerateKeys generates a node's keys in dir, which must be absent or empty.
func GenerateKeys(dir string, id pki.Identity) (*NewKeys, error) {
	created, err := claimDir(dir)
	if err != nil {
		return nil, err
	}
	k := &NewKeys{dir: dir, created: created}
	if err := k.loadOrGenerate(id); err != nil {
		k.Discard()
		return nil, err
	}
	return k, nil
}

// LoadOrGenerateKeys is like [GenerateKeys], but keeps the keys that an earlier call has left in dir.
// It returns a [*NotEmptyError] if dir holds a complete node, or only other files.
func LoadOrGenerateKeys(dir string, id pki.Identity) (*NewKeys, error) {
	firstKey := config.Node{}.WithDefaults().Keys.TLSKeyFile
	if !exists(filepath.Join(dir, firstKey)) || exists(filepath.Join(dir, NodeFile)) {
		return GenerateKeys(dir, id)
	}
	k := &NewKeys{dir: dir}
	return k, k.loadOrGenerate(id)
}

func (k *NewKeys) loadOrGenerate(id pki.Identity) (err error) {
	if err := os.Chmod(k.dir, 0o700); err != nil {
		return err
	}
	n := config.Node{Role: id.Role}.WithDefaults()
	k.TLSKeyFile = filepath.Join(k.dir, n.Keys.TLSKeyFile)
	if k.TLS, err = loadOrGenerateTLSKey(k.TLSKeyFile); err != nil {
		return err
	}
	if k.Record, err = loadOrGenerateKey(filepath.Join(k.dir, n.Keys.RecordKeyFile), id.Path()); err != nil || id.Role != pki.RoleVerifier {
		return err
	}
	if k.Cosign, err = loadOrGenerateKey(filepath.Join(k.dir, n.Keys.CosignKeyFile), id.Path()); err != nil {
		return err
	}
	k.Instance, err = loadOrGenerateInstance(filepath.Join(k.dir, n.DataDir))
	return err
}

// LoadOrGenerateOfficerKey returns the public key of an officer, whose secret key it keeps in the
// directory of a cluster.
func LoadOrGenerateOfficerKey(dir, id string) (ed25519.PublicKey, error) {
	key, err := loadOrGenerateKey(filepath.Join(dir, officersDir, id+".key"), config.RoleOfficer+"/"+id)
	if err != nil {
		return nil, err
	}
	return key.Public(), nil
}

func loadOrGenerateTLSKey(file string) (crypto.Signer, error) {
	if exists(file) {
		return pki.LoadKey(file)
	}
	key, err := pki.NewTLSKey()
	if err != nil {
		return nil, err
	}
	return key, pki.WriteKey(file, key)
}

func loadOrGenerateKey(file, path string) (*pki.RecordKey, error) {
	if exists(file) {
		return pki.LoadRecordKey(file, path)
	}
	key, err := pki.GenerateKey(path)
	if err != nil {
		return nil, err
	}
	return key, key.WriteFile(file)
}

func loadOrGenerateInstance(dataDir string) (id [16]byte, err error) {
	file := filepath.Join(dataDir, chain.InstanceFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		rand.Read(id[:])
		return id, chain.WriteInstance(dataDir, id)
	}
	if err != nil {
		return id, err
	}
	stored, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(stored) != len(id) {
		return id, fmt.Errorf("read %s: want %d hexadecimal digits", file, 2*len(id))
	}
	return [16]byte(stored), nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
