package up

import (
	"strings"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestReleasedWardOpens opens the folder that `up` of d0e2723e wrote, an hour later. Without a verifier,
// the roster with the enrolled gateways can only come from up.db.
func TestReleasedWardOpens(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-d0e2723e-no-proofs.tar.gz")
	testkit.At(t, time.Date(2026, 12, 29, 23, 0, 0, 0, time.UTC), func(t *testing.T) {
		w, said, err := open(t, options{dir: dir}.withPlace(false))
		must.OK(t, err)
		must.Equal(t, strings.Contains(said, "ignored"), false)
		r, err := openRoster(w)
		must.OK(t, err)
		defer r.close()

		enrolled := localNode{command: "gateway", id: "gw-2", path: "gateway/gw-2"}
		listed, _ := r.split(append(w.localNodes(), enrolled))
		var ids []string
		for _, n := range listed {
			ids = append(ids, n.id)
		}
		must.Equal(t, ids, []string{"v1", "v2", "v3", "v4", "s1", "s2", "s3", "op-1", "gw-2"})
	})
}
