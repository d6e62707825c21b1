package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// timedWard is a [fsmtest.Ward] whose tests give times in minutes after a full hour.
type timedWard struct {
	*fsmtest.Ward
	zero uint64 // Unix seconds
}

// newTimedWard returns a ward at minute 0. p-0001 and p-0002 are at gw-1, the next two at gw-2 and the last two at gw-3.
func newTimedWard(t testing.TB, o fsmtest.Options, named ...string) timedWard {
	t.Helper()
	w := timedWard{Ward: fsmtest.NewWard(fsmtest.Keyed(t, o), named...)}
	w.zero = (w.NowMS/3600_000 + 1) * 3600
	w.cutAt(0)
	return w
}

func (w timedWard) unix(minute int) uint64 { return uint64(int64(w.zero) + int64(minute)*60) }

func (w timedWard) epoch(minute int) uint64 { return w.unix(minute) / record.WindowGrain }

func (w timedWard) span(from, to int) record.Span {
	return record.Span{From: w.unix(from), To: w.unix(to)}
}

func (w timedWard) cutAt(minute int) { w.Cut(w.unix(minute)*1000 - w.NowMS) }

// placeUncut logs a move that no CUT follows yet.
func (w timedWard) placeUncut(patient, gateway string) {
	w.At[patient] = gateway
	w.Must("operator/op-1", w.Policy(w.Document()))
}

// format returns a span in minutes, such as "0..65". It omits an open end.
func (w timedWard) format(s record.Span) string {
	minute := func(at uint64) string {
		if at == 0 || at == record.Always {
			return ""
		}
		return fmt.Sprint((int64(at) - int64(w.zero)) / 60)
	}
	return minute(s.From) + ".." + minute(s.To)
}

func (w timedWard) formatSegment(x fsm.Segment) string {
	return strings.TrimPrefix(x.Gateway, "gateway/") + " " + w.format(x.Span)
}

// segmentsOf returns a patient's segments in a query.
func (w timedWard) segmentsOf(q *fsm.Query, patient string) (out []string) {
	for _, x := range q.Segments() {
		if x.Patient == w.Pseudonym(patient) {
			out = append(out, w.formatSegment(x))
		}
	}
	return out
}

// register logs a query and returns it.
func (w timedWard) register(querier string, q *record.Query) *fsm.Query {
	w.T.Helper()
	res, err := w.Post(querier, q)
	must.OK(w.T, err)
	w.Cut(0)
	return w.Query(res.Query)
}

// ask registers a query about the minutes from and to.
func (w timedWard) ask(querier string, from, to int, patients ...string) *fsm.Query {
	w.T.Helper()
	return w.register(querier, w.Want(querier, w.span(from, to), patients...))
}

// commit has a gateway commit to one patient's epochs, which are given by their first minute.
func (w timedWard) commit(gateway, patient string, minutes ...int) {
	w.T.Helper()
	for _, m := range minutes {
		s := w.SampleOf(gateway, w.epoch(m), w.Pseudonym(patient))
		_, err := w.Show(gateway, s)
		must.OK(w.T, err)
		w.Accept(gateway, s)
	}
}

// movedWard returns a ward at minute 120, in which p-0001 has moved from gw-1 to gw-2 at minute 62. With proofs,
// every patient has committed to the epochs of the minutes 10 and 100.
func movedWard(t testing.TB, o fsmtest.Options, named ...string) timedWard {
	t.Helper()
	w := newTimedWard(t, o, named...)
	if w.cutAt(62); o.Proofs {
		w.Sample(w.epoch(10))
	}
	w.Place("p-0001", "gw-2")
	if w.cutAt(120); o.Proofs {
		w.Sample(w.epoch(100))
	}
	return w
}

