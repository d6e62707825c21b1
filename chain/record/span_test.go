package record

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

// dayQuery returns a query about the first hours of 1970, with gaps.
func dayQuery(without ...Gap) *Query {
	return &Query{Statistic: "mean", From: 3600, To: 7200, Cohort: "ward", Purpose: "clinical", TimeoutMS: MinTimeoutMS, Coordinator: "server/s1", Without: without}
}

func gap(p byte, from, to uint64) Gap { return Gap{Patient: Pseudonym{p}, From: from, To: to} }

func TestSpans(t *testing.T) {
	q := dayQuery(gap(1, 3600, 4200), gap(2, 3900, 4200), gap(2, 4500, 4800), gap(3, 3600, 7200), gap(5, 6900, 7200))
	must.OK(t, q.check())
	for p, want := range [][]Span{
		{{3600, 7200}}, {{4200, 7200}}, {{3600, 3900}, {4200, 4500}, {4800, 7200}}, nil, {{3600, 7200}}, {{3600, 6900}}, {{3600, 7200}},
	} {
		if got := q.Spans(Pseudonym{byte(p)}); !slices.Equal(got, want) {
			t.Errorf("patient %d: %v, want %v", p, got, want)
		}
	}
}

// TestWithoutHasOneEncoding checks that a query's gaps have a single valid encoding.
func TestWithoutHasOneEncoding(t *testing.T) {
	for _, tt := range []struct {
		name string
		gaps []Gap
		good bool
	}{
		{"two patients", []Gap{gap(1, 3600, 3900), gap(2, 3600, 3900)}, true},
		{"a patient's gaps apart", []Gap{gap(1, 3600, 3900), gap(1, 4200, 4500)}, true},
		{"gaps that touch", []Gap{gap(1, 3600, 3900), gap(1, 3900, 4500)}, false},
		{"gaps that overlap", []Gap{gap(1, 3600, 4200), gap(1, 3900, 4500)}, false},
		{"gaps out of order", []Gap{gap(1, 4200, 4500), gap(1, 3600, 3900)}, false},
		{"patients out of order", []Gap{gap(2, 3600, 3900), gap(1, 4200, 4500)}, false},
		{"an empty gap", []Gap{gap(1, 3900, 3900)}, false},
		{"before the window", []Gap{gap(1, 3300, 3900)}, false},
		{"behind the window", []Gap{gap(1, 6900, 7500)}, false},
		{"begins off the grain", []Gap{gap(1, 3601, 3900)}, false},
		{"ends off the grain", []Gap{gap(1, 3600, 3901)}, false},
	} {
		judged(t, tt.name, dayQuery(tt.gaps...), tt.good)
	}
}

// TestKnownQueries checks encodings derived from RFC 8949. Fields that older queries lack take no
// bytes, so their hashes are unchanged.
func TestKnownQueries(t *testing.T) {
	zero, text := strings.Repeat("00", 32), func(head, s string) string { return head + hex.EncodeToString([]byte(s)) }
	old := "0150" + strings.Repeat("00", 16) + "02" + text("64", "mean") + "0340" + "04190e10" + "05191c20" + "06" + text("64", "ward") +
		"075820" + zero + "0800" + "09" + text("68", "clinical") + "0a5820" + zero + "0b5820" + zero + "0c00" + "0d00" + "0e00" + "0f192710" + "10" + text("69", "server/s1")
	planned := dayQuery(gap(7, 3600, 3900))
	planned.Batch, planned.Tally, planned.After = 300, 9, Hash{1}
	for _, tt := range []struct {
		q    *Query
		want string
	}{
		{dayQuery(), "b0" + old},
		{planned, "b4" + old + "12818350" + "07" + strings.Repeat("00", 15) + "190e10190f3c" + "1319012c" + "1409" + "155820" + "01" + strings.Repeat("00", 31)},
	} {
		if got, err := Encode(tt.q); err != nil || hex.EncodeToString(got) != tt.want {
			t.Errorf("%x, %v\nwant %s", got, err, tt.want)
		}
	}
}
