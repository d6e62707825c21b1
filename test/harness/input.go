//go:build e2e

package harness

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/testkit"
)

// Interval is an accepted RR interval and the time of the beat that ends it.
type Interval struct {
	At time.Time
	MS int64
}

// Input holds the sources that a test's gateways import, and the same heartbeats in plaintext.
type Input struct {
	Sources   map[string]config.Source // by patient
	Intervals []Interval               // of all patients
}

// Sums adds up the intervals in [from, to) without any code of the product.
func (in *Input) Sums(from, to time.Time) (s Totals) {
	for _, x := range in.Intervals {
		if !x.At.Before(from) && x.At.Before(to) {
			s.Accept(x.MS)
		}
	}
	return s
}

// PatientID returns the id of the patient with index i, beginning with p-0001.
func PatientID(i int) string { return fmt.Sprintf("p-%04d", i+1) }

// ListHead is the first line of a list of intervals.
const ListHead = "time_ms,rr_ms\n"

// AddRandomList writes a list of intervals for one more patient, whose heart is slower than those before.
func (in *Input) AddRandomList(t testing.TB, patient string, start time.Time, length time.Duration) {
	t.Helper()
	nth := len(in.Sources)
	list, random := []byte(ListHead), rand.New(rand.NewPCG(uint64(nth), 1))
	for at := int64(0); ; {
		rr := 800 + 20*int64(nth) + random.Int64N(100) // within the 20 % that a gateway accepts
		if at += rr; at >= length.Milliseconds() {
			break
		}
		list = fmt.Appendf(list, "%d,%d\n", at, rr)
		in.Intervals = append(in.Intervals, Interval{start.Add(time.Duration(at) * time.Millisecond), rr})
	}
	file := testkit.Write(t, filepath.Join(t.TempDir(), patient+".csv"), list)
	in.Sources[patient] = config.Source{Kind: config.SourceRR, File: file, Start: start}
}
