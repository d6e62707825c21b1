package names

import (
	"strings"
	"testing"
	"time"
)

// TestNamesAreReadOrReported checks that no cell is dropped or moved to another column silently.
func TestNamesAreReadOrReported(t *testing.T) {
	const titles = "patient,name,born,place,known\n"
	const line = "p-5,Erika Muster,1941-11-23,bed 11,\n"
	erika := Person{Name: "Erika Muster", Born: "1941-11-23", Place: "bed 11"}
	named := Person{Name: "Erika Muster"}
	for name, tt := range map[string]struct {
		text  string
		want  Person
		wrong string
	}{
		"a title line with commas":  {"Patients, ward 3, Monday\npatient;name\np-5;Erika Muster\n", named, ""},
		"a title line with quotes":  {"Ward \"3\" patients\n\n" + titles + line, erika, ""},
		"Patient as the title line": {"Patient;;\npatient;name;\np-5;Erika Muster;\n", named, ""},
		"Patient as an only word":   {"Patient\n" + titles + line, erika, ""},
		"Patient above other lines": {"Patient\nWard 3\npatient;name\np-5;Erika Muster\n", named, ""},
		"cells that are titles":     {titles + "p-1,Patient,,Station,\n" + line, erika, ""},
		"no date, a separator":      {titles + "p-5,Erika,unknown,,,\n", Person{Name: "Erika", Born: "unknown"}, "line 2: more cells than titles"},
		"titles repeated":           {titles + "p-1,Max\n" + titles + line, erika, ""},
		"a second table":            {titles + "p-1,Max\n\nname,patient\nErika Muster,p-5\n", named, ""},
		"English titles":            {"Patient ID|Last name|First name|Date of birth|Bed\np-5|Muster|Erika|1941-11-23|bed 11\n", erika, ""},
		"Name and Vorname":          {"Patient;Name;Vorname;Station;Bett\np-5;Muster;Erika;Nord;2\n", Person{Name: "Erika Muster", Place: "Nord, Bett 2"}, ""},
		"a name and its parts":      {"patient,name,first name,surname\np-5,Erika Muster,Erika,Muster\n", named, ""},
		"a typographic dash":        {"patient,name\n\u200bP–5,Erika Muster\n", named, ""},
		"an empty bed":              {titles + ",,,bed 10,\n,,,,\n" + line, erika, ""},
		"a separator at the end":    {titles + "p-5,Erika Muster,1941-11-23,bed 11,,\n", erika, ""},
		"a blank after each comma":  {titles + "p-5, Erika Muster, 1941-11-23, bed 11, , \n", erika, ""},
		"an unknown title":          {"patient,name,Diagnosis\np-5,Erika Muster,AF\n", named, `not read: "Diagnosis"`},
		"a title twice":             {"patient,name,Name\np-5,Erika Muster,Max\n", named, `not read: "Name"`},
		"a synonym before a title":  {"pseudonym,patient,name\nx,p-5,Erika Muster\n", named, `not read: "pseudonym"`},
		"a column without a title":  {"patient,name,\np-5,Erika Muster,AF\n", named, "column 3: cells without a title"},
		"a comma in the name":       {titles + "\np-5,Muster,Erika,1941-11-23,bed 11,\n", Person{}, "line 3: more cells than titles"},
		"the same in a short line":  {titles + "p-5,Muster,Erika,1941-11-23,bed 11\n", Person{}, "line 2: the date of birth is in the wrong column"},
		"a comma in the place":      {titles + "p-5,Erika Muster,1941-11-23,ward 3, bed 11,\n", Person{}, "line 2: more cells than titles"},
		"a comma in the remark":     {titles + "p-5,Erika Muster,1941-11-23,bed 11,AF, ruled out\n", Person{}, "line 2: more cells than titles"},
		"perhaps a comma":           {"patient,name,place\np-5,Erika,Nord,\n", Person{Name: "Erika", Place: "Nord"}, "line 2: more cells than titles"},
		"another separator":         {titles + "p-1;Max;1950\n" + line, erika, "line 2: no pseudonym"},
		"a name without a patient":  {titles + line + ",Max\n", erika, "line 3: no pseudonym"},
		"many faults":               {titles + line + strings.Repeat(",Max\n", 500), erika, "line 10 and others: no pseudonym"},
	} {
		n, err := parseNames(strings.NewReader(tt.text))
		if (err == nil) != (tt.wrong == "") || err != nil && (!strings.Contains(err.Error(), tt.wrong) || strings.Contains(err.Error(), "Max")) {
			t.Errorf("%s: error %v, want %q and no name", name, err, tt.wrong)
		}
		if got := n.Of("p-5"); got != tt.want {
			t.Errorf("%s: %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestSpreadsheetDatesGiveAnAge(t *testing.T) {
	birthday := time.Date(2026, 11, 23, 8, 0, 0, 0, time.UTC)
	for _, born := range []string{"15303", "15303,00", "1941-11-23 00:00:00", "1941-11-23T00:00:00.000Z", "11/23/1941 12:00:00 AM", "23.11.1941 00:00",
		"23-Nov-41", "Nov 23, 1941", "23 November 1941", "23. Nov. 1941", "19411123", "23. 11. 1941", "23-11-1941", "11-23-1941", "1941/11/23", "'23.11.41"} {
		p := Person{Born: born}
		if before, on := p.Age(birthday.AddDate(0, 0, -1)), p.Age(birthday); before != "84 y" || on != "85 y" {
			t.Errorf("born %q: %q and then %q, want 84 y and 85 y", born, before, on)
		}
	}
	for born, want := range map[string]string{"3. März 1950": "76 y", "1-12-1950": "75 y", "1/12/1950": "born 1/12/1950", "1941": "born 1941", "99999": ""} {
		if got := (Person{Born: born}).Age(birthday); got != want {
			t.Errorf("born %q: %q, want %q", born, got, want)
		}
	}
}
