package receipt_test

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/course"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

const gateway1 = "gateway/gw-1"

// courseOf is the receipt of a course of one patient, whose gateway has sealed one epoch.
func courseOf(t *testing.T, sums stat.Totals, edits ...func(*strip.Opening)) (*fixture, *course.Key, map[record.Hash][]byte) {
	t.Helper()
	l := fsmtest.Keyed(t, fsmtest.Options{Statistics: "course"})
	key, err := course.NewKey()
	must.OK(t, err)
	r := l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Course, 0), "p-0001")
	r.QuerierKey = sha256.Sum256(key.Public())
	id := l.Ask(r)
	notes := strip.Opening{R: [16]byte{1}, Notes: strip.Notes{Pauses: []strip.Pause{{End: 60_000, Ms: 4_000}}}}
	for _, edit := range edits {
		edit(&notes)
	}
	one := course.Course{Points: []course.Point{{}, {State: course.StateOf(uint32(r.From/record.WindowGrain), sums), Notes: notes}}}
	plain, err := one.Encode(int((r.To-r.From)/record.WindowGrain), false)
	must.OK(t, err)
	sealed, err := course.Seal(key.Public(), plain, course.Context{Query: id, Gateway: gateway1, Patient: r.Pseudonyms[0]})
	must.OK(t, err)
	a := l.AnswerRecord(id, gateway1)
	a.Parts[0].Ciphertext = sha256.Sum256(sealed)
	list := l.RepliesOf(id, map[string]*record.Answer{gateway1: a})
	l.Settle(id, list)
	return ended(l, id, list, l.Cut(20)+1), key, map[record.Hash][]byte{a.Parts[0].Ciphertext: sealed}
}

// TestAReceiptOpensACourse checks that the reader of a receipt sees the same patient trend as the
// querier.
func TestAReceiptOpensACourse(t *testing.T) {
	f, key, sealed := courseOf(t, stat.Totals{N: 400, S1: 300_000, OBS: 300, M: 390, Analysable: 1, Irregular: 1, Pauses: 2})
	report, err := receipt.Check(f.receipt, f.policy)
	must.OK(t, err)
	if report.Courses != nil || !slices.ContainsFunc(report.NotChecked, func(s string) bool { return strings.Contains(s, "the key that opens them") }) {
		t.Errorf("without its key: %v, not checked %q", report.Courses, report.NotChecked)
	}
	must.OK(t, f.receipt.AddCourse(report, key, sealed))
	sign(t, f.receipt, f.policy)
	again := f.report()
	must.OK(t, f.receipt.Reverify(again, nil, nil)) // it needs no blob of the collective key
	if said := again.NotChecked[len(again.NotChecked)-1]; said != "result.json: its numbers are the word of querier/dr-a" {
		t.Errorf("of a course, which has no sum, it says: %s", said)
	}
	for _, r := range []*receipt.Report{report, again} {
		if len(r.Courses) != 1 || r.Courses[0].Patient != "p-0001" || r.Courses[0].Gateway != "gw-1" || r.Courses[0].HeartRate != "80" || len(r.Courses[0].Episodes) != 1 ||
			len(r.Courses[0].Pauses) != 1 || r.Courses[0].Pauses[0].From != r.Courses[0].FiveMinutes[0].From.Add(56*time.Second) {
			t.Errorf("read %+v", r.Courses)
		}
	}
}

// TestPausesOfVersion2 checks that they are listed like those of version 1, and that an omitted
// list gives a warning.
func TestPausesOfVersion2(t *testing.T) {
	for _, omitted := range []bool{false, true} {
		f, key, sealed := courseOf(t, stat.Totals{N: 400, S1: 300_000, OBS: 300, Pauses: 1}, func(o *strip.Opening) {
			if o.Notes.Events = (&event.Summary{VentricularBeats: 7}); omitted {
				*o = o.WithoutPauses()
			}
		})
		report, err := receipt.Check(f.receipt, f.policy)
		if err == nil {
			err = f.receipt.AddCourse(report, key, sealed)
		}
		must.OK(t, err)
		warned := slices.ContainsFunc(report.Warnings, func(s string) bool { return strings.Contains(s, "no room to list the pauses of 1 ") })
		if c := report.Courses[0]; warned != omitted || (len(c.Pauses) == 0) != omitted || c.VentricularBeats != 7 {
			t.Errorf("omitted %t: pauses %+v, %d ventricular beats, warnings %q", omitted, c.Pauses, c.VentricularBeats, report.Warnings)
		}
	}
}

// TestACourseThatIsNotHere checks that missing or damaged states give a reason and no result.
func TestACourseThatIsNotHere(t *testing.T) {
	f, key, _ := courseOf(t, stat.Totals{N: 1})
	report, err := receipt.Check(f.receipt, f.policy)
	if err == nil {
		err = f.receipt.AddCourse(report, key, nil)
	}
	must.OK(t, err)
	if len(report.Courses) != 1 || report.Courses[0].Missing != receipt.MissingCheck || len(report.Warnings) == 0 {
		t.Errorf("read %+v, warnings %q", report.Courses, report.Warnings)
	}
}
