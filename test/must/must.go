// Package must provides the assertions that statnet's tests share.
//
// A failed assertion stops the test, so call them only from the test's own goroutine.
package must

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// OK stops the test if err is not nil.
func OK(t testing.TB, err error) {
	if err != nil {
		t.Helper() // only on failure, because benchmarks call OK in their loops
		t.Fatal(err)
	}
}

// Is stops the test unless err matches target according to [errors.Is].
func Is(t testing.TB, err, target error) {
	if !errors.Is(err, target) {
		t.Helper()
		t.Fatalf("got error %v, want %v", err, target)
	}
}

// Equal stops the test with a diff unless got equals want. It compares unexported fields too,
// and uses a type's Equal method if there is one.
func Equal[T any](t testing.TB, got, want T, opts ...cmp.Option) {
	if len(opts) == 0 && reflect.DeepEqual(got, want) {
		return // cmp takes seconds for a few megabytes, because it visits every byte
	}
	all := cmp.Options{cmp.Exporter(func(reflect.Type) bool { return true }), cmp.Options(opts)}
	if !cmp.Equal(want, got, all) {
		t.Helper()
		t.Fatalf("mismatch (-want +got):\n%s", cmp.Diff(want, got, all))
	}
}

// Contains stops the test unless text contains every part. Like the following assertions, it prints both texts.
func Contains(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		ContainsIf(t, text, part, true)
	}
}

// Lacks stops the test if text contains part.
func Lacks(t testing.TB, text, part string) {
	t.Helper()
	ContainsIf(t, text, part, false)
}

// ContainsIf is [Contains] if want is true, and otherwise [Lacks].
func ContainsIf(t testing.TB, text, part string, want bool) {
	t.Helper()
	switch found := strings.Contains(text, part); {
	case want && !found:
		t.Fatalf("want %q in:\n%s", part, text)
	case !want && found:
		t.Fatalf("want no %q in:\n%s", part, text)
	}
}

// HasPrefix stops the test unless text begins with prefix.
func HasPrefix(t testing.TB, text, prefix string) {
	if !strings.HasPrefix(text, prefix) {
		t.Helper()
		t.Fatalf("want %q at the beginning of:\n%s", prefix, text)
	}
}

// HasSuffix stops the test unless text ends with suffix.
func HasSuffix(t testing.TB, text, suffix string) {
	if !strings.HasSuffix(text, suffix) {
		t.Helper()
		t.Fatalf("want %q at the end of:\n%s", suffix, text)
	}
}
