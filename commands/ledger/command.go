package ledger

import (
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// Command returns `statnet ledger`.
func Command() *cobra.Command {
	cmd := &cobra.Command{Use: "ledger", Short: "Inspect, verify and export the ledger"}
	cmd.AddCommand(logCommand(), showCommand(), checkpointCommand(), verifyCommand(), exportCommand(), evidenceCommand())
	return cmd
}

// withLedger opens the node of --config, reads and verifies the ledger, and calls use.
func withLedger(cmd *cobra.Command, use func(*nodeconfig.Setup, *Ledger) error) error {
	n, setup, err := openNode(cmd)
	if err != nil {
		return err
	}
	defer n.Close()
	return readLedger(cmd.Context(), n, func(l *Ledger) error { return use(setup, l) })
}

func openNode(cmd *cobra.Command) (*node.Node, *nodeconfig.Setup, error) {
	return node.Reader{Stored: true}.FromFlags(cmd.Context(), cmd.Flags(), "querier", "operator")
}

// openOffline opens the node of --config for work on a file, which needs neither network nor a valid certificate.
func openOffline(cmd *cobra.Command) (*node.Node, error) {
	return node.Offline(cmd.Flags(), "querier", "operator")
}

// pairRows returns a two-column table of alternating names and values.
func pairRows(pairs ...any) cli.Rows {
	rows := cli.Rows{Head: []string{"what", "value"}}
	for pair := range slices.Chunk(pairs, 2) {
		rows.Add(pair...)
	}
	return rows
}

// checkIndex returns a usage error if the ledger has no record with this index.
func (l *Ledger) checkIndex(what string, index uint64) error {
	if size := l.Signed.Size; index >= size {
		return cli.Usagef("statnet ledger log", "%s %d: the ledger has %s; try %d for the last one", what, index, cli.Count(size, "record"), size-1)
	}
	return nil
}

func logCommand() *cobra.Command {
	var from uint64
	var count int
	var all bool
	var patient string
	cmd := &cobra.Command{
		Use: "log", Short: "List the records, or the queries about one patient", Args: cobra.NoArgs,
		Long: `Lists the records of the co-signed ledger after verifying each of them. Clock
records (CUT) are omitted unless --all is given.

With --patient, lists every query about that patient, whether by name or through a
cohort that included the patient at the time: the querier, the time, the purpose,
and whether the patient is in the result. The list covers all of the patient's stays,
and includes queries that were asked after a move or a discharge.`,
		Example: "  statnet ledger log --patient p-0001 --output csv",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if count < 1 {
				return cli.Usagef("statnet ledger log --help", "--count %d: must be at least 1, e.g. 1000", count)
			}
			about := cmd.Flags().Changed("patient")
			if about && !cmd.Flags().Changed("count") {
				count = math.MaxInt
			}
			return withLedger(cmd, func(setup *nodeconfig.Setup, l *Ledger) error {
				if err := l.checkIndex("--from", from); err != nil {
					return err
				}
				if about {
					asked, err := l.queriesAbout(cmd.Context(), patient, from, count)
					if err != nil {
						return err
					}
					return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, asked, queryRows(asked, setup.Globals.Output))
				}
				lines, err := selectRecords(l, from, count, func(x Line, _ record.Envelope) (Line, bool) { return x, all || x.Type != "CUT" })
				if err != nil {
					return err
				}
				return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, lines, lineRows(lines, setup.Globals.Output))
			})
		},
	}
	cmd.Flags().Uint64Var(&from, "from", 0, "index of the first record")
	cmd.Flags().IntVar(&count, "count", 1000, "maximum number of records")
	cmd.Flags().BoolVar(&all, "all", false, "include clock records")
	cmd.Flags().StringVar(&patient, "patient", "", "list only queries about this patient, e.g. p-0001; unlimited unless --count is given")
	cmd.MarkFlagsMutuallyExclusive("patient", "all")
	return cmd
}

func lineRows(lines []Line, format cli.Format) cli.Rows {
	rows := cli.Rows{Head: []string{"index", "type", "signer", "query", "what", "handling"}}
	for _, x := range lines {
		rows.AddMarked(format, x.Marking, x.Index, x.Type, x.Signer, x.Query, x.summaryIn(format))
	}
	return rows
}

func showCommand() *cobra.Command {
	return &cobra.Command{
		Use: "show INDEX", Short: "Show one record in full", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			index, err := strconv.ParseUint(args[0], 10, 63)
			if err != nil {
				return cli.Usagef("statnet ledger log", "INDEX %s: must be a whole number, e.g. 0", args[0])
			}
			return withLedger(cmd, func(setup *nodeconfig.Setup, l *Ledger) error {
				if err := l.checkIndex("INDEX", index); err != nil {
					return err
				}
				leaf, err := l.Leaf(index)
				if err != nil {
					return err
				}
				s, err := decodeRecord(index, leaf)
				if err != nil {
					return err
				}
				rows := pairRows("index", s.Index, "type", s.Type, "signer", s.Signer, "leaf hash", s.LeafHash, "payload", string(s.Payload))
				if e, err := record.Decode(leaf); err == nil { // decodeRecord has already succeeded
					s.Marking = l.marking(e)
					l.View(func(state *fsm.State) { addStayRows(&rows, state, e.Payload) })
				}
				if s.IndividualLevel {
					rows.Add("handling", s.Handling)
				}
				return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, s, rows)
			})
		},
	}
}

func checkpointCommand() *cobra.Command {
	return &cobra.Command{
		Use: "checkpoint", Short: "Print the newest co-signed checkpoint", Args: cobra.NoArgs,
		Long: "Verifies the ledger and prints the newest checkpoint that a quorum has signed\n(C2SP tlog-checkpoint with tlog-cosignature lines).",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withLedger(cmd, func(setup *nodeconfig.Setup, l *Ledger) error {
				s := l.Signed
				if setup.Globals.Output == cli.Table { // the note itself, byte for byte
					_, err := cmd.OutOrStdout().Write(s.Note)
					return err
				}
				c := Signed{Schema: "statnet.checkpoint.v1", Origin: s.Origin, Size: s.Size,
					Root: hex.EncodeToString(s.Root[:]), Signers: s.Signers, Note: string(s.Note)}
				return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, c,
					pairRows("origin", c.Origin, "size", c.Size, "root", c.Root, "signers", strings.Join(c.Signers, " ")))
			})
		},
	}
}

// Signed is the structured output of `statnet ledger checkpoint`.
type Signed struct {
	Schema  string   `json:"schema"` // "statnet.checkpoint.v1"
	Origin  string   `json:"origin"`
	Size    uint64   `json:"size"`
	Root    string   `json:"root"` // hexadecimal
	Signers []string `json:"signers"`
	Note    string   `json:"note"`
}
