// Package issuer implements the commands issuer, token and enroll. The first runs the service of
// roles/operator/issuer, or creates its issuing certificates from the root key. The second asks that service
// for an enrolment token. The third is the client side of enrolment: it generates a new node's keys,
// redeems the token and writes the node's folder.
package issuer

import (
	"cmp"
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
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/issuer"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// issuerWait is how long an operator's command waits for the issuer.
const issuerWait = 3 * time.Second

// Commands returns `statnet issuer`, `statnet token` and `statnet enroll`.
func Commands() []*cobra.Command {
	token := &cobra.Command{Use: "token", Short: "Create enrolment tokens for new nodes"}
	token.AddCommand(tokenCreateCommand())
	return []*cobra.Command{issuerCommand(), token, enrollCommand()}
}

func issuerCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "issuer --config FILE", Short: "Run an issuer: issue and renew node certificates", Args: cobra.NoArgs,
		Long: `Runs the online certificate issuer on an operator's node until SIGTERM. It certifies
new nodes that present a token (statnet token create), and renews the certificates
of nodes in the roster. The root key is not needed and stays offline. It also keeps
a ward's backup current, or else holds the other machines' encrypted backups.

Anyone with the keys in issuer.dir can connect as any node of those roles, but
cannot sign ledger records. Delete ROLE.key for each role that this issuer should
not certify.`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			n, _, err := node.Start(cmd.Context(), cmd.Flags(), config.RoleOperator)
			if err != nil {
				return err
			}
			defer n.Close()
			c := n.Config
			if !c.Issuer.On() {
				return noIssuerError(c)
			}
			nodes, err := net.Listen("tcp", n.Move().Listen(c.Issuer.Listen))
			if err != nil {
				return n.Explain(fmt.Errorf("issuer.listen: %w", err))
			}
			public, err := net.Listen("tcp", n.Move().Listen(c.Issuer.EnrolListen))
			if err != nil {
				_ = nodes.Close()
				return n.Explain(fmt.Errorf("issuer.enrol_listen: %w", err))
			}
			i, err := issuer.OpenIssuer(n, nodes, public)
			if err != nil {
				return nodeconfig.Explain("start the issuer of "+c.Path(), c.File, n.Explain(err))
			}
			defer i.Close()
			if err := n.Maintain(i.Metrics); err != nil {
				return n.Explain(err)
			}
			n.Log.Info("issuer runs", "id", c.ID, "listen", c.Issuer.Listen, "enrol_listen", c.Issuer.EnrolListen, "roles", strings.Join(i.Roles(), ","))
			_, _ = daemon.SdNotify(false, daemon.SdNotifyReady) // the listeners already queue connections
			return n.ExplainEnd(i.Run(cmd.Context()))
		},
	}
	cmd.AddCommand(createCommand())
	return cmd
}

func noIssuerError(c *config.Node) error {
	return cli.Usagef("statnet init --issuer DIR creates a cluster with an issuer",
		"%s: issuer: missing; try issuer: {listen: 0.0.0.0:7301, enrol_listen: 0.0.0.0:7302, address: ca.example.org:7301, enrol_address: ca.example.org:7302}", c.File)
}