// replayed returns the query as its receipt's leaves reproduce it.
func (w timedWard) replayed(id record.Hash) *fsm.Query {
	w.T.Helper()
	q := w.Query(id)
	key, _ := w.State.Key(q.KeyGeneration)
	s, err := receipt(w.Cluster, w.Leaves, q, key)
	must.OK(w.T, err)
	q, _ = s.Query(id)
	return q
}

// TestStays changes the place of p-0001 from minute 62 on.
func TestStays(t *testing.T) {
	level.SkipIfQuick(t)
	const p = "p-0001"
	for name, tt := range map[string]struct {
		protocol int
		change   func(w timedWard)
		want     []string // admission, gateway, minutes
	}{
		"another patient moves": {0, func(w timedWard) { w.Place("p-0002", "gw-2") }, []string{"1 gw-1 .."}},
		"a move":                {0, func(w timedWard) { w.Place(p, "gw-2") }, []string{"1 gw-1 ..65", "1 gw-2 65.."}},
		"a move at the start of an epoch": {0, func(w timedWard) { w.cutAt(65); w.Place(p, "gw-2") },
			[]string{"1 gw-1 ..70", "1 gw-2 70.."}},
		"a move back within an epoch": {0, func(w timedWard) { w.Place(p, "gw-2"); w.cutAt(64); w.Place(p, "gw-1") },
			[]string{"1 gw-1 ..65", "1 gw-2 65..65", "1 gw-1 65.."}},
		"a discharge": {0, func(w timedWard) { w.Discharge(p) }, []string{"1 gw-1 ..65"}},
		"a readmission": {0, func(w timedWard) { w.Discharge(p); w.cutAt(122); w.Place(p, "gw-1") },
			[]string{"1 gw-1 ..65", "2 gw-1 120.."}},
		"a readmission within an epoch": {0, func(w timedWard) { w.Discharge(p); w.Place(p, "gw-3") },
			[]string{"1 gw-1 ..65", "2 gw-3 65.."}},
		"the next CUT is in the next epoch": {0, func(w timedWard) { w.placeUncut(p, "gw-2"); w.cutAt(66) },
			[]string{"1 gw-1 ..70", "1 gw-2 70.."}},
		"the next CUT follows an outage": {0, func(w timedWard) { w.placeUncut(p, "gw-2"); w.cutAt(200) },
			[]string{"1 gw-1 ..70", "1 gw-2 70.."}},
		"two moves between two CUTs": {0, func(w timedWard) { w.placeUncut(p, "gw-2"); w.placeUncut(p, "gw-3"); w.cutAt(66) },
			[]string{"1 gw-1 ..70", "1 gw-2 70..70", "1 gw-3 70.."}},
		"a CUT dates only the latest move": {0, func(w timedWard) { w.Place(p, "gw-2"); w.placeUncut(p, "gw-3"); w.cutAt(66) },
			[]string{"1 gw-1 ..65", "1 gw-2 65..70", "1 gw-3 70.."}},
		"a backdated POLICY": {0, func(w timedWard) {
			w.At[p] = "gw-2"
			w.Must("operator/op-1", w.PolicyOf(record.PolicyBody{Seq: w.State.Policy().Seq + 1, From: w.unix(7), Document: []byte(w.Document())}))
			w.Cut(0)
		}, []string{"1 gw-1 ..65", "1 gw-2 65.."}},
		"a move before protocol version 7": {6, func(w timedWard) { w.Place(p, "gw-2") }, []string{"1 gw-1 never", "1 gw-2 .."}},
		"a readmission after the upgrade": {6, func(w timedWard) { w.Discharge(p); w.upgrade(); w.cutAt(122); w.Place(p, "gw-1") },
			[]string{"1 gw-1 never", "2 gw-1 120.."}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTimedWard(t, fsmtest.Options{Protocol: tt.protocol})
			w.cutAt(62)
			tt.change(w)
			w.cutAt(300)
			for _, s := range []*fsm.State{w.State, w.Restored()} {
				var got []string
				for _, x := range s.StaysOf(w.Pseudonym(p)) {
					line := fmt.Sprint(x.Admission, " ", w.formatSegment(fsm.Segment{Gateway: x.Gateway, Span: x.Span()}))
					if x.To == 0 {
						line = strings.Replace(line, "..", "never", 1)
					}
					got = append(got, line)
				}
				must.Equal(t, got, tt.want)
			}
		})
	}
}

