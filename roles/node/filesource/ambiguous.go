package filesource

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/ecg/table"
)

// maxOffered bounds the readings and the columns in a patch's state, which is sent every minute.
const maxOffered = 4

// WithDeclarations extends a [table.Ambiguity] with an instruction and the lines of YAML that
// resolve it. It returns any other error unchanged.
func WithDeclarations(err error, s config.Source, instruction string) error {
	ambiguity, ok := errors.AsType[*table.Ambiguity](err)
	if !ok {
		return err
	}
	if errors.Is(err, table.ErrRateRange) && len(ambiguity.Readings) == 0 {
		return fmt.Errorf("%w; %s", err, file.RateAdvice)
	}
	var offers []string
	for _, r := range ambiguity.Readings[:min(len(ambiguity.Readings), maxOffered)] {
		offers = append(offers, fmt.Sprintf("if it holds %s, write %s", r.Meaning, sourceLine(s, r)))
	}
	if len(offers) == 0 {
		offers = append(offers, "set content, column, unit and rate_hz in the patch's source")
		for _, c := range ambiguity.Columns[:min(len(ambiguity.Columns), maxOffered)] {
			offers = append(offers, "column "+c.String())
		}
	}
	return fmt.Errorf("%w; %s: %s", err, instruction, strings.Join(offers, "; "))
}

// sourceLine returns the patch's whole source with the reading declared. As a flow mapping it fits
// a node.yaml of either style.
func sourceLine(s config.Source, r table.Reading) string {
	o := r.Over(Options(s).Options)
	keys := []string{"kind: " + s.Kind, "file: " + yamlText(s.File)}
	if !s.Start.IsZero() {
		keys = append(keys, "start: "+s.Start.Format(time.RFC3339Nano))
	}
	if s.Signal != 0 && o.Column == "" {
		keys = append(keys, fmt.Sprint("signal: ", s.Signal))
	}
	for _, key := range [][2]string{{"content", string(o.Content)}, {"column", o.Column}, {"unit", o.Unit}} {
		if key[1] != "" {
			keys = append(keys, key[0]+": "+yamlText(key[1]))
		}
	}
	if o.RateHz != 0 && o.RateHz == math.Trunc(o.RateHz) { // a fraction can only be the file's own
		keys = append(keys, fmt.Sprintf("rate_hz: %.0f", o.RateHz))
	} else if r.NeedsRate {
		return "source: {" + strings.Join(keys, ", ") + ", rate_hz: HZ} with the sampling rate for HZ"
	}
	return "source: {" + strings.Join(keys, ", ") + "}"
}

// plainText matches values that need no quotes: paths, column numbers, and the words of the keys.
var plainText = regexp.MustCompile(`^(/[A-Za-z0-9/._-]+|[1-9][0-9]{0,5}|ecg|rr|beats|[mu]?[sV]|samples)$`)

// yamlText quotes s for YAML. It prefers single quotes, which the log does not escape.
func yamlText(s string) string {
	switch {
	case plainText.MatchString(s):
		return s
	case strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }):
		return strconv.Quote(s)
	}
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}
