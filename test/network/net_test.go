package network

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// Options describe a network. The zero value of each field is useful.
type Options struct {
	Gateways, Servers, Verifiers int // default 3, 3, 4
	Patients                     int // in all; default 2 a gateway

	// Policy is that of cluster.yaml; default provision.DefaultPolicy.
	Policy func(*config.Cluster) []config.Rule
	// Edit changes cluster.yaml as an operator would by hand; it may be nil.
	Edit func(*config.Cluster)
	// Queriers are enrolled; default dr-a.
	Queriers []string
	// Timeout applies to the queries that [Net.Request] builds. The default is 30 s; a busy machine
	// needs a few seconds.
	Timeout time.Duration

	// Protocol is the version that GENESIS names; default the newest.
	Protocol uint64

	// Proofs are the test keys of a cluster with proofs; the zero value is one
	// without.
	Proofs provision.Proofs

	// Doubles are by node id: a func(*gateway.Gateway), a func(*server.Server) or a double.Verifier,
	// applied between Open and Run.
	Doubles map[string]any
	// Absent nodes are in the roster and never start.
	Absent []string
	// Early patients take their patches off five minutes before the others.
	Early []string
	// Late patients put their patches on ten minutes after the others.
	Late []string
	// End is the end of the recordings; default the newest time that can be queried.
	End time.Time
	// ECG maps a patient to a text file with 125 samples per second, which replaces the patient's list
	// of heartbeats.
	ECG map[string][]byte
	// Records maps a patient to a WFDB record, which replaces that list too. It begins [recordLead]
	// before the window ends.
	Records map[string]string
}

const (
	// history is how long every patient's list of heartbeats is.
	history = 20 * time.Minute
	// recordLead has room for a record of the MIT-BIH Arrhythmia Database.
	recordLead = 35 * time.Minute
	// patience of a command whose node is not enrolled yet.
	patience = 10 * time.Second
	// startTimeout only ends a test that would hang.
	startTimeout = 90 * time.Second
	// proofTime is allowed for each epoch's proof.
	proofTime = 5 * time.Second
)

// Net is a running network.
type Net struct {
	Cluster  *config.Cluster
	From, To time.Time // the window that Request queries: whole epochs, all with beats

	t       testing.TB
	opt     Options
	dir     string
	written *provision.Written
	hearts  map[string]heart    // by patient
	joined  map[string][]string // patients of gateways that no cluster.yaml has
	members map[string]*member  // by node id
	asking  sync.Map            // querier id -> *sync.Mutex: one query at a time may use a querier's files
}

// Start writes a cluster, starts its nodes and returns when all are ready. The
// nodes end with the test.
func Start(t testing.TB, opt Options) *Net {
	t.Helper()
	opt.Gateways, opt.Servers, opt.Verifiers = cmp.Or(opt.Gateways, 3), cmp.Or(opt.Servers, 3), cmp.Or(opt.Verifiers, 4)
	opt.Patients = cmp.Or(opt.Patients, 2*opt.Gateways)
	opt.Timeout = cmp.Or(opt.Timeout, 30*time.Second)
	if opt.End.IsZero() { // the window ends before the newest epochs, which cannot be queried yet
		opt.End = time.Now().Add(-2 * epochSeconds * time.Second).Truncate(epochSeconds * time.Second)
	}
	n := write(t, opt, opt.End.UTC())
	t.Cleanup(n.end)
	var present []string
	for id, m := range n.members {
		if m.Role != config.RoleQuerier && m.Role != config.RoleOperator && !slices.Contains(opt.Absent, id) {
			present = append(present, id)
		}
	}
	n.Run(present...)
	return n
}

// startTimeout allows for the proofs of the past.
func (n *Net) startTimeout() time.Duration {
	if n.opt.Proofs.File == "" {
		return startTimeout
	}
	recorded := time.Duration(n.opt.Patients)*history + time.Duration(len(n.opt.Records))*(recordLead-history)
	return startTimeout + recorded/(epochSeconds*time.Second)*proofTime
}

// write makes the files of all nodes, with heartbeats until end.
func write(t testing.TB, opt Options, end time.Time) *Net {
	t.Helper()
	n := &Net{t: t, opt: opt, dir: t.TempDir(), hearts: map[string]heart{}, joined: map[string][]string{}, members: map[string]*member{},
		From: end.Add(-history + epochSeconds*time.Second), To: end}
	n.written = wardtest.Write(t, provision.Spec{
		Gateways: opt.Gateways, Servers: opt.Servers, Verifiers: opt.Verifiers, Patients: opt.Patients,
		Addresses: wardtest.Addresses(t, opt.Servers, opt.Verifiers), Queriers: opt.Queriers, Policy: opt.Policy, LogLevel: "debug", Proofs: opt.Proofs,
		Adjust: func(c *config.Cluster, _ map[string]*config.Node) {
			if opt.Edit != nil {
				opt.Edit(c)
			}
		},
		Sources: func(_ int, patient string) []config.Source {
			if record, ok := opt.Records[patient]; ok {
				return []config.Source{{Kind: config.SourceWFDB, File: record, Start: end.Add(-recordLead)}}
			}
			if samples, ok := opt.ECG[patient]; ok {
				file := testkit.Write(t, n.File(fmt.Sprintf("ecg-%d.csv", slices.Index(slices.Sorted(maps.Keys(opt.ECG)), patient))), samples)
				return []config.Source{{Kind: config.SourceRR, File: file, RateHz: 125, Unit: "uV", Start: end.Add(-history)}}
			}
			return []config.Source{{Kind: config.SourceRR, File: n.heart(patient)}}
		},
	})
	n.Cluster = n.written.Cluster
	for _, node := range n.written.Nodes {
		n.members[node.ID] = &member{Node: node, log: &testkit.Log{}, double: opt.Doubles[node.ID]}
	}
	if opt.Protocol != 0 {
		n.beginWith(opt.Protocol)
	}
	return n
}

