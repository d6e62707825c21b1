package querier

import (
	"context"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/wire"
)

func TestTheWindowOfAStudy(t *testing.T) {
	at := func(text string) time.Time {
		parsed, err := time.Parse("2006-01-02 15:04", text)
		must.OK(t, err)
		return parsed
	}
	created := at("2026-11-18 11:20")
	for name, tt := range map[string]struct {
		now, proofs string
		grain       time.Duration
		from, to    string
	}{
		"an hour":                {"2026-11-18 12:03", "1970-01-01 00:00", time.Hour, "2026-11-11 10:00", "2026-11-18 12:00"},
		"an hour that is open":   {"2026-11-18 12:02", "1970-01-01 00:00", time.Hour, "2026-11-11 10:00", "2026-11-18 11:00"},
		"days":                   {"2026-11-20 12:00", "1970-01-01 00:00", 24 * time.Hour, "2026-11-10 00:00", "2026-11-20 00:00"},
		"a grain off the hour":   {"2026-11-18 14:00", "1970-01-01 00:00", 90 * time.Minute, "2026-11-11 09:00", "2026-11-18 12:00"},
		"later proofs":           {"2026-11-20 12:30", "2026-11-19 08:05", time.Hour, "2026-11-19 09:00", "2026-11-20 12:00"},
		"after the longest time": {"2029-01-01 00:00", "1970-01-01 00:00", time.Hour, "2026-11-11 10:00", "2028-02-09 12:00"},
	} {
		t.Run(name, func(t *testing.T) {
			got := studyWindow(created, at(tt.now), uint64(at(tt.proofs).Unix()), config.Duration(tt.grain))
			must.Equal(t, got, record.Span{From: uint64(at(tt.from).Unix()), To: uint64(at(tt.to).Unix())})
		})
	}
}

func bare(s stat.Statistic, cohort string) Request {
	return Request{Spec: stat.Spec{Statistic: s, Signal: stat.RR}, Cohort: cohort, Timeout: time.Minute}
}

func (r *research) pass(d time.Duration) {
	r.Change(func(l *fsmtest.Ledger) { l.Cut(uint64(d.Milliseconds())) })
}

func TestAStudyNeedsNoWindowAndRepeatsItsFirst(t *testing.T) {
	level.SkipIfQuick(t)
	for _, s := range []stat.Statistic{stat.Patients, stat.Mean} {
		withAndWithoutProofs(t, func(t *testing.T, r *research) {
			want := studyWindow(r.q.Created, r.Now(), 0, config.DefaultResearchGrain)
			f, err := r.dryRun(t, bare(s, "study"))
			must.OK(t, err)
			must.Equal(t, f.Draft().Record.Window(), want)
			must.Equal(t, r.mustRun(t, bare(s, "study")).Query.Record.Window(), want)
			r.pass(3 * time.Hour)
			must.Equal(t, r.mustRun(t, bare(s, "study")).Query.Record.Window(), want)
		})
	}
}

func TestALargerCohortTakesAnEarlierWindowOnlyIfItMust(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		statistic               stat.Statistic
		proofs, isOld, isReused bool
	}{
		"patients without proofs": {stat.Patients, false, false, true},
		"patients with proofs":    {stat.Patients, true, false, false},
		"pooled":                  {stat.Mean, false, false, false},
		"pooled, of early dates":  {stat.Mean, false, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newResearch(t, fsmtest.Options{Proofs: tt.proofs}, researchRule)
			first := r.mustRun(t, r.request(tt.statistic, "most", 1))
			if tt.isOld {
				r.q.Created = r.Now().Add(8 * 24 * time.Hour)
			}
			ask, err := r.q.withDefaultWindow(bare(tt.statistic, "study"))
			must.OK(t, err)
			must.Equal(t, ask.From.Unix() == first.Window.From, tt.isReused)
		})
	}
}

func TestADoctorNeedsAWindow(t *testing.T) {
	w, q := newFakeCluster(t)
	_, err := q.Run(t.Context(), bare(stat.Mean, ""))
	checkError(t, err, cli.Usage, "--window: required")
	must.Equal(t, len(w.Taken), 0)
}

