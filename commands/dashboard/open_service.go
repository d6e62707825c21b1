package dashboard

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/user"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/host"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodeconfig"
)

// serveDesk serves the operator's dashboard to the ward's staff. It prints no address, because other users read the journal.
func serveDesk(ctx context.Context, flags *pflag.FlagSet, port uint16) error {
	group, err := user.LookupGroup(nodeconfig.DeskGroup)
	if err != nil {
		return cli.Usagef("sudo statnet up --desk USER", "start the workspace: %v", err)
	}
	gid, err := strconv.Atoi(group.Gid)
	if err != nil {
		return fmt.Errorf("read the id of the group %s: %w", group.Name, err)
	}
	i, err := listen(ctx, flags, port, node.DeskFile, config.RoleOperator)
	if err != nil {
		return err
	}
	defer i.close()
	i.server.signIn.advice = adviceAtDesk
	if err := i.server.publishAddress(&addressFile{path: nodeconfig.DeskAddressFile, group: gid}); err != nil {
		return err
	}
	host.Complete()
	return i.serve(ctx, func(ctx context.Context) error { return watchResolver(ctx, i.node) })
}

// watchResolver returns an error when no verifier's name can be resolved, so that systemd starts the desk again. Its
// sandbox keeps the resolv.conf of its start, which the network may have replaced since.
func watchResolver(ctx context.Context, n *node.Node) error {
	for clock.Sleep(ctx, time.Minute) {
		if err := resolveAny(ctx, n.Live().Verifiers, n.Move(), net.DefaultResolver.LookupHost); err != nil && ctx.Err() == nil {
			return &cli.Error{Code: cli.Unavailable, Err: err, What: "find the verifiers", Cause: err.Error(), Next: "sudo statnet status"}
		}
	}
	return nil
}

// resolveAny returns nil if the host of a verifier is an IP address, or a name that lookUp knows.
func resolveAny(ctx context.Context, verifiers []config.Verifier, move config.WardMove, lookUp func(context.Context, string) ([]string, error)) error {
	var errs []error
	for _, v := range verifiers {
		name, _, _ := net.SplitHostPort(move.Dial(v.Address)) // the roster's addresses are valid
		_, err := lookUp(ctx, name)
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
