package table

import (
	"io"
	"strconv"
)

// Basis is what a reading rests on.
type Basis int

// The values of [Candidate.Basis], from the weakest.
const (
	Guessed Basis = iota // only the numbers suggest it
	ByFile               // a heading, a label or a unit in the file declares it
	ByUser               // Options.Content or Options.Unit declares it
)

// Candidate is a reading that the first rows of a section allow. The caller checks it
// on the whole file.
type Candidate struct {
	Reading
	Basis  Basis
	layout layout
}

// Open reads the file that was explored, from its start, in this way.
func (c Candidate) Open(r io.Reader) (*Table, error) {
	t := &Table{layout: c.layout}
	if _, err := t.open(r); err != nil {
		return nil, err
	}
	return t, nil
}

// Survey lists the ways to read a file.
type Survey struct {
	Columns    []Summary
	Candidates []Candidate // at least one; the declared ones come first
}

// Explore lists the ways to read r. The error is a *Doubt if each needs the user's decision.
func Explore(r io.Reader, o Options) (*Survey, error) {
	t, err := Read(r, o)
	if err != nil {
		return nil, err
	}
	c := Candidate{Reading: Reading{Meaning: t.says(), Options: o}, layout: t.layout}
	c.Options.Content, c.Options.Column = []Content{RR, Beats, ECG}[t.kind], strconv.Itoa(t.values.places[0]+1)
	if o.Unit != "" || o.Content != "" {
		c.Basis = ByUser
	} else if t.values.role != unknown {
		c.Basis = ByFile
	}
	return &Survey{Candidates: []Candidate{c}}, nil
}

// Doubt returns the error that asks the user to choose a reading.
func (s *Survey) Doubt(reason string, fitting ...Candidate) *Doubt {
	d := &Doubt{Reason: reason, Columns: s.Columns}
	for _, c := range fitting {
		d.Readings = append(d.Readings, c.Reading)
	}
	return d
}
