package health

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/node/numbered"
)

// PatchReport is the state of one gateway's patches. It goes only to readers who may know the
// patients by name: every operator, and the queriers whose policy rules name patients.
type PatchReport struct {
	Gateway string       `json:"gateway"`
	At      time.Time    `json:"at"`
	Patches []PatchState `json:"patches"`
}

// PatchState is the state of one patient's patch.
type PatchState struct {
	Patient  string    `json:"patient"`
	Patch    string    `json:"patch,omitempty"`
	State    string    `json:"state"`
	Battery  *int      `json:"battery_percent,omitempty"`
	LastBeat time.Time `json:"last_heartbeat,omitzero"`
	MadeUp   bool      `json:"synthetic,omitempty"`

	// ImportFrom and ImportTo are the period that a finished or [Postponed] import has in the gateway's store. They
	// are not the true dates of a study's file that was moved. Both are zero unless a study's gateway has dated the file.
	ImportFrom time.Time `json:"import_from,omitzero"`
	ImportTo   time.Time `json:"import_to,omitzero"`
	Redated    bool      `json:"redated,omitempty"` // the stored recording was moved, or had no date

	// Encrypted is nil unless a Bluetooth link is up and not idle.
	Encrypted *bool `json:"encrypted,omitempty"`

	// Number is set for a numbered patch, whose Patient is its wearer or, while it records nobody, its label.
	Number numbered.Patch `json:"strap,omitempty"`
	// LentSince is when this run of the gateway began to record Patch for Patient. An earlier
	// LastBeat may be from another patch.
	LentSince time.Time `json:"lent_since,omitzero"`
	// Withheld says why the gateway does not record the patch that its policy lends to Patient.
	Withheld string `json:"strap_withheld,omitempty"`
}

// LowBattery is the charge in percent from which on a battery needs attention. An H10 seems to report its charge
// in steps of ten, and may stop its ECG at 10 %.
const LowBattery = 30

// reader is a recipient of patch reports.
type reader struct {
	key     config.Hex
	mayKnow func(patient string) bool
}

// readers returns the recipients of patch reports under a roster and policy, by path.
func readers(live *config.Cluster) map[string]reader {
	out := map[string]reader{}
	for _, o := range live.Operators {
		if !o.Removed {
			out[config.RoleOperator+"/"+o.ID] = reader{o.RecordKey, func(string) bool { return true }}
		}
	}
	for _, q := range live.Queriers {
		var named []string
		for _, r := range live.Policy {
			if r.Querier == q.ID {
				named = append(named, r.Patients...)
			}
		}
		if len(named) > 0 && !q.Removed {
			out[config.RoleQuerier+"/"+q.ID] = reader{q.RecordKey, func(id string) bool { return slices.Contains(named, id) }}
		}
	}
	return out
}

// Seal returns a signed and encrypted copy of the report for each reader, by path. A copy has only the patients
// whom its reader may know, and a reader who may know none of them gets no copy.
func (r PatchReport) Seal(live *config.Cluster, origin string, sign func([]byte) ([]byte, error)) (map[string][]byte, error) {
	sealed := map[string][]byte{}
	for path, to := range readers(live) {
		own := r
		own.Patches = slices.DeleteFunc(slices.Clone(r.Patches), func(s PatchState) bool { return !to.mayKnow(s.Patient) })
		if len(own.Patches) == 0 {
			continue
		}
		text, err := json.Marshal(own)
		if err != nil {
			return nil, err
		}
		signature, err := sign(patchesMessage(origin, path, text))
		if err != nil {
			return nil, err
		}
		if sealed[path], err = pki.Seal(ed25519.PublicKey(to.key), append(signature, text...)); err != nil {
			return nil, fmt.Errorf("seal report for %s: %w", path, err)
		}
	}
	return sealed, nil
}

// patchesMessage returns the bytes that a gateway signs. They bind the report to one ledger and
// one reader.
func patchesMessage(origin, reader string, text []byte) []byte {
	return append([]byte("statnet patches v1\n"+origin+"\n"+reader+"\n"), text...)
}

// ErrPatchReport means that a report was not signed by that gateway for this reader.
var ErrPatchReport = errors.New("not a report of that gateway for this reader")

// OpenPatches decrypts a report with key and verifies its signature against from, the gateway's
// public key.
func OpenPatches(sealed []byte, key *pki.RecordKey, origin, gateway string, from [32]byte) (*PatchReport, error) {
	data, err := key.Open(sealed)
	if err != nil {
		return nil, err
	}
	if len(data) < ed25519.SignatureSize {
		return nil, ErrPatchReport
	}
	signature, text := data[:ed25519.SignatureSize], data[ed25519.SignatureSize:]
	if !ed25519.Verify(from[:], patchesMessage(origin, key.Path(), text), signature) {
		return nil, ErrPatchReport
	}
	var r PatchReport
	if err := json.Unmarshal(text, &r); err != nil || r.Gateway != gateway {
		return nil, errors.Join(ErrPatchReport, err)
	}
	return &r, nil
}
