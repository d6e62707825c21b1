package commands

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/test/must"
)

// TestNoListIsCut gives every comma-separated flag of every command a list as it comes out of a file.
func TestNoListIsCut(t *testing.T) {
	for _, text := range []string{"a,b,c", "a\nb\nc", "\ufeffa\r\nb\r\nc\r\n", "a\rb\rc", "\n a,b \n\n\tc\n"} {
		flags := 0
		var visit func(c *cobra.Command)
		visit = func(c *cobra.Command) {
			c.LocalFlags().VisitAll(func(f *pflag.Flag) {
				if f.Value.Type() != "stringSlice" {
					return
				}
				flags++
				must.OK(t, f.Value.Set(text))
				if got := f.Value.String(); got != "[a,b,c]" {
					t.Errorf("%s --%s %q = %s, want [a,b,c]", c.CommandPath(), f.Name, text, got)
				}
			})
			for _, sub := range c.Commands() {
				visit(sub)
			}
		}
		visit(Root())
		must.Equal(t, flags > 10, true)
	}
}
