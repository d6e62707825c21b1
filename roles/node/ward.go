package node

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
)

// adviceTimeout limits the time for which a command waits for the roster of a real ward, which only improves its advice.
const adviceTimeout = 10 * time.Second

// Ward is the folder in which statnet up keeps a ward, together with a roster. The roster says which of the
// nodes' folders are still in use: a node that has enrolled elsewhere has another key.
type Ward struct {
	Dir    string
	Roster *config.Cluster
}

// FetchWard returns the ward in dir with the roster in force, which it reads as the ward's operator.
func FetchWard(ctx context.Context, dir string) (Ward, error) {
	w := Ward{Dir: dir}
	if w.IsSetUpAsTrial() {
		return w.fetchRoster(func(operator *Node, use func(*chain.Follower) error) error { return operator.Read(ctx, use) })
	}
	return FetchWardWithin(ctx, dir, adviceTimeout)
}

// FetchWardWithin is [FetchWard] with the limit of [Node.ReadWithin].
func FetchWardWithin(ctx context.Context, dir string, limit time.Duration) (Ward, error) {
	return Ward{Dir: dir}.fetchRoster(func(operator *Node, use func(*chain.Follower) error) error {
		return operator.ReadWithin(ctx, limit, use)
	})
}

func (w Ward) fetchRoster(read func(operator *Node, use func(*chain.Follower) error) error) (Ward, error) {
	operator, err := OpenFile(w.operatorFile())
	if err != nil {
		return w, nodeconfig.Explain("open the ward's operator", w.operatorFile(), err)
	}
	defer operator.Close()
	operator.Log = slog.Default() // for the progress of a long read
	err = read(operator, func(f *chain.Follower) error {
		f.View(func(s *fsm.State) { w.Roster = s.Cluster() })
		return nil
	})
	return w, err
}

// OpenFile opens the node of a node.yaml, which neither flags nor the environment override. The node logs nothing.
func OpenFile(file string) (*Node, error) {
	cfg, err := config.ReadNode(file)
	if err != nil {
		return nil, err
	}
	cluster, err := config.ReadCluster(cfg.Cluster)
	if err != nil {
		return nil, err
	}
	genesis, err := os.ReadFile(cfg.Genesis)
	if err != nil {
		return nil, err
	}
	return Open(cfg, cluster, genesis, slog.New(slog.DiscardHandler))
}

// Queriers returns the roster's queriers whose folder on this computer is readable and in use, and the ids of the others.
func (w Ward) Queriers() (here []*config.Node, elsewhere []string) {
	for _, m := range w.members(config.RoleQuerier) {
		if n, ok := w.folderOf(m); ok {
			here = append(here, n)
		} else {
			elsewhere = append(elsewhere, m.ID)
		}
	}
	return here, elsewhere
}

// AsQuerier returns at least one remedy for a command line that needs a querier: the line with the folder of each
// querier that is here, and the computer of each other one.
func (w Ward) AsQuerier(command string) []string {
	return w.AsQuerierFunc(func(string) string { return command })
}

// AsQuerierFunc is [Ward.AsQuerier] with a command line for each querier, which is "" if she may not run it.
func (w Ward) AsQuerierFunc(commandOf func(id string) string) (remedies []string) {
	here, elsewhere := w.Queriers()
	sudo := nodeconfig.Sudo(w.Dir)
	for _, n := range here {
		if command := commandOf(n.ID); command != "" {
			remedies = append(remedies, sudo+command+" --config "+cli.QuotePath(nodeconfig.ShortPath(n.File)))
		}
	}
	for _, id := range elsewhere {
		if commandOf(id) != "" {
			remedies = append(remedies, "run it on "+id+"'s computer")
		}
	}
	switch {
	case len(here)+len(elsewhere) == 0:
		return []string{"the ward has no querier; add one with " + sudo + "statnet token create --role querier --id dr-a"}
	case len(remedies) == 0:
		return []string{"the policy lets no querier run this query; " + sudo + "statnet policy grant gives the right to admitted patients"}
	}
	return remedies
}

// TrialQuerier returns the querier as which a query runs without --config: the only one of a trial whose folder is in
// use. A real ward has none, because its access log would name a doctor who has not asked.
func (w Ward) TrialQuerier() (*config.Node, bool) {
	here, _ := w.Queriers()
	if len(here) != 1 || !w.IsTrial() {
		return nil, false
	}
	return here[0], true
}

// IsSetUpAsTrial reports whether the ward was created as a trial, and only this computer can reach it. It needs no roster.
func (w Ward) IsSetUpAsTrial() bool {
	created, err := config.ReadWard(filepath.Join(w.Dir, nodeconfig.ClusterDir, "ward.yaml"))
	if err != nil || !created.IsTrial() {
		return false
	}
	operator, err := config.ReadNode(w.operatorFile())
	if err != nil {
		return false
	}
	return config.IsLoopbackHost(cmp.Or(operator.WardHost, created.Host))
}

// IsTrial reports whether the ward was set up as a trial, and every gateway still runs here with only synthetic patches.
func (w Ward) IsTrial() bool {
	mayBeReal := func(m config.Member) bool {
		n, ok := w.folderOf(m)
		return !ok || nodeconfig.WasInstalled(n) || !config.AreSynthetic(n.Patches)
	}
	return w.IsSetUpAsTrial() && !slices.ContainsFunc(w.members(config.RoleGateway), mayBeReal)
}

func (w Ward) members(role string) []config.Member {
	return slices.DeleteFunc(w.Roster.Members(), func(m config.Member) bool { return m.Role != role })
}

// folderOf returns the configuration in a member's folder, and reports whether that folder has the member's key.
func (w Ward) folderOf(m config.Member) (*config.Node, bool) {
	n, err := config.ReadNode(filepath.Join(w.Dir, nodeconfig.ClusterDir, m.ID, "node.yaml"))
	if err != nil {
		return nil, false
	}
	key, err := pki.LoadRecordKey(n.Keys.RecordKeyFile, m.Path())
	return n, err == nil && bytes.Equal(key.Public(), m.RecordKey)
}

func (w Ward) operatorFile() string {
	return filepath.Join(w.Dir, nodeconfig.OperatorLink, "node.yaml")
}
