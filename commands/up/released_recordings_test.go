package up

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/must"
	"statnet/test/released"
)

// TestAReleasedCatalogueKeepsItsTimes reads the local-gateways.txt of d79b8f2c.
func TestAReleasedCatalogueKeepsItsTimes(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-d79b8f2c.tar.gz")
	all, err := readCatalogue(filepath.Join(dir, "study/cluster"))
	must.OK(t, err)
	must.Equal(t, len(all), 5)

	start := uint64(time.Date(2027, 1, 4, 9, 35, 0, 0, time.UTC).Unix())
	must.Equal(t, all["p-0001"].checksum, "b98bea59c7d5ee5988b1467a2d1ec4e2eadcd9e417c0922a43d9e87b147d0d61")
	must.Equal(t, all["p-0001"].span, record.Span{From: start, To: start + 600})
	must.Equal(t, all["p-0005"].span, record.Span{From: start, To: start + 599})
}
