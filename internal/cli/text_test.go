package cli

import (
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

func TestCSVCellsStayText(t *testing.T) {
	for cell, want := range map[string]string{
		"=1+1.csv": "'=1+1.csv", "@SUM(1)": "'@SUM(1)", "+x": "'+x", "-2+3": "'-2+3", "-1.csv": "'-1.csv", " =1": "' =1", "\n=1": "'\n=1",
		"\t=1": `\t=1`, "a;=1": "a;'=1", "a\x1b[2J": `a\x1b[2J`,
		"": "", "-": "-", "-0.5": "-0.5", "-1e-05": "-1e-05", "+12 ms": "+12 ms", "-1m30s": "-1m30s", "-4%": "-4%", "a=b": "a=b", "Zoë; Max": "Zoë; Max",
	} {
		if got := CSVCell(cell); got != want {
			t.Errorf("CSVCell(%q) = %q, want %q", cell, got, want)
		}
	}
}

// TestNoFormatPassesControlCharacters also checks that JSON and YAML preserve the value.
func TestNoFormatPassesControlCharacters(t *testing.T) {
	for _, control := range []string{"\x1b", "\r", "\a", "\u009b", "\u202e", "\x7f"} {
		name := "=a" + control + "[2J"
		rows := Rows{Lead: []string{name}, Head: []string{name}, Cells: [][]string{{name}}, Notes: []string{name}}
		for _, format := range []Format{Table, CSV, JSON, YAML} {
			var out strings.Builder
			err := Print(&out, format, map[string][]string{"files": {name}}, rows)
			if err != nil || strings.Contains(out.String(), control) || format == CSV && !strings.HasPrefix(out.String(), "'=a") {
				t.Errorf("%s: %q, %v", format, out.String(), err)
			}
			var back map[string][]string
			if decode := map[Format]func([]byte, any) error{JSON: json.Unmarshal, YAML: yaml.Unmarshal}[format]; decode != nil {
				if err := decode([]byte(out.String()), &back); err != nil || len(back["files"]) != 1 || back["files"][0] != name {
					t.Errorf("%s: %q is read as %q, %v", format, out.String(), back, err)
				}
			}
		}
		var out strings.Builder
		if Report(&out, &Error{Code: Usage, Detail: name, What: name}); strings.Contains(out.String(), control) {
			t.Errorf("error: %q", out.String())
		}
	}
}

func TestTheColouredLogPassesNoEscapeCodes(t *testing.T) {
	var out strings.Builder
	newTerminalLogger(&out, slog.LevelInfo, true).With("file", "a\x1b[2J").Warn("b\x1b[2J", "err", errors.New("c \x1b[2J"), "label", `d \x1b[2J`)
	if got := out.String(); strings.Contains(got, "\x1b[2J") || strings.Count(got, `\e[2J`) != 4 || !strings.Contains(got, "WRN") {
		t.Errorf("got %q, want a warning with four escaped codes", got)
	}
}
