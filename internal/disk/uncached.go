package disk

import "os"

// OpenUncached opens a file so that, on Linux, what has been synced is read from its disk and not from this machine's memory.
func OpenUncached(path string) (*os.File, error) {
	f, err := os.Open(path)
	if err == nil {
		dropCache(f)
	}
	return f, err
}
