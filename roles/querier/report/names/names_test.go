package names

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"pgregory.net/rapid"

	"statnet/test/must"
	"statnet/test/property"
)

// inUTF16 is how Excel saves "Unicode text".
func inUTF16(text string) string {
	out := []byte("\xff\xfe")
	for _, c := range utf16.Encode([]rune(text)) {
		out = binary.LittleEndian.AppendUint16(out, c)
	}
	return string(out)
}

// TestNames checks that tables are read as spreadsheets save them, or refused with the reason.
func TestNames(t *testing.T) {
	latin, err := charmap.Windows1252.NewEncoder().String("patient;name;born\r\np-0002;Müller–Großmann, Zoë;12.03.1950\r\n")
	must.OK(t, err)
	want := Person{Name: "Müller–Großmann, Zoë", Born: "12.03.1950"}
	for name, tt := range map[string]struct {
		text  string
		want  Person
		wrong string
	}{
		"commas":                {"patient,name,born,place,known\np-0002,\"Müller–Großmann, Zoë\",12.03.1950,,\n", want, ""},
		"a mark, semicolons":    {"\xef\xbb\xbfPatient;Name;Born\r\nP-0002;Müller–Großmann, Zoë;12.03.1950\r\n", want, ""},
		"Windows-1252":          {latin, want, ""},
		"UTF-16 with tabs":      {inUTF16("name\tborn\tpatient\r\n\"Müller–Großmann, Zoë\"\t12.03.1950\tp-0002\r\n"), want, ""},
		"an old Mac":            {"name,patient,born\r\"Müller–Großmann, Zoë\",p-0002,12.03.1950\r", want, ""},
		"Excel's first line":    {"sep=;\r\npatient;name;born\r\np-0002;Müller–Großmann, Zoë;12.03.1950", want, ""},
		"a line break in it":    {"patient,name,born\n p-0002 ,\"Müller–Großmann,\n  Zoë\",12.03.1950\n", want, ""},
		"only a number":         {"patient\np-0002\n", Person{}, ""},
		"a short line":          {"patient,name,place\np-0002,Zoë\n", Person{Name: "Zoë"}, ""},
		"without titles":        {"p-0002,Zoë\n", Person{}, "no column patient"},
		"empty":                 {"", Person{}, "no column patient"},
		"two names":             {"patient,name\np-0002,Zoë\np-0002,Max\n", Person{}, "p-0002 stands in two lines"},
		"twice the same":        {"patient,name\np-0002,Zoë\np-0002,Zoë\n", Person{Name: "Zoë"}, ""},
		"a quotation mark":      {"patient,name\np-0002,Zoë\np-0003,\"Max\np-0004,Eva\n", Person{Name: "Zoë"}, "line 3 has a quotation mark"},
		"a nickname":            {"patient,name,place\np-0002,Zoë \"Zo\" M,\"3, left\"\n", Person{Name: `Zoë "Zo" M`, Place: "3, left"}, ""},
		"a nickname first":      {"patient;name\np-0002;\"Zo\" M\n", Person{Name: `"Zo" M`}, ""},
		"behind a nickname":     {"patient,name\np-0001,Max \"A\" M\np-0003,\"B\" M\np-0002,Zoë\n", Person{Name: "Zoë"}, ""},
		"a table of numbers":    {"PK\x03\x04\x00\x00\x00patient", Person{}, "it is no text, or UTF-16 without a byte order mark: save it as CSV UTF-8"},
		"UTF-16 without a mark": {inUTF16("patient,name\r\np-0002,Zoë\r\n")[2:], Person{}, "it is no text, or UTF-16 without a byte order mark: save it as CSV UTF-8"},
		"a file without an end": {"patient,name\n" + strings.Repeat("x", maxNames), Person{}, "longer than 4 MB"},
	} {
		n, err := parseNames(strings.NewReader(tt.text))
		if (err == nil) != (tt.wrong == "") || err != nil && !strings.Contains(err.Error(), tt.wrong) {
			t.Errorf("%s: error %v, want %q", name, err, tt.wrong)
		}
		if got := n.Of("p-0002"); got != tt.want {
			t.Errorf("%s: %+v, want %+v", name, got, tt.want)
		}
	}
	if n, err := readNames(filepath.Join(t.TempDir(), TableFile)); n != nil || err != nil {
		t.Errorf("without a file: %v, %v", n, err)
	}
	folder := filepath.Join(t.TempDir(), TableFile)
	must.OK(t, os.Mkdir(folder, 0o700))
	if n, err := readNames(folder); len(n) != 0 || err == nil {
		t.Errorf("a folder of that name: %v, %v", n, err)
	}
}

