package gateway

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/gateway/intake"
)

// Patch reports are sent once a minute and soon after a change.
const (
	patchesEvery = time.Minute
	patchesPoll  = 5 * time.Second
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

	// Encrypted is nil unless a Bluetooth link is up and not idle. Released gateways never send it.
	Encrypted *bool `json:"encrypted,omitempty"`
}

// Waits reports whether the patch records nothing because the policy does not give its patient to
// the gateway.
func (s PatchState) Waits() bool { return strings.HasPrefix(s.State, string(intake.Waiting)) }

// SourceFailed reports whether the patch's file was not read. A Bluetooth patch is tried again and
// has another state.
func (s PatchState) SourceFailed() bool {
	return strings.HasPrefix(s.State, string(intake.Failed)+": ")
}

// reportPatches sends each reader a sealed report at start-up, every minute and after a change.
func (g *Gateway) reportPatches(ctx context.Context) error {
	tick := time.NewTicker(patchesPoll)
	defer tick.Stop()
	var sentAt time.Time
	var sentKey string
	for {
		now := g.Config.Clock.Now()
		states := g.patchStates()
		if key := changeKey(states); key != sentKey || now.Sub(sentAt) >= patchesEvery {
			sealed, err := g.sealPatches(states, now)
			if err == nil && len(sealed) > 0 {
				err = g.Link.TellPatches(sealed)
			}
			if err != nil {
				g.Config.Log.Warn("cannot send the patch report", "err", err)
			}
			sentAt, sentKey = now, key
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// OmittedPrefix is the prefix of the state of a patient whom this gateway can no longer commit. The
// status command of released builds matches it, so it must not change.
const OmittedPrefix = "in no answer: "

// changeKey returns a string that changes whenever readers should get a report early. Further
// heartbeats do not change it.
func changeKey(states []PatchState) string {
	var b strings.Builder
	for _, s := range states {
		fmt.Fprintln(&b, s.Patient, s.Patch, s.State, s.Battery != nil && *s.Battery < LowBattery, s.LastBeat.IsZero(), s.Encrypted != nil && *s.Encrypted)
	}
	return b.String()
}

// LowBattery is the charge in percent below which a battery needs attention the same day.
const LowBattery = 15

// reader is a recipient of patch reports, with the patients it may see.
type reader struct {
	key      config.Hex
	patients func(id string) bool
}

// readers returns the recipients of patch reports under the current roster and policy, by path.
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

func (g *Gateway) sealPatches(all []PatchState, now time.Time) (map[string][]byte, error) {
	sealed := map[string][]byte{}
	for path, r := range readers(g.Config.Live()) {
		report := PatchReport{Gateway: g.Config.ID, At: now.UTC().Truncate(time.Second)}
		for _, p := range all {
			if r.patients(p.Patient) {
				report.Patches = append(report.Patches, p)
			}
		}
		if len(report.Patches) == 0 {
			continue
		}
		text, err := json.Marshal(report)
		if err != nil {
			return nil, err
		}
		signature, err := g.Signer.Sign(patchesMessage(g.origin, path, text))
		if err != nil {
			return nil, err
		}
		if sealed[path], err = pki.Seal(ed25519.PublicKey(r.key), append(signature, text...)); err != nil {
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
