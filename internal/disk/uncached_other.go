//go:build !linux

package disk

import "os"

// dropCache does nothing, because only Linux is asked.
func dropCache(*os.File) {}