func (w timedWard) upgrade() {
	w.Must(w.Verifiers[0], w.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
}

func TestTheStateRemembersFormerPatients(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	w.Discharge("p-0001")
	her := w.Pseudonym("p-0001")
	if id, ok := w.State.PatientID(her); !ok || id != "p-0001" {
		t.Errorf("id = %q, %t; want p-0001", id, ok)
	}
	if _, ok := w.State.PatientID(w.Pseudonym("p-9999")); ok {
		t.Error("a stranger has an id")
	}
	var atFirst []string
	for _, x := range w.State.StaysAt(gw1) {
		atFirst = append(atFirst, x.Patient)
	}
	must.Equal(t, slices.Sorted(slices.Values(atFirst)), []string{"p-0001", "p-0002"})
	must.Equal(t, w.Restored().StaysAt(gw1), w.State.StaysAt(gw1))
	edges := slices.DeleteFunc(w.State.Edges(her), func(at uint64) bool { return at < w.zero })
	edges = slices.Compact(slices.Sorted(slices.Values(edges)))
	must.Equal(t, edges, []uint64{w.unix(65), w.unix(120), w.unix(125)}) // her membership ends an epoch before her stay
}

// TestAPastWindowKeepsItsSegments repeats a query after each change, also in the replay of a receipt.
func TestAPastWindowKeepsItsSegments(t *testing.T) {
	level.SkipIfQuick(t)
	w := movedWard(t, fsmtest.Options{})
	first := w.ask(fsmtest.Colleague, 0, 120)
	must.Equal(t, w.segmentsOf(first, "p-0001"), []string{"gw-1 0..65", "gw-2 65..120"})
	must.Equal(t, len(first.Record.Stays), 2) // the others need no entry
	for i, change := range []func(){
		func() { w.Place("p-0001", "gw-3") },
		func() { w.Discharge("p-0001") },
		func() { w.Discharge("p-0003") },
		func() { w.Place("p-0001", "gw-1") },
		func() { w.Place("p-0007", "gw-1") },
	} {
		w.cutAt(122 + 10*i)
		change()
		q := w.ask(fsmtest.Colleague, 0, 120)
		for _, got := range [][]fsm.Segment{q.Segments(), w.replayed(q.ID).Segments()} {
			if !slices.Equal(got, first.Segments()) {
				t.Errorf("after change %d: %v, want %v", i, got, first.Segments())
			}
		}
	}
	must.Equal(t, w.segmentsOf(w.ask(fsmtest.Colleague, 120, 160), "p-0001"), []string{"gw-2 120..125", "gw-3 125..130", "gw-1 150..160"})
}

// TestAnEmptyCohortKeepsItsPast closes a room, and reopens it with other patients.
func TestAnEmptyCohortKeepsItsPast(t *testing.T) {
	w := newTimedWard(t, fsmtest.Options{})
	room := func(minute int, cohort string) {
		w.cutAt(minute)
		w.Must("operator/op-1", w.Policy(strings.Replace(w.Document(), "cohorts: [{", "cohorts: ["+cohort+"{", 1)))
	}
	room(0, "{id: room-2, patients: [p-0003]}, ")
	room(60, "")
	room(120, "{id: room-2, patients: [p-0003, p-0004]}, ")
	must.Equal(t, w.State.PatientsOf(&record.Query{Cohort: "room-2", From: w.unix(0), To: w.unix(60)}), []record.Pseudonym{w.Pseudonym("p-0003")})
	must.Equal(t, len(w.State.Memberships("room-2", w.span(60, 120))), 0)
}

// TestAnOldMembershipEndsOnTheHour changes the ward at minute 82. Gateways keep their sums of that edge
// unless they have thinned them out before they learn of it.
func TestAnOldMembershipEndsOnTheHour(t *testing.T) {
	level.SkipIfQuick(t)
	exact, hourly := []string{"gw-1 0..80", "gw-1 80..180"}, []string{"gw-1 0..60", "gw-1 120..180"}
	for name, tt := range map[string]struct {
		upgradedOn int // day; 0 is before the change
		want       []string
	}{
		"upgraded before":        {0, exact},
		"upgraded after 89 days": {89, exact},
		"upgraded after 91 days": {91, hourly},
	} {
		t.Run(name, func(t *testing.T) {
			const day = 24 * 60
			w := newTimedWard(t, fsmtest.Options{Protocol: 6})
			if tt.upgradedOn == 0 {
				w.upgrade()
			}
			w.cutAt(82)
			w.At["p-0007"] = "gw-1"
			document := strings.Replace(w.Document(), "ward-a, patients: [p-0001, ", "ward-a, patients: [", 1) // to another ward
			w.Must("operator/op-1", w.PolicyOf(record.PolicyBody{Seq: w.State.Policy().Seq + 1, From: w.unix(82), Document: []byte(document)}))
			if tt.upgradedOn != 0 {
				w.cutAt(tt.upgradedOn * day)
				w.upgrade()
			}
			w.cutAt(100 * day)
			q := w.ask(fsmtest.Colleague, 0, 180)
			must.Equal(t, slices.Concat(w.segmentsOf(q, "p-0001"), w.segmentsOf(q, "p-0007")), tt.want)
			must.Equal(t, w.replayed(w.ask(fsmtest.Colleague, 60, 120).ID).Patients, q.Patients)
		})
	}
}

// TestALateSignatureChangesNoPastWindow proposes a discharge and an admission at minute 62, and logs them at
// minute 182. A receipt must derive the same members as the ledger, although it lacks most CUTs.
func TestALateSignatureChangesNoPastWindow(t *testing.T) {
	w := newTimedWard(t, fsmtest.Options{})
	w.cutAt(62)
	delete(w.At, "p-0001")
	w.At["p-0007"] = "gw-1"
	proposed := w.Policy(w.Document())
	w.cutAt(182)
	before := w.ask(fsmtest.Colleague, 120, 180)
	w.Must("operator/op-1", proposed)
	w.cutAt(240)
	w.Place("p-0008", "gw-2")
	w.cutAt(300)

	after := w.ask(fsmtest.Colleague, 120, 180)
	must.Equal(t, after.Segments(), before.Segments())
	must.Equal(t, w.segmentsOf(after, "p-0001"), []string{"gw-1 120..180"})
	must.Equal(t, w.replayed(after.ID).Segments(), before.Segments())
	across := w.ask(fsmtest.Colleague, 120, 240)
	must.Equal(t, slices.Concat(w.segmentsOf(across, "p-0001"), w.segmentsOf(across, "p-0007")), []string{"gw-1 120..180", "gw-1 180..240"})
	must.Equal(t, w.replayed(across.ID).Segments(), across.Segments())
}

func TestAStayOutlastsItsGateway(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	newKey := record.Member{Path: gw2, Key: fsmtest.Member("gateway/spare").Key}
	w.Must("operator/op-1", w.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw1, gw2}, Added: []record.Member{newKey}}))
	q := w.ask(fsmtest.Colleague, 0, 120)
	must.Equal(t, w.segmentsOf(q, "p-0001"), []string{"gw-1 0..65", "gw-2 65..120"})
	must.Equal(t, q.Asked, []string{gw2, gw3})
	must.Equal(t, q.NotAsked(), []fsm.NotAsked{{Path: gw1, Reason: "removed"}})
	must.Equal(t, len(w.State.StaysOf(w.Pseudonym("p-0003"))), 1)
	must.Equal(t, []bool{w.State.Rekeyed(gw1), w.State.Rekeyed(gw2), w.State.Rekeyed(gw3)}, []bool{false, true, false})
}

