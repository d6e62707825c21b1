package must_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"statnet/test/must"
)

// recorder captures the message with which an assertion would stop a test.
type recorder struct {
	testing.TB
	message string
}

func (r *recorder) Fatal(args ...any)                 { r.message = fmt.Sprint(args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.message = fmt.Sprintf(format, args...) }

func TestAssertions(t *testing.T) {
	type epoch struct{ beats []int }
	for _, tt := range []struct {
		name   string
		assert func(testing.TB)
		want   string // part of the failure message; empty if the assertion holds
	}{
		{"no error", func(t testing.TB) { must.OK(t, nil) }, ""},
		{"an error", func(t testing.TB) { must.OK(t, io.EOF) }, "EOF"},
		{"a wrapped target", func(t testing.TB) { must.Is(t, fmt.Errorf("read: %w", io.EOF), io.EOF) }, ""},
		{"another error", func(t testing.TB) { must.Is(t, io.ErrShortWrite, io.EOF) }, "got error short write, want EOF"},
		{"a missing error", func(t testing.TB) { must.Is(t, nil, io.EOF) }, "got error <nil>, want EOF"},
		{"equal values", func(t testing.TB) { must.Equal(t, epoch{[]int{800}}, epoch{[]int{800}}) }, ""},
		{"a different unexported field", func(t testing.TB) { must.Equal(t, epoch{[]int{800}}, epoch{[]int{812}}) }, "812"},
		{"all parts", func(t testing.TB) { must.Contains(t, "sinus rhythm", "sinus", "rhythm") }, ""},
		{"a missing second part", func(t testing.TB) { must.Contains(t, "sinus rhythm", "sinus", "AF") }, "want \"AF\" in:\nsinus rhythm"},
		{"an absent part", func(t testing.TB) { must.Lacks(t, "sinus rhythm", "AF") }, ""},
		{"an unwanted part", func(t testing.TB) { must.Lacks(t, "sinus rhythm", "us rh") }, "want no \"us rh\" in:\nsinus rhythm"},
		{"a prefix", func(t testing.TB) { must.HasPrefix(t, "sinus rhythm", "sinus") }, ""},
		{"a part that is no prefix", func(t testing.TB) { must.HasPrefix(t, "sinus rhythm", "rhythm") }, "want \"rhythm\" at the beginning of:\nsinus rhythm"},
		{"a suffix", func(t testing.TB) { must.HasSuffix(t, "sinus rhythm", "rhythm") }, ""},
		{"a part that is no suffix", func(t testing.TB) { must.HasSuffix(t, "sinus rhythm", "sinus") }, "want \"sinus\" at the end of:\nsinus rhythm"},
	} {
		r := &recorder{TB: t}
		tt.assert(r)
		if (r.message == "") != (tt.want == "") || !strings.Contains(r.message, tt.want) {
			t.Errorf("%s: got message %q, want %q", tt.name, r.message, tt.want)
		}
	}
}
