package receipt_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"runtime"
	"slices"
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

const gateway1 = "gateway/gw-1"

// trendOf is the receipt of a trend of one patient, whose gateway has sealed one epoch.
func trendOf(t *testing.T, sums stat.Totals, edits ...func(*strip.Opening)) (*fixture, *trend.Key, map[record.Hash][]byte) {
	t.Helper()
	l := fsmtest.Keyed(t, fsmtest.Options{Statistics: "course"})
	key, err := trend.NewKey()
	must.OK(t, err)
	r := l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), "p-0001")
	r.QuerierKey = sha256.Sum256(key.Public())
	id := l.Ask(r)
	notes := strip.Opening{R: [16]byte{1}, Notes: strip.Notes{Pauses: []strip.Pause{{End: 60_000, Ms: 4_000}}}}
	for _, edit := range edits {
		edit(&notes)
	}
	one := trend.Trend{Points: []trend.Point{{}, {State: trend.StateOf(uint32(r.From/record.WindowGrain), sums), Notes: notes}}}
	plain, err := validate.TrendFormat(l.Query(id)).Encode(one, int((r.To-r.From)/record.WindowGrain), false)
	must.OK(t, err)
	sealed, err := trend.Seal(key.Public(), plain, trend.Context{Query: id, Gateway: gateway1, Patient: r.Pseudonyms[0]})
	must.OK(t, err)
	a := l.AnswerRecord(id, gateway1)
	a.Parts[0].Ciphertext = sha256.Sum256(sealed)
	list := l.RepliesOf(id, map[string]*record.Answer{gateway1: a})
	l.Settle(id, list)
	return ended(l, id, list, l.Cut(20)+1), key, map[record.Hash][]byte{a.Parts[0].Ciphertext: sealed}
}

// TestAReceiptOpensATrend checks that the reader of a receipt sees the same patient trend as the
// querier.
func TestAReceiptOpensATrend(t *testing.T) {
	f, key, sealed := trendOf(t, stat.Totals{N: 400, S1: 300_000, OBS: 300, M: 390, Analysable: 1, Irregular: 1, Pauses: 2})
	report, err := receipt.Check(f.receipt, f.policy)
	must.OK(t, err)
	if trendsIn(t, f.receipt, report) != nil || !slices.ContainsFunc(report.NotChecked, func(s string) bool { return strings.Contains(s, "the key that opens them") }) {
		t.Errorf("without its key, not checked: %q", report.NotChecked)
	}
	all := f.openTrends(report, key, sealed)
	again := f.report()
	must.OK(t, f.receipt.Reverify(again, nil, nil)) // it needs no blob of the collective key
	if said := again.NotChecked[len(again.NotChecked)-1]; said != "result.json: its numbers are the word of querier/dr-a" {
		t.Errorf("of a trend, which has no sum, it says: %s", said)
	}
	if len(all) != 1 || all[0].Patient != "p-0001" || all[0].Gateway != "gw-1" || all[0].HeartRate != "80" || len(all[0].Episodes) != 1 ||
		len(all[0].Pauses) != 1 || all[0].Pauses[0].From != all[0].FiveMinutes[0].From.Add(56*time.Second) {
		t.Errorf("read %+v", all)
	}
}

// TestPausesOfVersion2 checks that they are listed like those of version 1, and that an omitted
// list gives a warning.
func TestPausesOfVersion2(t *testing.T) {
	level.SkipIfQuick(t)
	for _, omitted := range []bool{false, true} {
		f, key, sealed := trendOf(t, stat.Totals{N: 400, S1: 300_000, OBS: 300, Pauses: 1}, func(o *strip.Opening) {
			if o.Notes.Events = (&event.Summary{VentricularBeats: 7}); omitted {
				*o = o.WithoutPauses()
			}
		})
		report, err := receipt.Check(f.receipt, f.policy)
		must.OK(t, err)
		all := f.openTrends(report, key, sealed)
		warned := slices.ContainsFunc(report.Warnings, func(s string) bool { return strings.Contains(s, "no room to list the pauses of 1 ") })
		if c := all[0]; warned != omitted || (len(c.Pauses) == 0) != omitted || c.VentricularBeats != 7 {
			t.Errorf("omitted %t: pauses %+v, %d ventricular beats, warnings %q", omitted, c.Pauses, c.VentricularBeats, report.Warnings)
		}
	}
}

