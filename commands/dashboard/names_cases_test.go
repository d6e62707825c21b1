package dashboard

import (
	"html"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/roles/querier/report/names"
	"statnet/test/level"
	"statnet/test/testkit"
)

// TestAwkwardNamesFiles opens Today with each case, applied to the ward's irregular patient.
func TestAwkwardNamesFiles(t *testing.T) {
	level.SkipIfQuick(t)
	dir := filepath.Join("testdata", "names")
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		order := func(page string) []string { return mapPatients(listed(page)) }
		want := order(b.page("/"))
		check := func(table string, texts ...string) {
			t.Helper()
			testkit.Write(t, filepath.Join(s.workspace.querier.Dir, names.TableFile), strings.ReplaceAll(table, "p-0005", "p-0004"))
			page := b.page("/")
			if got := order(page); !slices.Equal(got, want) {
				t.Errorf("%q changes the order to %v, want %v", table, got, want)
			}
			for _, text := range texts {
				if !strings.Contains(html.UnescapeString(page), text) {
					t.Errorf("with %q, Today lacks %q", table, text)
				}
			}
		}
		for file, texts := range map[string][]string{
			"comma_in_name.csv":      {"names.csv: line 2: more cells than titles", "<b>p-0004</b>"},
			"known_part_of_word.csv": {"Erika Muster"},
			"known_ruled_out.csv":    {"Erika Muster"},
			"other_titles.csv":       {"Erika Muster", "85 y", "Zimmer 11"},
			"title_line.csv":         {"Erika Muster", "85 y", "Bett 11"},
		} {
			check(string(testkit.Read(t, dir, file)), texts...)
		}
		ruledOut := string(testkit.Read(t, dir, "known_ruled_out.csv"))
		for _, remark := range []string{"r/o AF", "suspected AF", "possible AF", "family history of AF", "V.a. Vorhofflimmern", "Kammerflimmern 2019"} {
			check(strings.Replace(ruledOut, "AF ruled out", remark, 1))
		}
	})
}

// mapPatients reduces the entries of [listed] to their pseudonyms.
func mapPatients(entries []string) []string {
	for i := range entries {
		entries[i], _, _ = strings.Cut(entries[i], ":")
	}
	return entries
}

func TestNamesAreReportedBeforeTheFirstQuery(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		for table, want := range map[string]string{
			"patient,nom\np-0001,Zoë\n": "these columns are not read",
			"patient,name\n4711,Zoë\n":  "pseudonyms, such as p-0001",
		} {
			testkit.Write(t, filepath.Join(s.workspace.querier.Dir, names.TableFile), table)
			if page := b.page("/"); !strings.Contains(page, want) {
				t.Errorf("with %q, Today lacks %q", table, want)
			}
		}
	})
}
