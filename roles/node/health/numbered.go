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

// WithheldAsMissing returns [PatchState.Withheld] for a lent patch that the gateway does not have. patch assign matches it.
func WithheldAsMissing(n numbered.Patch) string {
	return n.String() + " is not in this gateway's stock"
}

// Confirms reports whether a current report shows that a gateway records a patch for a patient.
func (p *Patches) Confirms(gateway, patient string, n numbered.Patch, now time.Time) bool {
	return slices.ContainsFunc(p.Patches, func(x Patch) bool {
		return x.Gateway == gateway && x.Patient == patient && x.Number == n && x.IsLive(now)
	})
}

// IsLive reports whether the report is current, and its gateway still attached.
func (x Patch) IsLive(now time.Time) bool { return x.Kind() != Offline && isCurrent(x.At, now) }
