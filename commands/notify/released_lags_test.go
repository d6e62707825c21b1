package notify

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/released"
)

// TestAReleasedWatchKeepsAServersLags loads a watch of d79b8f2c, whose server was catching up.
func TestAReleasedWatchKeepsAServersLags(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-d79b8f2c.tar.gz")
	w := &watch{file: filepath.Join(dir, "watch", stateFile), now: func() time.Time { return at("2:05") }}
	must.OK(t, w.load())
	must.Equal(t, len(w.state.Problems), 1)

	lagging := w.state.Problems["node server s2"]
	must.Equal(t, lagging.Lags, []uint64{500, 600, 700, 800})
	must.Equal(t, lagging.isGaining(), true)
}
