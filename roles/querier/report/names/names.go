// Package names reads who stands behind a pseudonym, from names.csv and names.json in a data directory.
// The dashboard shows these names, and notify takes from them who is known to have AF. They appear in no export.
package names

import (
	"slices"
	"strings"
)

// Person is one row of TableFile, or one entry of EnteredFile.
type Person struct {
	Name  string `json:"name,omitempty"`
	Born  string `json:"born,omitempty"`
	Place string `json:"place,omitempty"`
	Known string `json:"known,omitempty"` // one of knownAF, or a remark
}

// Persons maps pseudonyms, in lower case, to persons.
type Persons map[string]Person

// Of returns the person behind a pseudonym, or an empty one.
func (n Persons) Of(patient string) Person { return n[strings.ToLower(patient)] }

// listsAny reports whether the table has a row for one of the patients.
func (n Persons) listsAny(patients []string) bool {
	return slices.ContainsFunc(patients, func(id string) bool { _, ok := n[id]; return ok })
}

// knownAF lists the terms, in lower case, that declare atrial fibrillation as known. Free text is never
// interpreted: "AF ruled out" and "AF, suspected" contain a term and mean something else.
var knownAF = []string{"af", "afib", "atrial fibrillation", "paroxysmal af", "persistent af", "permanent af",
	"paroxysmal atrial fibrillation", "persistent atrial fibrillation", "permanent atrial fibrillation", "vhf", "vorhofflimmern"}

// HasKnownAF reports whether the whole cell "known" is one of [knownAF].
func (p Person) HasKnownAF() bool { return slices.Contains(knownAF, strings.ToLower(p.Known)) }

// KnownAF returns the pseudonyms, in lower case, of the patients whom the files of names in a data directory declare to have AF.
func KnownAF(dir string) map[string]bool {
	out := map[string]bool{}
	for id, p := range Read(dir).All() { // the dashboard reports their faults
		out[id] = p.HasKnownAF()
	}
	return out
}

// Background returns the cell "known" with a label that says whether it affects the order of patients.
func (p Person) Background() string {
	switch {
	case p.Known == "":
		return ""
	case p.HasKnownAF():
		return "Known: " + p.Known
	}
	return "Remark: " + p.Known
}
