package file_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
)

// pack writes the columns into a file of a random kind.
func (s *specimen) pack() {
	kinds := []string{"rows", "rows", "rows", "rows", "rows", "rows", "json arrays", "json objects", "xlsx"}
	if len(s.columns) == 1 {
		kinds = append(kinds, "one line", "one cell")
	}
	if s.uv != nil {
		kinds = append(kinds, "edf")
	}
	s.truth.Column = strconv.Itoa(s.main + 1)
	switch kind := choose(s.dice, "container", kinds...); kind {
	case "rows":
		s.name, s.data = "a.csv", s.encode(s.writeRows())
	case "one line", "one cell":
		s.name, s.data, s.truth.Column = "a.txt", []byte(s.writeLine(kind == "one cell")), ""
	case "xlsx":
		s.name, s.data = "a.xlsx", s.writeWorkbook()
		return
	case "edf":
		s.name, s.data = "a.edf", s.writeEDF()
	default:
		s.name, s.data, s.truth.Column = "a.json", []byte(s.writeJSON(kind == "json objects")), s.columns[s.main].heading
	}
	if s.maybe("gzip", 15) {
		var b bytes.Buffer
		w, _ := gzip.NewWriterLevel(&b, gzip.HuffmanOnly)
		w.Write(s.data)
		w.Close()
		s.name, s.data = s.name+".gz", b.Bytes()
	} else if s.maybe("zip", 15) {
		s.name, s.data = "a.zip", zipFiles(s.name, string(s.data))
	}
}

// zipFiles packs pairs of a name and a content.
func zipFiles(pairs ...string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		w, _ := z.CreateHeader(&zip.FileHeader{Name: pair[0]})
		w.Write([]byte(pair[1]))
	}
	z.Close()
	return b.Bytes()
}

// grid returns the titles, the headings and the cells, row by row.
func (s *specimen) grid() (rows [][]string) {
	if s.maybe("title", 5) {
		rows = append(rows, []string{oneOf(s.dice, "Export of 12 March 2026", "# recorder 4711", "Recording")})
	}
	if s.rateLine {
		rows = append(rows, []string{fmt.Sprintf(oneOf(s.dice, "Sampling rate: %g Hz", "# fs=%g"), s.rateHz)})
	}
	for i := -1; i < len(s.columns[0].cells); i++ {
		var row []string
		for _, c := range s.columns {
			if i >= 0 {
				row = append(row, c.cells[i])
			} else if s.headings != "absent" {
				row = append(row, c.heading)
			}
		}
		if row != nil {
			rows = append(rows, row)
		}
	}
	return rows
}

func (s *specimen) writeRows() string {
	separator := map[string]string{"comma": ",", "comma and blank": ", ", "semicolon": ";", "tab": "\t", "blank": " "}[choose(s.dice, "separator", "comma", "comma", "comma and blank", "semicolon", "tab", "blank")]
	if separator == " " {
		for i, c := range s.columns {
			s.columns[i].heading = strings.ReplaceAll(c.heading, " ", "_")
		}
	}
	commas, quotes := (separator == ";" || separator == "\t") && s.maybe("decimal commas", 2), separator != " " && separator != ", " && s.maybe("quotes", 10)
	var b strings.Builder
	end := oneOf(s.dice, "\n", "\r\n")
	for _, row := range s.grid() {
		if quotes && row[0][0] != '#' {
			b.WriteString(`"` + strings.Join(row, `"`+separator+`"`) + `"` + end)
		} else {
			b.WriteString(strings.Join(row, separator) + end)
		}
	}
	if commas {
		return strings.ReplaceAll(b.String(), ".", ",")
	}
	return b.String()
}

func (s *specimen) encode(text string) []byte {
	if !s.maybe("UTF-16", 15) {
		return []byte(text)
	}
	b, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+text)))
	return b
}

// writeLine writes the only column on one line, or into one cell of a table.
func (s *specimen) writeLine(cell bool) (text string) {
	c := s.columns[0]
	if s.rateLine {
		text = fmt.Sprintf("Sampling rate: %g Hz\n", s.rateHz)
	}
	if cell {
		return text + "date,type," + c.heading + "\n2026-03-12 21:04:50,1,\"[" + strings.Join(c.cells, ",") + "]\"\n"
	}
	if s.headings != "absent" {
		text += c.heading + "\n"
	}
	return text + strings.Join(c.cells, oneOf(s.dice, ",", " ", ";", "\t")) + "\n"
}

