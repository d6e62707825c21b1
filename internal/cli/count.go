package cli

import "fmt"

// Count returns a number with its noun, which must form its plural with s: "1 pause", "2 pauses".
func Count[N ~int | ~int64 | ~uint32 | ~uint64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
