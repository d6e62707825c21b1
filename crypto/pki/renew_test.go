package pki

import (
	"crypto"
	"crypto/tls"
	"path/filepath"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

// servedSerial is the number of the certificate that s1 shows to a client.
func servedSerial(t *testing.T, ca *CA, listening *tls.Config) (seen string) {
	t.Helper()
	client := ClientConfig(good(t, ca, gw1), ProtocolGRPC, s1)
	check := client.VerifyConnection
	client.VerifyConnection = func(cs tls.ConnectionState) error {
		seen = cs.PeerCertificates[0].SerialNumber.String()
		return check(cs)
	}
	if a, b := shake(t, listening, client); a != nil || b != nil {
		t.Fatalf("handshake: %v, %v", a, b)
	}
	return seen
}

// Open connections go on, later ones see the new certificate, on both sides.
func TestReplacedCertificateIsUsedByTheNextConnection(t *testing.T) {
	ca := newTestCA(t, cluster)
	key := tlsKey(t)
	issue := func(id Identity, from time.Time, k crypto.Signer) []byte {
		return mint{ca: ca, at: from, key: k}.chain(t, id)
	}
	c := mint{ca: ca, key: key}.credentials(t, s1, ca)
	if err := c.Replace(issue(s1, now, key)); err == nil {
		t.Error("fixed credentials are replaced")
	}
	c = c.reloadable()
	copied := c
	listening := ServerConfig(copied, ProtocolGRPC, []string{RoleGateway}, func(string) bool { return true })
	serial := func() string { return servedSerial(t, ca, listening) }
	before := serial()
	old := c.RenewAt()
	if want := now.Add(-clockSlack + (24*time.Hour+clockSlack)*2/3); !old.Equal(want) {
		t.Errorf("RenewAt = %v, want %v", old, want)
	}
	for name, chain := range map[string][]byte{
		"of another node": issue(Identity{cluster, RoleServer, "s2"}, now, key), "over another key": issue(s1, now, tlsKey(t)),
		"that has expired": issue(s1, now.Add(-48*time.Hour), key), "of the future": issue(s1, now.Add(time.Hour), key),
		"of no form": []byte("x"), "of nothing": nil,
	} {
		if err := c.Replace(chain); err == nil {
			t.Errorf("a certificate %s replaces ours", name)
		}
	}
	if serial() != before {
		t.Error("a refused certificate is in force")
	}
	must.OK(t, c.Replace(issue(s1, now.Add(5*time.Minute), key)))
	if serial() == before {
		t.Error("the certificate was replaced, and connections use the old one")
	}
	if !copied.RenewAt().After(old) {
		t.Error("a copy of the credentials has the old certificate")
	}
}

func TestNewestCertificate(t *testing.T) {
	ca := newTestCA(t, cluster)
	dir, key := testkit.PrivateDir(t), tlsKey(t)
	write := func(name string, from time.Time, k crypto.Signer) string {
		return testkit.Write(t, filepath.Join(dir, name), mint{ca: ca, at: from, key: k}.chain(t, gw1))
	}
	base, later := write("base", now, key), write("later", now.Add(time.Minute), key)
	foreign := write("foreign", now.Add(time.Hour), tlsKey(t))
	broken := testkit.Write(t, filepath.Join(dir, "broken"), "-----BEGIN")
	for _, tt := range []struct{ name, file, renewed, want string }{
		{"renewed", base, later, later},
		{"none renewed", base, filepath.Join(dir, "absent"), base},
		{"renewed is older: someone put a new one in place", later, base, later},
		{"renewed is broken", base, broken, base},
		{"renewed is over another key", base, foreign, base},
		{"the first is broken", broken, later, later},
	} {
		if got := NewestCertificateFile(tt.file, tt.renewed); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}
