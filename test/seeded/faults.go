package seeded

import "slices"

// Fault removes or weakens one check in the source code.
type Fault struct {
	Name string // describes the fault as a bug report would
	In   string // the package to change, relative to the module's root
	Old  string // the source text to replace, which occurs exactly once in the package
	New  string // the replacement
	Pkg  string // the test's package, relative to the module's root
	Test string // the test that must fail
}

// Faults lists the faults that make seeded applies, one at a time.
var Faults = slices.Concat(backupFaults, wardFaults, patchFaults, radioFaults, accessFaults, ledgerFaults, returnFaults, proofFaults, patientsFaults)
