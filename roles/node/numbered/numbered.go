// Package numbered says who wears which of a home's numbered patches.
//
// A numbered patch is an entry of a gateway's node.yaml whose patient is a label such as strap-7. The signed
// policy lends it to a patient with a cohort of the same id, whose only member she is:
//
//	cohorts:
//	  - {id: strap-7, patients: [p-0006]}
//
// A loan is stored as a cohort only because verifiers refuse a policy with a new key, and a
// new protocol version would force an update of every machine. The packages config and chain treat it as
// any other cohort, and no code outside this package may know the encoding.
package numbered

import (
	"fmt"
	"strconv"
	"strings"

	"statnet/config"
)

// Number is the number that is written on a patch. It is unique in the home.
type Patch int

const (
	// None stands for no patch.
	None Patch = 0
	// Max is the highest number of a patch.
	Max Patch = 9999
)

const labelPrefix = "strap-"

// Parse reads a number as people type it: 7, 07, strap 7 or strap-7.
func Parse(text string) (Patch, error) {
	digits := strings.ToLower(strings.TrimSpace(text))
	if rest, ok := strings.CutPrefix(digits, "strap"); ok {
		digits = strings.TrimSpace(strings.TrimPrefix(rest, "-"))
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || n == 0 || Patch(n) > Max {
		return None, fmt.Errorf("must be the number on a patch, from 1 to %d", Max)
	}
	return Patch(n), nil
}

// String returns the label, which commands both print and accept.
func (n Patch) String() string { return n.Label() }

// ForStaff names the patch as the desk, the notices and a gateway's reports do: "strap 7".
func (n Patch) ForStaff() string { return "strap " + strconv.Itoa(int(n)) }

// Label returns the id of the patch in node.yaml, in reports and in the policy: "strap-7".
func (n Patch) Label() string { return labelPrefix + strconv.Itoa(int(n)) }

// FromLabel is the inverse of [Number.Label]. It accepts no other spelling, so a patch has one id.
func FromLabel(id string) (Patch, bool) {
	n, err := Parse(id)
	if err != nil || n.Label() != id {
		return None, false
	}
	return n, true
}

// InStock returns the patch for which the patient of an entry of node.yaml stands. An admitted patient
// whose pseudonym looks like a label remains a patient.
func InStock(c *config.Cluster, patient string) (Patch, bool) {
	if _, isPatient := c.GatewayOf(patient); isPatient {
		return None, false
	}
	return FromLabel(patient)
}
