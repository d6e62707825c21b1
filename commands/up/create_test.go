package up

import (
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

func TestUpWarnsOfPatientsWithoutARuleBeforeItMakesKeys(t *testing.T) {
	o := options{dir: t.TempDir(), file: homeFile(t, "queriers: [{id: dr-a}]\ngateways: [{id: gw-1, patients: [p-0001]}]\n")}
	w, said, err := open(t, o)
	must.OK(t, err)
	warning, _, isCreated := strings.Cut(said, "created the cluster")
	must.Equal(t, isCreated, true)
	key := filepath.Join(w.folder("officers"), w.Officers[0].ID+".key")
	must.Contains(t, warning, "the policy has no rule", "a new --dir",
		"policy grant dr-a --cohort all --min-cohort 1 --officer-key "+cli.QuotePath(key)+" --yes"+configFlag(w.operatorFile()))
	must.Equal(t, exists(key), true)

	_, said, err = open(t, options{dir: t.TempDir(), file: homeFile(t, "")}) // its admissions will add the rules
	must.OK(t, err)
	must.Lacks(t, said, "no rule")
}

func TestOnlyLocalProversTrustTheKeysOfUp(t *testing.T) {
	draft := wardtest.Write(t, provision.Spec{Gateways: 2, Servers: 1, Verifiers: 1})
	local := []localNode{{command: "verifier", id: "v1"}, {command: "server", id: "s1"}, {command: "gateway", id: "gw-1"}}
	marked := func() (ids []string) {
		for _, id := range []string{"v1", "s1", "gw-1", "gw-2"} {
			n, err := config.ReadNode(wardtest.File(draft, id))
			must.OK(t, err)
			if exists(filepath.Join(n.DataDir, "proofs-checked")) {
				ids = append(ids, id)
			}
		}
		return ids
	}
	keys := t.TempDir()
	must.OK(t, trustOwnKeys(draft.Dir, filepath.Join(keys, "absent"), local))
	must.Equal(t, marked(), nil)

	testkit.Write(t, filepath.Join(keys, "manifest.json"), "{}")
	must.OK(t, trustOwnKeys(draft.Dir, keys, local))
	must.Equal(t, marked(), []string{"s1", "gw-1"})
}
