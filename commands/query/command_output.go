package query

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
	"statnet/internal/report"
	"statnet/roles/querier"
)

// delivery is what `statnet query` and `statnet report` do alike with an answer,
// as its flags say.
type delivery struct {
	receipt, copy       string
	report              string      // document to write
	subject             string      // what its patient is called there
	ask                 querier.Ask // of which that says what failed
	reverify, withBlobs bool
}

func (d *delivery) addFlags(fs *pflag.FlagSet) {
	fs.StringVar(&d.receipt, "receipt", "", "write the receipt to this file, for statnet ledger verify")
	fs.BoolVar(&d.reverify, "reverify", false, "add the ciphertexts and check the proofs here, too, not only by the verifiers")
	fs.BoolVar(&d.withBlobs, "with-blobs", false, "with --receipt: ciphertexts and proofs in the receipt, so that its reader can check them again")
	fs.StringVar(&d.report, "report", "", "write the answer to this file, too: .html, a page to read and print; .csv; .json, a FHIR R4 bundle")
	fs.StringVar(&d.subject, "subject", "", "with --report x.json: what the patient's record knows her by, e.g. 12345 or 'urn:oid:1.2.3|12345'")
	fs.StringVar(&d.copy, "copy", "", "write the answer to this file, too, as JSON")
	_ = fs.MarkHidden("copy") // for the demonstration, which compares
}

// checkFlags says which flag needs another one.
func (d *delivery) checkFlags() string {
	if d.withBlobs && d.receipt == "" {
		return "--with-blobs: only with --receipt, e.g. --receipt receipt.tar"
	}
	if d.subject != "" && extensionOf(d.report) != ".json" {
		return "--subject: only with a record to write it into, e.g. --report x.json"
	}
	if strings.HasSuffix(d.subject, "|") {
		return fmt.Sprintf("--subject %s: has no value, e.g. '%[1]s12345'", d.subject)
	}
	if d.report != "" && !slices.Contains(reportExtensions, extensionOf(d.report)) {
		return fmt.Sprintf("--report %s: must end in .html, .csv or .json, e.g. report.html", d.report)
	}
	return ""
}

// withQuerier opens the querier of --config.
func withQuerier(cmd *cobra.Command, use func(*querier.Querier, *nodeconfig.Setup) error) error {
	n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags(), "querier")
	if err != nil {
		return err
	}
	defer n.Close()
	q, err := querier.Open(n)
	if err != nil {
		return n.Explain(err)
	}
	defer q.Ledger.Close()
	return use(q, setup)
}

// deliver gets an answer and prints it. Whatever can be wrong with the flags is
// found before; get may return neither answer nor error if it has printed itself.
func (d *delivery) deliver(cmd *cobra.Command, q *querier.Querier, setup *nodeconfig.Setup, get func(context.Context) (*querier.Answer, error)) error {
	if d.subject != "" && !d.ask.From.IsZero() && len(d.ask.Patients) != 1 {
		return cli.Usagef("statnet query --help", "--subject %s: the question must be about one patient, e.g. --patient p-0001", d.subject)
	}
	if err := checkWritable("--receipt", d.receipt, "receipt.tar"); err != nil {
		return err
	}
	if err := checkWritable("--report", d.report, "report.html"); err != nil {
		return err
	}
	endLine := func() {}
	if !setup.Globals.Quiet && cli.IsTerminal(cmd.ErrOrStderr()) {
		q.Progress, endLine = progressLine(cmd.ErrOrStderr())
	}
	a, err := get(cmd.Context())
	endLine()
	if err != nil {
		writeReport(d.report, renderFailure(d.report, q.ID, d.ask, err), nil, cmd.ErrOrStderr())
	}
	if err != nil || a == nil {
		return err
	}
	in := q.ReportInput(a)
	out := &in.Output
	out.Verification.Receipt = d.receipt
	if d.receipt != "" {
		// The answer has cost the patients some of their budget: it is not lost
		// because a disk is full. Its receipt is kept beside the query, too.
		if err := writeFile(d.receipt, a.Receipt); err != nil {
			out.Verification.Receipt = q.ReceiptOf(a.Query.ID)
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: --receipt %s: %v; it is in %s\n", d.receipt, err, out.Verification.Receipt)
		}
	}
	if err := cli.Print(cmd.OutOrStdout(), setup.Globals.Output, *out, report.Rows(*out, setup.Globals.Output)); err != nil {
		return err
	}
	if d.copy != "" {
		data, err := report.EncodeJSON(*out)
		if err := errors.Join(err, disk.WriteFile(d.copy, data)); err != nil {
			return fmt.Errorf("write a copy of the answer: %w", err)
		}
	}
	if d.report != "" {
		data, err := renderReport(d.report, d.subject, in)
		writeReport(d.report, data, err, cmd.ErrOrStderr())
	}
	if a.Partial() {
		return &cli.Error{Code: cli.Partial, What: "the answer is " + out.Verification.Status + ", but not whole",
			Cause: report.DescribeMissing(*out), Next: "statnet status"}
	}
	return nil
}

// progressLine rewrites one line on a terminal. end leaves the line, so that an
// error does not run into it.
func progressLine(w io.Writer) (show func(querier.Progress), end func()) {
	begun := false
	end = func() {
		if begun {
			fmt.Fprintln(w)
		}
		begun = false
	}
	return func(p querier.Progress) {
		var steps []string
		for stage := querier.Registered; stage <= p.Stage; stage++ {
			if stage == querier.Opening && p.Added == 0 || stage == querier.Closed && p.Stage == querier.Replanning {
				continue // it ended before, or goes on in another attempt
			}
			at := p
			at.Stage = stage
			steps = append(steps, at.String())
		}
		begun = true
		fmt.Fprintf(w, "\r\033[K%s", strings.Join(steps, " → "))
		if p.Stage == querier.Closed {
			end()
		}
	}, end
}
