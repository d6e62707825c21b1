package up

import (
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

func TestARestoreNamesWhatItHasNotBroughtBack(t *testing.T) {
	w := trialWard(t)
	operator, err := w.openOperator()
	must.OK(t, err)
	defer operator.Close()
	created := operator.Cluster
	text := w.unrestoredText(options{services: true}, created, created)
	contains(t, text, "sudo systemctl enable --now statnet-ward-notify@op-1\n")
	contains(t, text, "folder of dr-a was")
	contains(t, text, "folder of gw-1, gw-2 was")

	now := *created
	now.Queriers = slices.Clone(now.Queriers)
	now.Queriers[0].RecordKey = config.Hex("enrolled on her own computer")
	text = w.unrestoredText(options{dir: "ward"}, created, &now)
	contains(t, text, "statnet notify --config ward/operator/node.yaml\n")
	must.Equal(t, strings.Contains(text, "dr-a"), false)
}
