package roster

import (
	"os"
	"strings"

	"github.com/spf13/cobra"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
)

// Commands are `statnet roster` and `statnet policy`.
func Commands() []*cobra.Command { return []*cobra.Command{rosterCommand(), policyCommand()} }

// result is printed for programs as it is, and for people as rows.
type result interface{ rows() cli.Rows }

// with opens the node of --config and prints what use returns.
func with(cmd *cobra.Command, use func(*node.Node) (result, error), roles ...string) error {
	n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags(), roles...)
	if err != nil {
		return err
	}
	defer n.Close()
	r, err := use(n)
	if err != nil {
		return err
	}
	return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, r, r.rows())
}

func rosterCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "roster", Short: "Show or change the members of the cluster"}
	cmd.AddCommand(rosterShow(), rosterPropose(), rosterApprove())
	return cmd
}

func rosterShow() *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "Show who takes part now", Args: cobra.NoArgs,
		Long: "Reads the ledger from the verifiers and lists every node of the roster in force, with its keys.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return with(cmd, func(n *node.Node) (result, error) {
				var r Roster
				err := ledgerOf(n).view(cmd.Context(), func(s *fsm.State) error {
					r = rosterOf(s)
					return nil
				})
				if err == nil && n.Config.Role != config.RoleQuerier {
					list, _ := waiting(cmd.Context(), n) // the roster is there without an issuer, too
					r.Waiting = waitingNodes(list)
				}
				return r, err
			}, config.RoleOperator, config.RoleVerifier, config.RoleServer, config.RoleQuerier)
		},
	}
}

func rosterPropose() *cobra.Command {
	var members MemberChange
	verifiers := VerifierChange{F: -1, Q: -1}
	var rules uint64
	var out, replace string
	var move []string
	cmd := &cobra.Command{
		Use: "propose --out FILE", Short: "Write a proposal to change the roster", Args: cobra.NoArgs,
		Long: `Writes a file that names the change, for those who must sign it (statnet roster approve). A node that is removed and
added in one proposal gets a new key. A removed gateway is cut off within 5 seconds of the record. Verifiers change
separately: a list of verifiers counts from the first checkpoint after its record, which old and new verifiers sign.
--move is for a server or verifier whose machine has another address now. --replace-server is for a server that is lost
for good: the threshold of the surviving servers, the officers and the operators must all sign.
Newer rules of the ledger need no proposal: ` + rulesBegin + `.`,
		Example: "  statnet roster propose --remove gateway/gw-1 --reason 'stolen' --out gw-1.json --config op-1/node.yaml\n" +
			"  statnet roster propose --cosign-key v1=<64 hex> --out v1.json --config op-1/node.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, m := range move {
				if strings.HasPrefix(m, config.RoleVerifier+"/") {
					verifiers.Move = append(verifiers.Move, m)
				} else {
					members.Move = append(members.Move, m)
				}
			}
			change := members.body
			wants := len(members.Add)+len(members.Remove)+len(members.Move) > 0
			verifiers.Reason = members.Reason
			switch {
			case out == "":
				return cli.Usagef(cmd.CommandPath()+" --help", "--out: required, e.g. --out change.json")
			case replace != "" && (wants || verifiers.any() || rules > 0):
				return cli.Usagef(cmd.CommandPath()+" --help", "--replace-server: cannot stand beside other changes; make two proposals")
			case replace != "":
				server, err := parseReplacement(replace)
				if err != nil {
					return cli.Usagef(cmd.CommandPath()+" --help", "%v", err)
				}
				server.Reason = members.Reason
				change = server.body
			case rules > 0 && (wants || verifiers.any()):
				return cli.Usagef(cmd.CommandPath()+" --help", "--rules: cannot stand beside other changes; make two proposals")
			case rules > 0:
				change = newerRules(rules)
			case wants && verifiers.any():
				return cli.Usagef(cmd.CommandPath()+" --help", "--add, --remove and --move of a server: cannot stand beside changes of verifiers; make two proposals")
			case verifiers.any():
				change = verifiers.body
			case !wants:
				return cli.Usagef(cmd.CommandPath()+" --help", "nothing to change: e.g. --remove gateway/gw-1")
			}
			return with(cmd, func(n *node.Node) (result, error) {
				return propose(cmd.Context(), ledgerOf(n), out, change)
			}, config.RoleOperator, config.RoleVerifier)
		},
	}
	f := cmd.Flags()
	f.StringVar(&out, "out", "", "proposal file to write")
	f.StringArrayVar(&members.Add, "add", nil, "PATH=KEY: a gateway, querier or operator joins, e.g. gateway/gw-9=<64 hex>")
	f.StringArrayVar(&members.Remove, "remove", nil, "PATH: a gateway, querier or operator leaves, e.g. gateway/gw-1")
	f.StringArrayVar(&move, "move", nil, "PATH=HOST:PORT: a server has another address, e.g. server/s1=s1.home.lan:7000; a verifier has two, verifier/v1=v1.home.lan:7100,v1.home.lan:7200")
	f.StringVar(&replace, "replace-server", "", "a new server replaces a lost one: "+replacementExample)
	f.StringVar(&members.Reason, "reason", "", "why, for those who sign and for the ledger")
	f.StringArrayVar(&verifiers.Add, "add-verifier", nil, "a verifier joins: "+verifierExample)
	f.StringArrayVar(&verifiers.Remove, "remove-verifier", nil, "ID: a verifier leaves, e.g. v2")
	f.StringArrayVar(&verifiers.Cosign, "cosign-key", nil, "ID=KEY: a verifier's new cosigning key, e.g. v1=<64 hex>")
	f.IntVar(&verifiers.F, "faulty", -1, "verifiers that may lie (default: as now)")
	f.IntVar(&verifiers.Q, "quorum", -1, "verifiers that must sign (default: as now)")
	f.Uint64Var(&verifiers.Effective, "effective", 0, "ledger size from which the new verifiers count (default: the next checkpoint)")
	f.BoolVar(&verifiers.Force, "force", false, "abort open queries, if there are any")
	f.Uint64Var(&rules, "rules", 0, "not needed any more: "+rulesBegin)
	return cmd
}

