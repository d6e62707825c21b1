package host

import (
	"errors"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"statnet/test/testkit"
)

func TestClockIsSetOnlyByATimeServer(t *testing.T) {
	for _, tt := range []struct {
		name   string
		state  int
		status int32
		want   bool
	}{
		{"set", unix.TIME_OK, unix.STA_PLL, true},
		{"set, with a leap second to come", unix.TIME_INS, unix.STA_PLL | unix.STA_INS, true},
		{"not set", unix.TIME_ERROR, unix.STA_UNSYNC, false},
		{"set by hand", unix.TIME_OK, unix.STA_UNSYNC, false},
		{"a clock in error", unix.TIME_ERROR, unix.STA_PLL, false},
	} {
		if got, err := synchronised(tt.state, &unix.Timex{Status: tt.status}, nil); got != tt.want || err != nil {
			t.Errorf("%s: synchronised = %t, %v, want %t", tt.name, got, err, tt.want)
		}
	}
	if got, err := synchronised(unix.TIME_OK, new(unix.Timex), unix.EPERM); got || !errors.Is(err, unix.EPERM) {
		t.Errorf("synchronised = %t, %v, want that the kernel did not say", got, err)
	}
	if _, err := ClockSynchronised(); err != nil {
		t.Errorf("ClockSynchronised = %v", err)
	}
}

func TestRoom(t *testing.T) {
	for _, tt := range []struct {
		s       unix.Statfs_t
		bytes   uint64
		percent int
	}{
		{unix.Statfs_t{Blocks: 200, Bfree: 100, Bavail: 50, Bsize: 4096}, 204800, 25}, // the rest is root's
		{unix.Statfs_t{Blocks: 1, Bavail: 1, Bsize: 512}, 512, 100},
		{unix.Statfs_t{Bsize: 4096}, 0, 0},
	} {
		if bytes, percent := freeSpace(&tt.s); bytes != tt.bytes || percent != tt.percent {
			t.Errorf("room = %d bytes, %d %%, want %d, %d %%", bytes, percent, tt.bytes, tt.percent)
		}
	}
	if bytes, percent, err := DiskFree(t.TempDir()); err != nil || bytes == 0 || percent < 0 || percent > 100 {
		t.Errorf("DiskFree = %d, %d, %v", bytes, percent, err)
	}
	if bytes, percent, err := DiskFree(filepath.Join(t.TempDir(), "absent")); err == nil || bytes != 0 || percent != 0 {
		t.Errorf("DiskFree of an absent folder = %d, %d, %v, want an error", bytes, percent, err)
	}
}

func TestWritable(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	testkit.Write(t, file, "")
	for dir, want := range map[string]bool{t.TempDir(): true, filepath.Join(t.TempDir(), "new", "folder"): true, filepath.Join(file, "new"): false} {
		if err := Writable(dir); (err == nil) != want {
			t.Errorf("%s: %v, want writable %t", dir, err, want)
		}
	}
}
