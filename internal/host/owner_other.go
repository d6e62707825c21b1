//go:build !unix

package host

import "io/fs"

// Owner returns "", because the owner is unknown on this system.
func Owner(fs.FileInfo) string { return "" }
