package dashboard

import (
	"bytes"
	"errors"
	"html/template"
	"net/http"
	"strconv"

	"statnet/internal/cli"
	"statnet/roles/querier/report"
)

// failurePage has its style within, because nothing serves a second request.
var failurePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>The dashboard cannot be opened · statnet</title><style>{{.Style}}</style></head>
<body><main><div><h1>The dashboard cannot be opened</h1><p class="lead">Problem: {{.What}}.</p></div>
<section class="card">{{with .Detail}}<pre>{{.}}</pre>{{end}}{{with .Cause}}<p><b>Cause:</b> {{.}}.</p>{{end}}<p><b>Next:</b> {{.Next}}</p></section></main></body></html>
`))

// writeFailure answers with a page that says what a terminal would show of err.
func writeFailure(w http.ResponseWriter, err error) {
	known, ok := errors.AsType[*cli.Error](err)
	if !ok {
		known = &cli.Error{What: err.Error(), Next: "click the icon again, and show this page to the operator if it returns"}
	}
	var page bytes.Buffer
	if err := failurePage.Execute(&page, map[string]any{"Style": report.Page{}.Style(), "What": known.What, "Cause": known.Cause, "Next": known.Next, "Detail": known.Detail}); err != nil {
		page.WriteString(template.HTMLEscapeString(known.Error()))
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(page.Len()))
	_, _ = page.WriteTo(w)
}
