//go:build unix

package up

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"statnet/internal/cli"
)

// lock refuses a second `up` in dir. The kernel releases the lock when the process ends.
func lock(dir string) (unlock func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("lock the ward: %w", err)
	}
	if err := syscall.Flock(int(d.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = d.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, &cli.Error{Code: cli.Usage, Err: err, What: "start the ward in " + dir, Cause: "another statnet up is running it",
				Next: "statnet status, or stop the other one first"}
		}
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return func() { _ = d.Close() }, nil
}
