package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
)

func TestSlowProgressWritesALineEveryFewSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		show := Globals{}.SlowProgress(&out)
		for second := range 8 {
			show("%d", second)
			time.Sleep(time.Second)
		}
		must.Equal(t, out.String(), "3\n6\n")
	})
}
