package query

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// openNode opens the querier that --config names. Without the flag, statnet finds the operator of a ward on this
// computer, who may not query. In a trial, openNode then opens the trial's querier, and says so.
func openNode(cmd *cobra.Command) (*node.Node, *nodeconfig.Setup, error) {
	n, setup, refusal := node.Reader{File: node.LedgerFile}.FromFlags(cmd.Context(), cmd.Flags(), config.RoleQuerier)
	found, ok := errors.AsType[*nodeconfig.WardRoleError](refusal)
	if !ok {
		return n, setup, refusal
	}
	w, err := node.FetchWard(cmd.Context(), found.Ward)
	if err != nil {
		return nil, nil, explainUnreadRoster(cmd, w, refusal, err)
	}
	doctor, isTrial := w.TrialQuerier()
	if !isTrial || found.ByEnvironment {
		return nil, nil, withRemedy(cmd, w, refusal)
	}
	if err := cmd.Flags().Set(cli.FlagConfig, nodeconfig.ShortPath(doctor.File)); err != nil {
		return nil, nil, err
	}
	fmt.Fprintln(cmd.ErrOrStderr(), "as", doctor.ID)
	return node.Reader{File: node.LedgerFile}.FromFlags(cmd.Context(), cmd.Flags(), config.RoleQuerier)
}

// explainUnreadRoster returns the error for a ward whose roster could not be read, so that any querier's folder may be obsolete.
func explainUnreadRoster(cmd *cobra.Command, w node.Ward, refusal, cause error) error {
	if err := cmd.Context().Err(); err != nil {
		return err
	}
	e, _ := errors.AsType[*cli.Error](refusal)
	start := nodeconfig.UpCommand(nodeconfig.ShortPath(w.Dir))
	switch {
	case !w.IsSetUpAsTrial():
		e.After = []string{"The roster could not be read. A doctor who has enrolled her own computer must run the command there.", "If the ward is stopped: " + start}
		return e
	case cli.CodeOf(cause) == cli.Unavailable:
		return &cli.Error{Code: cli.Unavailable, Err: cause, What: "the trial ward does not answer", Cause: "statnet up is not running in another terminal, or is not ready yet", Next: start}
	}
	return cause
}

// withRemedy returns the refusal with each way to run the command as a querier of the ward.
func withRemedy(cmd *cobra.Command, w node.Ward, refusal error) error {
	remedies := w.AsQuerier(commandLine(cmd))
	e, _ := errors.AsType[*cli.Error](refusal)
	e.Next = remedies[0]
	for _, other := range remedies[1:] {
		e.After = append(e.After, "or:    "+other)
	}
	return e
}

// commandLine returns a line for a shell that repeats the command with its arguments and flags.
func commandLine(cmd *cobra.Command) string {
	words := strings.Fields(cmd.CommandPath())
	words = append(words, cmd.Flags().Args()...)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		list, isList := f.Value.(pflag.SliceValue)
		switch {
		case f.Name == cli.FlagConfig:
		case isList:
			for _, value := range list.GetSlice() {
				words = append(words, "--"+f.Name, value)
			}
		case f.NoOptDefVal == "":
			words = append(words, "--"+f.Name, f.Value.String())
		case f.Value.String() == f.NoOptDefVal: // a switch that is on; none is on by default
			words = append(words, "--"+f.Name)
		}
	})
	for i, word := range words {
		words[i] = cli.Quote(word)
	}
	return strings.Join(words, " ")
}
