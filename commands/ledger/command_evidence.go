package ledger

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/quorum"
)

// evidenceClaims describes what each kind of evidence shows about the accused node.
var evidenceClaims = map[uint8]string{
	record.EvidenceTwoRoots:     "signed two ledgers of one size",
	record.EvidenceInconsistent: "signed a ledger that does not extend the one it signed before",
	record.EvidenceTwoRecords:   "made two records where it may make one",
	record.EvidenceVerdict:      "gave a verdict that another verifier's check contradicts",
	record.EvidenceSum:          "posted a sum that another verifier's addition contradicts",
}

// Proven is the output of `statnet ledger evidence`.
type Proven struct {
	Schema     string   `json:"schema"` // "statnet.evidence-check.v1"
	Accused    string   `json:"accused"`
	Kind       uint8    `json:"kind"`
	Says       string   `json:"says"`
	NotChecked []string `json:"not_checked"`
	Leaf       *uint64  `json:"leaf,omitempty"` // once submitted
}

func evidenceCommand() *cobra.Command {
	var live, post bool
	cmd := &cobra.Command{
		Use: "evidence FILE", Short: "Verify evidence of a node's misbehaviour", Args: cobra.ExactArgs(1),
		Long: `Verifies a file from the evidence folder of a verifier, querier or gateway: that the
accused node signed the statements in it, and that they conflict.

Offline, only the keys in the genesis record are known; --live reads the ledger to
learn later ones. --submit, with a verifier's --config, appends the evidence to the
ledger.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			e, f, err := chain.ReadEvidence(args[0])
			if err != nil {
				return cli.Usagef("statnet ledger evidence --help", "FILE %s: %v", args[0], err)
			}
			n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags())
			if err != nil {
				return err
			}
			defer n.Close()
			if f.Origin != n.Origin {
				return cli.Usagef("use the --config of the cluster that the evidence concerns", "FILE %s: is about ledger %.120q, this one is %q", args[0], f.Origin, n.Origin)
			}
			if post && n.Config.Role != config.RoleVerifier {
				return cli.Usagef("statnet ledger evidence --help", "--submit: only a verifier can submit evidence, but --config names %s", n.Config.Path())
			}
			out, err := verifyEvidence(cmd.Context(), n, e, live || post)
			if err == nil && post {
				err = submitEvidence(cmd.Context(), n, e, out)
			}
			if err != nil {
				return err
			}
			return printProven(cmd, setup, out)
		},
	}
	cmd.Flags().BoolVar(&live, "live", false, "read the ledger from the verifiers, to learn keys that were added later")
	cmd.Flags().BoolVar(&post, "submit", false, "append the evidence to the ledger, as the verifier of --config")
	return cmd
}

// verifyEvidence checks e against the keys in the genesis record or, if live is set, in the whole
// ledger.
func verifyEvidence(ctx context.Context, n *node.Node, e *record.Evidence, live bool) (*Proven, error) {
	out := &Proven{Schema: "statnet.evidence-check.v1", Accused: e.Accused, Kind: e.Kind, Says: evidenceClaims[e.Kind], NotChecked: []string{}}
	var bad error
	check := func(s *fsm.State) { bad = s.CheckEvidence(e) }
	if live {
		if err := n.Read(ctx, func(f *chain.Follower) error { f.View(check); return nil }); err != nil {
			return nil, err
		}
	} else {
		s := fsm.New(n.Cluster)
		cmd, err := record.Command(n.Genesis)
		if err == nil {
			_, err = s.Step(0, cmd)
		}
		if err != nil {
			return nil, err
		}
		check(s)
		out.NotChecked = append(out.NotChecked, "keys of later roster changes: see --live")
	}
	if bad != nil {
		return nil, &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: evidence: against " + e.Accused, Cause: bad.Error(), Err: bad,
			Next: "if the node's key was added by a roster change, repeat the command with --live; otherwise the file proves nothing"}
	}
	if e.Kind > record.EvidenceTwoRecords {
		out.NotChecked = append(out.NotChecked, "whether the underlying check is correct, which needs the ciphertexts; it says: "+string(e.Second))
	}
	return out, nil
}

func submitEvidence(ctx context.Context, n *node.Node, e *record.Evidence, out *Proven) error {
	leaf, err := record.Seal(n.Origin, n.Key, e)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	index, err := n.Verifiers.Submit(ctx, leaf)
	if r, ok := quorum.Refusal(err); ok {
		return &cli.Error{Code: cli.Refused, What: "the ledger refuses this evidence", Cause: r.Text, Err: err, Next: "statnet ledger log"}
	}
	if err != nil {
		return &cli.Error{Code: cli.Unavailable, What: "submit the evidence", Cause: err.Error(), Err: err, Next: "run the command again"}
	}
	out.Leaf = &index
	return nil
}

func printProven(cmd *cobra.Command, setup *nodeconfig.Setup, p *Proven) error {
	rows := pairRows("accused", p.Accused, "shown", p.Says)
	if p.Leaf != nil {
		rows.Add("leaf", *p.Leaf)
	}
	rows.Notes = append(rows.Notes, "")
	for _, s := range p.NotChecked {
		rows.Notes = append(rows.Notes, "NOT CHECKED: "+s)
	}
	rows.Notes = append(rows.Notes, "OK", fmt.Sprintf("%s %s", p.Accused, p.Says))
	return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, p, rows)
}
