package oracle

import (
	"math/rand/v2"
	"strings"
	"testing"

	"statnet/test/must"
)

// TestDifferencingFindsOneOrTwoPatients writes a recording as its patient's letter and its epoch.
func TestDifferencingFindsOneOrTwoPatients(t *testing.T) {
	for name, tt := range map[string]struct {
		results []string
		rank    int
		want    string
	}{
		"one result of three patients":     {[]string{"a1 b1 c1"}, 1, ""},
		"one result of two patients":       {[]string{"a1 a2 b1"}, 1, "ab"},
		"a repeated result":                {[]string{"a1 b1 c1", "a1 b1 c1"}, 1, ""},
		"a difference of one patient":      {[]string{"a1 b1 c1 d1", "a1 b1 c1"}, 2, "d"},
		"a difference of one epoch":        {[]string{"a1 a2 b1 c1", "a1 b1 c1"}, 2, "a"},
		"a difference of three patients":   {[]string{"a1 b1 c1 a2 b2 c2", "a1 b1 c1"}, 2, ""},
		"one patient in place of another":  {[]string{"a1 b1 c1", "a1 b1 d1"}, 2, "cd"},
		"a week less both of its two days": {[]string{"a1 b1 c1", "a2 b2 c2", "a1 b1 c1 a2 b2 c2 d2"}, 3, "d"},
	} {
		t.Run(name, func(t *testing.T) {
			recordings, results := map[string]*Recording{}, make([][]*Recording, len(tt.results))
			for i, result := range tt.results {
				for r := range strings.FieldsSeq(result) {
					if recordings[r] == nil {
						recordings[r] = &Recording{Patient: r[:1]}
					}
					results[i] = append(results[i], recordings[r])
				}
			}
			got := Differencing(results, rand.NewPCG(1, 2).Uint64)
			must.Equal(t, got.Rank, tt.rank)
			must.Equal(t, strings.Join(got.Isolated, ""), tt.want)
		})
	}
}
