// Package stick finds officers' keys on USB sticks, and lends one for a single signature.
//
// A process that may read root's files calls it on volumes that anybody may have prepared. It therefore
// follows no link, opens only folders and regular files, and bounds what it lists and reads.
package stick

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"statnet/crypto/pki"
)

// These bound the work of one search.
const (
	maxDepth   = 2    // USER/LABEL
	maxFolders = 32   // below the root, and again below each user's folder
	maxEntries = 1000 // in one folder
	maxKeys    = 16   // in one folder
)

// Key is a file *.key. It holds no private key.
type Key struct {
	// File is the path, for display: U+FFFD replaces each character that cannot be printed. It names a
	// folder if that folder could not be searched in full.
	File   string
	Public ed25519.PublicKey // nil if Err is set
	Err    error             // why the file cannot be used, with the remedy, as sentences for the ward's staff

	folder folder
	name   string
}

// Find returns the keys in the top folder of each volume that is mounted at root/LABEL or
// root/USER/LABEL, ordered by path. A key in such a folder that is no mount point is stored on the
// computer, where it would sign without its officer, so it is returned with an error.
func Find(root string) []Key { return find(root, onDifferentDevices) }

func find(root string, isMounted mountTest) []Key {
	return folder{root: root, isMounted: isMounted}.search()
}

// FindIn returns the keys in one folder, which need not be a mount point.
func FindIn(dir string) []Key { return folder{root: dir}.search() }

// search returns the keys in f, and those of the volumes below it.
func (f folder) search() (keys []Key) {
	dir, err := f.open()
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errNoFolder) {
		return nil
	}
	if err != nil {
		return []Key{f.failure(unreadable(err))}
	}
	defer dir.Close()
	names, err := dir.list()
	if err != nil {
		keys = append(keys, f.failure(err))
	}
	keys = append(keys, f.readKeys(dir, names)...)
	if dir.stored && len(f.below) < maxDepth {
		keys = append(keys, f.searchBelow(dir, names)...)
	}
	return keys
}

func (f folder) readKeys(dir openFolder, names []string) (keys []Key) {
	for _, name := range names {
		if !isKeyName(name) {
			continue
		}
		if len(keys) == maxKeys {
			return append(keys, f.failure(errManyKeys))
		}
		k := Key{File: printable(filepath.Join(f.path(), name)), folder: f, name: name}
		var private ed25519.PrivateKey
		if private, k.Err = dir.readKey(name); k.Err == nil {
			k.Public = bytes.Clone(private[ed25519.SeedSize:])
			clear(private)
		}
		keys = append(keys, k)
	}
	return keys
}

func (f folder) searchBelow(dir openFolder, names []string) (keys []Key) {
	searched := 0
	for _, name := range names {
		if info, err := dir.Lstat(name); err != nil || !info.IsDir() {
			continue
		}
		if searched++; searched > maxFolders {
			return append(keys, f.failure(errManyFolders))
		}
		keys = append(keys, folder{f.root, append(slices.Clone(f.below), name), f.isMounted}.search()...)
	}
	return keys
}

func (f folder) failure(err error) Key { return Key{File: printable(f.path()), Err: err} }

// isKeyName leaves out hidden files, such as the "._dpo-1.key" that macOS writes beside a file.
func isKeyName(name string) bool {
	return strings.HasSuffix(name, ".key") && !strings.HasPrefix(name, ".")
}

func printable(path string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, path)
}

// Use reads the key again under the rules of the search, checks that it is still k.Public, and calls
// sign with it as the key of officerPath, such as "officer/dpo-1". It then wipes the key, so sign must
// not keep it. Go's own parser and signer make copies that only the garbage collector frees.
func (k Key) Use(officerPath string, sign func(*pki.RecordKey) error) error {
	if k.Err != nil {
		return k.Err
	}
	private, err := k.read()
	if err != nil {
		return err
	}
	defer clear(private)
	if !k.Public.Equal(private.Public()) {
		return errReplaced
	}
	return sign(pki.NewRecordKey(officerPath, private))
}

// read closes the volume before it returns, so that the stick can be ejected during a signature.
func (k Key) read() (ed25519.PrivateKey, error) {
	dir, err := k.folder.open()
	if err != nil {
		return nil, unreadable(err)
	}
	defer dir.Close()
	return dir.readKey(k.name)
}
