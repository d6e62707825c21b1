package query

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/querier"
)

// openNode opens the querier that --config names. Without the flag, statnet finds the operator of a ward on this
// computer, who may not query. In a trial, openNode then opens the trial's querier, and says so.
// Otherwise its error has the command for each querier. ask is zero for a command that sends no query.
func openNode(cmd *cobra.Command, ask querier.Request) (*node.Node, *nodeconfig.Setup, error) {
	n, setup, err := node.Reader{File: node.LedgerFile}.FromFlags(cmd.Context(), cmd.Flags(), config.RoleQuerier)
	found, ok := errors.AsType[*nodeconfig.WardRoleError](err)
	if !ok {
		return n, setup, err
	}
	refusal, _ := errors.AsType[*cli.Error](err)
	if found.NeedsRoot {
		refusal.What = "--config: required, because this command runs as a querier, and only root can read the ward's queriers"
		return nil, nil, withRemedies(refusal, asFirstQueriers(cmd, found.Ward), unreadRoster)
	}
	w, err := node.FetchWard(cmd.Context(), found.Ward)
	if err != nil {
		return nil, nil, explainUnreadRoster(cmd, found, refusal, err)
	}
	doctor, isTrial := w.TrialQuerier()
	if !isTrial || found.ByEnvironment || found.ByFlag {
		return nil, nil, withRemedies(refusal, w.AsQuerierFunc(func(id string) string { return commandFor(cmd, ask, w.Roster, id) }))
	}
	if err := cmd.Flags().Set(cli.FlagConfig, nodeconfig.ShortPath(doctor.File)); err != nil {
		return nil, nil, err
	}
	fmt.Fprintln(cmd.ErrOrStderr(), "as", doctor.ID)
	return node.Reader{File: node.LedgerFile}.FromFlags(cmd.Context(), cmd.Flags(), config.RoleQuerier)
}

// explainUnreadRoster returns the error for a ward whose roster could not be read, so that any querier's folder may be obsolete.
func explainUnreadRoster(cmd *cobra.Command, found *nodeconfig.WardRoleError, refusal *cli.Error, cause error) error {
	if err := cmd.Context().Err(); err != nil {
		return err
	}
	start := nodeconfig.UpCommand(nodeconfig.ShortPath(found.Ward))
	switch {
	case found.ByFlag, !node.Ward{Dir: found.Ward}.IsSetUpAsTrial():
		return withRemedies(refusal, asFirstQueriers(cmd, found.Ward), unreadRoster, "If the ward is stopped: "+start)
	case cli.CodeOf(cause) == cli.Unavailable:
		return &cli.Error{Code: cli.Unavailable, Err: cause, What: "the trial ward does not answer", Cause: "statnet up is not running in another terminal, or is not ready yet", Next: start}
	}
	return cause
}

const unreadRoster = "The roster could not be read. A doctor who has enrolled her own computer must run the command there."

// asFirstQueriers returns the command line for each querier with whom a ward was created, and whose
// folder it has. It reads no node's folder, because only root may.
func asFirstQueriers(cmd *cobra.Command, ward string) (remedies []string) {
	dir, sudo := filepath.Join(ward, nodeconfig.ClusterDir), nodeconfig.Sudo(ward)
	if c, err := config.ReadCluster(filepath.Join(dir, "cluster.yaml")); err == nil {
		for _, q := range c.Queriers {
			line := commandFor(cmd, querier.Request{}, c, q.ID) // the file's policy may be outdated
			if _, err := os.Stat(filepath.Join(dir, q.ID)); err == nil {
				remedies = append(remedies, sudo+line+" --config "+cli.QuotePath(nodeconfig.ShortPath(filepath.Join(dir, q.ID, "node.yaml"))))
			}
		}
	}
	if remedies == nil {
		return []string{"run it on the computer of a querier"}
	}
	return remedies
}

// commandFor returns the command line with which a querier can run a request, or "" if her rules
// allow none. A zero request changes no flag. A researcher gets a dry run, because her result would
// restrict all later ones.
func commandFor(cmd *cobra.Command, ask querier.Request, c *config.Cluster, id string) string {
	own, ok := ask.AdaptTo(c, c.Rules(id))
	_, isCohort := c.Cohort(ask.Cohort)
	isUnknown := func(patient string) bool { _, has := c.GatewayOf(patient); return !has }
	switch {
	case !ok && (ask.Cohort != "" && !isCohort || slices.ContainsFunc(ask.Patients, isUnknown)): // her own refusal names the mistake
	case !ok && ask.Spec.Statistic != "":
		return ""
	case own.MinCohort != ask.MinCohort:
		return commandLine(cmd, "cohort", "min-cohort") + " --patient " + strings.Join(own.Patients, ",")
	case len(own.Patients) != len(ask.Patients):
		return commandLine(cmd, "cohort") + " --patient " + strings.Join(own.Patients, ",")
	case cmd.Name() == "query" && slices.ContainsFunc(c.Rules(id), config.Rule.IsResearch):
		return commandLine(cmd, "dry-run") + " --dry-run"
	}
	return commandLine(cmd)
}

// withRemedies returns the refusal with at least one way to run the command as a querier, and then the notes.
func withRemedies(refusal *cli.Error, remedies []string, notes ...string) error {
	refusal.Next, refusal.After = remedies[0], nil
	for _, other := range remedies[1:] {
		refusal.After = append(refusal.After, "or:    "+other)
	}
	refusal.After = append(refusal.After, notes...)
	return refusal
}

// commandLine returns a line for a shell that repeats the command, without --config and the flags that omit names.
func commandLine(cmd *cobra.Command, omit ...string) string {
	words := strings.Fields(cmd.CommandPath())
	for _, arg := range cmd.Flags().Args() {
		words = append(words, cli.Quote(arg))
	}
	return strings.Join(append(words, typedFlags(cmd.Flags(), append(omit, cli.FlagConfig)...)...), " ")
}
