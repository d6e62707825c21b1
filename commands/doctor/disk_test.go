package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

func TestBlobsAndAnswersCountAgainstTheQuota(t *testing.T) {
	d := &Doctor{Node: &config.Node{Role: config.RoleVerifier, ID: "v1", DataDir: t.TempDir(), BlobQuota: 1 << 30}}
	for _, tt := range []struct {
		folder string
		size   int64
		want   Level
	}{{"evidence", 900 << 20, OK}, {"answers", 900 << 20, Warn}, {"blobs/ab", 100 << 20, Fail}} {
		file := filepath.Join(d.Node.DataDir, tt.folder, "sparse")
		must.OK(t, os.MkdirAll(filepath.Dir(file), 0o700))
		must.OK(t, os.WriteFile(file, nil, 0o600))
		must.OK(t, os.Truncate(file, tt.size))
		got := d.checkQuotas()[0]
		must.Equal(t, got.Level, tt.want)
		must.ContainsIf(t, got.Next, "raise blob_quota", tt.want != OK)
	}
}
