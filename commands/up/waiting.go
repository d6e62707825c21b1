package up

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
)

// waitInterval is the least time before, and between, two lines about what up waits for.
const waitInterval = 5 * time.Second

// showWait prints "waiting for" and the text of awaited until stop is called. It repeats an unchanged text only when
// the wait has doubled, so that a ward that never starts does not fill a journal. An empty text is not printed.
func (c *console) showWait(ctx context.Context, awaited func(context.Context) string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var showing sync.WaitGroup
	showing.Go(func() {
		var shown string
		var shownAfter time.Duration
		for began := time.Now(); clock.Sleep(ctx, waitInterval); {
			text, waited := awaited(ctx), time.Since(began)
			isDue := text != shown || waited >= 2*shownAfter
			if isDue && text != "" && ctx.Err() == nil {
				c.progress("waiting for %s (%v)", text, waited.Round(time.Second))
				shown, shownAfter = text, waited
			}
		}
	})
	return func() {
		cancel()
		showing.Wait()
	}
}

// await calls wait, and meanwhile shows that up waits for what the text names.
func (c *console) await(ctx context.Context, text string, wait func() error) error {
	defer c.showWait(ctx, func(context.Context) string { return text })()
	return wait()
}

// startingNodes are the child processes that have neither reported their readiness nor ended.
type startingNodes struct {
	done sync.WaitGroup

	mu    sync.Mutex
	nodes []localNode // guarded by mu

	hasDetached bool // the last description had a gateway that its server lacks; guarded by mu
}

// add returns the function that removes the node again. It may be called repeatedly.
func (s *startingNodes) add(n localNode) (started func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes = append(s.nodes, n)
	s.done.Add(1)
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.nodes = slices.DeleteFunc(s.nodes, func(other localNode) bool { return other == n })
		s.done.Done()
	})
}

// longStart is the time after which a start is suspected to be stuck. up has no deadline, because the
// nodes go on by themselves when the cause has gone.
const longStart = time.Minute

// explainDelay prints the nodes' warnings after longStart, and whenever the wait has doubled, until stop
// is called. It is silent while only attached gateways are awaited, which may prove their history for hours.
func (s *startingNodes) explainDelay(ctx context.Context, warnings func() string, c *console) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var explaining sync.WaitGroup
	explaining.Go(func() {
		for began := time.Now(); clock.Sleep(ctx, max(longStart, time.Since(began))); {
			if quoted := warnings(); quoted != "" && !s.areBusyGateways() {
				c.warn("the nodes have not started yet%s", quoted)
			}
		}
	})
	return func() {
		cancel()
		explaining.Wait()
	}
}

func (s *startingNodes) areBusyGateways() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.hasDetached && !slices.ContainsFunc(s.nodes, func(n localNode) bool { return n.command != config.RoleGateway })
}

// describe names the nodes, and says how far each gateway is with its history. It returns "" without any.
func (s *startingNodes) describe(now *health.Cluster) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ids, backlogs []string
	s.hasDetached = false
	for _, n := range s.nodes {
		i := slices.IndexFunc(now.Nodes, func(reported health.Node) bool { return reported.Path == n.path })
		s.hasDetached = s.hasDetached || i >= 0 && now.Nodes[i].IsOffline() // as while it waits for its restore
		if i >= 0 && now.Nodes[i].Backlog() != "" {
			backlogs = append(backlogs, n.id+", which is "+now.Nodes[i].Backlog())
		} else {
			ids = append(ids, n.id)
		}
	}
	if len(ids) > 0 {
		backlogs = slices.Insert(backlogs, 0, strings.Join(ids, ", ")+" to start")
	}
	return strings.Join(backlogs, "; ")
}