func tokenCreateCommand() *cobra.Command {
	var role, id, host string
	var j wire.JoinRequest
	life := config.Duration(pki.TokenValidity)
	cmd := &cobra.Command{
		Use: "create --id ID", Short: "Create an enrolment token for one new node", Args: cobra.NoArgs,
		Long: `Prints a single-use token with which one machine can enrol under the given role and id.
Treat it like a password. It voids the node's earlier tokens and withdraws its pending
join request. If no issuer is running, the token is stored for its next start.

If a gateway's card has died, use statnet restore instead, which brings back its
recordings. Do not enrol a verifier to repair one on a ward's computer: once it has
joined, no backup restores that computer. Run statnet doctor with the damaged verifier's
--config.`,
		Example: "  sudo statnet token create --id gw-4 --patients p-0010,p-0011\n  sudo statnet token create --role verifier --id v5 --replaces v2\n" +
			"  sudo statnet token create --role server --id s4 --replaces s3",
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags(), config.RoleOperator)
			if err != nil {
				return err
			}
			defer n.Close()
			if !n.Config.Issuer.On() && !n.Config.Renew.On() {
				return noIssuerError(n.Config)
			}
			j.Node = role + "/" + id
			if host != "" && role == pki.RoleServer {
				j.Address = net.JoinHostPort(host, strconv.Itoa(config.ServerPort))
			} else if host != "" {
				j.Address = net.JoinHostPort(host, strconv.Itoa(config.VerifierPort))
				j.Raft = net.JoinHostPort(host, strconv.Itoa(config.RaftPort))
			}
			t, err := requestToken(cmd, n, j, life.Std())
			if err != nil {
				return err
			}
			nodeconfig.WarnMDNS(cmd.ErrOrStderr(), j.Address, t.Issuer)
			warnOfDeposits(cmd.Context(), cmd.ErrOrStderr(), n, j)
			warnOfVerifier(cmd.ErrOrStderr(), n, j)
			return printToken(cmd, setup.Globals.Output, t)
		},
	}
	f := cmd.Flags()
	f.StringVar(&role, "role", pki.RoleGateway, "role of the new node: "+strings.Join(pki.Roles, ", "))
	f.StringVar(&id, "id", "", "id of the new node, e.g. gw-4")
	f.Var(&life, "ttl", "lifetime of the token, 1m to 24h")
	f.StringSliceVar(&j.Patients, "patients", nil, "a gateway's patients, e.g. p-0010,p-0011")
	f.StringVar(&j.Replaces, "replaces", "", "gateway, verifier or server to remove when the new node is approved, e.g. v2")
	f.StringVar(&host, "host", "", "host name at which other nodes reach a new verifier or server, e.g. v5.home.lan (default: the address of the node that it replaces)")
	return cmd
}

// requestToken asks the issuer for a token. If no issuer responds, it creates the token locally,
// in the folder that an issuer with this --config reads.
func requestToken(cmd *cobra.Command, n *node.Node, j wire.JoinRequest, life time.Duration) (*pki.Token, error) {
	if err := issuer.CheckInvitation(n, j, life); err != nil {
		return nil, err
	}
	if err := checkVerifiersCanSign(cmd.Context(), n, j); err != nil {
		return nil, err
	}
	if err := checkNoFormerPatient(cmd.Context(), n, j); err != nil {
		return nil, err
	}
	to := n.Config.Renew
	text, err := "", error(wire.NewError(wire.CodeUnavailable, "node.yaml names none"))
	if to.On() {
		ctx, cancel := context.WithTimeout(cmd.Context(), issuerWait)
		defer cancel()
		text, err = n.Issuer().Invite(ctx, j, life)
	}
	switch {
	case err == nil:
		return pki.ParseToken(text)
	case wire.Code(err) == wire.CodeMalformed:
		var said *wire.Error
		errors.As(err, &said)
		return nil, cli.Usagef("statnet token create --help", "%s", said.Text)
	case !n.Config.Issuer.On():
		return nil, &cli.Error{Code: cli.Unavailable, What: "the issuer of " + to.Issuer + " at " + to.Address + " did not create a token", Cause: err.Error(), Err: err,
			Next: nodeconfig.StartIssuer(n.Config, n.Cluster)}
	}
	t, err := issuer.NewToken(n, j, life)
	if err == nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "no issuer answers at %s: start it before the token is used: %s\n", to.Address, nodeconfig.ServiceOf(n.Config).Start())
	}
	return t, err
}

