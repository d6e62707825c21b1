package receipt_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/chain/validate"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

const gateway2 = "gateway/gw-2"

// movedTrend is a trend about one hour, of whose 12 epochs p-0001 spent the first 6 on gw-1.
type movedTrend struct {
	*fsmtest.Ledger
	id      record.Hash
	key     *trend.Key
	first   uint32 // epoch
	sealed  map[record.Hash][]byte
	answers map[string]*record.Answer
}

// trendAfter registers the trend after a change in its sixth epoch.
func trendAfter(t *testing.T, change func(*fsmtest.Ward)) *movedTrend {
	t.Helper()
	w := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{}))
	w.Cut(25 * 60_000)
	change(w)
	w.Cut(35 * 60_000)
	key, err := trend.NewKey()
	must.OK(t, err)
	r := w.ByName(fsmtest.Asking(w.QueryRecord(), stat.Trend, 0), "p-0001")
	r.QuerierKey, r.PolicyLeaf = sha256.Sum256(key.Public()), w.State.Policy().Leaf
	return &movedTrend{w.Ledger, w.Ask(r), key, uint32(r.From / record.WindowGrain), map[record.Hash][]byte{}, map[string]*record.Answer{}}
}

func moves(w *fsmtest.Ward) { w.Place("p-0001", "gw-2") }

// seal lets a gateway answer with the epochs [from, to) of the window. A bradycardia lasts from the middle of
// the sixth epoch to the middle of the seventh.
func (m *movedTrend) seal(gateway string, from, to uint32) {
	c, sum := trend.Trend{Points: []trend.Point{{}}}, stat.Totals{}
	for k := from; k < to; k++ {
		sum.Add(stat.Totals{N: 300, S1: 300_000, OBS: 300, Analysable: 1})
		summary, begin := &event.Summary{}, int64(m.first+k)*300e6
		if slow, ok := map[uint32]event.Event{5: {From: begin + 150e6, To: begin + 300e6, Continues: true}, 6: {From: begin, To: begin + 150e6, Continued: true}}[k]; ok {
			slow.Kind, slow.Rate = event.Bradycardia, 35
			summary.Events, summary.Totals[event.Bradycardia] = []event.Event{slow}, event.Total{Count: 1, Seconds: 150}
		}
		c.Points = append(c.Points, trend.Point{State: trend.StateOf(m.first+k, sum), Notes: strip.Opening{R: [16]byte{1}, Notes: strip.Notes{Events: summary}}})
	}
	a := m.AnswerRecord(m.id, gateway)
	plain, err := validate.TrendFormat(m.Query(m.id)).Encode(c, 12, false)
	must.OK(m.T, err)
	sealed, err := trend.Seal(m.key.Public(), plain, trend.Context{Query: m.id, Gateway: gateway, Patient: a.Parts[0].Patients[0]})
	must.OK(m.T, err)
	a.Parts[0].Ciphertext = sha256.Sum256(sealed)
	m.sealed[a.Parts[0].Ciphertext], m.answers[gateway] = sealed, a
}

// open ends the query, and returns the trend that its receipt shows, with the warnings.
func (m *movedTrend) open(t *testing.T) (stat.PatientTrend, string) {
	t.Helper()
	list := m.RepliesOf(m.id, m.answers)
	m.Settle(m.id, list)
	f := ended(m.Ledger, m.id, list, m.Cut(20)+1)
	report, err := receipt.Check(f.receipt, f.policy)
	must.OK(t, err)
	return f.openTrends(report, m.key, m.sealed)[0], strings.Join(report.Warnings, "; ")
}

func absencesOf(c stat.PatientTrend) (out []string) {
	for _, a := range c.Absences {
		out = append(out, fmt.Sprintf("%s %s %s-%s", a.Reason, a.Gateway, a.From.Format("15:04"), a.To.Format("15:04")))
	}
	return out
}

func TestAnEventAcrossAMoveIsOneEvent(t *testing.T) {
	m := trendAfter(t, moves)
	m.seal(gateway1, 0, 6)
	m.seal(gateway2, 6, 12)
	c, _ := m.open(t)
	must.Equal(t, fmt.Sprint(c.Patient, " ", c.Gateway, " ", c.Beats, c.UnreadSeconds, len(c.Events), len(c.Absences)), "p-0001 gw-2 3600 0 1 0")
	must.Equal(t, c.Events[0].Duration(), 5*time.Minute)
}

func TestTimeOutsideTheAnswersIsNoLostSignal(t *testing.T) {
	level.SkipIfQuick(t)
	discharge := func(w *fsmtest.Ward) { queriertest.DischargeAndKeep(w, "p-0001", 24*time.Hour) }
	for _, tt := range []struct {
		name, gateway, absence string
		change                 func(*fsmtest.Ward)
	}{
		{"the new gateway is silent", "gw-2", "gateway_silent gw-2 11:40-12:10", moves},
		{"she was discharged", "gw-1", "not_admitted  11:40-12:10", discharge},
		{"another doctor has readmitted her", "gw-1", "no_right gw-2 11:40-12:10", func(w *fsmtest.Ward) { discharge(w); moves(w) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m := trendAfter(t, tt.change)
			m.seal(gateway1, 0, 6)
			c, _ := m.open(t)
			must.Equal(t, []string{c.Patient, c.Gateway, c.Missing}, []string{"p-0001", tt.gateway, ""})
			must.Equal(t, absencesOf(c), []string{tt.absence})
			must.Equal(t, c.Absences[0].UnreadSeconds, 1800)
			must.Equal(t, c.Total(event.SignalLost).Count, 0)
		})
	}
}

func TestAGatewayOpensNoStateOfAnotherStay(t *testing.T) {
	m := trendAfter(t, moves)
	m.seal(gateway1, 0, 7)
	m.seal(gateway2, 7, 12)
	c, warnings := m.open(t)
	must.Equal(t, []string{c.Gateway, c.Missing}, []string{"gw-1", receipt.MissingCheck})
	must.Equal(t, warnings, "p-0001: gw-1 has opened states of another time than the query's")
}
