// Package proofkeys has the keys with which a node makes and checks proofs: those that
// NODE.yaml names, and those that the ledger has started since.
//
//	ledger ─ manifest ─▶ Get ─▶ DIR/MANIFEST/ ─▶ zk.Keys
//	                              ▲ what is missing, by its digest
//	                          verifiers
//
// Keys are public, and believed for their digests only: whoever gives them.
package proofkeys

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/internal/disk"
)

// ErrTestKeys reports keys whose maker can forge every proof, on a node that does not
// accept them.
var ErrTestKeys = errors.New("these are test keys, and whoever made them can forge every proof; node.yaml accepts them with proofs: {insecure: true}")

// Proves lists the circuits for which a role makes proofs; every role can verify
// all of them. A proving key takes some 15 MB of memory.
var Proves = map[string][]zk.Circuit{
	record.RoleGateway: {zk.Epoch, zk.Answer4, zk.Answer16},
	record.RoleServer:  {zk.KeyShare, zk.KeySwitch},
}

// Config says where a node has its keys from.
type Config struct {
	Dir      string       // keeps what was fetched, a folder for each manifest
	Own      string       // folder of keys that were put here by hand; "" for none
	Prove    []zk.Circuit // circuits that this node makes proofs of
	Insecure bool         // test keys are accepted
	// Fetch gets a file of at most max bytes by its SHA-256 from whoever has it.
	Fetch func(ctx context.Context, digest []byte, max int64) ([]byte, error)
	// Loaded is told of keys that were not there at the start; may be nil.
	Loaded func(*zk.Keys)
}

// Store has a node's keys, by the SHA-256 of their manifest. It is safe for concurrent
// use.
type Store struct {
	cfg Config

	files atomic.Pointer[map[record.Hash]string] // for other nodes, by SHA-256

	loading sync.Mutex // held while keys are fetched and loaded: whoever has his goes on

	mu     sync.Mutex
	loaded map[record.Hash]*zk.Keys // guarded by mu
}

// New opens a store with keys that are loaded already, if any.
func New(cfg Config, keys ...*zk.Keys) *Store {
	s := &Store{cfg: cfg, loaded: map[record.Hash]*zk.Keys{}}
	for _, k := range keys {
		s.loaded[k.Manifest()] = k
	}
	s.list()
	return s
}

func (s *Store) known(manifest record.Hash) *zk.Keys {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.loaded[manifest]
}

// Get returns keys, which it fetches first if need be. To load proving keys takes some
// seconds.
func (s *Store) Get(ctx context.Context, manifest record.Hash) (*zk.Keys, error) {
	if k := s.known(manifest); k != nil {
		return k, nil
	}
	s.loading.Lock()
	defer s.loading.Unlock()
	if k := s.known(manifest); k != nil {
		return k, nil
	}
	k, err := s.load(ctx, manifest)
	if errors.Is(err, zk.ErrKeys) && s.cfg.Fetch != nil { // a damaged file: whoever gave it has a good one
		if err = os.RemoveAll(s.Folder(manifest)); err == nil {
			k, err = s.load(ctx, manifest)
		}
	}
	if err == nil && k.Insecure() && !s.cfg.Insecure {
		err = ErrTestKeys
	}
	if err != nil {
		return nil, fmt.Errorf("keys of proofs %x: %w", manifest[:8], err)
	}
	s.mu.Lock()
	s.loaded[manifest] = k
	s.mu.Unlock()
	s.list()
	if s.cfg.Loaded != nil {
		s.cfg.Loaded(k)
	}
	return k, nil
}

func (s *Store) load(ctx context.Context, manifest record.Hash) (*zk.Keys, error) {
	dir := s.Folder(manifest)
	if err := s.complete(ctx, dir, manifest); err != nil {
		return nil, err
	}
	return zk.Load(dir, manifest, zk.Options{Prove: s.cfg.Prove, DeferTestKeys: true})
}

// Folder is where the keys of a manifest lie.
func (s *Store) Folder(manifest record.Hash) string {
	return filepath.Join(s.cfg.Dir, fmt.Sprintf("%x", manifest))
}

// complete fetches what is not in dir. A file is there whole or not at all, and Load
// compares its digest.
func (s *Store) complete(ctx context.Context, dir string, manifest record.Hash) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	text, err := s.file(ctx, dir, zk.ManifestFile(manifest))
	if err != nil {
		return err
	}
	files, err := zk.Files(text, s.cfg.Prove)
	if err != nil {
		return err
	}
	for _, f := range files {
		if _, err := os.Stat(filepath.Join(dir, f.Name)); err == nil {
			continue
		}
		if _, err := s.file(ctx, dir, f); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) file(ctx context.Context, dir string, f zk.File) ([]byte, error) {
	path := filepath.Join(dir, f.Name)
	data, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return data, err
	}
	if s.cfg.Fetch == nil {
		return nil, err
	}
	if data, err = s.cfg.Fetch(ctx, f.SHA256[:], f.Max); err != nil {
		return nil, fmt.Errorf("fetch %s: %w", f.Name, err)
	}
	return data, disk.WriteFile(path, data)
}

// File finds a key file by its SHA-256, for other nodes: of those that were there when
// the store was opened, or are loaded. fs.ErrNotExist if it is not here.
func (s *Store) File(digest record.Hash) ([]byte, error) {
	if path, ok := (*s.files.Load())[digest]; ok {
		return os.ReadFile(path)
	}
	return nil, fs.ErrNotExist
}

// list notes what is here. A folder that cannot be read has nothing for others.
func (s *Store) list() {
	files := map[record.Hash]string{}
	defer s.files.Store(&files)
	name := zk.ManifestFile(record.Hash{}).Name
	manifests, err := filepath.Glob(filepath.Join(s.cfg.Dir, "*", name))
	if err != nil {
		return // the pattern is bad: Dir has odd characters
	}
	if s.cfg.Own != "" {
		manifests = append(manifests, filepath.Join(s.cfg.Own, name))
	}
	for _, path := range manifests {
		text, err := os.ReadFile(path)
		if err != nil {
			continue
		}
		files[sha256.Sum256(text)] = path
		named, err := zk.Files(text, zk.Circuits())
		if err != nil {
			continue
		}
		for _, f := range named {
			files[f.SHA256] = filepath.Join(filepath.Dir(path), f.Name)
		}
	}
}
