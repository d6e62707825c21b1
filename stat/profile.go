package stat

import (
	"errors"
	"fmt"
	"slices"
)

// NumCells is the largest number of cells of a profile.
const NumCells = 24

// ErrProfile reports a window that cannot be cut into cells.
var ErrProfile = errors.New("window does not make a profile")

// Cells cuts [from, to) into the cells of a profile: whole hours of one length, as
// short as 24 of them allow. A profile covers at most three days.
//
//	6 h → 6 × 1 h    24 h → 24 × 1 h    30 h → 15 × 2 h    72 h → 24 × 3 h
//
// All cells belong to one query with one decryption.
func Cells(from, to int64) ([]Window, error) {
	const hour = 3600
	switch {
	case from < 0 || from >= to || from%EpochSeconds != 0:
		return nil, fmt.Errorf("cut [%d, %d) into cells: must be multiples of 300 with from < to: %w", from, to, ErrProfile)
	case to-from > 3*NumCells*hour:
		return nil, fmt.Errorf("cut %d hours into cells: at most %d: %w", (to-from)/hour, 3*NumCells, ErrProfile)
	}
	length := (to - from + NumCells*hour - 1) / (NumCells * hour) * hour
	if (to-from)%length != 0 {
		return nil, fmt.Errorf("cut %d s into cells of %d h: it must be a multiple: %w", to-from, length/hour, ErrProfile)
	}
	var out []Window
	for ; from < to; from += length {
		out = append(out, Window{from, from + length})
	}
	return out, nil
}

// Cell limbs of a profile: beats, milliseconds, analysable and irregular epochs.
const (
	cellLimbs = 2 + 3 + 1 + 1
	cellsAt   = firstAt + valueLimbs*numValues // first limb of cell 0
)

// CellSums are the sums of one cell of a profile, of all patients of a part or of a
// whole answer.
type CellSums struct {
	N, S1, Analysable, Irregular uint64
}

// fields lists the sums with their number of limbs.
func (c *CellSums) fields() [4]struct {
	sum   *uint64
	limbs int
} {
	return [4]struct {
		sum   *uint64
		limbs int
	}{{&c.N, 2}, {&c.S1, 3}, {&c.Analysable, 1}, {&c.Irregular, 1}}
}

// SumCell adds up one cell of the patients of a part.
func SumCell(patients []Totals) (c CellSums) {
	for _, t := range patients {
		c.N += t.N
		c.S1 += t.S1
		c.Analysable += t.Analysable
		c.Irregular += t.Irregular
	}
	return c
}

// EncodeProfile is Encode for a profile, with the sums of its cells, open or not. The
// closed ones stay out of the plaintext.
func EncodeProfile(patients []Totals, cells []CellSums, sel Selection) (Plaintext, error) {
	p, err := Encode(patients, sel)
	if err != nil {
		return Plaintext{}, err
	}
	if sel.Cells()>>len(cells) != 0 {
		return Plaintext{}, fmt.Errorf("encode %d cells: more are open: %w", len(cells), ErrSelection)
	}
	for i := range cells {
		at := cellsAt + cellLimbs*i
		for j, f := range cells[i].fields() {
			if sel.hasCellSum(i, j) {
				if err := p.put(at, f.limbs, *f.sum); err != nil {
					return Plaintext{}, fmt.Errorf("encode cell %d: %w", i, err)
				}
			}
			at += f.limbs
		}
	}
	return p, nil
}

// hasCellSum reports whether sum j of cell i is selected.
func (s Selection) hasCellSum(i, j int) bool {
	return s>>(selCells+i)&1 != 0 && (j < 2 || s&SelCellRhythm != 0)
}

// decodeCells reads the cells, and the beats and time of all open ones.
func (s *Sums) decodeCells(coeffs []uint32) {
	if s.Sel.Cells() == 0 {
		return
	}
	for i := range s.Cells {
		at := cellsAt + cellLimbs*i
		for _, f := range s.Cells[i].fields() {
			*f.sum = join(coeffs[at:][:f.limbs])
			at += f.limbs
		}
		s.N += s.Cells[i].N
		s.S1 += s.Cells[i].S1
	}
}

// cellLimit is limitOf for a coefficient of a profile's cells.
func cellLimit(i int, sel Selection) uint32 {
	cell, limb := (i-cellsAt)/cellLimbs, (i-cellsAt)%cellLimbs
	sum := 0
	if limb >= cellLimbs-2 {
		sum = limb - cellLimbs + 4
	}
	if cell < NumCells && sel.hasCellSum(cell, sum) {
		return MaxParts * limbMask
	}
	return 0
}

// ProfileCell is one cell of a profile. A closed cell has null everywhere:
// not even a count of 0 is known.
type ProfileCell struct {
	From      int64    `json:"from"` // Unix seconds, set by Date
	To        int64    `json:"to"`
	Beats     *Cell    `json:"beats"`
	Patients  *Cell    `json:"patients"` // with heartbeats in it, as their gateways say; set by Date
	Mean      Quantity `json:"mean"`
	HeartRate Quantity `json:"heart_rate"`

	// Of one named patient only.
	IrregularBurden   *Decimal `json:"irregular_burden,omitempty"`
	AnalysableSeconds *uint64  `json:"analysable_seconds,omitempty"`
}

