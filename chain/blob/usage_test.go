package blob_test

import (
	"testing"

	"statnet/chain/blob"
	"statnet/test/must"
)

func TestAQuotaFillsBeforeItIsUsedUp(t *testing.T) {
	for _, tt := range []struct {
		used              int64
		filling, isUsedUp bool
	}{{1600 << 20, false, false}, {1600<<20 + 1, true, false}, {1936 << 20, true, false}, {1936<<20 + 1, true, true}, {3000 << 20, true, true}} {
		s, err := blob.Open(t.TempDir(), 2000<<20)
		must.OK(t, err)
		must.OK(t, offer(s, "1234"))
		s.CountExternal(func() int64 { return tt.used - 4 })
		must.Equal(t, s.Usage().IsFilling(), tt.filling)
		must.Equal(t, s.Usage().IsUsedUp(), tt.isUsedUp)
		must.Equal(t, s.CheckQuota(blob.MaxBlob) != nil, tt.isUsedUp)
	}
}
