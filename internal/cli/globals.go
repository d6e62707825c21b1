package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"
)

// Globals are the flags that every command has.
type Globals struct {
	Config   string // --config: path of node.yaml; "" if not given
	DataDir  string // --data-dir; "" if not given
	LogLevel string // --log-level: debug, info, warn, error; "" if not given
	Quiet    bool   // --quiet: no progress, and only warnings in the log
	Output   Format // --output
}

// Names of the global flags.
const (
	FlagConfig   = "config"
	FlagDataDir  = "data-dir"
	FlagLogLevel = "log-level"
	FlagQuiet    = "quiet"
	FlagOutput   = "output"
)

// Flags is the subset of *pflag.FlagSet that this package uses.
type Flags interface {
	GetString(name string) (string, error)
	GetBool(name string) (bool, error)
}

// GlobalsFrom reads the global flags of a parsed command line. A set that lacks
// them, as in a test of one command, yields the defaults.
func GlobalsFrom(f Flags) (Globals, error) {
	text := func(name string) string { s, _ := f.GetString(name); return s }
	quiet, _ := f.GetBool(FlagQuiet)
	g := Globals{Config: text(FlagConfig), DataDir: text(FlagDataDir), LogLevel: text(FlagLogLevel), Quiet: quiet}
	format, err := ParseFormat(text(FlagOutput))
	if err != nil {
		return g, err
	}
	g.Output = format
	return g, checkLevel(g.LogLevel)
}

// Format is an output format.
type Format string

// The output formats.
const (
	Table Format = "table" // for people; the default
	JSON  Format = "json"
	YAML  Format = "yaml"
	CSV   Format = "csv"
)

// Formats lists the valid values of --output.
var Formats = []string{string(Table), string(JSON), string(YAML), string(CSV)}

// ParseFormat parses the value of --output. The empty string means [Table].
func ParseFormat(s string) (Format, error) {
	if s == "" {
		return Table, nil
	}
	if !slices.Contains(Formats, s) {
		return "", Usagef("statnet help", "--output %s: must be one of %s, e.g. json", s, strings.Join(Formats, ", "))
	}
	return Format(s), nil
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) // file descriptors fit in an int on every supported system
}

// Width returns the number of columns of the terminal w, or 0 if w is none.
func Width(w io.Writer) int {
	f, ok := w.(*os.File)
	if !ok {
		return 0
	}
	columns, _, _ := term.GetSize(int(f.Fd())) // 0 after an error
	return columns
}

// Colour reports whether w should be coloured: a terminal, and neither NO_COLOR
// (see no-color.org) nor TERM=dumb.
func Colour(w io.Writer) bool {
	return IsTerminal(w) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// Progress writes one line of progress to w unless --quiet is set. It must not be used for results.
func (g Globals) Progress(w io.Writer, format string, args ...any) {
	if !g.Quiet {
		fmt.Fprintf(w, format+"\n", args...)
	}
}

// progressInterval is the time before and between the lines of [Globals.SlowProgress].
const progressInterval = 3 * time.Second

// SlowProgress returns a [Globals.Progress] that a loop may call at every turn. It writes a line every few seconds
// from its first call on, and so none for short work.
func (g Globals) SlowProgress(w io.Writer) func(format string, args ...any) {
	var last time.Time
	return func(format string, args ...any) {
		switch {
		case last.IsZero():
			last = time.Now()
		case time.Since(last) >= progressInterval:
			last = time.Now()
			g.Progress(w, format, args...)
		}
	}
}
