package notify

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/roles/querier/report/names"
	"statnet/stat"
)

// queryTimeout is short, because one unresponsive gateway delays the findings of all others by half of it.
const queryTimeout = time.Minute

// startTimeout is how long a starting watch waits for records that do not come. Reading does not count.
const startTimeout = 10 * time.Second

// source gives the observers what they need of a running cluster.
type source struct {
	node   *node.Node
	ledger *chain.Follower
}

// newObserver returns the observer for the node's role. It starts while the cluster is down, too, and then reports that.
func (f flags) newObserver(ctx context.Context, n *node.Node, ledger *chain.Follower, day dayHours) (observer, error) {
	if err := n.CatchUpWithin(ctx, ledger, startTimeout); err != nil {
		n.Log.Warn("the ledger cannot be read yet", "err", err)
	}
	s := source{n, ledger}
	if n.Config.Role == config.RoleOperator {
		if f.every != roundEvery { // no error, because the services of both watches read one file of options
			n.Log.Info("--every applies only to a querier's watch; an operator's looks once a minute")
		}
		return &devices{silence: f.silence, day: day, examine: s.examine}, nil
	}
	if err := checkPolicy(s.cluster(), n.Config.ID); err != nil {
		return nil, err
	}
	knownAF := func() map[string]bool { return names.KnownAF(n.Config.DataDir) }
	return &rhythm{id: n.Config.ID, every: f.every, log: n.Log, cluster: s.cluster, query: s.query, knownAF: knownAF}, s.deleteQueries()
}

// cluster returns the roster and the policy in force.
func (s source) cluster() *config.Cluster {
	cluster := s.node.Cluster
	s.ledger.View(func(state *fsm.State) {
		if state.Size() > 0 {
			cluster = state.Cluster()
		}
	})
	return cluster
}

// examine returns the verdict on the ward.
func (s source) examine(ctx context.Context) *health.Cluster {
	s.node.AdoptRenewedCertificate()
	return health.Examine(ctx, s.node, health.FollowedRoster(ctx, s.node, s.ledger))
}

// query returns the verified trends of a window, and leaves no file behind. Concurrent calls have a folder each.
func (s source) query(ctx context.Context, patients []string, from, to time.Time) (report.Trends, error) {
	q := querier.New(s.node, s.ledger)
	q.Dir, q.Followed = filepath.Join(s.queriesDir(), rand.Text()), true
	result, err := q.Run(ctx, querier.Request{Spec: trend, Patients: patients, From: from, To: to, Timeout: queryTimeout})
	if err := os.RemoveAll(q.Dir); err != nil {
		s.node.Log.Error("a result stays on the disk", "err", err)
	}
	if err == nil {
		return report.TrendsOf(result.Result), nil
	}
	if missing, ok := isWithoutHeartbeats(err); ok {
		return emptyTrends(patients, missing, to.Sub(from))
	}
	if isBudgetSpent(err) {
		return nil, errBudgetSpent
	}
	return nil, withoutNames(explain.Error(err), patients)
}

// isWithoutHeartbeats reports whether a query has failed only because no gateway has heartbeats of its window, and
// returns the parts that the gateways may still get.
func isWithoutHeartbeats(err error) (missing []report.MissingPart, ok bool) {
	failed, ok := errors.AsType[*failure.Error](err)
	if !ok {
		return nil, false
	}
	k, ok := failed.Kind.(failure.NoResult)
	return k.Missing, ok && record.AllDeclined(k.Excluded, record.DeclinedNoData)
}

func emptyTrends(patients []string, missing []report.MissingPart, window time.Duration) (all report.Trends, err error) {
	missing = slices.SortedFunc(slices.Values(missing), func(a, b report.MissingPart) int { return a.From.Compare(b.From) })
	for _, id := range patients {
		c := stat.PatientTrend{Patient: id, Missing: receipt.MissingData}
		for _, m := range missing {
			if m.Patient == id {
				c.AddAbsence(stat.Absence{Reason: m.Reason, Gateway: m.Gateway, From: m.From, To: m.To})
			}
		}
		packed, err := report.PackTrend(c, window)
		if err != nil {
			return nil, err
		}
		all = append(all, packed)
	}
	return all, nil
}

// withoutNames returns an error for the log, which people may read who know no patient.
func withoutNames(err error, patients []string) error {
	var pairs []string
	for _, id := range slices.Backward(slices.Sorted(slices.Values(patients))) { // p-10 before p-1
		pairs = append(pairs, id, "a patient")
	}
	return errors.New(strings.NewReplacer(pairs...).Replace(err.Error()))
}

// queriesDir is apart from the folder of the querier's own queries, so that the dashboard never shows these.
func (s source) queriesDir() string { return filepath.Join(s.node.Config.DataDir, "notify") }

func (s source) deleteQueries() error {
	if err := os.RemoveAll(s.queriesDir()); err != nil {
		return fmt.Errorf("delete the results of earlier queries: %w", err)
	}
	return nil
}

// trend is the only statistic that the watch queries. It has no ECG.
var trend = stat.Spec{Statistic: stat.Trend, Signal: stat.RR}
