package main

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"statnet/ecg/rhythm"
)

// No straight line separates the classes, and the inputs have an offset and a scale that the integer
// weights must absorb.
func TestTrainingLearnsExclusiveOrAndRepeats(t *testing.T) {
	var e examples
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 400 {
		a, b := i&1, i>>1&1
		e.add([]int16{int16(1500 + 200*a + random.IntN(20)), int16(-900*b + random.IntN(90))}, target{class: no + class(a^b), weight: 1})
	}
	n := e.train()
	for i, c := range e.classes {
		if got := n.Score(e.values[2*i:]); got > 0 != (c == yes) {
			t.Fatalf("example %d of class %d has the score %d", i, c, got)
		}
	}
	first, err := generate(&rhythm.Model{Beat: n})
	second, _ := generate(&rhythm.Model{Beat: e.train()})
	if err != nil || !bytes.Equal(first, second) {
		t.Errorf("two runs wrote different files, or failed: %v", err)
	}
}
