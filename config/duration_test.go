package config

import (
	"math"
	"testing"
	"time"
)

func TestDurationReadsWhatPeopleWrite(t *testing.T) {
	for _, tt := range []struct {
		text string
		want time.Duration
	}{
		{"0s", 0},
		{"90s", 90 * time.Second},
		{"1h30m", 90 * time.Minute},
		{"7d", 7 * 24 * time.Hour},
		{"2w", 14 * 24 * time.Hour},
		{"1d12h", 36 * time.Hour},
		{"1.5d", 36 * time.Hour},
		{"-1h", -time.Hour},
		{"+5m", 5 * time.Minute},
		{"250us", 250 * time.Microsecond},
		{"15250w", 15250 * 7 * 24 * time.Hour}, // the largest whole number of weeks is 15250
	} {
		got, err := ParseDuration(tt.text)
		if err != nil || got.Std() != tt.want {
			t.Errorf("ParseDuration(%q) = %v, %v, want %v", tt.text, got.Std(), err, tt.want)
		}
	}
}

func TestDurationRefusesTheRest(t *testing.T) {
	for _, text := range []string{"", "30", "0", "-", "d", "5 m", "1y", "5m30", "1..5h", "h1", "1e3s", "15251w", "200000d", "9999999999999h", "9223372036s9223372036s", "--1h", "\x00"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("ParseDuration(%q) = %v, want an error", text, got.Std())
		}
	}
}

func TestDurationIsShort(t *testing.T) {
	for _, tt := range []struct {
		in   time.Duration
		want string
	}{
		{0, "0s"}, {time.Minute, "1m"}, {time.Hour, "1h"}, {36 * time.Hour, "36h"}, {24 * time.Hour, "1d"},
		{14 * 24 * time.Hour, "2w"}, {90 * time.Second, "1m30s"}, {time.Hour + time.Second, "1h0m1s"}, {-time.Minute, "-1m"},
	} {
		if got, err := Duration(tt.in).MarshalText(); err != nil || string(got) != tt.want {
			t.Errorf("text of Duration(%v) = %q, %v, want %q", tt.in, got, err, tt.want)
		}
	}
}

// FuzzDuration checks that every accepted duration survives a round trip.
func FuzzDuration(f *testing.F) {
	for _, s := range []string{"1d12h", "-1.5w", "9ns", "30", "1h0m1s"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		d, err := ParseDuration(s)
		if err != nil {
			return
		}
		back, err := ParseDuration(d.String())
		if err != nil || back != d {
			t.Errorf("%q is read as %d, written as %q, read as %d (%v)", s, d, d.String(), back, err)
		}
	})
}

func TestHexHasOneSpelling(t *testing.T) {
	for _, tt := range []struct {
		text string
		ok   bool
	}{{"", true}, {"00ff", true}, {"0a", true}, {"0A", false}, {"0", false}, {"0x00", false}, {"zz", false}, {"0 0", false}} {
		var h Hex
		err := h.UnmarshalText([]byte(tt.text))
		if (err == nil) != tt.ok || (tt.ok && h.String() != tt.text) {
			t.Errorf("Hex %q = %s, %v, want ok = %t", tt.text, h, err, tt.ok)
		}
	}
}

func TestSizes(t *testing.T) {
	for _, tt := range []struct {
		text string
		want int64
		bad  bool
	}{
		{"1KiB", 1024, false}, {"16GiB", 16 << 30, false}, {"8388607TiB", 8388607 << 40, false}, {"0MiB", 0, false},
		{"8388608TiB", 0, true}, {"16", 0, true}, {"16GB", 0, true}, {"1.5GiB", 0, true}, {"-1GiB", 0, true}, {"016GiB", 0, true},
		{"16 GiB", 0, true}, {"GiB", 0, true}, {"", 0, true}, {"99999999999999999999KiB", 0, true},
	} {
		got, err := ParseSize(tt.text)
		if (err != nil) != tt.bad || got.Bytes() != tt.want {
			t.Errorf("ParseSize(%q) = %d, %v, want %d, error %t", tt.text, got, err, tt.want, tt.bad)
		}
		if again, err := ParseSize(got.String()); err != nil || again != got {
			t.Errorf("%q is written as %q, which reads %d, %v", tt.text, got, again, err)
		}
	}
	if got := Size(math.MaxInt64 &^ 1023).String(); got != "9007199254740991KiB" {
		t.Errorf("String = %s", got)
	}
}
