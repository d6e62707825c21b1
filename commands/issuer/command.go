package issuer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"statnet/commands/setup"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
	"statnet/internal/provision"
	"statnet/wire"
)

// Commands are `statnet issuer`, `statnet token` and `statnet enroll`.
func Commands() []*cobra.Command {
	token := &cobra.Command{Use: "token", Short: "Create enrolment tokens for new nodes"}
	token.AddCommand(tokenCreate())
	return []*cobra.Command{issuerCommand(), token, enrollCommand()}
}

func issuerCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "issuer --config FILE", Short: "Run an issuer: issue and renew node certificates", Args: cobra.NoArgs,
		Long: `Runs the online issuer of an operator's node until SIGTERM: new nodes with a token (statnet token create) get a
certificate, nodes of the roster renew theirs. The root's key is not needed and stays offline. Whoever has the keys in
issuer.dir can connect as any node of those roles, but can sign no record: delete ROLE.key for roles that shall not be
issued here.`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			n, _, err := node.Start(cmd.Context(), cmd.Flags(), config.RoleOperator)
			if err != nil {
				return err
			}
			defer n.Close()
			c := n.Config
			if !c.Issuer.On() {
				return noIssuer(c)
			}
			nodes, err := net.Listen("tcp", c.Issuer.Listen)
			if err != nil {
				return n.Explain(fmt.Errorf("issuer.listen: %w", err))
			}
			public, err := net.Listen("tcp", c.Issuer.EnrolListen)
			if err != nil {
				_ = nodes.Close()
				return n.Explain(fmt.Errorf("issuer.enrol_listen: %w", err))
			}
			i, err := OpenIssuer(n, nodes, public)
			if err != nil {
				return nodeconfig.Explain("start the issuer of "+c.Path(), c.File, n.Explain(err))
			}
			defer i.Close()
			if err := n.Maintain(i.metrics); err != nil {
				return n.Explain(err)
			}
			n.Log.Info("issuer runs", "id", c.ID, "listen", c.Issuer.Listen, "enrol_listen", c.Issuer.EnrolListen, "roles", strings.Join(i.roles(), ","))
			_, _ = daemon.SdNotify(false, daemon.SdNotifyReady) // who dials now waits at a listener
			return i.Run(cmd.Context())
		},
	}
	cmd.AddCommand(create())
	return cmd
}

func noIssuer(c *config.Node) error {
	return cli.Usagef("statnet init --issuer DIR makes a cluster with one",
		"%s: issuer: missing, e.g. issuer: {listen: 0.0.0.0:7301, enrol_listen: 0.0.0.0:7302, address: ca.example.org:7301, enrol_address: ca.example.org:7302}", c.File)
}

func tokenCreate() *cobra.Command {
	var role, id, host string
	var j wire.JoinRequest
	life := config.Duration(pki.TokenValidity)
	cmd := &cobra.Command{
		Use: "create --role ROLE --id ID", Short: "Make a token for one new node", Args: cobra.NoArgs,
		Long: `Prints a token with which one machine can enrol, once, under the given role and name. Hand it over like a password.
The issuer (statnet issuer) makes it, wherever that runs; if none runs, it is left in data_dir for the next one.

What is said here about the node is what its operators are asked for once it has enrolled: a gateway's patients, and
the node that it replaces, whose patients or address it takes over. A server joins only in place of a lost one.

A new token voids the node's earlier tokens, and withdraws a request of that name that still waits for approval.`,
		Example: "  sudo statnet token create --id gw-4 --patients p-0010,p-0011\n  sudo statnet token create --role verifier --id v5 --replaces v2\n" +
			"  sudo statnet token create --role server --id s4 --replaces s3",
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags(), config.RoleOperator)
			if err != nil {
				return err
			}
			defer n.Close()
			if !n.Config.Issuer.On() && !n.Config.Renew.On() {
				return noIssuer(n.Config)
			}
			j.Node = role + "/" + id
			if host != "" && role == pki.RoleServer {
				j.Address = net.JoinHostPort(host, strconv.Itoa(config.ServerPort))
			} else if host != "" {
				j.Address = net.JoinHostPort(host, strconv.Itoa(config.VerifierPort))
				j.Raft = net.JoinHostPort(host, strconv.Itoa(config.RaftPort))
			}
			t, err := askToken(cmd, n, j, life.Std())
			if err != nil {
				return err
			}
			nodeconfig.WarnMDNS(cmd.ErrOrStderr(), j.Address, t.Issuer)
			return printToken(cmd, setup.Globals.Output, t)
		},
	}
	f := cmd.Flags()
	f.StringVar(&role, "role", pki.RoleGateway, "what the new node will be: "+strings.Join(pki.Roles, ", "))
	f.StringVar(&id, "id", "", "its name, e.g. gw-4")
	f.Var(&life, "ttl", "how long the token can be used, 1m to 24h")
	f.StringSliceVar(&j.Patients, "patients", nil, "a gateway's patients, e.g. p-0010,p-0011")
	f.StringVar(&j.Replaces, "replaces", "", "gateway, verifier or server that leaves when this one is let in, e.g. v2")
	f.StringVar(&host, "host", "", "a verifier's or server's machine, as others reach it, e.g. v5.home.lan (default: the address of the node that it replaces)")
	return cmd
}

