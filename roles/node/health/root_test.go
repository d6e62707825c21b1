package health

import (
	"strings"
	"testing"
	"time"

	"statnet/roles/node/nodestate"
	"statnet/test/must"
)

func TestAnExpiringRootIsOnlyAWarning(t *testing.T) {
	c := &Cluster{Nodes: []Node{{Path: "server/s1", Health: nodestate.OKText}}, RootExpires: time.Date(2036, 6, 1, 0, 0, 0, 0, time.UTC)}
	must.Contains(t, strings.Join(c.notes(), "\n"), "root certificate expires on 2036-06-01", "patient export", "create a new cluster")
	must.OK(t, c.Err())
}
