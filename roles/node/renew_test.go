package node

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestARenewedCertificateIsSavedLater has the disk refuse the certificate for an hour. The node restarts
// an hour after its former certificate has expired.
func TestARenewedCertificateIsSavedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := WriteWard(t, provision.Spec{Issuer: true})
		files := ReadWard(t, w, "s1")
		n, err := files.Open(t, nil)
		must.OK(t, err)
		due, expiry, r := n.Credentials.RenewAt(), n.Credentials.Expires(), n.newRenewal()
		life := 3 * expiry.Sub(due)
		r.ask = func(_ context.Context, _ config.Renew, request []byte) ([]byte, error) {
			pub, err := pki.CheckRequest(request, n.Credentials.Identity)
			must.OK(t, err)
			return Authority(t, w, time.Now()).Issue(n.Credentials.Identity, pub, life)
		}
		must.OK(t, os.Mkdir(r.file, 0o700)) // no file can replace a folder
		testkit.Go(t, func(ctx context.Context) error { r.run(ctx); return nil })
		time.Sleep(time.Until(due) + time.Hour)
		must.Equal(t, n.Credentials.Expires().After(expiry), true)
		must.OK(t, os.Remove(r.file))
		time.Sleep(renewPoll + time.Second)
		must.Equal(t, len(testkit.Read(t, r.file)) > 0, true)
		time.Sleep(time.Until(expiry) + time.Hour)
		if _, err := files.Open(t, nil); err != nil {
			t.Errorf("a start %v after the disk has recovered: %v", expiry.Sub(due).Round(time.Hour), err)
		}
	})
}