// askToken has the issuer make a token. If none answers, or one of an older build, it is made
// here, in the folder where an issuer that is started with this --config looks for it.
func askToken(cmd *cobra.Command, n *node.Node, j wire.JoinRequest, life time.Duration) (*pki.Token, error) {
	if err := checkInvitation(n, j, life); err != nil {
		return nil, err
	}
	to := n.Config.Renew
	text, err := "", error(wire.NewError(wire.CodeUnavailable, "node.yaml names none"))
	if to.On() {
		ctx, cancel := context.WithTimeout(cmd.Context(), issuerWait)
		defer cancel()
		n.Dialer.SetAddress(config.RoleOperator+"/"+to.Issuer, to.Address)
		text, err = n.Dialer.Issuer(to.Issuer).Invite(ctx, j, life)
	}
	switch {
	case err == nil:
		return pki.ParseToken(text)
	case wire.Code(err) == wire.CodeMalformed:
		var said *wire.Error
		errors.As(err, &said)
		return nil, cli.Usagef("statnet token create --help", "%s", said.Text)
	case !n.Config.Issuer.On():
		return nil, &cli.Error{Code: cli.Unavailable, What: "the issuer of " + to.Issuer + " at " + to.Address + " makes no token", Cause: err.Error(), Err: err,
			Next: "on its machine: sudo systemctl start statnet-issuer"}
	}
	t, err := newToken(n, j, life)
	if err == nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "no issuer answers at %s: start it before the token is used, with this --config\n", to.Address)
	}
	return t, err
}

// printToken prints the token alone, for TOKEN=$(…), unless another format is
// asked for; what to do with it goes to standard error.
func printToken(cmd *cobra.Command, format cli.Format, t *pki.Token) error {
	fmt.Fprintf(cmd.ErrOrStderr(), "%s may use it once, until %s: statnet enroll TOKEN\n", t.Identity.Path(), t.Expires.Format(time.RFC3339))
	if format == cli.Table {
		_, err := fmt.Fprintln(cmd.OutOrStdout(), t.Text())
		return err
	}
	out := struct {
		Schema  string    `json:"schema"`
		Token   string    `json:"token"`
		Node    string    `json:"node"`
		Issuer  string    `json:"issuer"`
		Expires time.Time `json:"expires"`
	}{"statnet.token.v1", t.Text(), t.Identity.Path(), t.Issuer, t.Expires}
	rows := cli.Rows{Head: []string{"token", "node", "issuer", "expires"}}
	rows.Add(out.Token, out.Node, out.Issuer, out.Expires.Format(time.RFC3339))
	return cli.Print(cmd.OutOrStdout(), format, out, rows)
}

func enrollCommand() *cobra.Command {
	var r Request
	var again bool
	cmd := &cobra.Command{
		Use: "enroll TOKEN", Short: "Enrol this machine in a running cluster, using a token", Args: cobra.ExactArgs(1),
		Long: `Makes keys, checks that the issuer stands under the root that TOKEN names before it sends anything, gets a certificate
and the cluster's configuration, and asks the operators to let the node in: the command for that is printed, with
a fingerprint that binds the approval to this machine's keys. With sudo,
on a machine with the package, the node is installed and its service started; it waits until it is let in, and fetches
the keys for its proofs then. With --dir, and for anybody else, a complete folder is written, and no more. The secret
keys never leave the machine. TOKEN - reads it from standard input, so that it stands in no list of processes.

With --again a node whose certificate has ended gets a new one for the keys that it has.`,
		Example: "  sudo statnet enroll statnet1-…\n  statnet enroll statnet1-… --dir gw-4\n  sudo statnet enroll - --again --config /etc/statnet/node.yaml",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			globals, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			if r.Token, err = readToken(args[0], cmd.InOrStdin()); err != nil {
				return err
			}
			out, err := run(cmd, r, again)
			if err != nil {
				return err
			}
			return cli.Print(cmd.OutOrStdout(), globals.Output, out, out.rows())
		},
	}
	f := cmd.Flags()
	f.StringVar(&r.Dir, "dir", "", "directory to write, and nothing else (default: ./ID)")
	f.StringVar(&r.Proofs, "proofs", "", "folder with the cluster's proof keys, to be copied (default: they are fetched)")
	f.StringVar(&r.Listen, "listen", "", "a verifier or server: host:port of its API, as others reach it (default: as its token was made for)")
	f.StringVar(&r.RaftListen, "raft-listen", "", "a verifier: host:port for the other verifiers (default: likewise)")
	f.BoolVar(&again, "again", false, "a new certificate for the node of --config, whose own has ended")
	return cmd
}

