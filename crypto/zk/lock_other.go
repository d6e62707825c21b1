//go:build !unix

package zk

// lockFolder does nothing on systems without flock. If two processes then mix
// their keys, Load detects it.
func lockFolder(string) (release func(), err error) { return func() {}, nil }
