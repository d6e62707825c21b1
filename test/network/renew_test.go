package network

import (
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"statnet/crypto/pki"
	"statnet/roles/node"
	"statnet/stat"
)

// TestRenewalDropsNoQuery renews every certificate of a running network repeatedly while queries
// run. No query may be dropped, and nodes that reconnect after a restart must be shown the new
// certificates.
func TestRenewalDropsNoQuery(t *testing.T) {
	n := long(t, Options{Gateways: 1, Patients: 3})
	ids := []string{"v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1"}
	dir := filepath.Join(filepath.Dir(n.Dir("gw-1")), "ca")
	var rounds atomic.Int64
	renew := func() {
		defer rounds.Add(1)
		ca, err := pki.LoadCA(n.Cluster.Name, filepath.Join(dir, "root.pem"), filepath.Join(dir, "root.key"), time.Now().Add(time.Duration(rounds.Load()+1)*time.Second))
		if err != nil {
			t.Error(err)
			return
		}
		for _, id := range ids {
			c := n.Running(id).Credentials
			before := c.Expires()
			chain, err := ca.Issue(c.Identity, c.Key().Public(), 366*24*time.Hour)
			if err == nil {
				err = c.Replace(chain)
			}
			if err != nil || !c.Expires().After(before) {
				t.Errorf("renew %s: %v", id, err)
			}
		}
	}
	stop := make(chan struct{})
	var work sync.WaitGroup
	work.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				renew()
			case <-stop:
				return
			}
		}
	})
	for asked := 0; asked < 2 || rounds.Load() < 3; asked++ {
		answered(t, n, 1)
	}
	close(stop)
	work.Wait()
	// All connections of a server are new ones now.
	n.Restart(nil, "s2")
	if a, err := n.Ask(t.Context(), n.Request(stat.Mean, stat.RR)); err != nil || len(a.Query.AcceptedGateways()) == 0 {
		t.Errorf("after a restart: %v", err)
	}
}

// Running is the node as it runs now, nil if it does not: a test that changes
// its certificate under its connections. Opened is another one of the same files.
func (n *Net) Running(id string) *node.Node {
	n.t.Helper()
	m := n.member(id)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.running == nil {
		return nil
	}
	return m.running.node
}
