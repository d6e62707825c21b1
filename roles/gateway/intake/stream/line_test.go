package stream

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/test/must"
)

func TestLinesAsPeopleWriteThem(t *testing.T) {
	for _, text := range []string{"1799503501.04 812 790", "1799503501.04,812,790", "1799503501.04, 812, 790,", "1799503501.04\t812\t790",
		"1799503501.040000 812,790", "1.79950350104e9  811.5 790.4"} {
		l, err := parse([]byte(text), 0, time.Time{})
		must.OK(t, err)
		must.Equal(t, l.At.UnixMilli(), 1799503501040)
		must.Equal(t, l.Values, []int32{812, 790})
		must.Equal(t, l.Span, 1602*time.Millisecond)
	}
	l, err := parse([]byte("1799503501 -40 +905 0 300000"), 250, time.Time{})
	must.OK(t, err)
	must.Equal(t, l.Values, []int32{-40, 905, 0, 300000})
	must.Equal(t, l.Span, 16*time.Millisecond)
}

func TestLinesThatAreRefused(t *testing.T) {
	for _, tt := range []struct {
		text   string
		rateHz int
		want   error
	}{
		{"1799503501040 812", 0, errMilliseconds},
		{"812 790", 0, errNoTime},
		{"2027-01-09T14:05:01Z 812", 0, errNoTime},
		{"1799503501.04 812;790", 0, errNoNumbers},
		{"1799503501.04 NaN", 250, errNoNumbers},
		{"1799503501,04 12 -40", 250, errDecimalComma},
		{"1799503501.04 812,5", 0, errInterval},
		{"1799503501.04 0.812", 0, errInterval},
		{"1799503501.04 72", 0, errInterval},
		{"1799503501.04 811799503510.5 790", 0, errInterval}, // a writer has ended in the middle of a line
		{"1799503501.04 11799503510.5 790", 250, errSample},
		{"1799503501.04" + strings.Repeat(" 1", maxValues+1), 250, errTooLong},
	} {
		_, err := parse([]byte(tt.text), tt.rateHz, time.Time{})
		must.Is(t, err, tt.want)
	}
}

// FuzzReader checks that any file gives only values in range, in lines that neither lie in the future nor go back.
func FuzzReader(f *testing.F) {
	f.Add([]byte("time rr\r\n1799503501.04 812 790\n\n1799503502,800\n1799503502,800\n1799503530 8"), false)
	f.Add([]byte("1799503501 1 2\n1799503502.5"+strings.Repeat(" 7", 150)+"\n"+strings.Repeat("9", 2*maxBytes)+"\n1e400 Inf\n"), true)
	file, now := filepath.Join(f.TempDir(), "log"), time.Unix(1799503600, 0)
	f.Fuzz(func(t *testing.T, text []byte, isECG bool) {
		must.OK(t, os.WriteFile(file, text, 0o600))
		least, most, lines := int32(ecg.MinRR), int32(math.MaxUint16), 0
		cfg := Config{File: file, Check: func() error { return nil }, Now: func() time.Time { return now },
			Stored: func() time.Time { return time.Time{} }, Skip: func(n int, _ error) { lines += n }}
		if isECG {
			cfg.RateHz, least, most = 100, -maxMicrovolts, maxMicrovolts
		}
		r := NewReader(cfg)
		defer r.Close()
		var previous Line
		check := func(released []Line) error {
			for _, l := range released {
				if l.At.After(now.Add(maxLead)) || len(l.Values) > maxValues || !l.AfterGap && l.Start().Sub(previous.At).Abs() > 2*intervalTolerance {
					t.Fatalf("%+v follows %+v", l, previous)
				}
				for _, x := range l.Values {
					must.Equal(t, x >= least && x <= most, true)
				}
				previous = l
				lines++
			}
			return nil
		}
		must.OK(t, r.Poll(t.Context(), 0, check))
		must.OK(t, check(r.Drain()))
		must.Equal(t, lines <= bytes.Count(text, []byte("\n"))+1, true)
	})
}
