package cli_test

import (
	"io"
	"slices"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
)

// TestAListPrintsAsIfItWereWhole surrounds the list with texts and members that look like it.
func TestAListPrintsAsIfItWereWhole(t *testing.T) {
	type document struct {
		Before any   `json:"before,omitempty"`
		Value  []any `json:"value"`
		After  any   `json:"after,omitempty"`
	}
	const text = "ü\nvalue: []\n  \"value\": []\n"
	nested := document{Before: text, Value: []any{}}
	for _, f := range []cli.Format{cli.JSON, cli.YAML} {
		for _, around := range []any{nil, text, nested} {
			for _, items := range [][]any{{}, {1}, {nested, "\u009b", []float64{-1, 0.5}, uint64(1<<64 - 1), nil}} {
				var got, want strings.Builder
				must.OK(t, cli.Print(&want, f, document{around, items, around}, cli.Rows{}))
				must.OK(t, cli.PrintList(&got, f, document{around, []any{}, around}, "value", slices.Values(items)))
				must.Equal(t, got.String(), want.String())
			}
		}
	}
}

func TestAListStopsWhenItsReaderHasGone(t *testing.T) {
	r, w := io.Pipe()
	must.OK(t, r.Close())
	err := cli.PrintList(w, cli.JSON, map[string][]int{"value": {}}, "value", func(yield func(string) bool) {
		must.Equal(t, yield(strings.Repeat("x", 1<<16)), false)
	})
	must.Is(t, err, io.ErrClosedPipe)
}
