package fleet

import (
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	maxWarnings = 3         // in one error
	maxSearched = 256 << 10 // bytes at the end of each log
)

// warningLine matches a warning or an error in a log of the format text. Its groups are the time,
// the rest of the line, and the message.
var warningLine = regexp.MustCompile(`(?m)^time=(\S+) (level=(?:WARN|ERROR) msg=("[^"\n]*"|\S+).*)$`)

// warning is a line of a node's log.
type warning struct {
	node    string
	at      time.Time
	text    string // the line without its time
	message string
}

// QuoteWarnings returns the latest warnings of all nodes for the end of an error, or "" if there
// are none. It quotes each message once, so that one that many nodes repeat hides no other.
func (f *Fleet) QuoteWarnings() string {
	f.mu.Lock()
	nodes := slices.Clone(f.nodes)
	f.mu.Unlock()
	latest := map[string]warning{} // by message
	for _, p := range nodes {
		for _, w := range p.readWarnings() {
			if !w.at.Before(latest[w.message].at) {
				latest[w.message] = w
			}
		}
	}
	if len(latest) == 0 {
		return ""
	}
	sorted := slices.SortedFunc(maps.Values(latest), func(a, b warning) int { return b.at.Compare(a.at) })
	var lines []string
	for _, w := range sorted[:min(len(sorted), maxWarnings)] {
		lines = append(lines, w.node+": "+w.text)
	}
	// The semicolons separate the warnings where a command prints the error on one line.
	return ";\n  the latest warnings of all nodes, newest first:\n    " + strings.Join(lines, ";\n    ")
}

// readWarnings returns the warnings of this process at the end of its log, as far as it is readable.
func (p *process) readWarnings() (found []warning) {
	log, err := os.Open(p.log.Name())
	if err != nil {
		return nil
	}
	defer log.Close()
	info, err := log.Stat()
	if err != nil {
		return nil
	}
	from := max(p.logStart, info.Size()-maxSearched)
	text, _ := io.ReadAll(io.NewSectionReader(log, from, maxSearched))
	for _, groups := range warningLine.FindAllStringSubmatch(string(text), -1) {
		if at, err := time.Parse(time.RFC3339, groups[1]); err == nil {
			found = append(found, warning{node: p.name, at: at, text: groups[2], message: groups[3]})
		}
	}
	return found
}