func run(cmd *cobra.Command, r Request, again bool) (*Outcome, error) {
	const next = "statnet enroll --help"
	id := r.Token.Identity
	if again {
		path, err := cmd.Flags().GetString(cli.FlagConfig)
		if err != nil || path == "" {
			return nil, cli.Usagef(next, "--config: required with --again, e.g. --config gw-1/node.yaml")
		}
		setup, err := nodeconfig.LoadFile(path, cmd.Flags())
		if err != nil {
			return nil, err
		}
		return Again(cmd.Context(), r.Token, setup.Node)
	}
	switch verifier := id.Role == pki.RoleVerifier; {
	case verifier && (r.Listen == "") != (r.RaftListen == ""):
		return nil, cli.Usagef(next, "--listen and --raft-listen: one needs the other, e.g. --listen v5.example.org:7100 --raft-listen v5.example.org:7200")
	case !verifier && r.RaftListen != "", !listens(id.Role) && r.Listen != "":
		return nil, cli.Usagef(next, "--listen and --raft-listen: only a verifier listens at both, and a server at --listen; the token is for %s", id.Path())
	}
	for _, f := range [][2]string{{"--listen", r.Listen}, {"--raft-listen", r.RaftListen}} {
		if err := config.CheckAddress(f[1]); f[1] != "" && err != nil {
			return nil, cli.Usagef(next, "%s %.80q: %v, e.g. %s.example.org:7100", f[0], f[1], err, id.ID)
		}
	}
	if r.Dir != "" {
		return Enroll(cmd.Context(), r)
	}
	r.Dir = id.ID
	out, err := Enroll(cmd.Context(), r)
	if err != nil {
		return nil, err
	}
	if out.Dir, out.note, err = setup.Settle(cmd.Flags(), r.Dir, id.Role); err != nil {
		return nil, err
	}
	out.Config = filepath.Join(out.Dir, provision.NodeFile)
	return out, nil
}

// readToken never repeats the token in an error: errors end up in logs.
func readToken(arg string, in io.Reader) (*pki.Token, error) {
	if arg == "-" {
		line, err := bufio.NewReader(io.LimitReader(in, 4096)).ReadString('\n')
		if err != nil && line == "" {
			return nil, cli.Usagef("statnet enroll --help", "TOKEN -: nothing on standard input")
		}
		arg = line
	}
	t, err := pki.ParseToken(strings.TrimSpace(arg))
	if err != nil {
		return nil, cli.Usagef("ask the operator: statnet token create", "TOKEN: %v", err)
	}
	return t, nil
}

func (o *Outcome) rows() cli.Rows {
	r := cli.Rows{Head: []string{"what", "value"}}
	r.Add("node", o.Node)
	r.Add("config", o.Config)
	r.Add("record key", o.RecordKey)
	if o.Fingerprint != "" {
		r.Add("fingerprint", o.Fingerprint)
	}
	r.Add("certificate until", o.Expires.Format(time.RFC3339))
	if o.note != "" {
		r.Notes = append(r.Notes, "", o.note)
	}
	if o.Approve != "" {
		role, _, _ := strings.Cut(o.Node, "/")
		r.Notes = append(r.Notes, "", "it has asked to be let in; "+node.WhereLetIn(role)+":", "  "+o.Approve)
		if role == pki.RoleServer {
			r.Notes = append(r.Notes, "on the operator's machine add: --officer-key ward/"+provision.OfficerKey)
		}
	} else if o.Propose != "" {
		r.Notes = append(r.Notes, "", "it takes part once operators have signed this (statnet roster approve):", "  "+o.Propose)
	}
	for _, m := range o.Missing {
		r.Notes = append(r.Notes, "then "+m)
	}
	return r
}
