package query

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"statnet/internal/cli"
	"statnet/internal/node/nodeconfig"
	"statnet/roles/querier"
	"statnet/stat"
)

// ReportCommand is `statnet report`.
func ReportCommand() *cobra.Command {
	d := &delivery{}
	cmd := &cobra.Command{
		Use:   "report [ID]",
		Short: "Fetch the answer to a question that was asked before",
		Long: `A question runs on when its asker leaves, by Ctrl-C or a lost connection. This fetches its answer, waits for it if it is
not there yet, and checks and prints it exactly as statnet query would have; nothing is asked, and no patient's budget is
spent again. ID is what statnet query printed, or as much of its beginning as no other question has.
Without ID: lists the questions asked from this directory, without a network.`,
		Example: `  statnet report
  statnet report 1f3a5c7e9b2d4f60 --output json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if wrong := d.checkFlags(); wrong != "" {
				return cli.Usagef("statnet report --help", "%s", wrong)
			}
			return withQuerier(cmd, func(q *querier.Querier, setup *nodeconfig.Setup) error {
				if len(args) == 0 {
					return printHistory(cmd, q, setup.Globals.Output)
				}
				kept, err := q.Find(args[0])
				if err != nil {
					return err
				}
				if d.reverify && kept.Question().Statistic == stat.Course {
					return cli.Usagef("statnet report --help", "%s", notReverified)
				}
				return d.deliver(cmd, q, setup, func(ctx context.Context) (*querier.Answer, error) {
					return q.Fetch(ctx, kept, querier.Ask{Reverify: d.reverify, WithBlobs: d.withBlobs})
				})
			})
		},
	}
	d.addFlags(cmd.Flags())
	return cmd
}

// HistoryEntry is one line of the list of questions.
type HistoryEntry struct {
	QueryID   string    `json:"query_id"`
	Asked     time.Time `json:"asked"`
	Statistic string    `json:"stat"`
	Signal    string    `json:"signal"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Whom      string    `json:"whom"`  // cohort, or how many named patients
	State     string    `json:"state"` // read, not read, or why there is no answer
	cli.Marking
}

func printHistory(cmd *cobra.Command, q *querier.Querier, format cli.Format) error {
	kept, err := q.Kept()
	if err != nil {
		return err
	}
	out := []HistoryEntry{}
	rows := cli.Rows{Head: []string{"query", "asked", "question", "window", "whom", "state", "handling"}}
	for _, k := range kept {
		a := historyEntry(q, k)
		out = append(out, a)
		rows.AddMarked(format, a.Marking, a.QueryID[:16], a.Asked.Format(time.RFC3339), a.Statistic+" of "+a.Signal,
			a.From.Format(time.RFC3339)+" to "+a.To.Format(time.RFC3339), a.Whom, a.State)
	}
	return cli.Print(cmd.OutOrStdout(), format, out, rows)
}

func historyEntry(q *querier.Querier, k querier.Kept) HistoryEntry {
	a := HistoryEntry{QueryID: fmt.Sprintf("%x", k.ID), Asked: k.Asked().Truncate(time.Second), Statistic: k.Record.Statistic, Signal: string(k.Question().Signal),
		From: time.Unix(int64(k.Record.From), 0).UTC(), To: time.Unix(int64(k.Record.To), 0).UTC(), Whom: k.Record.Cohort, State: q.State(k),
		Marking: cli.Mark(k.Individual || k.Record.Cohort == "")}
	if n := len(k.Record.Pseudonyms); n > 0 {
		a.Whom = fmt.Sprintf("%d named", n)
	}
	return a
}
