package demo

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestOnlyTheDashboardHasIllPatients(t *testing.T) {
	plain := Synthetic(time.Hour, true, time.Unix(1_795_000_200, 0))
	for _, tt := range []struct {
		plan Plan
		want []string
	}{
		{plain, []string{"ectopy", "sinus", "ectopy", "sinus", "ectopy", "sinus", "ectopy", "sinus", "ectopy"}},
		{plain.toLookAt(), []string{"ectopy", "sss", "vt", "sinus", "af", "sinus", "off", "sinus", "ectopy"}},
	} {
		var got []string
		for i := range figurePatients {
			got = append(got, tt.plan.Spec.Sources(i/3, fmt.Sprintf("p-%04d", i+1))[0].Rhythm)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: rhythms = %v, want %v", tt.plan.Says, got, tt.want)
		}
	}
}
