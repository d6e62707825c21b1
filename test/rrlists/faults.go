package rrlists

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
)

// impossible are numbers that faulty loggers write among intervals in milliseconds.
var impossible = []string{
	"1700000321", "1700000321456", "12000555", "65535", "2147483648", "4294967295", "18446744073709551615", "1e30", "1e999", strings.Repeat("9", 50),
	"inf", "-inf", "Infinity", "-1", "-812", "-32768", "-2147483648", "1", "7", "25", "31",
}

// DrawFaults returns a few impossible numbers for a list of n intervals, as [List.Faults] holds them.
// They stand alone or in runs, and often at either end.
func DrawFaults(r *rand.Rand, n int) map[int][]string {
	faults := map[int][]string{}
	for left := 1 + r.IntN(min(n/10, 12)); left > 0; {
		at, run := oneOf(r, 0, n, r.IntN(n), r.IntN(n), r.IntN(n)), min(oneOf(r, 1, 1, 2, 6), left)
		for range run {
			faults[at] = append(faults[at], oneOf(r, impossible...))
		}
		left -= run
	}
	return faults
}

// InSeconds converts a number from milliseconds. It leaves an overflow as it is.
func InSeconds(ms string) string {
	v, err := strconv.ParseFloat(ms, 64)
	if err != nil || math.IsInf(v, 0) {
		return ms
	}
	return fmt.Sprintf("%.3f", v/1000)
}
