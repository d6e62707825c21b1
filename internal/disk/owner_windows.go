package disk

import "os"

// KeepOwner does nothing: there is no sudo.
func KeepOwner(string) error { return nil }

// MakeFolder is os.MkdirAll.
func MakeFolder(dir string) error { return os.MkdirAll(dir, 0o700) }

// LikeFolder does nothing.
func LikeFolder(string) error { return nil }

// OwnerIn returns -1 and -1, which leave the owner unchanged.
func OwnerIn(string) (uid, gid int) { return -1, -1 }