// withSources has the servers report all gateways as attached, and some as live.
func (r *research) withSources(live ...string) {
	detail := map[string]string{}
	for _, g := range r.q.Cluster.Gateways {
		detail[wire.ProtocolKnown+" "+g.ID] = "9"
	}
	for _, id := range live {
		detail[wire.LivePrefix+id] = "true"
	}
	r.q.ServerDetail = func(context.Context, string) (map[string]string, error) { return detail, nil }
}

func TestOnlyAGatewayOfFilesRulesOutHoursForResearch(t *testing.T) {
	r := newResearch(t, fsmtest.Options{}, researchRule)
	r.CatchUp(t, r.q.Ledger)
	find := func(s stat.Statistic) Obstacles {
		return r.q.FindObstacles(t.Context())(bare(s, "study"), config.Rule{Purpose: purposeResearch})
	}
	must.Equal(t, find(stat.Profile), Obstacles{}) // nothing is known of the gateways
	r.withSources("gw-1")
	must.Equal(t, find(stat.Profile), Obstacles{IsLive: true, DividesFiles: true})
	must.Equal(t, find(stat.Mean), Obstacles{IsLive: true})
	r.withSources("gw-1", "gw-2", "gw-3")
	must.Equal(t, find(stat.Profile), Obstacles{IsLive: true})
}

// TestAResearcherIsToldWhatTheGatewayDidAndWhatElseToQuery also checks that no advice is the refused query.
func TestAResearcherIsToldWhatTheGatewayDidAndWhatElseToQuery(t *testing.T) {
	level.SkipIfQuick(t)
	const cuts, awaits = "gw-1 has a recording that the window cuts", "gw-1 is still importing, proving or awaiting a recording"
	for _, tt := range []struct {
		outcome         record.AnswerOutcome
		isLive, isWhole bool
		what, next      string
	}{
		{record.DeclinedWindow, false, false, cuts, "query the whole recordings"},
		{record.DeclinedWindow, false, true, cuts, "ask its hospital for the dates"},
		{record.DeclinedWindow, true, false, cuts, "enter the period from Wed 11 Nov, "},
		{record.DeclinedImporting, false, true, awaits, "counts from Wed 18 Nov, 12:03 on"},
		{record.DeclinedImporting, true, false, awaits, " to Wed 18 Nov, 12:00"},
		{record.DeclinedPolicy, false, true, "gw-1 has declined", "ask the gateway's operator"},
		{record.DeclinedBudget, false, true, "queried too often today", "after midnight"},
	} {
		r, ask := newResearch(t, fsmtest.Options{}, researchRule), bare(stat.Mean, "study")
		if !tt.isWhole {
			ask = r.request(stat.Mean, "study", 1)
		}
		if tt.isLive {
			r.withSources("gw-2")
		}
		r.q.Flags, r.answer = nil, func(id record.Hash, answers map[string]*record.Answer) {
			answers[gw1] = &record.Answer{QueryID: id, HomeServer: answers[gw1].HomeServer, Outcome: tt.outcome}
		}
		_, err := r.run(t, ask)
		page := explain.Page(err)
		must.Contains(t, page.What, tt.what)
		must.Contains(t, page.Next, tt.next)
		must.ContainsIf(t, nextOf(err), "query a window that has the whole recordings (", tt.isLive)
	}
}

func TestLivePatientsNeedAWindow(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	r.q.ServerDetail = func(context.Context, string) (map[string]string, error) {
		return map[string]string{wire.LivePrefix + "gw-2": "true", wire.LivePrefix + "gw-of-others": "true"}, nil
	}
	_, err := r.run(t, bare(stat.Patients, "study"))
	checkError(t, err, cli.Usage, "--window: required", "live patches record at gw-2;")
	_, err = r.dryRun(t, bare(stat.Patients, "study"))
	checkError(t, err, cli.Usage, "--window: required")
	must.Equal(t, len(r.Taken), 0)
	r.mustRun(t, r.request(stat.Patients, "study", 1))
}
