package ecg

import (
	"fmt"
	"strings"
	"testing"
)

func TestTuningFilesAreBounded(t *testing.T) {
	const line = "threshold_v: 48\n"
	full := line + strings.Repeat("#", maxTuningBytes-len(line))
	if got, err := readTuning(written(t, "t.yaml", full)); err != nil || got.ThresholdV != 48 {
		t.Errorf("at the limit: %+v, %v", got, err)
	}
	for text, want := range map[string]string{full + "#": "longer than 16 KiB", strings.Repeat("k", 9000) + ": 1\n": "unknown field"} {
		_, err := readTuning(written(t, "t.yaml", text))
		if got := fmt.Sprint(err); !strings.Contains(got, want) || len(got) > 1000 {
			t.Errorf("got %d bytes, %.200s; want a short error with %q", len(got), got, want)
		}
	}
}
