package dashboard

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// ledgerStart is when the test ledger begins.
var ledgerStart = time.UnixMilli(fsmtest.StartMS)

// twelvePatients defines the cohort all, and east, which lacks one of them.
const twelvePatients = `cohorts: [
	{id: all, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007, p-0008, p-0009, p-0010, p-0011, p-0012]},
	{id: east, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007, p-0008, p-0009, p-0010, p-0011]}]`

// setRules gives dr-a some rules about [twelvePatients].
func setRules(l *fsmtest.Ledger, rules ...string) {
	policy := "{querier: dr-a, " + strings.Join(rules, "}, {querier: dr-a, ") + "}"
	l.Must("operator/op-1", l.Policy("{version: 1, "+twelvePatients+", policy: ["+policy+"]}"))
	l.Cut(20)
}

// dashboardOn returns the dashboard of dr-a on a test ledger.
func dashboardOn(t *testing.T, l *fsmtest.Ledger) (*server, *browser) {
	s, b := entered(t, "dr-a")
	followLedger(t, s, l)
	s.workspace.node.Created = ledgerStart
	return s, b
}

var (
	radioButton   = regexp.MustCompile(`<input type="radio" name="(\w+)" id="(\w+)" value="([^"]*)"( checked)?>`)
	refusedChoice = regexp.MustCompile(`form:has\(:is\(([^)]*)\):checked\)(?::has\(#(\w+):checked\))? \.opt:has\(#(\w+)\)`)
)

// selected returns the values of the checked radio buttons of a page.
func selected(page string) url.Values {
	v := url.Values{}
	for _, m := range radioButton.FindAllStringSubmatch(page, -1) {
		if m[4] != "" {
			v.Add(m[1], m[3])
		}
	}
	return v
}

// combinations calls visit with every query that the radio buttons of the form make up. isOffered is false if the
// style sheet takes one of its choices out of use.
func combinations(b *browser, visit func(typed url.Values, isOffered bool)) {
	buttons := map[string][][]string{}
	for _, m := range radioButton.FindAllStringSubmatch(b.page("/ask"), -1) {
		if m[2] != "other" {
			buttons[m[1]] = append(buttons[m[1]], m[2:])
		}
	}
	rules := refusedChoice.FindAllStringSubmatch(b.page("/words.css"), -1)
	for _, whom := range buttons["whom"] {
		for _, what := range buttons["what"] {
			for _, window := range buttons["window"] {
				isRefused := slices.ContainsFunc(rules, func(m []string) bool {
					return slices.Contains(strings.Split(m[1], ","), "#"+whom[0]) && (m[3] == what[0] || m[2] == what[0] && m[3] == window[0])
				})
				visit(url.Values{"whom": {whom[1]}, "what": {what[1]}, "window": {window[1]}}, !isRefused)
			}
		}
	}
}

// isAccepted posts the form, and reports whether the query passes the ledger's rules.
func isAccepted(s *server, b *browser, typed url.Values) bool {
	code, _ := b.post("/ask", typed)
	select {
	case <-s.workspace.queue:
	default: // refused, or pending since an earlier post
	}
	return code != http.StatusUnprocessableEntity
}

// TestTheFormOffersWhatTheLedgerAllows takes the verdict on each combination from the ledger's own rules.
func TestTheFormOffersWhatTheLedgerAllows(t *testing.T) {
	level.SkipIfQuick(t)
	const care = ", min_cohort: 3, purpose: clinical"
	for name, tt := range map[string]struct {
		rules []string
		first string
		count int // of the offers
	}{
		"only heart rates": {[]string{"statistics: [arrhythmia, variance, mean, course], signals: [hr], cohorts: [all], patients: [p-0001], grain: 5m" + care},
			"what=variance+hr&whom=cohort+all&window=24h", 2 * 2 * 4},
		"each cohort has its own statistic": {[]string{
			"statistics: [mean], signals: [rr], cohorts: [all], grain: 5m" + care,
			"statistics: [arrhythmia], signals: [rr], cohorts: [east], grain: 5m" + care},
			"what=mean&whom=cohort+all&window=24h", 3 * 4}, // arrhythmia includes burden
		"each subject has its own grain": {[]string{
			"statistics: [variance, course], signals: [rr], cohorts: [all], patients: [p-0002], grain: 1d" + care,
			"statistics: [variance, course], signals: [rr], cohorts: [east], grain: 1h" + care,
			"statistics: [variance, course], signals: [rr], patients: [p-0001], grain: 5m" + care},
			"what=variance&whom=cohort+all&window=24h", 3*3 + 2*4},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.At(t, ledgerStart.Add(20*time.Minute), func(t *testing.T) {
				l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
				setRules(l, tt.rules...)
				l.Cut(20 * 60_000)
				s, b := dashboardOn(t, l)
				offers := 0
				combinations(b, func(typed url.Values, isOffered bool) {
					if isAccepted(s, b, typed) != isOffered {
						t.Errorf("%s: offered is %v, and the ledger says otherwise", typed.Encode(), isOffered)
					}
					if isOffered {
						offers++
					}
				})
				must.Equal(t, offers, tt.count)
				must.Equal(t, selected(b.page("/ask")).Encode(), tt.first)
				must.Equal(t, isAccepted(s, b, selected(b.page("/ask?whom=cohort+east"))), true)
			})
		})
	}
}

