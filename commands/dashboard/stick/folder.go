package stick

import (
	"crypto/ed25519"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"statnet/crypto/pki"
)

// mountTest reports whether a folder is a mount point, given its parent.
type mountTest func(dir, parent fs.FileInfo) bool

// folder is the path of a folder, which is opened again for each use.
type folder struct {
	root      string    // chosen by the program, so it may be a link
	below     []string  // untrusted names that lead from root to the folder
	isMounted mountTest // nil if the folder need not be a mount point
}

func (f folder) path() string { return filepath.Join(f.root, filepath.Join(f.below...)) }

// openFolder is a folder that stays the same whatever happens to its path.
type openFolder struct {
	*os.Root
	info   fs.FileInfo
	stored bool // it should be a mount point, and is not
}

// errNoFolder says that a name is a link or a file, or was replaced while it was opened.
var errNoFolder = errors.New("not a folder")

// onlyFolder ends a path that must be a folder. Without it, [os.OpenRoot] would wait for the writer of a FIFO.
const onlyFolder = string(filepath.Separator) + "."

func (f folder) open() (openFolder, error) {
	root, err := os.OpenRoot(f.root + onlyFolder)
	if err != nil {
		return openFolder{}, err
	}
	dir, err := describe(root)
	if err != nil {
		return openFolder{}, err
	}
	dir.stored = f.isMounted != nil
	for _, name := range f.below {
		parent := dir
		dir, err = parent.enter(name)
		_ = parent.Close()
		if err != nil {
			return openFolder{}, err
		}
		dir.stored = !f.isMounted(dir.info, parent.info)
	}
	return dir, nil
}

// describe takes ownership of root.
func describe(root *os.Root) (openFolder, error) {
	info, err := root.Stat(".")
	if err != nil {
		return openFolder{}, errors.Join(err, root.Close())
	}
	return openFolder{Root: root, info: info}, nil
}

// enter opens a folder in d.
func (d openFolder) enter(name string) (openFolder, error) {
	entry, err := d.Lstat(name)
	if err != nil {
		return openFolder{}, err
	}
	if !entry.IsDir() {
		return openFolder{}, errNoFolder
	}
	return d.enterEntry(name, entry)
}

// enterEntry opens name if that still is the folder entry. An [os.Root] follows links that stay within it.
func (d openFolder) enterEntry(name string, entry fs.FileInfo) (openFolder, error) {
	root, err := d.OpenRoot(name + onlyFolder)
	if err != nil {
		return openFolder{}, err
	}
	dir, err := describe(root)
	if err == nil && !os.SameFile(entry, dir.info) {
		return openFolder{}, errors.Join(errNoFolder, dir.Close())
	}
	return dir, err
}

// list returns at most maxEntries names, sorted. With an error it still returns those that it has read.
func (d openFolder) list() ([]string, error) {
	f, err := d.Open(".")
	if err != nil {
		return nil, unreadable(err)
	}
	defer f.Close()
	names, err := f.Readdirnames(maxEntries + 1)
	slices.Sort(names)
	switch {
	case len(names) > maxEntries:
		return names[:maxEntries], errManyFiles
	case err != nil && !errors.Is(err, io.EOF):
		return names, unreadable(err)
	}
	return names, nil
}

// readKey returns a private key, which the caller must wipe, or a [refusal].
func (d openFolder) readKey(name string) (ed25519.PrivateKey, error) {
	entry, err := d.Lstat(name)
	switch {
	case err != nil:
		return nil, unreadable(err)
	case d.stored:
		return nil, errStored
	case !entry.Mode().IsRegular():
		return nil, errNoFile
	}
	return d.readEntry(name, entry)
}

// readEntry reads the key in name if that still is the regular file entry.
func (d openFolder) readEntry(name string, entry fs.FileInfo) (ed25519.PrivateKey, error) {
	f, err := d.OpenFile(name, os.O_RDONLY|withoutWaiting, 0)
	if err != nil {
		return nil, unreadable(err)
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, unreadable(err)
	case !info.Mode().IsRegular() || !os.SameFile(entry, info):
		return nil, errReplaced
	case !isOurs(info):
		return nil, errOwner
	}
	signer, err := pki.ReadKey(f, d.info)
	if _, ok := errors.AsType[*pki.ModeError](err); ok {
		return nil, errMode
	}
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, unreadable(err)
	}
	private, ok := signer.(ed25519.PrivateKey)
	if !ok {
		return nil, errNoKey
	}
	return private, nil
}

// refusal gives a cause and a remedy in whole sentences. It quotes nothing from the stick.
type refusal string

func (r refusal) Error() string { return string(r) }

const askForStick = "Ask the operator for an ext4 stick whose key root owns, with mode 0600."

const (
	errOwner       refusal = "The key belongs to another user of this computer, as it does on a FAT, exFAT or NTFS stick. " + askForStick
	errMode        refusal = "Other users of this computer could read or replace the key, as they can on a FAT, exFAT or NTFS stick. " + askForStick
	errNoFile      refusal = "This is a link, a folder or a device, and not a file. " + askForStick
	errNoKey       refusal = "The file is damaged, or is not an officer's key. Ask the officer for the stick with her key."
	errStored      refusal = "The key is stored on this computer, and not on a stick. Ask the operator to move it to the officer's stick."
	errReplaced    refusal = "The key has changed since it was found. Insert the officer's stick, and try again."
	errRemoved     refusal = "The stick or its key has been removed. Insert the officer's stick, and try again."
	errDenied      refusal = "The dashboard is not allowed to read this. " + askForStick
	errUnreadable  refusal = "The stick cannot be read. Remove it and insert it again. If that does not help, tell the operator."
	errManyFiles   refusal = "The folder has too many files to be searched. Ask the operator for a stick that holds only the officer's key."
	errManyKeys    refusal = "The folder has too many keys to be searched. Ask the operator for a stick that holds only the officer's key."
	errManyFolders refusal = "The folder has too many folders to be searched. Remove other sticks and disks, or ask the operator to delete the unused folders."
)

// unreadable words an error of the system.
func unreadable(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, errNoFolder):
		return errRemoved
	case errors.Is(err, fs.ErrPermission):
		return errDenied
	}
	return errUnreadable
}
