package querier

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/querier/failure"
	"statnet/stat"
	"statnet/wire"
)

const purposeResearch = "research"

// HasWindow reports whether the request has a window. One without is about a study's whole recordings.
func (a Request) HasWindow() bool { return !a.From.IsZero() || !a.To.IsZero() }

// MayOmitWindow reports whether the request can do without a window, if a rule for research allows it.
func (a Request) MayOmitWindow() bool {
	isOneSum := !slices.Contains([]stat.Statistic{stat.Trend, stat.Profile, series}, a.Spec.Statistic)
	return isOneSum && len(a.Patients) == 0 && (a.Purpose == "" || a.Purpose == purposeResearch)
}

// completeWindow is [Querier.withDefaultWindow] on the newest ledger, which may have another querier's result.
// It demands a window for patients who may still be recording, because a result of their time so far would be final.
func (q *Querier) completeWindow(ctx context.Context, ask Request) (Request, error) {
	if ask.HasWindow() {
		return ask, nil
	}
	q.catchUp(ctx)
	ask, err := q.withDefaultWindow(ask)
	if err != nil {
		return ask, err
	}
	rec := new(record.Query)
	_, _ = q.setSubject(rec, ask) // the request has got past its errors
	if live, _ := q.gatewaysBySource(q.serverDetails(ctx), q.membersOf(rec.Cohort)); len(live) > 0 {
		return ask, failure.New(failure.WindowRequired{Live: live})
	}
	return ask, nil
}

// Obstacles is what rules out some queries of a cohort although a rule allows them.
type Obstacles struct {
	IsLive       bool // a gateway has live patches, so research needs a window
	DividesFiles bool // the statistic's hours would divide files, which research needs whole
	Isolated     int  // how many patients any window of up to a week that ends now would isolate
}

// FindObstacles returns a function that gives the obstacles to a request under the rule that allows it.
// That asks the servers at most once, and only about research.
func (q *Querier) FindObstacles(ctx context.Context) func(Request, config.Rule) Obstacles {
	q.refreshPolicy()
	details := sync.OnceValue(func() map[string]string { return q.serverDetails(ctx) })
	return func(ask Request, rule config.Rule) (o Obstacles) {
		if ask.Cohort == "" {
			return o
		}
		if rule.IsResearch() {
			live, ofFiles := q.gatewaysBySource(details(), q.membersOf(ask.Cohort))
			o.IsLive, o.DividesFiles = len(live) > 0, len(ofFiles) > 0 && isHourly(ask.Spec.Statistic)
		}
		o.Isolated = q.countIsolated(ask.Cohort, rule.MinCohort)
		return o
	}
}

// countIsolated returns how many present members of a cohort the querier could never name, if they and
// those of the last week are fewer than least, and she could name some others. Otherwise it returns 0.
func (q *Querier) countIsolated(cohort string, least int) (n int) {
	q.Ledger.View(func(s *fsm.State) {
		named := s.NamedUntil(q.Signer.Path())
		isNamed := func(p record.Pseudonym) bool { return named[p] > 0 }
		recent := s.PatientsOf(&record.Query{Cohort: cohort, From: uint64(q.Now().Unix() - 7*day), To: record.Always})
		if slices.ContainsFunc(recent, isNamed) && len(slices.DeleteFunc(recent, isNamed)) < least {
			n = len(slices.DeleteFunc(presentMembers(s, cohort), isNamed))
		}
	})
	return n
}

// gatewaysBySource returns the gateways of some patients that have a live patch, and those that have only files,
// by their servers' details. Nothing is known of one that is offline, but research has no result without it.
func (q *Querier) gatewaysBySource(detail map[string]string, patients []string) (live, ofFiles []string) {
	for _, patient := range patients {
		switch g, ok := q.Cluster.GatewayOf(patient); {
		case !ok:
		case detail[wire.LivePrefix+g.ID] != "":
			live = append(live, g.ID)
		case detail[wire.ProtocolKnown+" "+g.ID] != "": // it is attached
			ofFiles = append(ofFiles, g.ID)
		}
	}
	return unique(live), unique(ofFiles)
}

