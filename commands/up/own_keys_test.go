package up

import (
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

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
