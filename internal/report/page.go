package report

import (
	"bytes"
	_ "embed" // the page's parts
	"encoding/base64"
	"fmt"
	"html/template"
	"io"

	"statnet/internal/report/chart"
)

// Page is an answer, or why there is none, in the order in which it is read. It is stored in
// answer.json, so its tags must stay. The dashboard compares two stored reports only if Whom and
// the Name of the first figure are equal: rewording either ends the comparison with older results.
type Page struct {
	Title    string          `json:"Title"`
	Whom     string          `json:"Whom"`
	When     string          `json:"When"`
	Partial  *Message        `json:"Partial,omitempty"`  // the time covered, if some is missing
	Handling string          `json:"Handling,omitempty"` // how individual-level data may be passed on
	Badge    Badge           `json:"Badge"`
	Finding  *Finding        `json:"Finding"` // nil: nothing was looked for
	Figures  []Figure        `json:"Figures"`
	Warnings []Message       `json:"Warnings"` // what is missing
	Profile  *Profile        `json:"Profile"`
	Table    Table           `json:"Table"`
	Charts   []template.HTML `json:"Charts"`
	Note     string          `json:"Note"`   // under the charts
	Next     []Message       `json:"Next"`   // what to do now, if a check failed
	Origin   []Line          `json:"Origin"` // who asked, how it was checked, how to check again
	Exact    []Line          `json:"Exact"`  // behind a fold
	Foot     string          `json:"Foot"`

	Patients []HolterSection `json:"-"` // of a course, most urgent first
}

// Stopped reports whether the page says that there is no result. It then has digits in
// its identifiers only.
func (r Page) Stopped() bool { return r.Badge.Icon == IconStop }

// Disclaimer stands on every page.
const Disclaimer = "Screening hint, not a diagnosis; not a medical device. This is no alarm system: findings appear only after a query."

// Badge says at a glance what the numbers are worth.
type Badge struct {
	Icon  string `json:"Icon"`
	Title string `json:"Title"`
	Text  string `json:"Text"`
}

// Icons of a badge. Orange stands for hearts alone. The values are stored in answer.json.
const (
	IconOK      = "ok"
	IconWarning = "look" // something is missing
	IconStop    = "stop"
)

// Finding is the answer in one sentence. Look: somebody should. Unjudged: nothing was
// found, and that means nothing.
type Finding struct {
	Title    string `json:"Title"`
	Text     string `json:"Text"`
	Look     bool   `json:"Look"`
	Unjudged bool   `json:"Unjudged"`
	Stop     bool   `json:"Stop"`
}

// Figure is one of the five or six numbers that everybody reads.
type Figure struct {
	Name  string `json:"Name"`
	Value string `json:"Value"`
	Unit  string `json:"Unit"`
	Note  string `json:"Note"` // what it leaves out
	Look  bool   `json:"Look"`
}

// Message has its first words in bold.
type Message struct {
	Title string `json:"Title"`
	Text  string `json:"Text"`
}

// Line is a name and what stands for it. Code is text for a machine.
type Line struct {
	Name string `json:"Name"`
	Text string `json:"Text"`
	Code bool   `json:"Code"`
}

// Folded reports whether the line is a hash or a command, or explains one. Pages fold these away.
func (l Line) Folded() bool { return l.Code || l.Name == "Receipt" }

// Profile is a chart of hours, and the same as a table.
type Profile struct {
	Chart template.HTML `json:"Chart"`
	Table Table         `json:"Table"`
	Hours []chart.Hour  `json:"Hours"`
}

// Table is numbers by name.
type Table struct {
	Head []string `json:"Head"`
	Rows []Row    `json:"Rows"`
}

// Row is a line of a table. Class "sec" begins a group, "sub" belongs to the row above.
type Row struct {
	Name  string   `json:"Name"`
	Cells []string `json:"Cells"`
	Class string   `json:"Class"`
}

//go:embed report.html
var pageLayout string

//go:embed holter.html
var holterLayout string

//go:embed holter.css
var holterStyle string

//go:embed report.css
var pageStyle string

//go:embed inter-Regular.woff2
var regular []byte

//go:embed inter-SemiBold.woff2
var semibold []byte

var icons = map[string]template.HTML{
	IconOK:      `<svg class="icon" viewBox="0 0 18 18" aria-hidden="true"><circle cx="9" cy="9" r="8" fill="var(--heart)"/><path d="M5 9.3l2.7 2.7L13 6.4" fill="none" stroke="var(--paper)" stroke-width="2"/></svg>`,
	IconWarning: `<svg class="icon" viewBox="0 0 18 18" aria-hidden="true"><circle cx="9" cy="9" r="7.8" fill="var(--paper)" stroke="var(--soft)" stroke-width="1.6"/><path d="M9 5v5.2M9 11.8v1.6" stroke="var(--soft)" stroke-width="1.8"/></svg>`,
	IconStop:    `<svg class="icon" viewBox="0 0 18 18" aria-hidden="true"><rect x="1" y="1" width="16" height="16" rx="2" fill="var(--stop)"/><path d="M5.4 5.4l7.2 7.2M12.6 5.4l-7.2 7.2" stroke="var(--paper)" stroke-width="2"/></svg>`,
}

// Icon is one of a badge's, as SVG.
func Icon(name string) template.HTML { return icons[name] }

var templates = template.Must(template.New("report").Funcs(template.FuncMap{
	"icon":       Icon,
	"disclaimer": func() string { return Disclaimer },
	"hatch":      func() template.HTML { return chart.Hatch },
}).Parse(pageLayout + holterLayout))

// Style is the whole style sheet, with its fonts.
func (Page) Style() template.CSS {
	var b bytes.Buffer
	b.WriteString(pageStyle + holterStyle)
	b.WriteString("/* Inter, (c) The Inter Project Authors, SIL Open Font License 1.1; Latin subset */")
	for i, font := range [][]byte{regular, semibold} {
		fmt.Fprintf(&b, `@font-face{font-family:Inter;font-weight:%d;src:url(data:font/woff2;base64,%s)format("woff2")}`, 400+200*i, base64.StdEncoding.EncodeToString(font))
	}
	return template.CSS(b.String()) // ours alone
}

// Sheet is the page's content, for a page that has more around it and Style.
func (r Page) Sheet() (template.HTML, error) { return render("sheet", r) }

// Provenance returns the lines of Origin, with hashes and commands folded away.
func (r Page) Provenance() (template.HTML, error) { return render("origin", r.Origin) }

func render(name string, data any) (template.HTML, error) {
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, name, data); err != nil {
		return "", fmt.Errorf("write page: %w", err)
	}
	return template.HTML(b.String()), nil // html/template escaped it
}

// Write writes the page.
func (r Page) Write(w io.Writer) error {
	var b bytes.Buffer
	if err := templates.Execute(&b, r); err != nil {
		return fmt.Errorf("write page: %w", err)
	}
	_, err := w.Write(b.Bytes())
	return err
}
