package cli

import (
	"cmp"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/lmittmann/tint"
)

// levels maps the values of --log-level and log.level to their levels.
var levels = map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}

func checkLevel(s string) error {
	if _, ok := levels[strings.ToLower(s)]; s != "" && !ok {
		return Usagef("statnet help", "--log-level %s: must be one of debug, info, warn, error, e.g. info", s)
	}
	return nil
}

// ParseLevel returns the level with this name, or info for an unknown name.
func ParseLevel(level string) slog.Level {
	if at, ok := levels[strings.ToLower(level)]; ok {
		return at
	}
	return slog.LevelInfo
}

// NewLevelLogger returns a logger that writes to w. It writes JSON if format is "json", short
// coloured lines if w is a terminal, and key=value text otherwise. Pass a *slog.LevelVar to change
// the level later.
func NewLevelLogger(w io.Writer, at slog.Leveler, format string) *slog.Logger {
	switch {
	case format == "json":
		return slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: at}))
	case IsTerminal(w):
		return newTerminalLogger(w, at, Colour(w))
	default:
		return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: at}))
	}
}

func newTerminalLogger(w io.Writer, at slog.Leveler, colour bool) *slog.Logger {
	return slog.New(tint.NewTextHandler(w, &tint.Options{Level: at, TimeFormat: time.TimeOnly, NoColor: !colour, ReplaceAttr: escapeAttr}))
}

// escapeAttr keeps escape codes in a logged value from the terminal. In colour, tint passes them on,
// and even turns the text \x1b into one, so that character is spelled \e.
func escapeAttr(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
		text := a.Value.String()
		if safe := strings.ReplaceAll(controls.ReplaceAllStringFunc(text, Printable), `\x1b`, `\e`); safe != text {
			a.Value = slog.StringValue(safe)
		}
	}
	return a
}

// Logger returns a logger on standard error for commands that have no node.yaml. The level defaults
// to warn, so that the log does not bury the command's result.
func (g Globals) Logger() *slog.Logger {
	return NewLevelLogger(os.Stderr, ParseLevel(cmp.Or(g.LogLevel, "warn")), "text")
}
