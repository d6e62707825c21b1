//go:build !linux

package backup

import (
	"errors"
	"fmt"
	"os"
)

func createInMemory() (f *os.File, path string, err error) {
	return nil, "", fmt.Errorf("create a file in memory: %w", errors.ErrUnsupported)
}