func TestAMissingRightIsNotBlamedOnAnotherRulesGrain(t *testing.T) {
	testkit.At(t, ledgerStart.Add(20*time.Minute), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
		setRules(l, "statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 3, grain: 1d, purpose: clinical")
		_, b := dashboardOn(t, l)
		_, page := b.post("/ask", url.Values{"whom": {"cohort east"}, "what": {"mean"}, "window": {"1h"}})
		must.Contains(t, page, "No rule gives you “Mean RR interval” of cohort east")
	})
}

func TestACohortThatIsTooSmallIsNotPreselected(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		s.workspace.node.Cluster.Policy[0].MinCohort = 4
		page := b.page("/ask")
		must.Equal(t, selected(page).Get("whom"), "patient p-0001")
		must.Contains(t, page, "3 patients now, and a result needs 4")
	})
}

func TestACohortThatWouldIsolateOtherDoctorsPatientsIsNotOffered(t *testing.T) {
	for least, want := range map[int]string{9: "cohort east", 10: "patient p-0001"} {
		testkit.At(t, ledgerStart.Add(20*time.Minute), func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
			const variance = "statistics: [variance], signals: [rr], purpose: clinical, "
			setRules(l, variance+"patients: [p-0001, p-0002], min_cohort: 1", variance+fmt.Sprint("cohorts: [east], min_cohort: ", least))
			_, b := dashboardOn(t, l)
			must.Equal(t, selected(b.page("/ask")).Get("whom"), want)
			must.ContainsIf(t, b.page("/ask"), "would isolate the 9 patients whom you may not query by name", least == 10)
			combinations(b, func(typed url.Values, isOffered bool) {
				if typed.Get("window") == "24h" {
					must.Equal(t, isOffered, least == 9 || typed.Get("whom") != "cohort east")
				}
			})
		})
	}
}

func TestAWrongPeriodIsWordedForTheForm(t *testing.T) {
	testkit.At(t, ledgerStart.Add(20*time.Minute), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
		const care = ", signals: [rr], min_cohort: 3, purpose: clinical"
		setRules(l, "statistics: [variance], cohorts: [all], grain: 1d"+care, "statistics: [profile, course], patients: [p-0001]"+care)
		_, b := dashboardOn(t, l)
		for _, tt := range [][4]string{
			{"cohort all", "variance", "2 hours", "The policy allows you only whole days (UTC), and this period contains none"},
			{"patient p-0001", "course", "10 days", "Events and ECG are shown for at most 7 days"},
			{"patient p-0001", "profile", "500 days", " at most "},
		} {
			_, page := b.post("/ask", url.Values{"whom": {tt[0]}, "what": {tt[1]}, "window": {"other"}, "from": {tt[2]}})
			must.Contains(t, page, tt[3], "Next: ")
			must.Lacks(t, page, "e.g.")
		}
	})
}

func TestAnExpiredPolicyOffersNothing(t *testing.T) {
	testkit.At(t, ledgerStart.Add(2*time.Hour), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
		body := l.Policy("{version: 1, " + twelvePatients + ", policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 3, purpose: clinical}]}").Body
		body.To = body.From + 3600
		l.Must("operator/op-1", l.PolicyOf(body))
		l.Cut(2 * 3600_000)
		_, b := dashboardOn(t, l)
		_, page := b.post("/ask", url.Values{"whom": {"cohort all"}, "what": {"mean"}, "window": {"24h"}})
		must.Contains(t, page, "Next: ask an operator to have the policy renewed")
		must.Lacks(t, page, "Run query")
	})
}

// release has dr-a get the mean of the cohort all for the last hour, and returns that query.
func release(l *fsmtest.Ledger) (*record.Query, record.Hash) {
	rec := l.QueryRecord()
	rec.Cohort, rec.PolicyLeaf = "all", l.State.Policy().Leaf
	id, _ := l.Run(rec)
	return rec, id
}

// meanOf returns the form's values for the mean of a cohort over the window of a query.
func meanOf(cohort string, rec *record.Query) url.Values {
	format := func(seconds uint64) []string {
		return []string{time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)}
	}
	return url.Values{"whom": {"cohort " + cohort}, "what": {"mean"}, "window": {"other"}, "from": format(rec.From), "to": format(rec.To)}
}

