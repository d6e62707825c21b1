package table

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// maxExplored bounds the bytes of all sections that are looked at, and so the memory.
const maxExplored = 2 << 20

// excerpt is the beginning of a section.
type excerpt struct {
	lines [][]byte
	from  int // number of the first line
	size  int // bytes offered to lines
	rows  int // lines of the whole section that are neither blank nor notes
	early int // those of them in the first 64 KiB of the file
}

// report is a file divided into its sections.
type report struct {
	sections []*section
	above    metadata
	spent    int   // bytes of maxExplored
	unseen   int   // sections that were not looked at
	err      error // why there is no section

	examine func(*excerpt, *section) // see [readSections]
}

// readReport divides lines into sections and lists the readings of each.
func readReport(in *lines, o Options) *report {
	return readSections(in, o, func(_ *excerpt, s *section) {
		if s != nil {
			s.findReadings(o)
		}
	})
}

// readSections divides lines into sections. It calls examine for each excerpt that it looks at, with
// its section, or with nil if the excerpt is none.
func readSections(in *lines, o Options, examine func(*excerpt, *section)) *report {
	r := &report{err: errEmpty, examine: examine}
	var b border
	x, number, offset := excerpt{from: 1}, 0, 0
	for line := range withoutRepeats(in.all) {
		if number++; b.startsSection(line) {
			r.add(&x, o)
			x = excerpt{from: number}
		}
		if x.size += len(line) + 1; x.size <= maxLine || len(x.lines) == 0 {
			x.lines = append(x.lines, bytes.Clone(line))
		} else {
			x.size = maxLine
		}
		if offset = min(offset+len(line)+1, maxLine); beginsBare(line) || len(line) > 0 && !isNote(line) {
			if x.rows++; offset < maxLine {
				x.early++
			}
		}
		isBehindExcerpts := x.size == maxLine && offset == maxLine
		if isBehindExcerpts && beginsWhole(line) && !isOverflowRow(line) { // further such lines only count
			n := in.skipRows()
			number, x.rows = number+n, x.rows+n
		}
	}
	r.add(&x, o)
	return r
}

// add examines a section. Once half of maxExplored is spent, it examines only
// sections that are labelled as intervals or an ECG, or that the user may have
// named.
func (r *report) add(x *excerpt, o Options) {
	wanted := func(line []byte) bool {
		role, _ := meaningOf(line)
		return role == isInterval || role == isECG || o.Column != "" && bytes.Contains(line, []byte(o.Column))
	}
	if r.spent > maxExplored || r.spent > maxExplored/2 && !slices.ContainsFunc(x.lines[:min(len(x.lines), 3)], wanted) {
		r.unseen++
		return
	}
	r.spent += max(x.size, 256)
	s, err := readSection(x, r.above, o)
	if err != nil {
		if r.above = parseMetadata(r.above, x.lines); errors.Is(r.err, errEmpty) {
			r.err = err
		}
		r.examine(x, nil)
		return
	}
	// A summary such as "Sample rate;250" is a section with numbers, too.
	r.above = parseMetadata(r.above, x.lines[:min(len(x.lines), s.first-x.from+64)])
	s.number = len(r.sections) + 1
	r.examine(x, s)
	s.rows = nil
	r.sections = append(r.sections, s)
}

// The ranks of a section, lowest first.
const (
	unfit = iota
	plausible
	labelledOther
	labelledIntervals
)

func (s *section) rank() int {
	switch {
	case len(s.candidates) > 0 && s.candidates[0].labelled && s.candidates[0].kind == asIntervals:
		return labelledIntervals
	case len(s.candidates) > 0 && s.candidates[0].labelled:
		return labelledOther
	case len(s.candidates) > 0, len(s.offers) > 0 && s.offers[0].labelled && s.offers[0].offered():
		return plausible
	}
	return unfit
}

// best returns the section that the user has named, else one labelled as RR
// intervals, else one with another label, else the longest. Among equally
// labelled sections it prefers the one with the most rows in the first 64 KiB.
func (r *report) best() *section {
	rank := func(s *section) []int {
		key := []int{0, s.rank(), 0, s.length}
		if s.chosen {
			key[0] = 1
		}
		if key[1] > plausible {
			key[2] = s.early
		}
		return key
	}
	return slices.MaxFunc(r.sections, func(a, b *section) int { return slices.Compare(rank(a), rank(b)) })
}

// minRival is the number of rows from which another section is reported to the
// user.
const minRival = 10

// compare records in best what the other sections hold.
func (r *report) compare(best *section) {
	tables, rivals := 0, 0
	for _, s := range r.sections {
		if s.length > 2 {
			tables++
		}
		if s == best || len(s.candidates) == 0 || s.length < minRival && (s.number < best.number || !s.candidates[0].fits || s.length < 3) {
			continue
		}
		if best.elsewhere += s.length; s.rank() == best.rank() {
			rivals += s.length
		}
	}
	// A heading settles the choice unless most of the data lie elsewhere; length alone must be decisive.
	if !best.chosen && rivals >= minRival && (rivals > 2*best.length || best.rank() == plausible && 4*rivals > best.length) {
		best.question = fmt.Sprintf("section %d has %s, and other sections that could be read as well have %d", best.number, plural(best.length, "row"), rivals)
	}
	if tables > 1 {
		best.place = best.first
	}
}
