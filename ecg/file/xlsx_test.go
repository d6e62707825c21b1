package file

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/table"
)

// workbookStyles are: 0 general, 1 a built-in date, 2 a date with milliseconds, 3 a number with a unit, 4 seconds.
const workbookStyles = `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="dd/mm/yyyy\ hh:mm:ss.000"/>` +
	`<numFmt numFmtId="165" formatCode="[Red]0&quot; ms (day)&quot;"/><numFmt numFmtId="166" formatCode="[ss].000"/></numFmts>` +
	`<cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>` +
	`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="166"/></cellXfs></styleSheet>`

// workbookParts returns pairs of name and content (ECMA-376, part 1, chapter 18): the index, the
// styles, the shared strings, and the sheets, which are given by their rows.
func workbookParts(properties, shared string, sheets ...string) []string {
	const relation = `<Relationship Id="%s" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/%s" Target="%s"/>`
	relations := fmt.Sprintf(relation+relation, "a", "styles", "styles.xml", "b", "sharedStrings", "/xl/sharedStrings.xml")
	names, parts := "", []string{"xl/styles.xml", workbookStyles, "xl/sharedStrings.xml", "<sst>" + shared + "</sst>"}
	for i, rows := range sheets {
		name := fmt.Sprintf("worksheets/sheet%d.xml", len(sheets)-i) // the index decides the order
		names += fmt.Sprintf(`<sheet name="Sheet%d" r:id="rId%d"/>`, i+1, i)
		relations += fmt.Sprintf(relation, fmt.Sprint("rId", i), "worksheet", name)
		parts = append(parts, "xl/"+name, `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>`+"\r\n<worksheet><sheetData>"+rows+"</sheetData></worksheet>")
	}
	return append([]string{
		"xl/workbook.xml", "<workbook><sheets>" + names + "</sheets>" + properties + "</workbook>",
		"xl/_rels/workbook.xml.rels", "<Relationships>" + relations + "</Relationships>",
	}, parts...)
}

func packWorkbook(properties string, sheets ...string) string {
	return packZip(workbookParts(properties, `<si><t>Time</t></si><si><r><t>R</t></r><r><t xml:space="preserve">R (ms)</t></r><rPh><t>x</t></rPh></si>`, sheets...)...)
}

const (
	sharedRR = `<row><c t="s"><v>1</v></c></row>`
	plainRR  = "<row><c><v>%d</v></c></row>"
)

func TestWorkbooksAreRead(t *testing.T) {
	sparse, seconds := `<row r="3"><c r="B3" s="3"/><c r="C3" t="s"><v>1</v></c></row>`, `<row><c t="inlineStr"><is><t>RR</t></is></c></row>`
	for i, rr := range restingRR {
		sparse += fmt.Sprintf(`<row r="%d"><c r="C%[1]d" s="3"><v>%d</v></c><c r="F%[1]d" s="2"/></row>`, i+4, rr)
		seconds += fmt.Sprintf("<row><c><v>%.17g</v></c></row>", float64(rr)/1000)
	}
	info := `<row><c t="inlineStr"><is><t>Age</t></is></c><c><v>54</v></c></row>`
	for name, content := range map[string]string{
		"shared strings":        packWorkbook("", sharedRR+formatRR(plainRR)),
		"inline, 17 digits":     packWorkbook("", seconds),
		"numbers as text":       packWorkbook("", sharedRR+formatRR(`<row><c t="inlineStr"><is><t> %d </t></is></c></row>`)),
		"formulas":              packWorkbook("", sharedRR+formatRR(`<row><c><f t="shared" si="0">B1*1000</f><v>%d</v></c></row>`)),
		"empty cells and rows":  packWorkbook("", sparse+`<row r="1048576"><c r="XFD1048576" s="1"/></row>`),
		"a namespace prefix":    packWorkbook("", sharedRR+formatRR("<x:row><x:c><x:v>%d</x:v></x:c></x:row>")),
		"behind other sheets":   packWorkbook("", info, "", sharedRR+formatRR(plainRR)),
		"before another sheet":  packWorkbook("", sharedRR+formatRR(plainRR), info),
		"a workbook inside zip": packZip("rr.xlsx", packWorkbook("", sharedRR+formatRR(plainRR)), "~$rr.xlsx", "lock"),
	} {
		wantRestingRR(t, name, content, Options{})
	}
	other := sharedRR + strings.ReplaceAll(formatRR(plainRR), "<v>8", "<v>6")
	wantRestingRR(t, "the sheet that was asked for", packWorkbook("", other, sharedRR+formatRR(plainRR)), Options{Column: "1@2"})
}

