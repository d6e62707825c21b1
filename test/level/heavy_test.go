//go:build e2e || long

package level

import (
	"flag"
	"fmt"
	"testing"

	"statnet/test/must"
)

// TestTheTagsSelectTheHeavyTests fails if the slow or the long level would skip them.
func TestTheTagsSelectTheHeavyTests(t *testing.T) {
	defer func(short bool) { must.OK(t, flag.Set("test.short", fmt.Sprint(short))) }(testing.Short())
	for short, want := range map[string]bool{"false": true, "true": false} {
		must.OK(t, flag.Set("test.short", short))
		must.Equal(t, Heavy(), want)
	}
}
