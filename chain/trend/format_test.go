package trend_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"statnet/chain/trend"
	"statnet/crypto/zk"
	"statnet/test/must"
)

// countingFrom returns an ill hour whose states count all intervals from its i-th epoch on.
func countingFrom(t *testing.T, i int) trend.Trend {
	t.Helper()
	c := day(t, 12, true, 3)
	for j := range c.Points[i+1:] {
		n := uint64(j + 1)
		c.Points[i+1+j].All = zk.Moments{N: 200 * n, S1: 290_000 * n, S2: 500_000_000 * n, M: 199 * n, D2: 300_000_000 * n}
	}
	return c
}

func TestATrendAcrossTheChangeOfKeysOpensItsCommitments(t *testing.T) {
	for _, from := range []int{0, 5, 12} {
		for _, start := range []int{0, 8} {
			want := countingFrom(t, from)
			want.Points = want.Points[start:]
			plain, err := trend.AllIntervals.Encode(want, 12, false)
			must.OK(t, err)
			got, err := trend.AllIntervals.Decode(plain)
			must.OK(t, err)
			must.Equal(t, got, want)
			must.Equal(t, got.Chain().Digest(), want.Chain().Digest())
		}
	}
}

func TestAChainFixesTheSumsOfAllIntervals(t *testing.T) {
	c := countingFrom(t, 0)
	honest := c.Chain().Digest()
	if c.Points[12].All.D2++; c.Chain().Digest() == honest {
		t.Error("a larger sum of squared differences is not seen")
	}
}

// The digest is that of the bytes which statnet 0.10.0 encodes for this hour.
func TestVersion7KeepsItsBytes(t *testing.T) {
	for _, from := range []int{0, 12} {
		must.Equal(t, fmt.Sprintf("%x", sha256.Sum256(encoded(t, countingFrom(t, from), 12, true))), "ba05a2c355ced089e9d4222c1666f23bfc6adde69b33c3d9f127428dfc402dbf")
	}
}

func TestTheSumsOfAllIntervalsChangeNoTrend(t *testing.T) {
	from := time.Unix(first*300, 0).UTC()
	with, without := countingFrom(t, 5), countingFrom(t, 12)
	must.Equal(t, trend.Describe("p", "gw-1", from, from.Add(time.Hour), with), trend.Describe("p", "gw-1", from, from.Add(time.Hour), without))
}
