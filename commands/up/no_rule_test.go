package up

import (
	"path/filepath"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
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