func TestWorkbookDates(t *testing.T) {
	want := time.Date(2026, 3, 12, 23, 59, 30, 0, time.Local) // the dates of a workbook have no zone
	for properties, day := range map[string]float64{"": 46093, `<workbookPr date1904="true"/>`: 44631} {
		rows, ms := `<row><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row>`, 86_370_000-restingRR[0]
		for _, rr := range restingRR {
			ms += rr
			rows += fmt.Sprintf(`<row><c s="2"><v>%.15g</v></c><c><v>%d</v></c></row>`, day+float64(ms)/86_400_000, rr)
		}
		r, found := wantRestingRR(t, "dates", packWorkbook(properties, rows), Options{}), false
		if !r.Dated {
			t.Fatalf("%q: %s, want dates", properties, r.Says)
		}
		r.Beats(0, func(b ecg.Beat) error {
			found = found || time.UnixMicro(b.At).Sub(want).Abs() < time.Millisecond
			return nil
		})
		if !found {
			t.Errorf("%q: no beat at %v", properties, want)
		}
	}
	w := workbook{root: "x", left: maxInMemory, files: folder{folderKey("x/s"): inMemory("x/s", []byte(workbookStyles))}}
	if err, want := w.readStyles("s"), []display{asNumber, asDate, asTime, asNumber, asTime}; err != nil || !slices.Equal(w.styles, want) {
		t.Errorf("styles: %v, %v, want %v", w.styles, err, want)
	}
}

// TestWorkbookWithDateAndTimeApart: at midnight the date changes, and no day is missing.
func TestWorkbookWithDateAndTimeApart(t *testing.T) {
	const day = 86_400_000
	rows, ms := `<row><c t="inlineStr"><is><t>Date</t></is></c><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row>`, day-30_000
	for _, rr := range restingRR {
		ms += rr
		rows += fmt.Sprintf(`<row><c s="1"><v>%d</v></c><c s="2"><v>%.15g</v></c><c><v>%d</v></c></row>`, 46093+ms/day, float64(ms%day)/day, rr)
	}
	wantRestingRR(t, "date and time", packWorkbook("", rows), Options{})
}

func TestWorkbooksAreRefusedWithTheirCause(t *testing.T) {
	formulas := func(value string) string {
		return sharedRR + strings.Repeat("<row><c><f>B1</f>"+value+"</c></row>", 50)
	}
	for name, tt := range map[string]struct{ content, want string }{
		"formulas without values": {packWorkbook("", formulas("<v/>")), errUncalculated.Kind},
		"formulas with zeros":     {packWorkbook(`<calcPr fullCalcOnLoad="1"/>`, formulas("<v>0</v>")), errUncalculated.Kind},
		"the last cell":           {packWorkbook("", `<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>`), errLargeWorkbook.Kind},
		"large sheets":            {packLargeWorkbook(), errLargeWorkbook.Kind},
		"a missing string":        {packWorkbook("", `<row><c t="s"><v>7</v></c></row>`), "missing string"},
		"rows out of order":       {packWorkbook("", `<row r="2"><c><v>1</v></c></row><row r="1"><c><v>1</v></c></row>`), "out of order"},
		"invalid XML":             {packWorkbook("", "<row>&secret;</row>"), "invalid XML"},
	} {
		if _, err := openContent(t, tt.content, Options{}); err == nil || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
}

// packLargeWorkbook declares two sheets that exceed the limit together. Neither can be read.
func packLargeWorkbook() string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for pair := range slices.Chunk(append(workbookParts("", "", "", ""), "padding", strings.Repeat("0", maxInMemory/maxRatio)), 2) {
		if strings.Contains(pair[0], "worksheets") {
			z.CreateRaw(&zip.FileHeader{Name: pair[0], Method: zip.Deflate, UncompressedSize64: maxInMemory/2 + 1})
			continue
		}
		w, _ := z.CreateHeader(&zip.FileHeader{Name: pair[0]})
		io.WriteString(w, pair[1])
	}
	z.Close()
	return b.String()
}

// TestAFormulaDoesNotHideAnAmbiguity checks that the error asks for the sampling rate, rather than only
// giving advice on a stray cell.
func TestAFormulaDoesNotHideAnAmbiguity(t *testing.T) {
	var rows strings.Builder
	rows.WriteString(`<row><c t="inlineStr"><is><t>ECG (uV)</t></is></c></row>`)
	for _, count := range synthesiseECG(t, 125, 8) {
		fmt.Fprintf(&rows, plainRR, count)
	}
	_, err := openContent(t, packWorkbook("", rows.String(), "<row><c><f>MAX(Sheet1!A:A)</f></c></row>"), Options{})
	if !errors.Is(err, table.ErrRate) || !strings.Contains(err.Error(), errUncalculated.Kind) {
		t.Errorf("got %v, want %v and a word on the formula", err, table.ErrRate)
	}
}
