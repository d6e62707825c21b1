package verifier

import (
	"testing"

	"statnet/chain/consensus"
	"statnet/test/must"
)

func TestStatusNamesAQuotaThatIsUsedUp(t *testing.T) {
	b := newVerifierUnderTest(t)
	b.ledger.says = consensus.Status{Leader: "v2"}
	for _, used := range []int64{0, 1 << 40} {
		b.Ledger.Blobs().CountExternal(func() int64 { return used })
		st, err := b.status(t.Context())
		must.OK(t, err)
		must.ContainsIf(t, st.Health, "blob_quota used up: 1048576 of ", used > 0)
		must.ContainsIf(t, st.Detail["blob_quota_low"], " MiB", used > 0)
	}
}
