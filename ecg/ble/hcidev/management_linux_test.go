package hcidev

import (
	"testing"

	"golang.org/x/sys/unix"

	"statnet/test/must"
)

// TestExchange takes its packets from BlueZ's doc/mgmt-api.txt. test/bluez asks a real kernel.
func TestExchange(t *testing.T) {
	const (
		command     = "\x4c\x00\x02\x00\x05\x00" + "\x1a\x00\x02\xe8\x03"
		complete    = "\x01\x00\x02\x00\x03\x00" + "\x4c\x00"
		status      = "\x02\x00\x02\x00\x03\x00" + "\x4c\x00"
		newSettings = "\x06\x00\x02\x00\x04\x00" + "\xc1\x0a\x00\x00"
		refusal     = "the kernel refuses management command 0x004c with status "
	)
	for name, tt := range map[string]struct {
		events []string
		want   string // the result or the error
	}{
		"the command completes":        {[]string{complete + "\x00ab"}, "ab"},
		"a long result is cut":         {[]string{complete + "\x00abcd"}, "abc"},
		"its status is success":        {[]string{status + "\x00"}, ""},
		"the adapter is not available": {[]string{status + "\x11"}, errUnavailable.Error()},
		"the kernel lacks the command": {[]string{status + "\x01"}, refusal + "0x01"},
		"another event comes first":    {[]string{newSettings, status + "\x14"}, refusal + "0x14"},
		"no answer comes":              {[]string{newSettings}, "read the answer to management command 0x004c: " + unix.EAGAIN.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
			must.OK(t, err)
			socket, kernel := ends[0], ends[1]
			defer unix.Close(socket)
			defer unix.Close(kernel)
			for _, event := range tt.events {
				_, err := unix.Write(kernel, []byte(event))
				must.OK(t, err)
			}
			result, err := Device(2).exchange(socket, setDefaultSystemConfig, timeoutEntry, 3)
			got := string(result)
			if err != nil {
				got = err.Error()
			}
			must.Equal(t, got, tt.want)
			sent := make([]byte, 64)
			n, err := unix.Read(kernel, sent)
			must.OK(t, err)
			must.Equal(t, string(sent[:n]), command)
		})
	}
}
