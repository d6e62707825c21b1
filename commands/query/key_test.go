package query

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/roles/querier"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestTheKeyImpliesTheBlobs(t *testing.T) {
	f := flags{stat: "mean", signal: "rr", window: "1h", timeout: time.Minute, receipt: "r.tar", withKey: true}
	ask, err := f.parse(time.Unix(1_800_000_000, 0))
	must.OK(t, err)
	must.Equal(t, ask.WithKey, true)
	must.Equal(t, ask.WithBlobs, true)
}

func TestTheKeyIsWrittenOnlyToAPrivateCopy(t *testing.T) {
	testkit.NeedLinux(t, "file modes")
	dir := t.TempDir()
	a := &querier.Result{Receipt: filepath.Join(dir, "stored.tar"), ReceiptWithKey: &receipt.Receipt{}}
	a.ReceiptWithKey.AddKey([]byte("the key"))
	testkit.Write(t, a.Receipt, []byte("stored"))
	must.Equal(t, writeReceipt(receiptAt(a.Receipt), a) != nil, true)
	must.Equal(t, string(testkit.Read(t, a.Receipt)), "stored")

	path := filepath.Join(dir, "r.tar")
	must.OK(t, writeReceipt(receiptAt(path), a))
	must.Contains(t, string(testkit.Read(t, path)), "the key")
	info, err := os.Stat(path)
	must.OK(t, err)
	must.Equal(t, info.Mode().Perm(), 0o600)
}
