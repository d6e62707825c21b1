package stick

import (
	"errors"
	"io/fs"
)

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