// TestATrendThatIsNotHere checks that missing or damaged states give a reason and no result.
func TestATrendThatIsNotHere(t *testing.T) {
	f, key, _ := trendOf(t, stat.Totals{N: 1})
	report, err := receipt.Check(f.receipt, f.policy)
	must.OK(t, err)
	all := f.openTrends(report, key, nil)
	if len(all) != 1 || all[0].Missing != receipt.MissingCheck || len(report.Warnings) == 0 {
		t.Errorf("read %+v, warnings %q", all, report.Warnings)
	}
}

// openTrends completes and signs the receipt, and returns its trends. A reader of the archive must get the same trends and warnings.
func (f *fixture) openTrends(report *receipt.Report, key *trend.Key, sealed map[record.Hash][]byte) []stat.PatientTrend {
	must.OK(f.T, f.receipt.AddTrend(report, key, asFiles(sealed)))
	all := trendsIn(f.T, f.receipt, report)
	sign(f.T, f.receipt, f.policy)
	read, err := receipt.Read(bytes.NewReader(archive(f.T, f.receipt)))
	must.OK(f.T, err)
	must.Equal(f.T, f.report().Warnings, report.Warnings)
	must.Equal(f.T, trendsIn(f.T, read, f.report()), all)
	return all
}

func asFiles(sealed map[record.Hash][]byte) map[record.Hash]receipt.Content {
	files := map[record.Hash]receipt.Content{}
	for digest, data := range sealed {
		files[digest] = bytes.NewReader(data)
	}
	return files
}

func trendsIn(t testing.TB, r *receipt.Receipt, report *receipt.Report) (all []stat.PatientTrend) {
	must.OK(t, r.OpenTrends(report, func(c stat.PatientTrend) error { all = append(all, c); return nil }))
	return all
}

// TestADiskFaultBlamesNoGateway fails each read of an archive in turn, and then changes a sealed trend on disk.
func TestADiskFaultBlamesNoGateway(t *testing.T) {
	level.SkipIfQuick(t)
	f, key, sealed := trendOf(t, stat.Totals{N: 400, S1: 300_000, OBS: 300})
	report := orFatal(receipt.Check(f.receipt, f.policy))(t)
	f.openTrends(report, key, sealed)
	data := bytes.NewReader(archive(t, f.receipt))
	for reads := 0; ; reads++ {
		file := &failingFile{data, reads}
		_, err := receipt.Verify(file, f.policy)
		if file.reads >= 0 {
			must.OK(t, err)
			break
		}
		if _, failure := receipt.AsFailure(err); failure || !errors.Is(err, errFull) {
			t.Fatalf("read %d fails: %v, want the disk's error", reads, err)
		}
	}
	for _, data := range sealed {
		data[len(data)/2]++
	}
	err := f.receipt.OpenTrends(report, func(stat.PatientTrend) error { return errors.New("a course was shown") })
	if err == nil || !strings.Contains(err.Error(), "has changed on disk") {
		t.Errorf("got %v, want that the blob has changed", err)
	}
}

// TestVerifyLeavesTheResultInItsFile uses a result.json that is larger than any other member may be.
func TestVerifyLeavesTheResultInItsFile(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 128 MiB")
	}
	f, _, _ := trendOf(t, stat.Totals{N: 1})
	f.receipt.ResultFile = bytes.NewReader(make([]byte, 128<<20+1))
	sign(t, f.receipt, f.policy)
	data := archive(t, f.receipt)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := receipt.Verify(bytes.NewReader(data), f.policy)
	runtime.ReadMemStats(&after)
	must.OK(t, err)
	if got := after.TotalAlloc - before.TotalAlloc; got > 16<<20 {
		t.Errorf("Verify allocated %d bytes for an archive of %d", got, len(data))
	}
}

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
