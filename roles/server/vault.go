package server

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"

	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/cli"
	"statnet/internal/disk"
)

// Buckets of server.db.
const (
	bucketNonce   = "nonce"   // be64 generation -> nonce of round 1
	bucketDealer  = "dealer"  // be64 generation | be16 set -> he.Contribution.Export
	bucketSeed    = "seed"    // be64 generation | be16 set -> he.ExportSeed
	bucketQuerier = "querier" // query id -> querier's public key
	bucketShare   = "share"   // decryption context -> share
	bucketProof   = "proof"   // decryption context -> proof of the share; set -> proof of a sub-key
	bucketOpened  = "opened"  // ciphertext digest -> he.Opened
	bucketCount   = "count"   // be64 generation -> be64 decryptions
)

// ErrNoKey reports that the vault lacks a key or secret that was asked for.
var ErrNoKey = errors.New("not in this server's vault")

// Vault stores a server's secrets and its log of decryptions in server.db, which has mode 0600 in a
// directory of mode 0700. Every method that writes returns after fsync. It implements [he.ShareLog]
// and is safe for concurrent use.
//
// Anyone who can read the file has this server's key share. Never restore an older copy: the server
// would forget shares that it has made.
type Vault struct {
	path string

	mu sync.RWMutex // held for writing only while the file is replaced
	db *bolt.DB     // guarded by mu
}

var _ he.ShareLog = (*Vault)(nil)

// OpenVault opens or creates dir/server.db. It refuses a directory or file that
// others may read.
func OpenVault(dir string) (*Vault, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open vault: %w", err)
	}
	path := filepath.Join(dir, "server.db")
	for _, p := range []string{dir, path} {
		info, err := os.Stat(p)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("open vault: %w", err)
		}
		if info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" {
			return nil, fmt.Errorf("open vault: %s has mode %04o, it holds secrets: chmod go= %s", p, info.Mode().Perm(), cli.QuotePath(p))
		}
	}
	db, err := disk.OpenAfterCut(path, bucketNonce, bucketDealer, bucketSeed, bucketQuerier, bucketShare, bucketProof, bucketOpened, bucketCount)
	if err != nil {
		return nil, fmt.Errorf("open vault: %w", err)
	}
	return &Vault{path: path, db: db}, nil
}

// Close releases the file.
func (v *Vault) Close() error {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.db.Close()
}

func generationKey(generation uint64) []byte { return binary.BigEndian.AppendUint64(nil, generation) }

func setKey(generation uint64, set he.Set) []byte {
	return binary.BigEndian.AppendUint16(generationKey(generation), uint16(set))
}

func (v *Vault) get(bucket string, key []byte) (value []byte, err error) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	err = v.db.View(func(tx *bolt.Tx) error {
		if b := tx.Bucket([]byte(bucket)).Get(key); b != nil {
			value = append([]byte{}, b...)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", bucket, err)
	}
	return value, nil
}

// putIfAbsent writes value unless the key exists, and returns the stored value. A secret that the
// server has committed to is therefore never replaced.
func (v *Vault) putIfAbsent(bucket string, key, value []byte) (stored []byte, err error) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	err = v.db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(bucket))
		if old := b.Get(key); old != nil {
			stored = append([]byte{}, old...)
			return nil
		}
		stored = value
		return b.Put(key, value)
	})
	if err != nil {
		return nil, fmt.Errorf("write %s: %w", bucket, err)
	}
	return stored, nil
}

// getOrCreate returns the value under key. If there is none, it first stores the result of fresh.
func (v *Vault) getOrCreate(bucket string, key []byte, fresh func() ([]byte, error)) ([]byte, error) {
	value, err := v.get(bucket, key)
	if err != nil || value != nil {
		return value, err
	}
	if value, err = fresh(); err != nil {
		return nil, err
	}
	return v.putIfAbsent(bucket, key, value)
}

// checkHasSeeds returns [ErrNoKey] if the vault has no seed of a key generation.
func (v *Vault) checkHasSeeds(generation uint64) error {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.db.View(func(tx *bolt.Tx) error {
		prefix := generationKey(generation)
		if key, _ := tx.Bucket([]byte(bucketSeed)).Cursor().Seek(prefix); !bytes.HasPrefix(key, prefix) {
			return fmt.Errorf("seeds of key generation %d: %w", generation, ErrNoKey)
		}
		return nil
	})
}

// Seed returns the exported seed of a sub-key set, or [ErrNoKey].
func (v *Vault) Seed(generation uint64, set he.Set) ([]byte, error) {
	data, err := v.get(bucketSeed, setKey(generation, set))
	if err == nil && data == nil {
		err = fmt.Errorf("seed of set %v: %w", set, ErrNoKey)
	}
	return data, err
}

// PutQuerierKey stores the querier's public key for a query.
func (v *Vault) PutQuerierKey(id record.Hash, key []byte) error {
	_, err := v.putIfAbsent(bucketQuerier, id[:], key)
	return err
}

