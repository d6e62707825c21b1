package network

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/commands"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// statnet runs a command in this process.
func statnet(ctx context.Context, args ...string) (stdout string, err error) {
	var out, errOut bytes.Buffer
	err = commands.Run(ctx, args, &out, &errOut)
	return out.String() + errOut.String(), err
}

// mustRun runs a command that has to succeed.
func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := statnet(t.Context(), args...)
	if err != nil {
		t.Fatalf("statnet %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// fails runs a command that has to end with a code and say something.
func fails(t *testing.T, code cli.Code, says string, args ...string) {
	t.Helper()
	out, err := statnet(t.Context(), args...)
	var e *cli.Error
	if cli.CodeOf(err) != code || !errors.As(err, &e) || !strings.Contains(out+e.What+e.Cause, says) {
		t.Errorf("statnet %s: %v (exit %d)\n%s\nwant exit %d and %q", strings.Join(args, " "), err, cli.CodeOf(err), out, code, says)
	}
}

func answered(t *testing.T, n *Net, gateways int) *querier.Result {
	t.Helper()
	a := ask(t, n, n.Request(stat.Mean, stat.RR))
	if got := len(a.Query.AcceptedGateways()); got != gateways {
		t.Fatalf("%d gateways answered, want %d", got, gateways)
	}
	return a
}

// TestChangesOfALivingCluster removes a stolen gateway, then replaces the policy and a verifier's
// cosigning key, with queries before and after each change.
func TestChangesOfALivingCluster(t *testing.T) {
	n := long(t, Options{Patients: 9})
	with := func(args ...string) []string { return n.On("op-1", args...) }
	answered(t, n, 3)

	t.Run("stolen gateway", func(t *testing.T) {
		fails(t, cli.Usage, "--out", with("roster", "propose", "--remove", "gateway/gw-1")...)
		fails(t, cli.Refused, "not in the roster", with("roster", "propose", "--remove", "gateway/gw-9", "--out", n.File("x.json"))...)
		fails(t, cli.Refused, "only gateways, queriers, operators and officers", with("roster", "propose", "--remove", "server/s1", "--out", n.File("x.json"))...)
		mustRun(t, with("roster", "propose", "--remove", "gateway/gw-1", "--reason", "stolen", "--out", n.File("gw.json"))...)
		fails(t, cli.Usage, "never overwritten", with("roster", "propose", "--remove", "gateway/gw-1", "--out", n.File("gw.json"))...)
		fails(t, cli.Usage, "gateway/gw-1 leaves", with("roster", "approve", n.File("gw.json"))...) // shown, not signed
		fails(t, cli.NotAuthorised, "may not sign", "roster", "approve", n.File("gw.json"), "--yes", "--config", n.Config("v1"))
		tampered(t, n.File("gw.json"), n.File("other.json"))
		fails(t, cli.Refused, "not in the roster", with("roster", "approve", n.File("other.json"), "--yes")...)

		out := mustRun(t, with("roster", "approve", n.File("gw.json"), "--yes")...)
		record := time.Now()
		if !strings.Contains(out, "on the ledger") {
			t.Errorf("approve printed %s", out)
		}
		testkit.Eventually(t, "its stream is cut", func() bool { return strings.Contains(n.Logs("s1"), "not in the roster any more") })
		t.Logf("cut %v after the record", time.Since(record).Round(time.Millisecond))
		testkit.Eventually(t, "its certificate is refused", func() bool { return strings.Contains(n.Logs("s1"), `id not in the roster`) })
		fails(t, cli.Refused, "another change came first", with("roster", "approve", n.File("gw.json"), "--yes")...)
		answered(t, n, 2)
	})

	t.Run("a gateway says two things", func(t *testing.T) {
		gw := n.Opened("gw-2")
		day := uint64(time.Now().Unix() / 86400)
		for i := range 2 {
			leaf, err := record.Seal(gw.Origin, gw.Key, &record.Audit{Day: day, Digest: [32]byte{byte(i)}})
			must.OK(t, err)
			_, err = gw.Verifiers.Submit(testkit.Within(t, 10*time.Second), leaf)
			if (err == nil) != (i == 0) {
				t.Fatalf("submit %d: %v", i, err)
			}
		}
		var files []string
		testkit.Eventually(t, "gw-2 is suspended", func() bool {
			files, _ = filepath.Glob(filepath.Join(filepath.Dir(n.Dir("v1")), "v*", "data", "evidence", "evidence-3-gateway-gw-2-*.json"))
			out, err := statnet(t.Context(), with("roster", "show")...)
			return err == nil && strings.Contains(out, "suspended: gateway/gw-2") && len(files) > 0
		})
		if out := mustRun(t, with("ledger", "evidence", files[0])...); !strings.Contains(out, "gateway/gw-2 made two records where it may make one") {
			t.Errorf("ledger evidence printed %s", out)
		}
		fails(t, cli.Refused, "is leaf", "ledger", "evidence", files[0], "--submit", "--config", n.Config("v2"))
		edit(t, files[0], `"accused": "gateway/gw-2"`, `"accused": "gateway/gw-3"`)
		fails(t, cli.Usage, "do not match the payload", with("ledger", "evidence", files[0])...)
		answered(t, n, 1)
		// A ROSTER that names it lets it in again, with a new key only.
		mustRun(t, with("roster", "propose", "--remove", "gateway/gw-2", "--out", n.File("gw2.json"))...)
		mustRun(t, with("roster", "approve", n.File("gw2.json"), "--yes")...)
	})

	t.Run("policy", func(t *testing.T) {
		document := "version: 1\ncohorts:\n  - {id: all, patients: [p-0004, p-0005, p-0006, p-0007, p-0008, p-0009]}\npolicy:\n" +
			"  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 4, purpose: clinical}\n"
		testkit.Write(t, n.File("policy.yaml"), document)
		mustRun(t, with("policy", "propose", "--document", n.File("policy.yaml"), "--out", n.File("policy.json"))...)
		key := filepath.Join(filepath.Dir(n.Dir("op-1")), provision.OfficerKey)
		approve := with("policy", "approve", n.File("policy.json"), "--key", key, "--officer", "dpo-1")
		fails(t, cli.Usage, "cohort all loses p-0001 p-0002 p-0003, and then has 6 patients", approve...)
		fails(t, cli.NotAuthorised, "may not sign", with("policy", "approve", n.File("policy.json"), "--key", key, "--officer", "dpo-2", "--yes")...)
		mustRun(t, append(approve, "--yes")...)
		testkit.Eventually(t, "the policy counts", func() bool { // once the doctor's copy has the policy: one gateway of three patients is left
			_, err := n.Ask(t.Context(), n.Request(stat.Mean, stat.RR))
			return cli.CodeOf(err) == cli.Refused && strings.Contains(err.Error(), "fewer than 4 patients")
		})
	})

	t.Run("cosigning key", func(t *testing.T) {
		public := nextCosignKey(t, n, "v1")
		mustRun(t, with("roster", "propose", "--cosign-key", "v1="+public, "--force", "--out", n.File("v1.json"))...)
		for _, v := range []string{"v1", "v2"} {
			mustRun(t, "roster", "approve", n.File("v1.json"), "--yes", "--config", n.Config(v))
		}
		if out := mustRun(t, "roster", "approve", n.File("v1.json"), "--yes", "--config", n.Config("v3")); !strings.Contains(out, "on the ledger") {
			t.Errorf("third of three approvals printed %s", out)
		}
		testkit.Eventually(t, "the new key is in the roster", func() bool {
			out, err := statnet(t.Context(), with("roster", "show")...)
			return err == nil && strings.Contains(out, public)
		})
		// v1 counts under its new key only: without v2 its line is needed.
		n.Kill("v2")
		out := mustRun(t, with("ledger", "verify")...)
		if !strings.Contains(out, "OK") {
			t.Errorf("ledger verify printed %s", out)
		}
		n.Run("v2")
		mustRun(t, with("ledger", "log")...)
	})
}

// nextCosignKey has a verifier hold another cosigning key ready, and returns its public half.
func nextCosignKey(t *testing.T, n *Net, id string) string {
	t.Helper()
	next, err := pki.GenerateKey("verifier/" + id)
	if err == nil {
		err = next.WriteFile(filepath.Join(n.Dir(id), "cosign-2.key"))
	}
	must.OK(t, err)
	edit(t, n.Config(id), "  cosign_key_file: cosign.key", "  cosign_key_file: cosign.key\n  next_cosign_key_files: [cosign-2.key]")
	n.Restart(nil, id)
	return hex.EncodeToString(next.Public())
}

// tampered writes a copy of a proposal whose body names another gateway and whose description is
// unchanged.
func tampered(t *testing.T, from, to string) {
	t.Helper()
	data := testkit.Read(t, from)
	var p map[string]any
	must.OK(t, json.Unmarshal(data, &p))
	p["body"] = strings.Replace(p["body"].(string), hex.EncodeToString([]byte("gw-1")), hex.EncodeToString([]byte("gw-7")), 1)
	data, err := json.Marshal(p)
	must.OK(t, err)
	testkit.Write(t, to, data)
}

func edit(t testing.TB, path, old, new string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(data, []byte(old)) {
		t.Fatalf("%s lacks %q: %v", path, old, err)
	}
	testkit.Write(t, path, bytes.Replace(data, []byte(old), []byte(new), 1))
}
