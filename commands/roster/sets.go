package roster

import (
	"slices"
	"strings"
)

// The lists of a policy are sets of names. These functions keep the order of their first argument
// and return a new list, so that an edit never writes to the ledger state's own lists.

// union returns a, followed by the names of b that it lacks.
func union(a, b []string) []string {
	a = slices.Clone(a)
	for _, x := range b {
		if !slices.Contains(a, x) {
			a = append(a, x)
		}
	}
	return a
}

// without returns the names of a that are not in b.
func without(a, b []string) []string {
	drop := make(map[string]bool, len(b))
	for _, x := range b {
		drop[x] = true
	}
	return slices.DeleteFunc(slices.Clone(a), func(x string) bool { return drop[x] })
}

// common returns the names of a that are in b.
func common(a, b []string) []string { return without(a, without(a, b)) }

// includes reports whether a has every name of b.
func includes(a, b []string) bool { return len(without(b, a)) == 0 }

// sameSet reports whether a and b have the same names.
func sameSet(a, b []string) bool { return includes(a, b) && includes(b, a) }

func joinNames(names []string) string { return strings.Join(names, " ") }