func TestARefusedRepeatLinksToTheStoredResult(t *testing.T) {
	testkit.At(t, ledgerStart.Add(10*time.Minute), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
		setRules(l, "statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 3, grain: 5m, max_repeats: 1, purpose: clinical")
		rec, id := release(l)
		s, b := dashboardOn(t, l)
		receipt := s.workspace.querier.ReceiptOf(id)
		must.OK(t, os.MkdirAll(filepath.Dir(receipt), 0o700))
		testkit.Write(t, filepath.Join(filepath.Dir(receipt), querier.QueryName), l.Leaves[l.Query(id).Leaf])
		testkit.Write(t, receipt, "")

		typed := meanOf("all", rec)
		_, page := b.post("/ask", typed)
		must.Contains(t, page, "as often as the policy allows", fmt.Sprintf(`href="/answers/%x"`, id), `value="`+typed.Get("from")+`"`)
	})
}

var advisedWait = regexp.MustCompile(`Next: wait until ([^"<]+?), and then query cohort (\w+) from ([^"<]+?) on\b`)

// TestTheAdviceOnAnOverlapWorks follows the advice to a researcher whose cohort lacks one patient of a result.
func TestTheAdviceOnAnOverlapWorks(t *testing.T) {
	level.SkipIfQuick(t)
	for _, minimum := range []string{"", "10"} {
		testkit.At(t, ledgerStart.Add(time.Hour), func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4, Proofs: true})
			setRules(l, "statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 3, grain: 5m, purpose: clinical")
			l.Cut(3600_000 - l.NowMS%3600_000)
			l.Sample(l.LastEpoch()-1, l.LastEpoch())
			l.Cut(20)
			rec, _ := release(l)
			setRules(l, "statistics: [mean], signals: [rr], cohorts: [east], min_cohort: 10, grain: 1h, purpose: research")
			s, b := dashboardOn(t, l)
			s.workspace.node.Created = ledgerStart.AddDate(-1, 0, 0)
			time.Sleep(time.Until(time.Unix(int64(rec.To), 0).Add(10 * time.Minute)))

			typed := meanOf("east", rec)
			typed.Set("minimum", minimum)
			_, page := b.post("/ask", typed)
			must.Lacks(t, page, "repeat exactly")
			must.Contains(t, page, `value="`+typed.Get("from")+`"`)
			advice := advisedWait.FindStringSubmatch(html.UnescapeString(page))
			if advice == nil {
				t.Fatalf("the page names no cohort and no time:\n%s", page)
			}
			ready := time.Unix(int64(rec.To), 0).Add(time.Hour + querier.EpochDelay)
			must.Equal(t, advice[1], ready.Format("Mon 2 Jan, 15:04"))

			advised := url.Values{"whom": {"cohort " + advice[2]}, "what": {"mean"}, "window": {"other"}, "from": {advice[3]}}
			time.Sleep(time.Until(ready) - time.Second)
			must.Equal(t, isAccepted(s, b, advised), false)
			time.Sleep(time.Second)
			synctest.Wait()
			must.Equal(t, isAccepted(s, b, advised), true)
		})
	}
}

func TestASilentGatewayIsNamedAsTheCause(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	query := l.Query(l.Ask(l.QueryRecord()))
	query.Outcome = record.OutcomeCohortTooSmall
	why := explain.Page(failure.New(failure.NoResult{Query: query, Excluded: []record.Excluded{{Path: "gateway/gw-2", Code: record.ExcludedMissing}}}))
	must.Contains(t, why.What, "gw-2 did not answer")
	must.Contains(t, why.Next, "Ward page")
}

func TestAResearcherWithOnlyTheStatisticPatientsHasAFormAndATable(t *testing.T) {
	testkit.At(t, ledgerStart.Add(2*time.Hour+10*time.Minute), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
		setRules(l, "statistics: [patients], signals: [rr], cohorts: [east], min_cohort: 10, purpose: research")
		l.Cut(2 * 3600_000)
		s, b := dashboardOn(t, l)
		id := keepPerPatient(t, s.workspace.querier)
		if page := b.page("/answers/" + id); !strings.Contains(page, id+"/report.csv") {
			t.Error("the result has no link to its table")
		}
		typed := selected(b.page("/ask"))
		must.Equal(t, typed.Encode(), "what=patients&whom=cohort+east&window=whole")
		must.Equal(t, isAccepted(s, b, typed), true)
	})
}

func TestAnInputErrorStandsWithoutTheCardOfAnEarlierQuery(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		s.workspace.runQuery = func(context.Context, *querier.Querier, querier.Request) (*querier.Result, error) {
			return nil, os.ErrPermission
		}
		b.post("/ask", url.Values{"whom": {"cohort all"}, "what": {"mean"}, "window": {"1h"}, "sure": {"yes"}})
		s.workspace.runTask(t.Context(), <-s.workspace.queue)
		must.Contains(t, b.page("/ask"), "No result: ", "Last hour")
		_, page := b.post("/ask", url.Values{"whom": {"cohort all"}, "what": {"mean"}, "window": {"other"}, "from": {"soon"}})
		must.Contains(t, page, "from soon")
		must.Lacks(t, page, "No result: ")
	})
}
