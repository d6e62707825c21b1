package doctor

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/node"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAnExpiringRootNeedsANewCluster(t *testing.T) {
	const day = 24 * time.Hour
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	end, dir := start.AddDate(100, 0, 0), testkit.PrivateDir(t)
	ca, err := pki.NewCA("ward.example", start)
	must.OK(t, err)
	key, err := pki.NewTLSKey()
	must.OK(t, err)
	chain, err := ca.Issue(pki.Identity{Cluster: "ward.example", Role: "gateway", ID: "gw-1"}, key.Public(), end.Sub(start))
	must.OK(t, err)
	n := &config.Node{DataDir: dir, Keys: config.Keys{
		Root:        testkit.Write(t, filepath.Join(dir, "root.pem"), ca.RootPEM()),
		Certificate: testkit.Write(t, filepath.Join(dir, "first.pem"), chain),
		TLSKeyFile:  filepath.Join(dir, "tls.key"),
	}}
	must.OK(t, pki.WriteKey(n.Keys.TLSKeyFile, key))
	for left, want := range map[time.Duration]Level{180*day + time.Second: OK, 180 * day: Warn, day: Warn, -time.Second: Fail} {
		d := &Doctor{Node: n, now: func() time.Time { return end.Add(-left) }}
		got := d.checkCertificate()
		must.Equal(t, got.Level, want)
		must.ContainsIf(t, got.Found, "on 2126-01-01 and cannot be renewed", want != OK)
		must.ContainsIf(t, got.Next, "create a new cluster", want != OK)
		must.Equal(t, node.CheckRootExpiry(n, d.now()) != nil, want == Fail)
	}
}
