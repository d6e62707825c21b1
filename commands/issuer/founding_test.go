package issuer

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/operator/founding"
	"statnet/roles/operator/issuer"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// foundingFile describes a coordinator with all nodes but the querier res.
func foundingFile(t *testing.T) string {
	return testkit.Write(t, filepath.Join(t.TempDir(), "study.yaml"), fmt.Sprintf(`version: 1
name: study.example
verifiers: [{id: v1, address: %q, raft: %q}]
servers: [{id: s1, address: %q}]
operators: [{id: op-a, address: %q, enrol_address: %q}]
queriers: [{id: res}]
gateways: [{id: gw-a, host: 127.0.0.1, patients: [a, b, c, d, e, f, g, h, i, j, k]}]
policy: [{querier: res, statistics: [summary], signals: [rr], cohorts: [all], min_cohort: 10, purpose: research}]
`, testkit.Address(t), testkit.Address(t), testkit.Address(t), testkit.Address(t), testkit.Address(t)))
}

// coordinate runs the coordinator of a file, which agrees once the test writes to keyboard.
func coordinate(t *testing.T, file string) (f *founding.Founder, token string, keyboard io.WriteCloser, done <-chan error) {
	t.Helper()
	plan, err := founding.ReadPlan(file)
	must.OK(t, err)
	in, keyboard := io.Pipe()
	t.Cleanup(func() { _ = keyboard.Close() })
	var said testkit.Log
	f = &founding.Founder{Plan: plan, Machine: plan.Machines[0], Dir: testkit.PrivateDir(t), In: in, Out: &said, Err: &said, Now: time.Now}
	ended := make(chan error, 1)
	testkit.Run(t, func(ctx context.Context) error {
		ended <- f.Coordinate(ctx)
		return nil
	})
	testkit.Eventually(t, "the token", func() bool { return said.Count("waiting for res") > 0 })
	return f, regexp.MustCompile(`statnet1-\S+`).FindString(said.String()), keyboard, ended
}

// issuersMachine lets the other nodes of a test count as other machines.
const issuersMachine = "coordinator"

// startIssuer runs the issuer of a coordinator that has agreed.
func startIssuer(t *testing.T, f *founding.Founder) {
	t.Helper()
	n, err := node.OpenFile(filepath.Join(f.Dir, "cluster", "op-a", "node.yaml"))
	must.OK(t, err)
	t.Cleanup(func() { _ = n.Close() })
	n.Machine = issuersMachine
	nodes, err := net.Listen("tcp", n.Config.Issuer.Listen)
	must.OK(t, err)
	public, err := net.Listen("tcp", n.Config.Issuer.EnrolListen)
	must.OK(t, err)
	i, err := issuer.OpenIssuer(n, nodes, public)
	must.OK(t, err)
	t.Cleanup(func() { _ = i.Close() })
	testkit.Run(t, i.Run)
}

func reportOf(err error) string {
	var report strings.Builder
	cli.Report(&report, err)
	return strings.Join(strings.Fields(report.String()), " ")
}

func TestTheIssuerServesAFounderThatReturnsLate(t *testing.T) {
	level.SkipIfQuick(t)
	file, dir := foundingFile(t), filepath.Join(testkit.PrivateDir(t), "res")
	f, token, keyboard, done := coordinate(t, file)
	_, _, err := statnet(t, "", "enroll", token, "--dir", dir)
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Contains(t, err.Error(), "it founds a cluster")

	first, _, err := statnet(t, "", "enroll", token, "-f", file, "--dir", dir)
	must.Contains(t, err.Error(), "the fingerprint was not confirmed")
	_, err = io.WriteString(keyboard, "yes\n")
	must.OK(t, err)
	must.OK(t, <-done)
	startIssuer(t, f)

	_, _, err = statnet(t, "yes\n", "enroll", token, "-f", file, "--dir", dir+"-other")
	must.Equal(t, cli.CodeOf(err), cli.NotAuthorised)
	must.Contains(t, reportOf(err), "statnet token create --role querier --id res")
	must.Lacks(t, reportOf(err), "begins again")
	late, _, err := statnet(t, token+"\nyes\n", "enroll", "-", "-f", file, "--dir", dir)
	must.OK(t, err)
	must.HasPrefix(t, late, first)
	must.Contains(t, late, "\n  statnet query --stat summary --cohort ")

	again, _, err := statnet(t, "", "enroll", token, "-f", file, "--dir", dir)
	must.OK(t, err)
	must.Equal(t, again, late[strings.Index(late, "A pooled result uses up"):]) // the passphrase is shown once
}

func TestAFileDoesNotSpendAnOrdinaryToken(t *testing.T) {
	level.SkipIfQuick(t)
	o := startOffice(t)
	token := o.token(t, "querier/res").Text()
	file := foundingFile(t)
	testkit.Edit(t, file, func(text []byte) []byte {
		return []byte(strings.Replace(string(text), "study.example", o.Cluster.Name, 1))
	})
	dir := filepath.Join(testkit.PrivateDir(t), "res")
	_, _, err := statnet(t, "yes\n", "enroll", token, "-f", file, "--dir", dir)
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Contains(t, err.Error(), "differs from the coordinator's copy")
	must.Contains(t, reportOf(err), "omit -f to join a running cluster")
	must.OK(t, os.RemoveAll(dir))
	_, _, err = statnet(t, "", "enroll", token, "--dir", dir)
	must.OK(t, err)
}

func TestEnrollTellsOnlyAGatewayHowManyOfficersGrantAccess(t *testing.T) {
	level.SkipIfQuick(t)
	o := startOffice(t)
	for path, want := range map[string]bool{"gateway/gw-9": true, "querier/dr-b": false} {
		out, _, err := statnet(t, "", "enroll", o.token(t, path).Text(), "--dir", filepath.Join(testkit.PrivateDir(t), "new"))
		must.OK(t, err)
		must.ContainsIf(t, out, "1 of 1 officers can grant any querier access", want)
	}
}
