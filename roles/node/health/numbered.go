package health

import (
	"slices"
	"time"

	"statnet/roles/node/numbered"
)

// IsFreePatch reports whether the state is that of a numbered patch which records nobody.
func (s PatchState) IsFreePatch() bool {
	return s.Number != numbered.None && s.Patient == s.Number.Label()
}

// HasOwnEntry reports whether the patient is recorded by an entry of her own in node.yaml, which wins over a loan.
func (s PatchState) HasOwnEntry() bool { return s.Number == numbered.None && s.Patch != "" }

// WithheldAsMissing returns [PatchState.Withheld] for a lent patch that the gateway does not have. statnet 0.12
// sends and matches the same text, so it must not change.
func WithheldAsMissing(n numbered.Patch) string {
	return n.ForStaff() + " is not in this gateway's stock"
}

// Lacks reports whether the policy lends the patient a numbered patch that her gateway does not have.
func (s PatchState) Lacks(n numbered.Patch) bool { return s.Withheld == WithheldAsMissing(n) }

// Confirms reports whether a current report shows that a gateway records a patch for a patient.
func (p *Patches) Confirms(gateway, patient string, n numbered.Patch, now time.Time) bool {
	return slices.ContainsFunc(p.Patches, func(x Patch) bool {
		return x.Gateway == gateway && x.Patient == patient && x.Number == n && x.IsLive(now)
	})
}

// IsLive reports whether the report is current, and its gateway still attached.
func (x Patch) IsLive(now time.Time) bool { return x.Kind() != Offline && isCurrent(x.At, now) }
