//go:build !long

package level

// Long reports whether the tests were built with the tag long.
const Long = false
