package ecg

import (
	"fmt"
	"slices"
	"strings"

	"statnet/internal/cli"
)

// caveats are what a result says about the file that it was computed from.
type caveats struct {
	warnings []string
	doubts   []string // the warnings that say why the file may hold something else
	cautions []string // those that say what is uncertain about parts of the recording
	gaps     int      // of a table
	isECG    bool

	timesUnread bool // so its gaps are unknown
}

// suspicion says what the file may not be.
func (c caveats) suspicion() string {
	if c.isECG {
		return "the signal may be no ECG"
	}
	return "the numbers may be no RR intervals"
}

// doubt returns the suspicion with its reasons, or "" if there are none.
func (c caveats) doubt() string {
	if len(c.doubts) == 0 {
		return ""
	}
	return c.suspicion() + ": " + strings.Join(c.doubts, "; ")
}

// lead returns the lines that stand above all findings.
func (c caveats) lead() (lines []string) {
	if len(c.doubts) > 0 {
		lines = append(lines, "DOUBTFUL: "+c.suspicion()+", so everything below may be wrong.")
	}
	for _, reason := range c.doubts {
		lines = append(lines, "Reason: "+reason+".")
	}
	for _, caution := range c.cautions {
		lines = append(lines, "CAUTION: "+caution+".")
	}
	if lines == nil {
		return nil
	}
	return append(lines, "")
}

// warn prints warnings and collects them. It skips empty ones.
func (o source) warn(path string, warnings ...string) {
	for _, warning := range warnings {
		if warning == "" {
			continue
		}
		fmt.Fprintln(o.notes, cli.Printable("warning: "+path+": "+warning))
		if o.caveats != nil {
			o.caveats.warnings = append(o.caveats.warnings, warning)
		}
	}
}

// doubt is like warn, for a reason why the file may hold something else.
func (o source) doubt(path, reason string) {
	if o.warn(path, reason); reason != "" && o.caveats != nil {
		o.caveats.doubts = append(o.caveats.doubts, reason)
	}
}

// caution is like warn, for what is uncertain about parts of the recording.
func (o source) caution(path, text string) {
	if o.warn(path, text); o.caveats != nil {
		o.caveats.cautions = append(slices.Clip(o.caveats.cautions), text)
	}
}
