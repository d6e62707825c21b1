package stat_test

import (
	"encoding/json"
	"errors"
	"math"
	"testing"

	"statnet/stat"
	"statnet/test/must"
)

func TestCells(t *testing.T) {
	const hour = 3600
	for _, tt := range []struct{ hours, cells, length int64 }{{1, 1, 1}, {6, 6, 1}, {24, 24, 1}, {30, 15, 2}, {48, 24, 2}, {72, 24, 3}, {25, 0, 0}, {73, 0, 0}, {75, 0, 0}} {
		w, err := stat.Cells(300, 300+tt.hours*hour)
		if tt.cells == 0 {
			if !errors.Is(err, stat.ErrProfile) {
				t.Errorf("%d hours: %d cells, %v; want a refusal", tt.hours, len(w), err)
			}
			continue
		}
		if err != nil || int64(len(w)) != tt.cells || w[0] != (stat.Window{From: 300, To: 300 + tt.length*hour}) || w[len(w)-1].To != 300+tt.hours*hour {
			t.Errorf("%d hours: %v, %v; want %d cells of %d h", tt.hours, w, err, tt.cells, tt.length)
		}
	}
	if _, err := stat.Cells(100, 100+hour); !errors.Is(err, stat.ErrProfile) {
		t.Errorf("window between epochs: %v", err)
	}
}

// TestProfile checks that a suppressed cell is in no coefficient and that no total discloses it.
// Not even its rejected beats and observed seconds follow from those of the whole window.
func TestProfile(t *testing.T) {
	cells := []stat.Totals{epochOf(800, 1000, 300, 300, 0), epochOf(700, 710, 400, 300, 0), {}, epochOf(500, 510, 500, 300, 0)}
	var day stat.Totals
	var sums []stat.CellSums
	for _, c := range cells {
		day.Add(c)
		sums = append(sums, stat.SumCell([]stat.Totals{c}))
	}
	spec := stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 0b0111, Closed: true}
	var p stat.Plaintext
	for _, rhythm := range []bool{false, true} {
		spec.Rhythm = rhythm
		var err error
		p, err = stat.EncodeProfile([]stat.Totals{day}, sums, spec.Selection())
		must.OK(t, err)
		open, err := stat.Decode(widen(p), spec.Selection())
		must.OK(t, err)
		if open.N != 700 || open.Cells[3] != (stat.CellSums{}) || open.OBS != 0 || open.REJ != 0 || day.OBS == 0 {
			t.Errorf("%d beats in open cells, closed cell %+v, of the window %d s, %d rejected; want 700, and nothing", open.N, open.Cells[3], open.OBS, open.REJ)
		}
		r, err := stat.Compute(spec, open)
		if err == nil {
			err = r.Date(0, 4*3600, []uint64{1, 1, 0, 1}, 1)
		}
		must.OK(t, err)
		if text, err := json.Marshal(r.RejectedBeats); err != nil || string(text) != "null" || !r.ObservedSeconds.Hidden() {
			t.Errorf("rejected beats %s, %v, want null", text, err)
		}
		got := r.Value.Object.([]stat.ProfileCell)
		if len(got) != 4 || got[0].Mean.Value != "900" || got[1].HeartRate.Value != "85.106383" || got[3].To != 4*3600 {
			t.Errorf("profile %+v", got)
		}
		if got[2].Beats == nil || got[2].Beats.Count != 0 || got[2].Mean.Value != "" || got[3].Beats != nil {
			t.Errorf("an empty cell and a closed one: %+v, %+v", got[2], got[3])
		}
		if rhythm != (got[0].IrregularBurden != nil) || rhythm && (*got[0].IrregularBurden != "1" || *got[1].IrregularBurden != "0" || *got[2].IrregularBurden != "") {
			t.Errorf("irregular time of the cells, asked for: %t: %+v", rhythm, got)
		}
	}
	for name, sel := range map[string]stat.Selection{
		"number of beats beside cells": spec.Selection() | 1<<1, "histogram beside cells": spec.Selection() | stat.SelHistogram,
		"burden beside cells": spec.Selection() | stat.SelRhythm, "25 cells": spec.Selection() | 1<<44, "irregular time of no cells": 1 | stat.SelCellRhythm,
	} {
		if err := sel.Validate(); !errors.Is(err, stat.ErrSelection) {
			t.Errorf("%s: %v, want a refusal", name, err)
		}
	}
	p[244] = 1
	if _, err := stat.Decode(widen(p), spec.Selection()); !errors.Is(err, stat.ErrMalformed) {
		t.Errorf("a closed cell with a number: %v", err)
	}
}

// TestWindowsOfAnyLength covers arbitrary windows, since a querier can name any two times.
func TestWindowsOfAnyLength(t *testing.T) {
	for _, to := range []int64{math.MaxInt64, math.MaxInt64 / 86_400 * 86_400, 73 * 3600, 0, -300} {
		if cells, err := stat.Cells(0, to); !errors.Is(err, stat.ErrProfile) {
			t.Errorf("Cells(0, %d) = %d cells, %v, want ErrProfile", to, len(cells), err)
		}
	}
}
