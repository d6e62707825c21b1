package network

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/ecg"
	"statnet/ecg/table"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
)

const (
	epochSeconds   = 300
	microsPerEpoch = epochSeconds * 1_000_000
)

// heart is the RR list of one patient and the beats in it.
type heart struct {
	list  []byte // CSV time_ms,rr_ms, absolute Unix milliseconds
	rr    []int  // ms, as in the list
	beats []ecg.Beat
}

// newHeart makes up intervals that differ from patient to patient: a slow swing,
// differences on both sides of 50 ms, and now and then an early beat, which the
// 20 % rule rejects.
func newHeart(t testing.TB, patient int, from time.Time, length time.Duration) (h heart) {
	t.Helper()
	var b strings.Builder
	b.WriteString("time_ms,rr_ms\n")
	at, end := from.UnixMilli(), from.Add(length).UnixMilli()
	for k := 0; ; k++ {
		rr := 700 + 13*(patient%11) + (37*k+11*patient)%121
		switch {
		case k%97 == 60:
			rr = rr * 6 / 10
		case k%97 == 61:
			rr = rr * 14 / 10
		}
		if at += int64(rr); at >= end {
			break
		}
		h.rr = append(h.rr, rr)
		fmt.Fprintf(&b, "%d,%d\n", at, rr)
	}
	h.list = []byte(b.String())
	survey, err := table.Explore(bytes.NewReader(h.list), table.Options{})
	must.OK(t, err)
	list, err := survey.Candidates[0].Open(bytes.NewReader(h.list))
	if err == nil {
		err = list.Beats(0, func(beat ecg.Beat) error { h.beats = append(h.beats, beat); return nil })
	}
	must.OK(t, err)
	return h
}

// totals adds up the epochs [from, to), classifying the rhythm of each separately.
func (h heart) totals(from, to int64) (all stat.Totals) {
	for k := from; k < to; k++ {
		t := h.sums(k, k+1)
		t.CountRhythm()
		all.Add(t)
	}
	return all
}

// sums adds the beats of the epochs [from, to) in the plainest way.
func (h heart) sums(from, to int64) stat.Totals {
	var t stat.Totals
	if len(h.beats) == 0 { // the patient has an ECG instead
		return t
	}
	var prev int32
	for i, b := range h.beats {
		inside := b.At/microsPerEpoch >= from && b.At/microsPerEpoch < to
		if inside && b.IsInAll() {
			t.All.N, t.All.S1, t.All.S2 = t.All.N+1, t.All.S1+uint64(b.RR), t.All.S2+uint64(b.RR*b.RR)
			if i > 0 && b.PairsInAll(h.beats[i-1]) {
				d := b.RR - h.beats[i-1].RR
				t.All.M, t.All.D2 = t.All.M+1, t.All.D2+uint64(d*d)
			}
		}
		switch {
		case b.Flags.Accepted():
			if inside {
				t.Accept(b.RR, prev)
			}
			prev = b.RR
			continue
		case b.Flags.Rejected() && inside:
			t.Reject()
		}
		prev = 0
	}
	// Whole seconds, counted from the first beat, in the epoch where each begins.
	last := h.beats[len(h.beats)-1].At
	for s := h.beats[0].At; s+1_000_000 <= last; s += 1_000_000 {
		if s/microsPerEpoch >= from && s/microsPerEpoch < to {
			t.OBS++
		}
	}
	return t
}

// Sums returns the sums that a result must decrypt to when exactly the given gateways take part,
// without the data that its query suppresses. It uses plain integer arithmetic and no encryption.
func (n *Net) Sums(a *querier.Result, gateways ...string) stat.Sums {
	n.t.Helper()
	spec := a.Ask.Spec
	total := make([]uint32, stat.K)
	for _, id := range gateways {
		ids, ok := n.joined[id]
		if g, listed := n.Cluster.Gateway(id); listed {
			ids, ok = g.Patients, true
		}
		if !ok {
			n.t.Fatalf("no gateway %s", id)
		}
		var patients []stat.Totals
		for _, p := range ids {
			var all stat.Totals
			for _, span := range a.Query.Record.Spans(record.PseudonymOf(n.Cluster.Name, p)) {
				all.Add(n.hearts[p].totals(int64(span.From/epochSeconds), int64(span.To/epochSeconds)))
			}
			if all != (stat.Totals{}) {
				patients = append(patients, all)
			}
		}
		part, err := stat.Encode(patients, spec.Selection())
		must.OK(n.t, err)
		for i, c := range part {
			total[i] += uint32(c)
		}
	}
	sums, err := stat.Decode(total, spec.Selection())
	must.OK(n.t, err)
	return sums
}
