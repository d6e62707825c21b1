package level

import (
	"flag"
	"fmt"
	"testing"

	"statnet/test/must"
)

func TestOnlyAShortRunWithoutTheCostlyTestsIsQuick(t *testing.T) {
	defer func(short bool) { must.OK(t, flag.Set("test.short", fmt.Sprint(short))) }(testing.Short())
	all := map[string]int{"VF": 1, "VT": 2}
	for _, tt := range []struct {
		short, costly string
		seeds         uint64
		cases         map[string]int
	}{
		{"true", "", 1, map[string]int{"VF": 1}},
		{"true", "true", 6, all},
		{"false", "", 6, all},
	} {
		must.OK(t, flag.Set("test.short", tt.short))
		t.Setenv("STATNET_COSTLY", tt.costly)
		must.Equal(t, Seeds(6), tt.seeds)
		must.Equal(t, Cases(t, all, "VF"), tt.cases)
	}
}