func (c computation) profile() []ProfileCell {
	out := make([]ProfileCell, NumCells)
	for i := range out {
		p, s := &out[i], &c.s.Cells[i]
		p.Mean.Unit, p.HeartRate.Unit = "ms", "1/min"
		if !c.s.Sel.hasCellSum(i, 0) {
			continue
		}
		p.Beats = &Cell{Count: s.N}
		p.Mean.Value = decimal(fraction(s.S1, s.N))
		p.HeartRate.Value = decimal(times(fraction(s.N, s.S1), 60_000, 1))
		if c.s.Sel&SelCellRhythm != 0 {
			burden, seconds := decimal(fraction(s.Irregular, s.Analysable)), s.Analysable*EpochSeconds
			p.IrregularBurden, p.AnalysableSeconds = &burden, &seconds
		}
	}
	return out
}

// whole returns the sums of all open cells together.
func (c computation) whole() (all CellSums) {
	for _, cell := range c.s.Cells {
		all.add(cell)
	}
	all.N, all.S1 = c.s.N, c.s.S1
	return all
}

func (c *CellSums) add(more CellSums) {
	*c = CellSums{c.N + more.N, c.S1 + more.S1, c.Analysable + more.Analysable, c.Irregular + more.Irregular}
}

// figures returns the rate of the accepted beats and, if the cells have it, the share of irregular epochs.
func (c *CellSums) figures(withRhythm bool) []Labelled {
	accepted := Sums{N: c.N, S1: c.S1}
	out := []Labelled{{"heart_rate", Quantity{decimal(accepted.heartRate()), "1/min"}}}
	if withRhythm {
		out = append(out, Labelled{"irregular_burden", Quantity{decimal(fraction(c.Irregular, c.Analysable)), unitRatio}})
	}
	return out
}

// Days cuts whole hours into the windows of one profile each. Only the first may be shorter than a day.
func Days(from, to int64) (days []Window) {
	const day = NumCells * 3600
	for ; to > from; to -= day {
		days = append(days, Window{max(from, to-day), to})
	}
	slices.Reverse(days)
	return days
}

// JoinDays is [Join] for the dated profiles of [Days]. The cells of a day without a result are closed.
func JoinDays(days []Window, answers []*Result) (Result, error) {
	if len(days) == 0 || len(days) != len(answers) {
		return Result{}, fmt.Errorf("join %d answers of %d days: %w", len(answers), len(days), ErrProfile)
	}
	r := Result{Statistic: Profile, Signal: RR, Unit: unitMixed}
	var cells []ProfileCell
	var missing, suppressed int
	withRhythm := false
	for i, a := range answers {
		own := closedCells(days[i])
		if a == nil {
			cells, missing = append(cells, own...), missing+1
			continue
		}
		if shown, ok := a.Value.Object.([]ProfileCell); ok {
			own = shown
		}
		for _, c := range own {
			if c.Beats == nil {
				suppressed++
			}
		}
		cells, withRhythm = append(cells, own...), withRhythm || len(a.Also) > 1
		r.addCounts(a)
		r.OpenCells.add(a.OpenCells)
	}
	r.Value.Object, r.Also = cells, r.OpenCells.figures(withRhythm)
	if missing > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%d of %d days were not answered", missing, len(days)))
	}
	if suppressed == 0 {
		r.Also[0].Value = r.rateOfAllBeats()
		return r, nil
	}
	r.ObservedSeconds, r.RejectedBeats = Cell{Closed: true}, Cell{Closed: true}
	r.Notes = append(r.Notes, fmt.Sprintf("%d of %d cells of 1 h have too few patients and were suppressed", suppressed, len(cells)))
	return r, nil
}

// closedCells returns a closed cell for each hour of a day.
func closedCells(day Window) []ProfileCell {
	cells := computation{s: new(Sums)}.profile()[:(day.To-day.From)/3600]
	for i := range cells {
		cells[i].From, cells[i].To = day.From+int64(i)*3600, day.From+int64(i+1)*3600
	}
	return cells
}

// Date gives the cells of a profile their times and the number of their patients, which
// its sums do not know. Fewer than k are hidden. With all cells open, the heart rate of
// the whole window is that of all beats; a cell knows its accepted ones only.
func (r *Result) Date(from, to int64, patients []uint64, k uint64) error {
	cells, ok := r.Value.Object.([]ProfileCell)
	if !ok {
		return nil
	}
	windows, err := Cells(from, to)
	if err != nil {
		return err
	}
	cells = cells[:len(windows)]
	if !slices.ContainsFunc(cells, func(c ProfileCell) bool { return c.Beats == nil }) {
		r.Also[0].Value = r.rateOfAllBeats()
	}
	for i, w := range windows {
		cells[i].From, cells[i].To = w.From, w.To
		if i < len(patients) {
			cells[i].Patients = &Cell{Count: patients[i]}
			if n := patients[i]; n > 0 && n < k {
				cells[i].Patients = &Cell{Below: k}
			}
		}
	}
	r.Value.Object = cells
	return nil
}
