//go:build e2e

package e2e

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

// TestVerifiersJoinFromASnapshot replaces three of four verifiers in a cluster with proofs. Each newcomer
// gets a Raft snapshot, as in a ward that is three weeks old, and is never restarted. Every later quorum
// needs two of them.
func TestVerifiersJoinFromASnapshot(t *testing.T) {
	level.SkipUnlessLong(t, "waits for the next epoch")
	t.Parallel()
	c := provisioned(t, provision.Spec{Servers: 1, Gateways: 1, Patients: 3, Sources: provision.Synthetic(config.Duration(20 * time.Minute))})
	c.Fleet.Binary = buildWithShortRaftLog(t)
	installTestKeys(t, c)
	c.Start("v1", "v2", "v3", "v4", "s1", "gw-1")
	window, end := harness.Latest(time.Hour)
	c.AwaitCommitments(end, "gw-1")
	variance := func(window []string) harness.Answer {
		a := c.Query(t, 0, "", append([]string{"--stat", "variance", "--timeout", "2m"}, window...)...)
		must.Equal(t, a.Verification.Status, "verified")
		return a
	}
	want := variance(window)

	verifiers := []string{"v1", "v2", "v3", "v4"}
	for _, id := range []string{"v5", "v6", "v7"} {
		changeRoster(c, verifiers[:3], "--add-verifier", writeVerifier(c, id), "--quorum", "4")
		c.Start(id)
		awaitSnapshot(t, c, id)
		leaving := verifiers[0]
		verifiers = append(verifiers[1:], id)
		changeRoster(c, verifiers, "--remove-verifier", leaving, "--quorum", "3")
		c.Kill(leaving)
	}
	must.Equal(t, variance(window).Sums, want.Sums)

	next := time.Now().Truncate(harness.Epoch).Add(harness.Epoch)
	c.AwaitCommitments(next, "gw-1")
	must.Equal(t, logged(t, c, "SAMPLE or key share rejected", verifiers...), 0)
	must.Equal(t, variance(window).Sums, want.Sums)
	harness.Succeeds(t, "status", "--config", c.File("op-1"))
}

// awaitSnapshot waits until a verifier has restored a snapshot. It may report that it is ready before that.
func awaitSnapshot(t *testing.T, c *harness.Cluster, id string) {
	t.Helper()
	c.WaitFor(func() error {
		if logged(t, c, "snapshot restored", id) == 0 {
			return fmt.Errorf("%s has restored no snapshot:\n%s", id, testkit.Read(t, c.Log(id)))
		}
		return nil
	})
}

// buildWithShortRaftLog builds the program with other constants, so that Raft compacts its log every few entries.
func buildWithShortRaftLog(t *testing.T) string {
	t.Helper()
	file, err := filepath.Abs("../../chain/consensus/raft.go")
	must.OK(t, err)
	source, dir := string(testkit.Read(t, file)), t.TempDir()
	for name, value := range map[string]string{"trailingLogs": "4", "snapshotThreshold": "4", "snapshotInterval": "time.Second"} {
		constant := regexp.MustCompile(`(?m)^\t` + name + ` += .*$`)
		if !constant.MatchString(source) {
			t.Fatalf("%s has no line that matches %s", file, constant)
		}
		source = constant.ReplaceAllString(source, name+" = "+value)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{file: testkit.Write(t, filepath.Join(dir, "raft.go"), source)}})
	must.OK(t, err)
	built := filepath.Join(dir, "statnet")
	must.OK(t, program.Build("statnet", "", built, "-overlay", testkit.Write(t, filepath.Join(dir, "overlay.json"), overlay)))
	return built
}

// changeRoster proposes a change of verifiers, and has some of them approve it.
func changeRoster(c *harness.Cluster, approvers []string, change ...string) {
	c.T.Helper()
	file := filepath.Join(c.T.TempDir(), "roster.json")
	harness.Succeeds(c.T, append([]string{"roster", "propose", "--force", "--out", file, "--config", c.File("op-1")}, change...)...)
	for _, id := range approvers {
		harness.Succeeds(c.T, "roster", "approve", file, "--yes", "--config", c.File(id))
	}
}

// writeVerifier writes the files of a new verifier as `statnet enroll` does, and returns its value for --add-verifier.
func writeVerifier(c *harness.Cluster, id string) string {
	t := c.T
	t.Helper()
	cluster, err := config.ReadCluster(filepath.Join(c.Dir, "op-1", "cluster.yaml"))
	must.OK(t, err)
	who, dir := pki.Identity{Cluster: cluster.Name, Role: config.RoleVerifier, ID: id}, filepath.Join(c.Dir, id)
	keys, err := provision.GenerateKeys(dir, who)
	must.OK(t, err)
	tlsKey, err := pki.LoadKey(keys.TLSKeyFile)
	must.OK(t, err)
	ca, err := pki.LoadCA(who.Cluster, filepath.Join(c.Dir, "ca", "root.pem"), filepath.Join(c.Dir, "ca", "root.key"), time.Now())
	must.OK(t, err)
	certificate, err := ca.Issue(who, tlsKey.Public(), 24*time.Hour)
	must.OK(t, err)
	api, raft := testkit.Address(t), testkit.Address(t)
	must.OK(t, provision.WriteJoined(dir, provision.Joined{Identity: who, Certificate: certificate, Root: ca.RootPEM(),
		Cluster: cluster.Raw, Genesis: testkit.Read(t, c.Dir, "op-1", provision.GenesisFile), Listen: api, RaftListen: raft, TestKeys: true}))
	return strings.Join([]string{"id=" + id, "address=" + api, "raft=" + raft, "record_key=" + hex.EncodeToString(keys.Record.Public()),
		"cosign_key=" + hex.EncodeToString(keys.Cosign.Public()), fmt.Sprintf("instance=%x", keys.Instance[:])}, ",")
}