// wholeWindow widens the window of a query for research to the one that has a study's whole recordings.
func (q *Querier) wholeWindow(ctx context.Context, rec *record.Query) (w failure.WholeWindow) {
	rule, _ := q.ruleOf(rec)
	var study record.Span
	q.Ledger.View(func(s *fsm.State) { study = studyWindow(q.Created, q.Now(), s.ProofsFrom(), rule.Grain) })
	live, _ := q.gatewaysBySource(q.serverDetails(ctx), q.membersOf(rec.Cohort))
	return failure.WholeWindow{From: unixTime(min(study.From, rec.From)), To: unixTime(max(study.To, rec.To)), MustBeGiven: len(live) > 0}
}

// serverDetails joins the details in the status of the servers that answer.
func (q *Querier) serverDetails(ctx context.Context) map[string]string {
	if q.ServerDetail == nil {
		return nil
	}
	var mu sync.Mutex
	servers, detail := q.Cluster.Servers, map[string]string{}
	node.Probe(ctx, len(servers), len(servers), func(ctx context.Context, i int) error {
		own, err := q.ServerDetail(ctx, servers[i].ID)
		mu.Lock()
		defer mu.Unlock()
		maps.Copy(detail, own)
		return err
	})
	mu.Lock()
	defer mu.Unlock()
	return maps.Clone(detail)
}

// withDefaultWindow gives a request for research that has no window the one that has a study's whole recordings.
func (q *Querier) withDefaultWindow(ask Request) (Request, error) {
	if ask.HasWindow() {
		return ask, nil
	}
	q.refreshPolicy()
	rec := &record.Query{Statistic: string(ask.Spec.Statistic)}
	rule, err := q.setSubject(rec, ask)
	switch {
	case err != nil:
		return ask, err
	case !ask.MayOmitWindow() || rec.Purpose != purposeResearch:
		return ask, failure.New(failure.WindowRequired{})
	}
	var w record.Span
	q.Ledger.View(func(s *fsm.State) {
		w = studyWindow(q.Created, q.Now(), s.ProofsFrom(), rule.Grain)
		if earlier := resultToFollow(s, rec, w); earlier != nil {
			w = earlier.Record.Window()
		}
	})
	ask.From, ask.To = unixTime(w.From), unixTime(w.To)
	return ask, nil
}

// studyWindow returns the window in which the gateways of a cluster date a study's files, as far as it has passed.
// It has at least one step, even if that is still to come.
func studyWindow(created, now time.Time, proofsFrom uint64, grain config.Duration) record.Span {
	step := uint64(grain.CommonStep(hour)) // only whole hours remain valid after 90 days
	from := uint64(created.Add(-fsm.MaxSampleAge-grain.Std()).Unix()) / step * step
	from = max(from, (proofsFrom+step-1)/step*step)
	to := min(uint64(now.Add(-EpochDelay).Unix()), from+stat.MaxEpochs*record.WindowGrain) / step * step
	return record.Span{From: from, To: max(to, from+step)}
}

// resultToFollow returns the newest result whose window a query takes instead of the study's, or nil. That result
// has members of the cohort, and one of these applies:
//
//   - It has all of them. The query then has the same figures at any later time, and a repeat counts for max_repeats.
//   - It begins before the study's window, so the recordings have kept earlier dates.
//   - Both have the statistic patients and no proofs. The verifiers then demand the same window.
func resultToFollow(s *fsm.State, rec *record.Query, study record.Span) *fsm.Query {
	members := presentMembers(s, rec.Cohort)
	for _, earlier := range slices.Backward(s.ReleasedQueries(0)) {
		shared, r := len(sharedPatients(earlier, members)), earlier.Record
		isComparable := shared > 0 && r.From >= s.ProofsFrom() && fsm.CountsPatients(r) == fsm.CountsPatients(rec) && r.Statistic != string(series)
		if isComparable && (shared == len(members) || r.From < study.From || fsm.CountsPatients(r) && !earlier.Proven()) {
			return earlier
		}
	}
	return nil
}

func presentMembers(s *fsm.State, cohort string) []record.Pseudonym {
	return s.PatientsOf(&record.Query{Cohort: cohort, From: record.Always - 1, To: record.Always})
}

// sharedPatients returns those of some patients whom a result has.
func sharedPatients(result *fsm.Query, patients []record.Pseudonym) []record.Pseudonym {
	return slices.DeleteFunc(result.IncludedPatients(), func(p record.Pseudonym) bool { return !slices.Contains(patients, p) })
}