// heart writes a patient's list and returns its file.
func (n *Net) heart(patient string) string {
	from, worn := n.To.Add(-history), history
	if slices.Contains(n.opt.Late, patient) {
		from, worn = from.Add(history/2), history/2
	}
	if slices.Contains(n.opt.Early, patient) {
		worn -= epochSeconds * time.Second
	}
	n.hearts[patient] = newHeart(n.t, len(n.hearts)+1, from, worn)
	return testkit.Write(n.t, n.File(fmt.Sprintf("list-%d.csv", len(n.hearts))), n.hearts[patient].list)
}

// File is the path of a file of the test.
func (n *Net) File(name string) string { return filepath.Join(n.dir, name) }

// Config is a node's node.yaml.
func (n *Net) Config(id string) string { return n.member(id).File }

// On makes arguments those of a command that is typed on a node.
func (n *Net) On(id string, args ...string) []string { return append(args, "--config", n.Config(id)) }

// Request returns a query about all patients over the whole window.
func (n *Net) Request(s stat.Statistic, signal stat.Signal) querier.Request {
	return querier.Request{Spec: stat.Spec{Statistic: s, Signal: signal}, From: n.From, To: n.To, Timeout: n.opt.Timeout}
}

// ByName is like [Net.Request] but names every patient. A querier with that access can repeat the
// query regardless of which gateways are unresponsive.
func (n *Net) ByName(s stat.Statistic, signal stat.Signal) querier.Request {
	ask := n.Request(s, signal)
	for _, g := range n.Cluster.Gateways {
		ask.Patients = append(ask.Patients, g.Patients...)
	}
	return ask
}

// Ask asks as the first querier.
func (n *Net) Ask(ctx context.Context, ask querier.Request) (*querier.Result, error) {
	return n.AskAs(ctx, n.Cluster.Queriers[0].ID, ask)
}

// AskAs asks as a querier would from its own process: it opens its files, asks,
// and closes them. Changes are applied between.
func (n *Net) AskAs(ctx context.Context, id string, ask querier.Request, changes ...func(*querier.Querier)) (*querier.Result, error) {
	return n.As(ctx, id, func(q *querier.Querier) (*querier.Result, error) {
		for _, change := range changes {
			change(q)
		}
		return q.Run(ctx, ask)
	})
}

// As gives do the querier of a process of its own.
func (n *Net) As(ctx context.Context, id string, do func(*querier.Querier) (*querier.Result, error)) (*querier.Result, error) {
	turn, _ := n.asking.LoadOrStore(id, &sync.Mutex{})
	turn.(*sync.Mutex).Lock()
	defer turn.(*sync.Mutex).Unlock()
	opened, err := n.open(ctx, n.member(id), patience)
	if err != nil {
		return nil, err
	}
	defer opened.Close()
	q, err := querier.Open(opened)
	if err != nil {
		return nil, err
	}
	defer q.Ledger.Close()
	result, err := do(q)
	return result, explain.Error(err)
}

// Kill stops nodes and waits until they have gone. Their addresses refuse connections until Run.
func (n *Net) Kill(ids ...string) {
	n.t.Helper()
	var wg sync.WaitGroup
	for _, id := range ids {
		m := n.member(id)
		wg.Go(func() {
			if err := m.stop(); err != nil {
				n.t.Errorf("%s ended with: %v", m.Path(), err)
			}
		})
	}
	wg.Wait()
}

// Run starts nodes from their files, side by side, as verifiers are ready only together. It
// returns when all are.
func (n *Net) Run(ids ...string) {
	n.t.Helper()
	ctx := testkit.Within(n.t, n.startTimeout())
	var eg errgroup.Group
	for _, id := range ids {
		m := n.member(id)
		eg.Go(func() error { return n.start(ctx, m) })
	}
	if err := eg.Wait(); err != nil {
		n.t.Fatalf("network: %v", err)
	}
}

// Restart starts nodes again, killed or not, with a double as in Options; nil: they are honest.
func (n *Net) Restart(double any, ids ...string) {
	n.t.Helper()
	n.Kill(ids...)
	for _, id := range ids {
		n.member(id).double = double
	}
	n.Run(ids...)
}

// Logs is everything that a node has said so far, at debug level.
func (n *Net) Logs(id string) string { return n.member(id).log.String() }

// Dir is a node's directory, with its keys and data.
func (n *Net) Dir(id string) string { return n.member(id).Dir }

// Opened opens a node's files without running it: a test that needs its
// certificate or its connections.
func (n *Net) Opened(id string) *node.Node {
	n.t.Helper()
	opened, err := n.open(n.t.Context(), n.member(id), patience)
	must.OK(n.t, err)
	n.t.Cleanup(func() { _ = opened.Close() })
	return opened
}

func (n *Net) member(id string) *member {
	m := n.members[id]
	if m == nil {
		n.t.Fatalf("no node %s", id)
	}
	return m
}

// end stops every node, then searches all logs for secrets.
func (n *Net) end() {
	n.Kill(slices.Collect(maps.Keys(n.members))...)
	n.searchLogs()
	if n.t.Failed() {
		for id, m := range n.members {
			n.t.Logf("last words of %s:\n%s", id, lastLines(m.log.String(), 25))
		}
	}
}

func lastLines(s string, count int) string {
	lines := strings.Split(strings.TrimRight(s, "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}

// TestMain fails when a network left a goroutine behind.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
