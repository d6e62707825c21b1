//go:build !unix

package up

import "statnet/internal/cli"

// lock fails, because nodes report their readiness on a kind of socket that only Unix has.
func lock(string) (unlock func(), err error) {
	return nil, cli.Usagef("run it on a Linux computer", "up: this system cannot run a ward")
}