// printToken prints only the token on standard output, so that TOKEN=$(…) works, unless another
// format is requested. Instructions go to standard error.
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
	var file string
	cmd := &cobra.Command{
		Use: "enroll TOKEN", Short: "Enrol this machine in a founding or a running cluster, using a token", Args: cobra.ExactArgs(1),
		Long: `Generates this machine's keys, and asks to join a running cluster or, with -f, a founding.
It sends nothing before TOKEN has authenticated the issuer, and prints the next step. With
sudo and the package, it installs and starts a single node; otherwise it only writes a
folder. Give - as TOKEN to read it from standard input, out of the process list.

In a founding, compare the fingerprint with every other party directly before you type
yes. Outside a ward, write down the printed passphrase: it opens this machine's backup,
which another machine holds.`,
		Example: "  statnet enroll statnet1-… -f study.yaml --dir study\n  sudo statnet enroll statnet1-…\n  statnet enroll statnet1-… --dir gw-4\n  sudo statnet enroll - --again --config /etc/statnet/node.yaml",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			globals, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			if r.Token, err = readToken(cmd.Context(), args[0], cmd.InOrStdin()); err != nil {
				return err
			}
			if file != "" {
				return runFounding(cmd, globals, r, file)
			}
			out, err := runEnroll(cmd, r, again)
			if err != nil {
				return err
			}
			return cli.Print(cmd.OutOrStdout(), globals.Output, out, out.rows())
		},
	}
	f := cmd.Flags()
	f.StringVarP(&file, "file", "f", "", "this party's copy of the file from which the cluster is founded")
	f.StringVar(&r.Dir, "dir", "", "only write the node's folder to this directory (default: ./ID, or for several entries that of statnet up)")
	f.StringVar(&r.Proofs, "proofs", "", "folder from which to copy the cluster's proof keys (default: fetch them)")
	f.StringVar(&r.Listen, "listen", "", "host:port at which other nodes reach this verifier or server (default: as given to token create)")
	f.StringVar(&r.RaftListen, "raft-listen", "", "host:port of this verifier's Raft listener (default: as given to token create)")
	f.BoolVar(&again, "again", false, "replace the expired certificate of the node of --config")
	return cmd
}

func runEnroll(cmd *cobra.Command, r Request, again bool) (*Outcome, error) {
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
	case !verifier && r.RaftListen != "", !issuer.Listens(id.Role) && r.Listen != "":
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
	if out.Dir != r.Dir { // a service runs it
		out.start = ""
	}
	out.Config = filepath.Join(out.Dir, provision.NodeFile)
	return out, nil
}

// readToken parses the token in arg, or on in if arg is "-". Its errors never quote the token,
// because errors end up in logs.
func readToken(ctx context.Context, arg string, in io.Reader) (*pki.Token, error) {
	if arg == "-" {
		if arg = cli.ReadAnswer(ctx, in); arg == "" { // it leaves the next line for a founding's question
			return nil, cmp.Or[error](ctx.Err(), cli.Usagef("statnet enroll --help", "TOKEN -: nothing on standard input"))
		}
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
	if o.paper != "" {
		r.Notes = append(append(r.Notes, ""), strings.Split(o.paper, "\n")...)
	}
	if o.note != "" {
		r.Notes = append(r.Notes, "", o.note)
	}
	if o.start != "" {
		r.Notes = append(r.Notes, "", "start the node, and keep it running:", "  "+o.start)
	}
	if o.access != "" {
		r.Notes = append(append(r.Notes, ""), strings.Split(o.access, "\n")...)
	}
	if o.Approve != "" {
		role, _, _ := strings.Cut(o.Node, "/")
		r.Notes = append(r.Notes, "", "the node is waiting for approval; "+node.ApprovalHint(role)+":", "  "+o.Approve)
		switch {
		case role == pki.RoleServer:
			r.Notes = append(r.Notes, "on the operator's machine add: "+officerKeyFlag)
		case o.bringsPatients:
			r.Notes = append(r.Notes, "add --doctor ID for each doctor who treats its patients; without it, no doctor may query them by name")
		}
	}
	for _, m := range o.Missing {
		r.Notes = append(r.Notes, "then "+m)
	}
	if strings.HasPrefix(o.Node, pki.RoleQuerier+"/") && o.Approve != "" && !strings.Contains(o.grantFlags, "--purpose") {
		r.Notes = append(r.Notes, "for a doctor who treats these patients add --by-name; any other querier gets only results of the cohort")
	}
	return r
}
