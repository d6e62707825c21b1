package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
)

// readyTimeout limits the wait for services, which go on starting afterwards. Reading the ledger does not count.
const readyTimeout = 10 * time.Minute

// userPrefix and a node's id name its system user, as in deploy/systemd/statnet-ward-.service.d.
const userPrefix = "statnet-"

func unitOf(command, id string) string {
	return nodeconfig.Service{Command: command, ID: id}.WardUnit() + ".service"
}

func unitsInstalled() bool {
	return runTool("systemctl", "cat", unitOf(config.RoleVerifier, "v1")) == nil
}

// runServices enables and starts a service for each node of the roster, and disables the others. After a
// move it restarts them. It returns when the cluster is ready.
func runServices(ctx context.Context, o options, w *ward, r *roster, moved bool, c *console) error {
	all := slices.DeleteFunc(w.localNodes(), func(n localNode) bool { return n.command == config.RoleGateway })
	nodes, _ := r.split(all)
	if err := handToUsers(w, nodes); err != nil {
		return err
	}
	if err := w.admitIssuerToBackup(o); err != nil {
		warnOfBackup(err, c) // the ward runs without its backup, and status says so
	}
	c.progress("starting %s; journalctl -u 'statnet-ward-*' shows their logs", cli.Count(len(nodes), "service"))
	if moved {
		if err := runTool("systemctl", append([]string{"stop"}, unitsOf(nodes)...)...); err != nil {
			return err
		}
	}
	if err := c.await(ctx, "systemd to start the services", func() error { return setServices("enable", nodes) }); err != nil {
		c.warn("%v", err) // systemd tries again, and the others may suffice
	}
	deskErr := c.await(ctx, "systemd to start the desk", func() error { return w.startDesk(o, nodes, moved) })
	if err := awaitServices(ctx, w, r, c); err != nil {
		return err
	}
	_, left := r.split(all)
	if err := errors.Join(setServices("disable", left), disableDesk(left)); err != nil {
		return err
	}
	for _, n := range left {
		c.print("%s has left the roster, and its service is disabled.", n.path)
	}
	sayReady := func() {
		c.print("%s", readyText(w, r, "sudo "))
		now := health.Of(ctx, r.operator)
		warnOfHold(now, c)
		for _, line := range backlogOf(now) {
			c.progress("%s", line)
		}
		deskErr = reportDesk(o, deskErr, c)
	}
	err := w.updateBackupAround(ctx, sayReady, r.operator, c)
	if err != nil && o.backupTo == "" {
		warnOfBackup(err, c)
		return deskErr
	}
	return errors.Join(err, deskErr)
}

func awaitServices(parent context.Context, w *ward, r *roster, c *console) error {
	limited, cancel := whileNodesRead(parent, r.ledger.Fetched, func() *health.Cluster { return health.Of(parent, r.operator) })
	defer cancel()
	both, ctx := errgroup.WithContext(limited)
	both.Go(func() error { return r.follow(ctx) })
	both.Go(func() error {
		defer cancel()
		return r.awaitReady(ctx, w, c)
	})
	err := both.Wait()
	if err != nil && errors.Is(context.Cause(limited), context.DeadlineExceeded) {
		return &cli.Error{Code: cli.Unavailable, Err: err, What: fmt.Sprintf("start the ward: it is not ready after %v", readyTimeout),
			Cause: "it needs a quorum of verifiers and, for a new collective key, every server", Next: "sudo statnet status; journalctl -u 'statnet-ward-*'"}
	}
	return cmp.Or(parent.Err(), err)
}

// setServices enables and starts, or disables and stops, the nodes' services.
func setServices(verb string, nodes []localNode) error {
	if len(nodes) == 0 {
		return nil
	}
	return runTool("systemctl", append([]string{verb, "--now"}, unitsOf(nodes)...)...)
}

func unitsOf(nodes []localNode) (units []string) {
	for _, n := range nodes {
		units = append(units, unitOf(n.command, n.id))
	}
	return units
}

// handToUsers gives each node's folder to a system user of its own, so that a flaw in one process
// does not expose the keys of the others.
func handToUsers(w *ward, nodes []localNode) error {
	args := []string{"--inline"}
	for _, n := range nodes {
		args = append(args, fmt.Sprintf(`u %s%s - "statnet %s"`, userPrefix, n.id, n.command))
	}
	if err := runTool("systemd-sysusers", args...); err != nil {
		return err
	}
	if err := errors.Join(os.Chmod(w.dir, 0o755), os.Chmod(w.folder(""), 0o755)); err != nil { // whatever the umask was
		return err
	}
	for _, n := range nodes {
		if err := handToUser(w.folder(n.id), userPrefix+n.id); err != nil {
			return fmt.Errorf("hand %s to its user: %w", w.folder(n.id), err)
		}
	}
	return nil
}

// lookUpUser returns the ids of a system user.
func lookUpUser(name string) (uid, gid int, err error) {
	u, err := user.Lookup(name)
	if err != nil {
		return 0, 0, err
	}
	uid, errUID := strconv.Atoi(u.Uid)
	gid, errGID := strconv.Atoi(u.Gid)
	return uid, gid, errors.Join(errUID, errGID)
}

func handToUser(dir, name string) error {
	uid, gid, err := lookUpUser(name)
	if err != nil {
		return err
	}
	if err := os.Lchown(dir, uid, gid); err != nil {
		return err
	}
	return disk.KeepOwner(dir)
}

// runTool runs a program of systemd. Its error includes the program's output.
func runTool(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, args[0], err, strings.Join(strings.Fields(string(out)), " "))
	}
	return nil
}
