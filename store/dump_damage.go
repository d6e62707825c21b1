package store

import "slices"

// Damage identifies the damaged rows of a dump, by checksums of their places. It names no patient.
type Damage []uint32

// maxDamage bounds a [Damage]. A dump meets its rows in a fixed order, so the same rows fill it each time.
const maxDamage = 4096

// Exceeds reports whether d has a row that known lacks.
func (d Damage) Exceeds(known Damage) bool {
	return slices.ContainsFunc(d, func(place uint32) bool { return !slices.Contains(known, place) })
}

// add notes a row of a patient if it is damaged.
func (d *Damage) add(patient string, r row) {
	if len(*d) < maxDamage && !r.isIntact(patient) {
		*d = append(*d, r.table(patient).checksum(r.Key, nil))
	}
}

// table returns what the checksum of a row in a patient's part depends on. It has no bucket.
func (r row) table(patient string) table {
	if r.Kind == string(kindBudget.name) { // its key names the patient
		patient = ""
	}
	return table{name: []byte(r.Kind), patient: patient}
}

func (r row) isIntact(patient string) bool {
	_, err := r.table(patient).verifyRow(r.Key, r.Value)
	return err == nil
}
