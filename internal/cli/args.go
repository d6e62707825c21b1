package cli

import (
	"strings"

	"statnet/internal/bom"
)

// Exactly returns a check that a command received n arguments. Its error shows good as an example
// of a valid command line. Command is *cobra.Command.
func Exactly[Command interface{ CommandPath() string }](n int, name, good string) func(Command, []string) error {
	return func(cmd Command, args []string) error {
		if len(args) == n {
			return nil
		}
		return Usagef(cmd.CommandPath()+" --help", "%s: %d given, %d expected, e.g. %s", name, len(args), n, good)
	}
}

// SplitLines returns the lines of a flag's value that came from a file, without blank lines, a byte
// order mark or surrounding spaces. A value without any text yields one empty line, so that a caller
// can tell it from an absent flag.
func SplitLines(text string) (lines []string) {
	isBreak := func(r rune) bool { return r == '\n' || r == '\r' }
	for line := range strings.FieldsFuncSeq(string(bom.Decode([]byte(text))), isBreak) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	if lines == nil {
		return []string{""}
	}
	return lines
}
