package pki

import (
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/test/must"
)

// issuerDir writes the issuers of some roles as an online issuer keeps them.
func issuerDir(t *testing.T, ca *CA, roles ...string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "issuer")
	must.OK(t, os.Mkdir(dir, 0o700))
	for _, role := range roles {
		must.OK(t, ca.WriteIssuer(dir, role))
	}
	return dir
}

func TestIssuerIssuesItsRoleOnly(t *testing.T) {
	ca := newTestCA(t, cluster)
	dir, c := issuerDir(t, ca, RoleGateway, RoleServer), good(t, ca, op1)
	iss, err := LoadIssuer(dir, RoleGateway, c)
	must.OK(t, err)
	key := tlsKey(t)
	chain, err := iss.Issue(gw1, key.Public(), now)
	must.OK(t, err)
	certs, err := parseCertificates(chain)
	if err != nil || len(certs) != 2 || certs[0].NotAfter.Sub(now) != gatewayValidity {
		t.Fatalf("chain of %d, %v, valid until %v", len(certs), err, certs[0].NotAfter)
	}
	if id, err := c.verifyChain(certs, cluster, x509.ExtKeyUsageClientAuth); err != nil || id != gw1 {
		t.Errorf("the certificate is that of %v, %v", id, err)
	}
	for name, id := range map[string]Identity{"role": s1, "cluster": {"other.example", RoleGateway, "gw-1"}, "id": {cluster, RoleGateway, "GW"}} {
		if _, err := iss.Issue(id, key.Public(), now); err == nil {
			t.Errorf("issuer of gateways signs another %s", name)
		}
	}
	if _, err := iss.Issue(gw1, key.Public(), iss.Expires()); err == nil {
		t.Error("an expired issuer signs")
	}
	late, err := iss.Issue(gw1, key.Public(), iss.Expires().Add(-time.Hour))
	must.OK(t, err)
	if certs, _ := parseCertificates(late); certs[0].NotAfter.After(iss.Expires()) {
		t.Errorf("certificate ends %v, after its issuer (%v)", certs[0].NotAfter, iss.Expires())
	}
	// A forged leaf: signed by the issuer of another role.
	server, err := LoadIssuer(dir, RoleServer, c)
	must.OK(t, err)
	forged, err := server.iss.issue(leafTemplate(gw1, now, time.Hour), key.Public())
	must.OK(t, err)
	if _, err := c.verifyChain(parsed(t, forged), cluster, x509.ExtKeyUsageClientAuth); !errors.Is(err, ErrIssuer) {
		t.Errorf("certificate by the issuer of servers for a gateway: %v, want %v", err, ErrIssuer)
	}
}

func TestIssuersThatAreNotLoaded(t *testing.T) {
	ca := newTestCA(t, cluster)
	c := good(t, ca, op1)
	move := func(dir, from, to string) {
		for _, ext := range []string{".pem", ".key"} {
			must.OK(t, os.Rename(filepath.Join(dir, from+ext), filepath.Join(dir, to+ext)))
		}
	}
	renamed := issuerDir(t, ca, RoleServer)
	move(renamed, RoleServer, RoleGateway)
	if _, err := LoadIssuer(renamed, RoleGateway, c); !errors.Is(err, ErrIssuer) {
		t.Errorf("the issuer of servers under another name: %v, want %v", err, ErrIssuer)
	}
	if _, err := LoadIssuer(issuerDir(t, newTestCA(t, cluster), RoleGateway), RoleGateway, c); !errors.Is(err, ErrUntrusted) {
		t.Errorf("an issuer under another root: %v, want %v", err, ErrUntrusted)
	}
	if _, err := LoadIssuer(issuerDir(t, ca), RoleGateway, c); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no issuer: %v, want %v", err, fs.ErrNotExist)
	}
	mixed := issuerDir(t, ca, RoleGateway, RoleServer)
	must.OK(t, os.Rename(filepath.Join(mixed, "server.key"), filepath.Join(mixed, "gateway.key")))
	if _, err := LoadIssuer(mixed, RoleGateway, c); err == nil {
		t.Error("an issuer with another's key is loaded")
	}
	if err := ca.WriteIssuer(mixed, "root"); err == nil {
		t.Error("an issuer of no role is made")
	}
}
