package intake

import (
	"testing"

	"statnet/test/must"
)

func TestAnImportOfASymmetricEDFFileIsKeptOnEveryPlatform(t *testing.T) {
	// Release 0.9.0 stored these digests. Its platforms rounded the baseline to different counts.
	const (
		amd64 = "0cb00165395409b76a6d5a2fb5e67fbfb4137a9ebd70c6d764980745be1a3bdb"
		arm64 = "a2a6be6fd81fc210e2c9fd12351c84b54ac6c0ed08220a6b85fad75fe7b23949"
	)
	src := holterSource("symmetric_range.edf")
	fresh := batchesOf(t, replay(src), nil)
	must.Contains(t, string(fresh[len(fresh)-1].State), amd64)
	for _, digest := range []string{amd64, arm64} {
		state := `{"kind":"wfdb","digest":"` + digest + `","done":true,"until":1794268812000000}`
		must.Equal(t, len(withoutNotedBytes(batchesOf(t, replay(src), []byte(state)))), 0)
	}
}