func TestAQueryMustStateTheTrueStays(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	for name, edit := range map[string]func(q *record.Query){
		"none":             func(q *record.Query) { q.Stays = nil },
		"one of two":       func(q *record.Query) { q.Stays = q.Stays[1:] },
		"another gateway":  func(q *record.Query) { q.Stays[0].Gateway = "gw-3" },
		"a later move":     func(q *record.Query) { q.Stays[0].To, q.Stays[1].From = w.unix(70), w.unix(70) },
		"an epoch dropped": func(q *record.Query) { q.Stays[1].To -= record.WindowGrain },
		"no right":         func(q *record.Query) { q.Stays[0].Access = record.NoRight },
	} {
		t.Run(name, func(t *testing.T) {
			q := w.Want(fsmtest.Colleague, w.span(0, 120))
			edit(q)
			refused(t, w.Ledger, fsmtest.Colleague, q, fsm.Stale, "")
		})
	}
}

// TestProtocol6KnowsNoStays checks that this build accepts no record that one of protocol version 6 refuses.
func TestProtocol6KnowsNoStays(t *testing.T) {
	w := movedWard(t, fsmtest.Options{Protocol: 6})
	her, window := w.Pseudonym("p-0001"), w.span(0, 120)
	q := w.ask(fsmtest.Colleague, 0, 120)
	must.Equal(t, w.segmentsOf(q, "p-0001"), []string{"gw-2 0..120"})

	query := w.Want(fsmtest.Colleague, window)
	query.Stays = []record.Stay{{Patient: her, Gateway: "gw-2", From: window.From, To: window.To}}
	refused(t, w.Ledger, fsmtest.Colleague, query, fsm.Unsupported, "")

	answer := w.AnswerWithout(q.ID, gw2, record.CauseErased, her)
	if _, _, err := q.ReadAnswer(w.Seal(gw2, answer)); code(err) != fsm.Unsupported {
		t.Errorf("an ANSWER with omissions: %v, want %s", err, fsm.Unsupported)
	}

	body := w.TallyBody(q.ID)
	body.Without = []record.Gap{{Patient: her, From: window.From, To: window.To}}
	refused(t, w.Ledger, w.Verifiers[0], w.TallyOf(body), fsm.Unsupported, "")

	for _, former := range []string{"[]", "[{patient: p-0009, admission: 1, until: 2030-01-01T00:00:00Z}]"} {
		document := strings.Replace(w.Document(), "querier: dr-a,", "querier: dr-a, former: "+former+",", 1)
		refused(t, w.Ledger, "operator/op-1", w.Policy(document), fsm.Unsupported, "")
	}

	e := &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: gw2}
	e.First, e.Second = ordered(w.Seal(gw2, answer), w.Seal(gw2, w.AnswerRecord(q.ID, gw2)))
	refused(t, w.Ledger, w.Verifiers[0], e, fsm.Malformed, "")
	officer := w.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{fsmtest.Member("officer/dpo-4")}})
	for signer, p := range map[string]record.Payload{fsmtest.Colleague: query, w.Verifiers[0]: w.TallyOf(body), "operator/op-1": officer} {
		e := &record.Evidence{Kind: record.EvidenceSum, Accused: signer, First: w.Seal(signer, p), Second: []byte("note")}
		if err := w.State.CheckEvidence(e); err == nil || !strings.Contains(err.Error(), "protocol version 7") {
			t.Errorf("EVIDENCE with a %s of version 7: %v, want a refusal for its version", p.Type(), err)
		}
	}
	w.upgrade()
	w.Must(w.Verifiers[0], e)
}