// writeJSON writes an array for each column, or an object for each row.
func (s *specimen) writeJSON(objects bool) string {
	var arrays []string
	rows := make([][]string, len(s.columns[0].cells))
	for _, c := range s.columns {
		cells, key := slices.Clone(c.cells), `"`+c.heading+`":`
		for i := range cells {
			if c.quoted {
				cells[i] = `"` + cells[i] + `"`
			}
			rows[i] = append(rows[i], key+cells[i])
		}
		arrays = append(arrays, key+"["+strings.Join(cells, ",")+"]")
	}
	if objects {
		var all []string
		for _, row := range rows {
			all = append(all, "{"+strings.Join(row, ",")+"}")
		}
		arrays = []string{`"data":[` + strings.Join(all, ",\n") + "]"}
	}
	if s.rateLine {
		arrays = slices.Insert(arrays, s.IntN(2)*len(arrays), fmt.Sprintf(`"samplingRate":%g`, s.rateHz))
	}
	return `{"device":"recorder",` + strings.Join(arrays, ",") + "}"
}

func (s *specimen) writeWorkbook() []byte {
	const (
		schemas = "http://schemas.openxmlformats.org/"
		office  = schemas + "officeDocument/2006/relationships"
		sheets  = ` xmlns="` + schemas + `spreadsheetml/2006/main"`
		link    = `<Relationships xmlns="` + schemas + `package/2006/relationships"><Relationship Id="rId1" Type="` + office + `/%s" Target="%s"/></Relationships>`
	)
	var b strings.Builder
	for i, row := range s.grid() {
		fmt.Fprintf(&b, `<row r="%d">`, i+1)
		for k, cell := range row {
			if _, err := strconv.ParseFloat(cell, 64); err == nil {
				fmt.Fprintf(&b, `<c r="%c%d"><v>%s</v></c>`, 'A'+k, i+1, cell)
			} else {
				fmt.Fprintf(&b, `<c r="%c%d" t="inlineStr"><is><t>%s</t></is></c>`, 'A'+k, i+1, cell)
			}
		}
		b.WriteString("</row>")
	}
	return zipFiles("[Content_Types].xml", `<Types xmlns="`+schemas+`package/2006/content-types"><Default Extension="xml" ContentType="application/xml"/></Types>`,
		"_rels/.rels", fmt.Sprintf(link, "officeDocument", "xl/workbook.xml"),
		"xl/workbook.xml", `<workbook`+sheets+` xmlns:r="`+office+`"><sheets><sheet name="Sheet1" sheetId="1" r:id="rId1"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels", fmt.Sprintf(link, "worksheet", "worksheets/sheet1.xml"),
		"xl/worksheets/sheet1.xml", `<worksheet`+sheets+`><sheetData>`+b.String()+`</sheetData></worksheet>`)
}

// writeEDF writes the ECG and a pulse wave, both in microvolts and in either order.
func (s *specimen) writeEDF() []byte {
	labels, signals := []string{"ECG II", "Pleth"}, [][]float64{s.uv, s.sample(s.dice, pulseWave, 2)}
	if s.headings != "true" {
		labels = []string{"Ch A", "Ch B"}
	}
	s.truth.Column, s.truth.Unit, s.spanUV = "1", "uV", slices.Max(s.uv)-slices.Min(s.uv)
	if s.maybe("pulse wave first", 2) {
		slices.Reverse(labels)
		slices.Reverse(signals)
		s.truth.Column = "2"
	}
	rate := int(s.rateHz)
	b := fmt.Appendf(nil, "%-168s12.03.2609.59.50%-52d%-8d%-8d%-4d%-16s%-16s%160s", "0", 768, len(s.uv)/rate, 1, 2, labels[0], labels[1], "")
	for _, field := range []string{"uV", "-32768", "32767", "-32768", "32767"} {
		b = fmt.Appendf(b, "%-8s%-8s", field, field)
	}
	b = fmt.Appendf(b, "%160s%-8d%-8d%64s", "", rate, rate, "")
	for second := range len(s.uv) / rate {
		for _, signal := range signals {
			for _, uv := range signal[second*rate:][:rate] {
				b = binary.LittleEndian.AppendUint16(b, uint16(int16(math.Round(uv))))
			}
		}
	}
	for end := float64(len(s.uv)/rate) * 1000; s.peaks()[len(s.rr)] > end; {
		s.rr = s.rr[:len(s.rr)-1] // the last data record is whole
	}
	return b
}
