package dashboard

import (
	"net/http"
	"path/filepath"
	"testing"

	"statnet/roles/querier/report/names"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestTheNamesPageReportsWhatIsMistypedOrOverruled(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		save := func(lines string) string {
			testkit.Write(t, filepath.Join(s.workspace.querier.Dir, names.TableFile), "patient,name,born\np-0001,Huber,1950-03-12\n"+lines)
			return b.page("/names")
		}
		b.saveName("p-0001", "name", "Huber", "born", "1950-03-12")
		wantNone(t, save("p-0002,Huber,1950-03-13\np-0003,Keller,1963\n"), "small fault", "overrules names.csv")
		for lines, want := range map[string]string{
			"p-002,Keller,\n":           "names.csv has p-002, but this page has no such patient",
			"p-0003,huber,12.03.1950\n": "p-0001 and p-0003 have the same name and date of birth",
			"p-0002,Frei,2950-13-45\n":  "The date of birth of p-0002 cannot be read",
		} {
			wantAll(t, save(lines), want)
		}
		b.saveName("p-0002", "name", "Keller")
		wantAll(t, save("p-0002,Novak,\n"), "This entry overrules names.csv, which has: <b><bdi>Novak")
	})
}

func TestAnImpossibleDateOfBirthIsRefused(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		_, b := entered(t, "dr-a")
		for _, born := range []string{"2950-13-45", "2027-01-01", "1906-12-01", "1950-02-30", "2030"} {
			must.Contains(t, b.sendName("p-0001", b.fillIn("p-0001", "born", born), http.StatusUnprocessableEntity), `value="`+born+`"`)
		}
		for _, born := range []string{"1907-01-01", "2026-12-01", "12.3.50", "1963", "12 März 1950", ""} {
			b.saveName("p-0001", "born", born)
		}
	})
}
