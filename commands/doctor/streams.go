package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/host"
	"statnet/roles/node/filesource"
)

// hiddenFolders are those that ProtectHome, PrivateTmp and PrivateDevices hide from the service; see deploy/systemd.
var hiddenFolders = []string{"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/", "/dev/"}

func (d *Doctor) hasStream(patient string) bool {
	return slices.ContainsFunc(d.Node.Patches, func(p config.Patch) bool { return p.Patient == patient && p.Source.IsStream() })
}

// checkStreams returns a line for each stream.
func (d *Doctor) checkStreams(ctx context.Context) (lines []Line) {
	for _, p := range d.Node.Patches {
		if p.Source.IsStream() {
			level, found, next := d.checkStream(ctx, p)
			lines = append(lines, Line{level, "stream of " + p.ID, p.Source.File + ": " + found, next})
		}
	}
	return lines
}

func (d *Doctor) checkStream(ctx context.Context, p config.Patch) (level Level, found, next string) {
	const move = "use a path in /var/spool/statnet, as Streams in docs/reference/patches.md says"
	file := p.Source.File
	target, err := filepath.EvalSymlinks(file)
	isHidden := func(folder string) bool { return strings.HasPrefix(file, folder) || strings.HasPrefix(target, folder) }
	if d.system && slices.ContainsFunc(hiddenFolders, isHidden) {
		return Fail, "the service's sandbox hides this folder", move
	}
	if fault := filesource.CheckStream(p, d.Node.Patches); fault != nil {
		return Fail, fault.Error(), "correct that, or " + move
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Warn, "does not exist yet, so nothing is recorded", "start its writer, or correct its name in " + d.Node.File
	case runtime.GOOS != "linux":
		return OK, "exists; its permissions are checked only on Linux", ""
	case d.mayRead(ctx, file):
		return OK, "the gateway can read it; statnet status --patches shows whether lines come", ""
	case d.system:
		return Fail, "the service, which runs as " + serviceUser + ", cannot read it",
			fmt.Sprintf("sudo chgrp %s %s && sudo chmod g+r %[2]s; or, if its folder is closed to the service, %s", serviceUser, cli.QuotePath(file), move)
	}
	return Fail, "this user cannot read it", "run this as the gateway's user, or let that user read it"
}

// mayRead reports whether the gateway's user may read a file. It does not open it, which would wake the writer of a pipe.
func (d *Doctor) mayRead(ctx context.Context, file string) bool {
	command := []string{"test", "-r", file}
	if d.system && os.Geteuid() == 0 {
		command = append([]string{"setpriv", "--reuid", serviceUser, "--regid", serviceUser, "--init-groups"}, command...)
	}
	_, err := host.RunBackground(ctx, command[0], command[1:]...)
	return err == nil
}
