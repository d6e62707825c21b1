package explain

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/record"
	"statnet/roles/querier/failure"
)

var windowFlags = []string{"--window", "--from", "--to"}

func nameOf(flag string) string {
	return strings.FieldsFunc(flag, func(r rune) bool { return r == ' ' || r == '=' })[0]
}

func isWindowFlag(flag string) bool { return slices.Contains(windowFlags, nameOf(flag)) }

func hasWindow(flags failure.Flags) bool { return slices.ContainsFunc(flags, isWindowFlag) }

func withoutWindow(flags failure.Flags) failure.Flags { return without(flags, windowFlags...) }

func without(flags failure.Flags, names ...string) failure.Flags {
	return slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return slices.Contains(names, nameOf(flag)) })
}

func withWindowOf(r *record.Query, flags failure.Flags) failure.Flags {
	return append(withoutWindow(flags), failure.WindowFlags(timeOf(r.From), timeOf(r.To))...)
}

func minCohortFlag(n uint64) string { return fmt.Sprint("--min-cohort ", n) }

// queryCommand returns the command with some flags. Each of changed replaces the flag of its name.
func queryCommand(flags failure.Flags, changed ...string) string {
	for _, flag := range changed {
		flags = append(without(flags, nameOf(flag)), flag)
	}
	return "statnet query " + strings.Join(flags, " ")
}