func TestAge(t *testing.T) {
	now := time.Date(2026, 12, 24, 8, 0, 0, 0, time.UTC)
	for born, want := range map[string]string{
		"": "", "1950-12-24": "76 y", "1950-12-25": "75 y", "25.12.1950": "75 y", "12.3.1950": "76 y", "3/4/2003": "23 y", "1963": "born 1963",
		"12.03.50": "76 y", "3/4/20": "born 3/4/20", "1/12/1950": "76 y", "25/12/1950": "75 y", "12/30/1950": "75 y", "2 Jan 1950": "76 y", "soon": "", "2030-01-01": "",
		"2950-13-45": "", "March 1950": "born March 1950", "03/1950": "born 03/1950", "3.1950": "born 3.1950", "1950-03": "born 1950-03", "1950-13": "", "March 2950": "",
	} {
		if got := (Person{Born: born}).Age(now); got != want {
			t.Errorf("born %q: %q, want %q", born, got, want)
		}
	}
}

// TestOnlyExactTermsAreKnown: any other text is a remark, whichever terms it contains.
func TestOnlyExactTermsAreKnown(t *testing.T) {
	for label, cells := range map[string][]string{
		"Known: ": {"AF", "af", "Atrial Fibrillation", "permanent AF", "Vorhofflimmern", "VHF"},
		"Remark: ": {"AF ruled out", "suspected AF", "Defibrillator", "AF, ruled out", "AF; suspected", "AF?", "no AF", "kein Vorhofflimmern",
			"ventricular fibrillation", "mother had AF", "frequent ectopic beats", "arrhythmia", "staff", "pacemaker"},
		"": {""},
	} {
		for _, cell := range cells {
			p := Person{Known: cell}
			if got, want := p.Background(), label+cell; got != want || p.HasKnownAF() != (label == "Known: ") {
				t.Errorf("%q is shown as %q and counts as known: %t; want %q", cell, got, p.HasKnownAF(), want)
			}
		}
	}
}

// TestAnyNameIsReadBack checks that names survive a round trip with any separator.
func TestAnyNameIsReadBack(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		name := strings.Join(strings.Fields(rapid.StringMatching(`[\PC\n]{1,30}`).Draw(t, "name")), " ")
		separator := rapid.SampledFrom([]string{",", ";", "\t"}).Draw(t, "separator")
		text := strings.Join([]string{"known", "patient", "name"}, separator) + "\n" + strings.Join([]string{"", "p-1", `"` + strings.ReplaceAll(name, `"`, `""`) + `"`}, separator) + "\n"
		n, err := parseNames(strings.NewReader(text))
		if err != nil || n.Of("p-1").Name != name {
			t.Fatalf("%q came back as %q, %v", name, n.Of("p-1").Name, err)
		}
	})
}

// FuzzNames checks that the parser never panics and returns valid text.
func FuzzNames(f *testing.F) {
	for _, seed := range []string{"patient,name\np-1,\"x\"\n", "sep=;\r\npatient;born\r\np-1;1.1.50", "\xff\xfep\x00", "patient\r\"", "patient,patient\n1,2",
		"Ward 3\nPatient;Nachname;Vorname;Geburtsdatum;Zimmer\np-1;A;B;23-Nov-41 00:00;11;\n", "patient,name,born,\np-1,A, B,15303,\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		n, _ := parseNames(strings.NewReader(string(data)))
		for id, p := range n {
			if id == "" || !utf8.ValidString(id+p.Name+p.Born) || strings.ContainsAny(p.Name, "\n\r\x00") {
				t.Errorf("%q is %+v", id, p)
			}
			_ = p.Age(time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC))
		}
	})
}
