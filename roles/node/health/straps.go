package health

import (
	"slices"
	"time"

	"statnet/roles/node/strap"
)

// IsFreeStrap reports whether the state is that of a stock strap which records nobody.
func (s PatchState) IsFreeStrap() bool { return s.Strap != strap.None && s.Patient == s.Strap.Label() }

// HasOwnEntry reports whether the patient is recorded by an entry of her own in node.yaml, which wins over a loan.
func (s PatchState) HasOwnEntry() bool { return s.Strap == strap.None && s.Patch != "" }

// WithheldAsMissing returns [PatchState.Withheld] for a lent strap that the gateway does not have. patch assign matches it.
func WithheldAsMissing(n strap.Number) string { return n.String() + " is not in this gateway's stock" }

// Confirms reports whether a current report shows that a gateway records a strap for a patient.
func (p *Patches) Confirms(gateway, patient string, n strap.Number, now time.Time) bool {
	return slices.ContainsFunc(p.Patches, func(x Patch) bool {
		return x.Gateway == gateway && x.Patient == patient && x.Strap == n && x.IsLive(now)
	})
}

// IsLive reports whether the report is current, and its gateway still attached.
func (x Patch) IsLive(now time.Time) bool { return x.Kind() != Offline && isCurrent(x.At, now) }
