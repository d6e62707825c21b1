package config

import (
	"fmt"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml/token"
)

// document records the position of each key in a file, so that a problem found after decoding can
// still point at its line.
type document struct {
	file  string
	lines []string
	at    map[string]place // by YAML path; the place of the value
}

type place struct{ line, col int }

func newDocument(file string, data []byte) *document {
	text := strings.ReplaceAll(string(data), "\r\n", "\n")
	return &document{file: file, lines: strings.Split(text, "\n"), at: map[string]place{"": {1, 1}}}
}

func placeOf(t *token.Token) place {
	if t == nil || t.Position == nil {
		return place{}
	}
	return place{t.Position.Line, t.Position.Column}
}

// attachPosition fills in the file, line, column and source text of a problem.
func (d *document) attachPosition(p Problem, at place) Problem {
	p.File, p.Line, p.Col = d.file, 0, 0
	if at.line < 1 || at.line > len(d.lines) {
		return p
	}
	p.Line, p.Source = at.line, d.lines[at.line-1]
	p.Col = min(max(at.col, 1), utf8.RuneCountInString(p.Source)+1)
	return p
}

// locate finds the place of a key, or of the nearest key around it that the
// file has.
func (d *document) locate(key string) place {
	for key != "" {
		if at, ok := d.at[key]; ok {
			return at
		}
		key = key[:max(strings.LastIndexAny(key, ".["), 0)]
	}
	return d.at[""]
}

// where returns the position of a key, or "" if the file lacks it.
func (d *document) where(key string) string {
	at, ok := d.at[key]
	if !ok {
		return ""
	}
	return fmt.Sprintf("%s:%d:%d", filepath.Base(d.file), at.line, at.col)
}

// joinProblems merges the problems of decoding and validation, omitting those that merely follow
// from others. It returns nil if there are none.
func (d *document) joinProblems(decoding, validation Problems) error {
	all := append(Problems(nil), decoding...)
	for _, p := range validation {
		if all.full() {
			break
		}
		if (p.cross && len(decoding) > 0) || decoding.touches(p.Key) {
			continue
		}
		all = append(all, d.attachPosition(p, d.locate(p.Key)))
	}
	all.sort()
	return all.err()
}
