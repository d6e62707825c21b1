package store

import (
	"testing"
)

func TestAMarkIsAheadOnlyIfItLacksNothing(t *testing.T) {
	at := func(signed, closed, erased int64) Mark {
		return Mark{Signed: signed, Patients: map[string]PatientMark{"p-0001": {Closed: closed, Erased: erased}}}
	}
	for name, c := range map[string]struct {
		m, other Mark
		want     bool
	}{
		"the same":                         {at(5, 5, 0), at(5, 5, 0), false},
		"a later SAMPLE":                   {at(6, 5, 0), at(5, 9, 0), true},
		"an earlier SAMPLE":                {at(5, 9, 0), at(6, 5, 0), false},
		"a further file":                   {at(0, 5, 0), Mark{}, true},
		"an erasure":                       {at(5, 5, 5), at(5, 5, 0), true},
		"more epochs, but an erasure less": {at(5, 9, 0), at(5, 5, 5), false},
	} {
		if got := c.m.IsAheadOf(c.other); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
