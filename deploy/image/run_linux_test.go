//go:build e2e

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

// TestEntryPointRunsAWard does what an engine would: it unpacks the image, and runs its entry point
// as process 1 with the image's root directory, user and environment. The second run finds the
// cluster that the first left in the volume.
func TestEntryPointRunsAWard(t *testing.T) {
	needNamespaces(t)
	binary := filepath.Join(t.TempDir(), "statnet")
	must.OK(t, program.Build("statnet", "", binary))
	c := extract(t, unpack(t, archiveOf(t, newRelease(t, runtime.GOARCH, testkit.Read(t, binary)))))
	ward := testkit.Write(t, filepath.Join(c.root, "ward.yaml"), "version: 1\nname: home.example\nhost: 127.0.0.1\nqueriers: [{id: dr-a}]\n")
	must.OK(t, os.Chmod(ward, 0o644))

	created := c.runWard(t, func([]string) {}, "-f", "/ward.yaml", "--proofs=false")
	must.Equal(t, c.runWard(t, func(network []string) { c.admitPatient(t, network) }), created)
}

// admitPatient follows the manual. Only containers beside the ward's have the USB stick mounted.
func (c container) admitPatient(t *testing.T, network []string) {
	t.Helper()
	stick, mountPoint := testkit.PrivateDir(t), filepath.Join(c.root, "usb")
	uid, _, _ := strings.Cut(c.User, ":")
	owner, err := strconv.Atoi(uid)
	must.OK(t, errors.Join(err, os.Chown(stick, owner, owner), os.Mkdir(mountPoint, 0o755)))
	withStick := slices.Concat(network, []string{"unshare", "--mount", "sh", "-c", `mount --bind "$1" "$2" && shift 2 && exec "$@"`, "sh", stick, mountPoint})
	run := func(args ...string) string {
		t.Helper()
		var errs bytes.Buffer
		cmd := c.command(testkit.Within(t, 2*time.Minute), t, withStick, args)
		cmd.Stderr = &errs
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v\n%s%s", args, err, out, &errs)
		}
		return strings.TrimSpace(string(out))
	}
	run(slices.Concat(c.Entrypoint, []string{"--keys-to", "/usb"})...)
	run("statnet", "enroll", run("statnet", "token", "create", "--id", "gw-1", "--patients", "p-0001"), "--dir", "/tmp/gw-1")
	run("statnet", "roster", "approve", "gw-1", "--yes", "--doctor", "dr-a", "--officer-key", "/usb/dpo-1.key")
	if list := run("statnet", "patient", "list"); !regexp.MustCompile(`p-0001 .*dr-a`).MatchString(list) {
		t.Errorf("p-0001 is not admitted for dr-a:\n%s", list)
	}
}

func needNamespaces(t *testing.T) {
	t.Helper()
	if _, ok := machines[runtime.GOARCH]; !ok || os.Getuid() != 0 {
		t.Skip("needs root on amd64 or arm64")
	}
	testkit.NeedProgram(t, "unshare")
	testkit.NeedProgram(t, "ip")
	out, err := exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "ip", "link", "set", "lo", "up").CombinedOutput()
	if err != nil {
		testkit.Unavailable(t, "namespaces cannot be used here: %v: %s", err, out)
	}
}

// container is an image on disk.
type container struct {
	process
	root string
}

// extract writes the image's files, and the two that an engine provides: /proc and /dev/null.
func extract(t *testing.T, u unpacked) container {
	t.Helper()
	root := t.TempDir()
	must.OK(t, os.Chmod(root, 0o755))
	for _, h := range u.headers {
		path := filepath.Join(root, h.Name)
		if h.FileInfo().IsDir() {
			must.OK(t, os.Mkdir(path, 0))
		} else {
			must.OK(t, os.WriteFile(path, u.files[h.Name], 0))
		}
		must.OK(t, os.Chown(path, h.Uid, h.Gid))
		must.OK(t, os.Chmod(path, h.FileInfo().Mode()))
	}
	for _, path := range []string{"proc", "dev"} {
		must.OK(t, os.Mkdir(filepath.Join(root, path), 0))
		must.OK(t, os.Chmod(filepath.Join(root, path), 0o755))
	}
	must.OK(t, os.Chmod(testkit.Write(t, filepath.Join(root, "dev/null"), ""), 0o666)) // the file system may not allow devices
	return container{u.config.Config, root}
}

// command returns a command that runs args in the container. network is a command that runs its
// arguments in the container's network namespace.
func (c container) command(ctx context.Context, t *testing.T, network, args []string) *exec.Cmd {
	t.Helper()
	unshare, err := exec.LookPath("unshare")
	must.OK(t, err)
	uid, gid, _ := strings.Cut(c.User, ":")
	return exec.CommandContext(ctx, network[0], slices.Concat(network[1:], []string{"env", "-i"}, c.Env,
		[]string{unshare, "--pid", "--fork", "--kill-child", "--mount-proc", "--root", c.root, "--wd", c.WorkingDir, "--setuid", uid, "--setgid", gid}, args)...)
}

// runWard runs the entry point until the ward is ready, calls beside with the command that enters its
// network, stops it with SIGTERM, and returns the digest of the cluster that `statnet status` saw in between.
func (c container) runWard(t *testing.T, beside func(network []string), args ...string) string {
	t.Helper()
	ctx := testkit.Within(t, 3*time.Minute)
	up := c.command(ctx, t, []string{"unshare", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}, slices.Concat(c.Entrypoint, args))
	var log testkit.Log
	up.Stdout, up.Stderr, up.SysProcAttr = &log, &log, &syscall.SysProcAttr{Setpgid: true}
	up.Cancel = func() error { return syscall.Kill(-up.Process.Pid, syscall.SIGKILL) }
	must.OK(t, up.Start())
	ended := make(chan error, 1)
	go func() { ended <- up.Wait() }()
	for poll := time.Tick(50 * time.Millisecond); log.Count("ready: ") == 0; <-poll {
		if len(ended) > 0 {
			t.Fatalf("the entry point ended before it was ready: %v\n%s", <-ended, &log)
		}
	}

	network := []string{"nsenter", "--net", "--target", strconv.Itoa(up.Process.Pid)}
	var out []byte
	testkit.Eventually(t, "a healthy status", func() bool { // one verifier may be behind the others
		var err error
		out, err = c.command(ctx, t, network, []string{"statnet", "status", "--output", "json"}).Output()
		return err == nil
	})
	var status struct {
		Cluster string
		Digest  string `json:"cluster_digest"`
	}
	must.OK(t, json.Unmarshal(out, &status))
	must.Equal(t, status.Cluster, "home.example")
	if log.Count("v1: ") == 0 {
		t.Errorf("the container's output has no log of v1:\n%s", &log)
	}
	beside(network)

	must.OK(t, syscall.Kill(-up.Process.Pid, syscall.SIGTERM)) // unshare ignores it, and waits for its child
	if err := <-ended; err != nil {
		t.Fatalf("the entry point after SIGTERM: %v\n%s", err, &log)
	}
	return status.Digest
}
