package ledger

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

const hourMS = 3600 * 1000

// place puts a policy in force that has p-0001 at a gateway, or at none. former is dr-a's right to her then.
func place(l *fsmtest.Ledger, gateway, former string) {
	at, cohort := map[string]string{gateway: ", p-0001"}, "p-0002, p-0003"
	if gateway != "" {
		cohort += ", p-0001"
	}
	l.Must("operator/op-1", l.Policy(fmt.Sprintf(`version: 1
gateways: [{id: gw-1, server: s1, patients: [p-0002%s]}, {id: gw-2, server: s1, patients: [p-0003%s]}]
cohorts: [{id: ward-a, patients: [%s]}]
policy: [{querier: dr-a, statistics: [mean, course], signals: [rr], cohorts: [ward-a], patients: [%[3]s], former: [%s], min_cohort: 1, purpose: clinical}]
`, at["gw-1"], at["gw-2"], cohort, former)))
	l.Cut(hourMS)
}

// over returns a query about ward-a between two numbers of hours before now.
func over(l *fsmtest.Ledger, from, to uint64) *record.Query {
	q := l.QueryRecord()
	q.From, q.To, q.PolicyLeaf = q.To-from*3600, q.To-to*3600, l.State.Policy().Leaf
	return q
}

func addGateway(l *fsmtest.Ledger) {
	l.Keygen()
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{fsmtest.Member("gateway/gw-2")}}))
}

// TestTheAccessLogCoversEveryStay follows a patient from gw-1 to gw-2, home, and back to gw-1.
func TestTheAccessLogCoversEveryStay(t *testing.T) {
	level.SkipIfQuick(t)
	for _, days := range []uint64{0, 92} { // after 90 days the state has pruned the queries without a TALLY
		var list []byte
		v, w := ward(t, func(l *fsmtest.Ledger) {
			trend := func(q *record.Query, patients ...string) record.Hash {
				return l.Ask(l.ByName(fsmtest.Asking(q, stat.Trend, 0), patients...))
			}
			tally := func(gateways ...string) {
				id := l.Ask(over(l, 3, 0))
				l.Must("verifier/v1", l.TallyRecord(id, gateways...))
				l.Cut(20)
				l.Finish(id)
			}
			addGateway(l)
			place(l, "gw-1", "")
			place(l, "gw-2", "")
			tally("gateway/gw-1", "gateway/gw-2")
			tally("gateway/gw-1") // only her former gateway answers

			place(l, "", "{patient: p-0001, admission: 1, until: 2030-01-01T00:00:00Z}")
			tally("gateway/gw-1", "gateway/gw-2")
			id := trend(over(l, 4, 0), "p-0001", "p-0002")
			list = l.Replies(id)
			l.Settle(id, list)

			place(l, "", "")
			l.Run(over(l, 5, 0)) // the doctor has no right to her
			l.Run(over(l, 1, 0)) // not about her

			place(l, "gw-1", "")
			id = trend(over(l, 2, 1), "p-0001", "p-0002") // she was at home
			l.Settle(id, l.Replies(id))
			l.Run(over(l, 1, 0))
			l.Cut(days*day + 20)
		})
		digest := sha256.Sum256(list)
		must.OK(t, v.PutBlob(t.Context(), digest[:], list))
		var got []string
		for _, q := range printed[[]Query](t, w, "log", "--patient", "p-0001") {
			got = append(got, strings.TrimSpace(q.Within+" "+q.LeftOut))
		}
		must.Equal(t, got, []string{"yes", "yes", "yes", "yes", "no no_right", "no not_admitted", "yes"})
		out, err := run(t, w, "log", "--patient", "p-0001")
		must.OK(t, err)
		must.Contains(t, out, "no (no right)")
	}
}

func TestShowNamesTheStaysOfAQuery(t *testing.T) {
	var leaf uint64
	_, w := ward(t, func(l *fsmtest.Ledger) {
		addGateway(l)
		place(l, "gw-1", "")
		place(l, "gw-2", "")
		place(l, "", "")
		leaf = l.Query(l.Ask(over(l, 3, 0))).Leaf
	})
	out, err := run(t, w, "show", strconv.FormatUint(leaf, 10))
	must.OK(t, err)
	for _, want := range []string{`"Access":"no_right"`, "p-0001, 2026-11-18 11:10 to 2026-11-18 12:20 at gw-1: no right", "p-0001, 2026-11-18 12:20 to 2026-11-18 13:10 at gw-2: no right"} {
		if !strings.Contains(out, want) {
			t.Errorf("show lacks %q:\n%s", want, out)
		}
	}
}

func TestShowNamesWhatATallyLacks(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	gap := record.Gap{Patient: record.PseudonymOf(l.Cluster.Name, "p-0001"), From: 1_795_000_200, To: 1_795_000_500}
	rows := pairRows()
	addStayRows(&rows, l.State, &record.Tally{Body: record.TallyBody{Without: []record.Gap{gap}}})
	must.Equal(t, fmt.Sprint(rows.Cells), "[[not in the sum p-0001, 2026-11-18 11:10 to 2026-11-18 11:15]]")
}