// QuerierKey returns the key that [Vault.PutQuerierKey] stored, or [ErrNoKey].
func (v *Vault) QuerierKey(id record.Hash) ([]byte, error) {
	key, err := v.get(bucketQuerier, id[:])
	if err == nil && key == nil {
		err = fmt.Errorf("querier's key of query %x: %w", id[:8], ErrNoKey)
	}
	return key, err
}

// Share implements he.ShareLog.
func (v *Vault) Share(octx he.Digest) (share, proof []byte, found bool, err error) {
	if share, err = v.get(bucketShare, octx[:]); err != nil || share == nil {
		return nil, nil, false, err
	}
	proof, err = v.get(bucketProof, octx[:])
	return share, proof, true, err
}

// Last implements he.ShareLog.
func (v *Vault) Last(ciphertext he.Digest) (last he.Decrypted, found bool, err error) {
	b, err := v.get(bucketOpened, ciphertext[:])
	if err != nil || b == nil {
		return last, false, err
	}
	if err := cbor.Unmarshal(b, &last); err != nil {
		return last, false, fmt.Errorf("read opening of ciphertext %x: %w", ciphertext[:8], err)
	}
	return last, true, nil
}

// Decryptions implements he.ShareLog.
func (v *Vault) Decryptions(generation uint64) (int, error) {
	b, err := v.get(bucketCount, generationKey(generation))
	if err != nil || b == nil {
		return 0, err
	}
	if len(b) != 8 {
		return 0, fmt.Errorf("read openings of generation %d: %d bytes", generation, len(b))
	}
	// A count beyond the limit means "none left", whatever its size.
	return int(min(binary.BigEndian.Uint64(b), he.MaxDecryptions)), nil
}

// Store implements he.ShareLog. It writes the share, its proof, the ciphertext digests and the
// count in one transaction.
func (v *Vault) Store(r he.ShareRecord) error {
	opened, err := cbor.Marshal(r.Decrypted)
	if err != nil {
		return fmt.Errorf("store share: %w", err)
	}
	v.mu.RLock()
	defer v.mu.RUnlock()
	err = v.db.Update(func(tx *bolt.Tx) error {
		shares := tx.Bucket([]byte(bucketShare))
		if shares.Get(r.Decrypted.Context[:]) != nil {
			return errors.New("a share under this context is already there")
		}
		if err := shares.Put(r.Decrypted.Context[:], r.Share); err != nil {
			return err
		}
		if len(r.Proof) > 0 {
			if err := tx.Bucket([]byte(bucketProof)).Put(r.Decrypted.Context[:], r.Proof); err != nil {
				return err
			}
		}
		for _, d := range r.Ciphertexts {
			if err := tx.Bucket([]byte(bucketOpened)).Put(d[:], opened); err != nil {
				return err
			}
		}
		counts := tx.Bucket([]byte(bucketCount))
		var n uint64
		if b := counts.Get(generationKey(r.Generation)); len(b) == 8 {
			n = binary.BigEndian.Uint64(b)
		}
		return counts.Put(generationKey(r.Generation), binary.BigEndian.AppendUint64(nil, n+1))
	})
	if err != nil {
		return fmt.Errorf("store share %x: %w", r.Decrypted.Context[:8], err)
	}
	return nil
}

// keyStale, in bucketCount, marks a file whose free pages may still hold deleted secrets.
const keyStale = "stale"

// compactTxBytes bounds the memory of one transaction while the vault is rewritten.
const compactTxBytes = 16 << 20

// eraseThrough deletes the secrets of all key generations up to and including the given one. bbolt
// leaves deleted values in free pages, so the file is then rewritten. A call that is interrupted is
// completed by the next one.
func (v *Vault) eraseThrough(generation uint64) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	stale := false
	err := v.db.Update(func(tx *bolt.Tx) error {
		stale = tx.Bucket([]byte(bucketCount)).Get([]byte(keyStale)) != nil
		for _, name := range []string{bucketNonce, bucketDealer, bucketSeed} {
			c := tx.Bucket([]byte(name)).Cursor()
			for key, _ := c.First(); key != nil && bytes.Compare(key, generationKey(generation+1)) < 0; key, _ = c.First() {
				if err := c.Delete(); err != nil {
					return err
				}
				stale = true
			}
		}
		if !stale {
			return nil
		}
		return tx.Bucket([]byte(bucketCount)).Put([]byte(keyStale), []byte{1})
	})
	if err == nil && stale {
		err = v.rewrite()
	}
	if err != nil {
		return fmt.Errorf("erase key generations up to %d: %w", generation, err)
	}
	return nil
}

// rewrite replaces the file by a copy of its live pages. The caller holds mu.
func (v *Vault) rewrite() error {
	temporary := v.path + ".new"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	fresh, err := disk.OpenBolt(temporary)
	if err != nil {
		return err
	}
	err = bolt.Compact(fresh, v.db, compactTxBytes)
	if err == nil {
		err = fresh.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte(bucketCount)).Delete([]byte(keyStale)) })
	}
	if err == nil {
		err = os.Rename(temporary, v.path)
	}
	if err != nil {
		return errors.Join(err, fresh.Close(), os.Remove(temporary))
	}
	old := v.db
	v.db = fresh
	return errors.Join(disk.SyncDir(filepath.Dir(v.path)), old.Close())
}
