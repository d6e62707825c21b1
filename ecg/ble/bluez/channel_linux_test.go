package bluez

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

func TestClassify(t *testing.T) {
	for _, tt := range []struct {
		errno   unix.Errno
		encrypt bool
		want    error
	}{
		{unix.EACCES, true, ErrKeyRefused},
		{unix.EBADE, true, ErrKeyRefused},
		{unix.ECONNABORTED, true, ErrKeyRefused},
		{unix.ECONNABORTED, false, unix.ECONNABORTED},
		{unix.EACCES, false, unix.EACCES},
		{unix.ENOSYS, true, ErrNotReached}, // a weak signal must not cost a bond
		{unix.ETIMEDOUT, true, ErrNotReached},
		{unix.EBUSY, false, ErrBusy},
	} {
		if got := classify(tt.errno, tt.encrypt); !errors.Is(got, tt.want) {
			t.Errorf("classify(%v, %t) = %v, want %v", tt.errno, tt.encrypt, got, tt.want)
		}
	}
}
