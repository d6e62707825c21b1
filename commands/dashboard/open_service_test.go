package dashboard

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

func TestOperatorsDashboardAdoptsTheIssuersCertificate(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 3, Issuer: true, Validity: 90 * 24 * time.Hour})
		n := wardtest.Open(t, w, "op-1")
		first := n.Credentials.Expires()
		time.Sleep(time.Until(n.Credentials.RenewAt()))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go followCertificate(ctx, n)

		issuer, err := pki.LoadIssuer(n.Config.Issuer.Dir, config.RoleOperator, n.Credentials)
		must.OK(t, err)
		issuer.Life = n.Config.Issuer.Validity.Std()
		chain, err := issuer.IssueSince(n.Credentials.Identity, n.Credentials.Key().Public(), time.Now(), time.Now())
		must.OK(t, err)
		testkit.Write(t, filepath.Join(n.Config.DataDir, pki.RenewedFile), chain)
		time.Sleep(time.Minute)
		synctest.Wait()
		must.Equal(t, n.Credentials.Expires().After(first), true)
	})
}
