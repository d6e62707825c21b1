package cli

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
)

// Report writes an error in three lines and returns the exit code. It writes
// nothing for nil.
//
//	error: --window -1h: must be positive, e.g. 24h
//	cause: invalid command line
//	next:  statnet query --help
func Report(w io.Writer, err error) Code {
	if err == nil {
		return OK
	}
	e := explain(err)
	if e.Reported {
		return e.Code
	}
	if e.Preview {
		printSentences(w, "preview only: "+e.What, e.Cause, e.Next)
		return e.Code
	}
	if e.Detail != "" {
		fmt.Fprintln(w, printableLines(strings.TrimRight(e.Detail, "\n")))
	}
	cause := e.Cause
	if cause == "" && e.Err != nil {
		cause = e.Err.Error()
	}
	fmt.Fprintln(w, "error:", oneLine(cmp.Or(e.What, e.Code.String())))
	fmt.Fprintln(w, "cause:", oneLine(cmp.Or(cause, e.Code.String())))
	fmt.Fprintln(w, "next: ", oneLine(cmp.Or(e.Next, "statnet help exit-codes")))
	for _, line := range e.After {
		fmt.Fprintln(w, Printable(line))
	}
	return e.Code
}

// printSentences writes each text that is not empty as a sentence on its own line.
func printSentences(w io.Writer, texts ...string) {
	for _, text := range texts {
		if line := []rune(oneLine(text)); len(line) > 0 {
			fmt.Fprintf(w, "%c%s.\n", unicode.ToUpper(line[0]), string(line[1:]))
		}
	}
}

// oneLine collapses white space and escapes control characters, so that a library's message cannot
// break the three-line format.
func oneLine(s string) string { return Printable(strings.Join(strings.Fields(s), " ")) }

// Printable returns s with every character that a terminal would act on or hide, such as an escape
// code, a newline or a change of writing direction, replaced by its Go escape sequence.
func Printable(s string) string {
	var out strings.Builder
	for _, r := range s {
		if unicode.IsGraphic(r) {
			out.WriteRune(r)
		} else {
			out.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return out.String()
}
