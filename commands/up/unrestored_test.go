package up

import (
	"slices"
	"testing"

	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
)

func TestARestoreNamesWhatItHasNotBroughtBack(t *testing.T) {
	level.SkipIfQuick(t)
	w := trialWard(t)
	operator, err := w.openOperator()
	must.OK(t, err)
	defer operator.Close()
	created := operator.Cluster
	text := w.unrestoredText(options{services: true}, created, created)
	must.Contains(t, text, "sudo systemctl enable --now statnet-ward-notify@op-1\n")
	must.Contains(t, text, "folder of dr-a was")
	must.Contains(t, text, "folder of gw-1, gw-2 was")

	now := *created
	now.Queriers = slices.Clone(now.Queriers)
	now.Queriers[0].RecordKey = config.Hex("enrolled on her own computer")
	text = w.unrestoredText(options{dir: "ward"}, created, &now)
	must.Contains(t, text, "statnet notify --config ward/operator/node.yaml\n")
	must.Lacks(t, text, "dr-a")
}
