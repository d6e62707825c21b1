//go:build unix

package cli

import (
	"errors"
	"syscall"
)

// diskFull reports whether err is due to a full disk or an exceeded quota.
func diskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
