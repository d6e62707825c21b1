// Package cli provides what all commands share: exit codes, three-line errors, output formats,
// colours and logging.
//
//	command ──result──▶ Printer ──table|json|yaml|csv──▶ standard output
//	   │  └──logs─────▶ Logger  ──text|json───────────▶ standard error
//	   └─────error────▶ Report  ──three lines─────────▶ standard error ──▶ exit code
//
// It depends neither on the commands nor on cobra.
package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// Code is the exit code of the process. Scripts branch on it, so a number never
// changes its meaning.
type Code int

// The exit codes, which `statnet help exit-codes` lists.
const (
	OK                 Code = 0
	Unexpected         Code = 1
	Usage              Code = 2
	Partial            Code = 3
	NotAuthorised      Code = 4
	VerificationFailed Code = 5
	Refused            Code = 6
	Unavailable        Code = 7
	Interrupted        Code = 130
)

// Codes lists every exit code in ascending order.
var Codes = []Code{OK, Unexpected, Usage, Partial, NotAuthorised, VerificationFailed, Refused, Unavailable, Interrupted}

var meanings = map[Code]string{
	OK:                 "ok",
	Unexpected:         "unexpected error",
	Usage:              "usage or invalid configuration",
	Partial:            "partial: the result lacks gateways or part of the window, or a receipt is intact but not confirmed",
	NotAuthorised:      "not authorised or not enrolled",
	VerificationFailed: "VERIFICATION FAILED: no result is shown",
	Refused:            "refused by policy (cohort too small, window queried too often, budget spent)",
	Unavailable:        "unavailable (no quorum, deadline)",
	Interrupted:        "interrupted",
}

// String returns the meaning of the code in one line.
func (c Code) String() string {
	if s, ok := meanings[c]; ok {
		return s
	}
	return fmt.Sprintf("exit code %d", int(c))
}

// Error describes a failure to the user: what failed, the likely cause, and the next command to
// try. [Report] prints it as three lines.
type Error struct {
	Code  Code
	What  string // what failed: "query: no quorum of verifiers"
	Cause string // the likely cause: "2 of 4 verifiers did not answer"
	Next  string // what to type next: "statnet status"

	// Detail is printed above the three lines, for example the invalid lines of a file.
	Detail string
	// After is printed below the three lines: the choices that Next refers to.
	After []string
	// Reported is set if the error has been printed already, for example by a child process. [Report]
	// then only returns the exit code.
	Reported bool
	// Preview is set if the command has only shown what --yes would do. [Report] then prints What,
	// Cause and Next as sentences, because nothing has failed.
	Preview bool
	Err     error // the underlying error; may be nil
}

// Error returns What and Cause in one line, for logs and for wrapping.
func (e *Error) Error() string {
	text := e.What
	if e.Cause != "" {
		text += ": " + e.Cause
	}
	if e.Err != nil && !strings.Contains(text, e.Err.Error()) {
		text += ": " + e.Err.Error()
	}
	return text
}

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// Usagef returns an [Error] for an invalid flag, argument or file. The message should name the
// flag, the value given and a valid value: `--window -1h: must be positive, e.g. 24h`.
func Usagef(next, format string, args ...any) *Error {
	return &Error{Code: Usage, What: fmt.Sprintf(format, args...), Cause: "invalid command line", Next: next}
}

// CodeOf returns the exit code of an error: that of the Error inside it, 130
// for a cancelled context, 1 for anything else, 0 for nil.
func CodeOf(err error) Code {
	if err == nil {
		return OK
	}
	return explain(err).Code
}

// explain returns the [Error] in err's chain, or builds one that describes err.
func explain(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if errors.Is(err, context.Canceled) {
		return &Error{Code: Interrupted, What: "interrupted", Cause: "the program received a signal to stop", Next: "run the command again"}
	}
	if diskFull(err) {
		return &Error{Code: Unexpected, What: err.Error(), Cause: "the disk is full or your quota is exceeded", Next: "free disk space (df -h shows where), then run it again"}
	}
	return &Error{
		Code: Unexpected, What: err.Error(),
		Cause: "unexpected error; it may be a bug, or a disk or network failure",
		Next:  "run it again with --log-level debug and keep the output",
	}
}