// repeatedString is a flag that was released as a string, and may now be given several times. An
// empty value still means that the flag is absent.
type repeatedString []string

func (r *repeatedString) String() string { return strings.Join(*r, ",") }
func (r *repeatedString) Type() string   { return "string" }

func (r *repeatedString) Set(value string) error {
	if value != "" {
		*r = append(*r, value)
	}
	return nil
}

const fingerprintHelp = `After a preview, --yes on the same node refuses with exit code 5 if what was shown has changed since. --fingerprint
does the same without a preview.`

func rosterApprove() *cobra.Command {
	var yes bool
	var fingerprint string
	var officerKeys, doctors []string
	cmd := &cobra.Command{
		Use: "approve FILE", Short: "Sign a change of the roster; the last signature submits it", Args: cobra.ExactArgs(1),
		Long: `Shows what the proposal in FILE would change on the ledger as it is now and, with --yes, signs it in the name of the
node of --config: an operator for gateways, queriers and operators, a verifier for the list of verifiers.
When enough have signed, the change is submitted; new verifiers are in force when the command ends, unless --effective
wanted them later.

FILE can be the name of a node that has enrolled, as roster show lists it: then its request is proposed, signed and
submitted at once. --officer-key also signs where its patients are, and each --doctor may name them.

A server that replaces a lost one is approved on the machine of each surviving server, and on the operator's with
--officer-key, in any order. Each command prints who must still sign.

` + fingerprintHelp,
		Example: "  statnet roster approve change.json --yes\n  sudo statnet roster approve gw-4 --yes --doctor dr-a --officer-key ward/officers/dpo-1.key",
		RunE: func(cmd *cobra.Command, args []string) error {
			return with(cmd, func(n *node.Node) (result, error) {
				l := ledgerOf(n)
				by := review{consent{n.Key, yes, cmd.ErrOrStderr()}, l.previews, fingerprint}
				if isFile(args[0]) {
					return approveFile(cmd.Context(), l, args[0], by, officerKeys)
				}
				return admit(cmd.Context(), n, args[0], by, officerKeys, doctors)
			}, config.RoleOperator, config.RoleVerifier, config.RoleServer)
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "sign; without it the change is only shown")
	cmd.Flags().Var((*repeatedString)(&officerKeys), "officer-key", "key of a data protection officer, who signs where a new gateway's patients are, or a server's replacement; repeat it for each officer")
	cmd.Flags().StringVar(&fingerprint, "fingerprint", "", "refuse unless the request or proposal has this fingerprint, as enroll or propose printed it")
	cmd.Flags().StringSliceVar(&doctors, "doctor", nil, "querier who treats a new gateway's patients and may name them; repeatable")
	return cmd
}

func policyPropose() *cobra.Command {
	var c PolicyChange
	var document, out string
	cmd := &cobra.Command{
		Use: "propose --document FILE --out FILE", Short: "Write a proposal for a new policy", Args: cobra.NoArgs,
		Long: `The document is YAML of at most 48 KiB with version, cohorts and policy as in cluster.yaml, and gateways whose server
or patients differ from cluster.yaml. It replaces the policy as a whole. The data protection officers sign it.`,
		Example: "  statnet policy propose --document policy.yaml --out policy.json --config op-1/node.yaml",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if document == "" || out == "" {
				return cli.Usagef(cmd.CommandPath()+" --help", "--document and --out: required, e.g. --document policy.yaml --out policy.json")
			}
			if c.Document, err = os.ReadFile(document); err != nil {
				return cli.Usagef(cmd.CommandPath()+" --help", "--document %s: %v", document, err)
			}
			c.Document = config.Text(c.Document)
			return with(cmd, func(n *node.Node) (result, error) {
				if _, err := config.ParseDocument(document, c.Document); err != nil {
					return nil, nodeconfig.Explain("propose a policy", document, err)
				}
				return propose(cmd.Context(), ledgerOf(n), out, c.body)
			}, config.RoleOperator)
		},
	}
	f := cmd.Flags()
	f.StringVar(&document, "document", "", "policy document")
	f.StringVar(&out, "out", "", "proposal file to write")
	f.Var(&c.For, "for", "how long the policy is in force, e.g. 365d (default: until the next one)")
	return cmd
}

func policyCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "policy", Short: "Show or change the access policy"}
	cmd.AddCommand(policyPropose(), policyApprove(), policyShow(), policyGrant(), policyRevoke())
	return cmd
}

func policyShow() *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "Show the policy in force, as the document that would propose it", Args: cobra.NoArgs,
		Long: "Reads the ledger and prints the policy in force as YAML: change it, and give it to statnet policy propose --document.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, _, err := node.FromFlags(cmd.Context(), cmd.Flags())
			if err != nil {
				return err
			}
			defer n.Close()
			return ledgerOf(n).view(cmd.Context(), func(s *fsm.State) error {
				_, err := cmd.OutOrStdout().Write(policyText(s))
				return err
			})
		},
	}
}

func policyApprove() *cobra.Command {
	var yes bool
	var key, id, fingerprint string
	cmd := &cobra.Command{
		Use: "approve FILE --key KEY --officer ID", Short: "Sign a new policy as a data protection officer; the last signature submits it", Args: cobra.ExactArgs(1),
		Long: `Shows what the proposal in FILE would change on the ledger as it is now and, with --yes, signs it with an officer's
key. An officer runs no node: the connection is that of an operator's --config, who also submits the policy when
enough officers have signed.

` + fingerprintHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if key == "" || id == "" {
				return cli.Usagef(cmd.CommandPath()+" --help", "--key and --officer: required, e.g. --key officers/dpo-1.key --officer dpo-1")
			}
			signer, err := pki.LoadRecordKey(key, config.RoleOfficer+"/"+id)
			if err != nil {
				return cli.Usagef(cmd.CommandPath()+" --help", "--key %s: %v", key, err)
			}
			return with(cmd, func(n *node.Node) (result, error) {
				l := ledgerOf(n)
				return approveFile(cmd.Context(), l, args[0], review{consent{signer, yes, cmd.ErrOrStderr()}, l.previews, fingerprint}, nil)
			}, config.RoleOperator)
		},
	}
	f := cmd.Flags()
	f.StringVar(&key, "key", "", "the officer's key file")
	f.StringVar(&id, "officer", "", "the officer's id in cluster.yaml, e.g. dpo-1")
	f.StringVar(&fingerprint, "fingerprint", "", "refuse unless the proposal has this fingerprint, as propose printed it")
	f.BoolVar(&yes, "yes", false, "sign; without it the change is only shown")
	return cmd
}
