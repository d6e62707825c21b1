package roster

import (
	"os"
	"testing"

	"statnet/config"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAFoundedOperatorIsToldOfTheVerifierBesideIt(t *testing.T) {
	testkit.NeedLinux(t, "symbolic links")
	study := testkit.Read(t, "..", "..", "deploy", "study.yaml")
	t.Chdir(t.TempDir())
	must.OK(t, os.MkdirAll("study/cluster/op-b", 0o700))
	must.OK(t, os.MkdirAll("study/cluster/v2", 0o700))
	testkit.Write(t, "study/cluster/ward.yaml", string(study))
	testkit.Write(t, "study/cluster/op-b/node.yaml", "version: 1\nrole: operator\nid: op-b\n")
	testkit.Write(t, "study/cluster/v2/node.yaml", "version: 1\nrole: verifier\nid: v2\nlisten: 127.0.0.1:7100\nraft_listen: 127.0.0.1:7200\n")
	for _, key := range []string{"node.key", "record.key", "cosign.key"} {
		must.OK(t, os.WriteFile("study/cluster/v2/"+key, nil, 0o600))
	}
	must.OK(t, os.Symlink("cluster/op-b", "study/operator"))
	must.Equal(t, signersBeside("study/operator", config.RoleVerifier), "; for v2 on this machine, use --config study/cluster/v2/node.yaml")
	must.Equal(t, signersBeside("study/operator", config.RoleQuerier), "")
}
