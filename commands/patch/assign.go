package patch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"slices"
	"time"

	"statnet/config"
	"statnet/ecg/ble"
	"statnet/ecg/ble/bluez"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/gateway/control"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/numbered"
)

// assignment is one run of `patch assign`.
//
//	check ─▶ pair or scan ─▶ node.yaml, checked again under its lock ─▶ the gateway reloads ─▶ state
type assignment struct {
	settings
	radio radio

	patient string
	address ble.Address
	limit   time.Duration // of the pairing

	profile, addressType                     string // "" means detect
	unencrypted, legacy, reassign, synthetic bool

	states gatewayStates // before the change
}

func (a *assignment) run(ctx context.Context) (out Assigned, err error) {
	stored, err := a.inspectGateway(ctx)
	if err != nil {
		return out, explainEdit(a.node, err)
	}
	if err := a.precheck(stored); err != nil {
		return out, err
	}
	entry := a.syntheticEntry()
	if !a.synthetic {
		if entry, err = a.findDevice(ctx); err != nil {
			return out, err
		}
		if stored, err = a.inspectGateway(ctx); err != nil { // a patch may have been lent during the pairing
			return out, explainEdit(a.node, err)
		}
	}
	out = Assigned{Schema: "statnet.patch-assign.v1", Patient: a.patient, Gateway: a.node.ID, DeletesSynthetic: !a.synthetic && stored == gateway.SyntheticRecordings}
	out.Changed, err = nodeconfig.EditPatches(a.node.File, a.adapterToPin(ctx), func(patches []config.Patch) ([]config.Patch, error) {
		return a.insertEntry(patches, entry, &out)
	})
	if err != nil {
		return out, explainEdit(a.node, err)
	}
	a.noteStock(&out)
	return out, out.awaitState(ctx, a.node)
}

// inspectGateway reads the states of the patches, and returns what is stored of the patient. Only a
// synthetic source needs to be sure of that, so only it opens the store of a stopped gateway.
func (a *assignment) inspectGateway(ctx context.Context) (stored gateway.Recordings, err error) {
	a.states, err = gateway.ReadPatches(ctx, a.node.DataDir)
	stopped := errors.Is(err, control.ErrNotRunning)
	if err != nil && !stopped {
		return stored, err
	}
	if stopped && !a.synthetic {
		if slices.ContainsFunc(a.node.Patches, func(p config.Patch) bool { return p.Patient == a.patient && p.Source.Kind == config.SourceSynth }) {
			stored = gateway.SyntheticRecordings
		}
		return stored, nil
	}
	if stored, err = gateway.ReadRecordings(ctx, a.node.DataDir, a.patient); err != nil && a.synthetic {
		return stored, fmt.Errorf("read the recordings of %s: %w", a.patient, err)
	}
	return stored, nil
}

// precheck fails early, before the radio is used, so that a doomed assignment creates no bond.
func (a *assignment) precheck(stored gateway.Recordings) error {
	entry := a.syntheticEntry()
	if a.synthetic && stored == gateway.RealRecordings {
		return a.refuseSynthetic("this gateway has real recordings of the patient, which a synthetic source would delete")
	}
	if !a.synthetic { // type and profile are not known yet
		entry = config.Patch{Patient: a.patient, Address: a.address.String(), AddressType: "public", Profile: a.profiles[0].ID}
	}
	text, err := os.ReadFile(a.node.File)
	if err != nil {
		return explainEdit(a.node, err)
	}
	n, err := config.ParseNode(a.node.File, text)
	if err == nil {
		n.Patches, err = a.insertEntry(n.Patches, entry, new(Assigned))
	}
	if err == nil {
		_, err = config.WithPatches(a.node.File, text, n.Patches)
	}
	return explainEdit(a.node, err)
}

// syntheticEntry returns a live synthetic source that is seeded by the patient's id.
func (a *assignment) syntheticEntry() config.Patch {
	seed := fnv.New32a()
	_, _ = seed.Write([]byte(a.patient))
	return config.Patch{Patient: a.patient, Source: config.Source{Kind: config.SourceSynth, Live: true, Seed: uint64(seed.Sum32())}}
}

func (a *assignment) refuseSynthetic(cause string) error {
	return &cli.Error{Code: cli.Refused, What: "assign a synthetic source to " + a.patient, Cause: cause, Next: "use another patient id for the trial"}
}

// insertEntry returns patches with entry as the patient's only one, and records the changes in out.
func (a *assignment) insertEntry(patches []config.Patch, entry config.Patch, out *Assigned) ([]config.Patch, error) {
	entry.ID = a.newID(patches)
	if i := indexOfAddress(patches, entry.Address); i >= 0 && patches[i].Patient != a.patient {
		if err := a.checkRelease(patches[i]); err != nil {
			return nil, err
		}
		out.TakenFrom = patches[i].Patient
		patches = slices.Delete(patches, i, i+1)
	}
	i := slices.IndexFunc(patches, func(p config.Patch) bool { return p.Patient == a.patient })
	if i < 0 {
		if err := a.checkNewNumber(); err != nil {
			return nil, err
		}
		out.describe(entry)
		return append(patches, entry), nil
	}
	switch old := patches[i]; {
	case a.synthetic && old.Source.Kind != config.SourceSynth:
		return nil, a.refuseSynthetic("the patient has the real source " + old.ID + ", whose recordings a synthetic one would delete")
	case a.synthetic && old.Source.Live:
		entry = old
	case indexOfAddress(patches, entry.Address) == i:
		entry.Address = old.Address // keep its spelling
	default:
		if err := a.checkReplacement(); err != nil {
			return nil, err
		}
		out.Replaced = old.Address
	}
	entry.ID = patches[i].ID
	patches[i] = entry
	out.describe(entry)
	return patches, nil
}

// checkRelease refuses to take a device from another patient, unless --reassign is given or the
// running gateway reports that the policy no longer assigns that patient to it. A numbered patch always needs the flag.
func (a *assignment) checkRelease(other config.Patch) error {
	if n := a.states.stockPatch(other.Patient); n != numbered.None && !a.reassign {
		return a.refuseStockDevice(other, n)
	}
	if a.reassign || slices.ContainsFunc(a.states, func(s health.PatchState) bool { return s.Patient == other.Patient && s.Waits() }) {
		return nil
	}
	refusal := &cli.Error{Code: cli.Refused, What: "assign " + other.Address + " to " + a.patient + ": " + other.Patient + " has this patch",
		Cause: "while " + other.Patient + " wears it, those heartbeats would be stored as those of " + a.patient,
		Next:  "check the address with sudo statnet patch scan; if " + a.patient + " wears this patch now, repeat the command with --reassign"}
	if n := a.states.stockPatch(a.patient); n != numbered.None {
		refusal.Cause = "as " + n.String() + " it would record only the patient to whom the policy lends that number"
		refusal.Next = "check the address with sudo statnet patch scan; if " + other.Patient + " keeps wearing it, repeat the command with --reassign, and then lend it to that patient"
	}
	return refusal
}

// indexOfAddress returns the index of the patch with this address, in any spelling, or -1. The
// empty address matches no patch.
func indexOfAddress(patches []config.Patch, address string) int {
	want, err := ble.ParseAddress(address)
	return slices.IndexFunc(patches, func(p config.Patch) bool {
		own, unreadable := ble.ParseAddress(p.Address)
		return err == nil && unreadable == nil && own == want
	})
}

func explainEdit(n *config.Node, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission):
		return &cli.Error{Code: cli.Usage, What: "change the patches of " + n.ID, Cause: err.Error(), Next: "the same command with sudo", Err: err}
	}
	return nodeconfig.Explain("change the patches of "+n.ID, n.File, err)
}

// assignScan is how long `patch assign` listens for a patch that it does not pair.
const assignScan = 10 * time.Second

// findDevice returns the entry of the Bluetooth patch, without an id. A device that node.yaml already
// has may be connected to the gateway and not advertise, so its entry is used.
func (a *assignment) findDevice(ctx context.Context) (entry config.Patch, err error) {
	entry = config.Patch{Address: a.address.String()}
	if i := indexOfAddress(a.node.Patches, entry.Address); i >= 0 {
		entry = a.node.Patches[i]
	}
	entry.ID, entry.Patient = "", a.patient
	entry.Profile, entry.AddressType = cmp.Or(a.profile, entry.Profile), cmp.Or(a.addressType, entry.AddressType)
	if err := a.unblock(entry); err != nil {
		return entry, explainEdit(a.node, err)
	}
	switch {
	case a.unencrypted:
		entry.Paired, entry.LegacyPairing = false, false
		entry, err = a.scanDevice(ctx, entry)
	case !entry.Paired:
		entry, err = a.pairDevice(ctx, entry)
	}
	if err == nil && entry.Profile == "" {
		err = a.missingProfileError("no profile recognises its name or its services")
	}
	return entry, err
}

// adapterToPin returns the address of the adapter in use if none is configured, and this is the
// gateway's first Bluetooth patch or it takes the newest. Bonds belong to that adapter, and another may take its place.
func (a *assignment) adapterToPin(ctx context.Context) string {
	isFirst := a.adapter == ble.FirstAdapter && !slices.ContainsFunc(a.node.Patches, config.Patch.Radio)
	if a.synthetic || !isFirst && a.adapter != ble.NewestAdapter {
		return ""
	}
	local := a.radio.selectAdapter(ctx, a.settings)
	defer local.close()
	if local.daemon == nil {
		return ""
	}
	return local.address.String()
}

// unblock lifts the adapter's rfkill block, as the service does when it starts with a Bluetooth patch.
func (a *assignment) unblock(entry config.Patch) error {
	n := *a.node
	n.Patches = []config.Patch{entry}
	return a.radio.unblock(&n)
}

func (a *assignment) missingProfileError(cause string) error {
	return &cli.Error{Code: cli.Usage, What: "assign " + a.address.String() + ": its profile is not known", Cause: cause,
		Next: "repeat the command with --profile; statnet patch list names the profiles"}
}

func (a *assignment) pairDevice(ctx context.Context, entry config.Patch) (config.Patch, error) {
	p, err := a.radio.pairPatch(ctx, a.settings, a.address, a.limit, a.legacy, "patch assign "+a.patient)
	if failure, ok := errors.AsType[*cli.Error](err); ok && entry.AddressType != "" {
		failure.Next = "a patch that the gateway is connected to cannot be paired: sudo statnet patch remove PATIENT first; or " + failure.Next
	}
	entry.Address, entry.AddressType, entry.Profile = p.Address, p.Type, cmp.Or(entry.Profile, p.Profile)
	entry.Paired, entry.LegacyPairing = true, p.Pairing == bluez.Legacy
	return entry, err
}

// scanDevice fills in the profile and the type of the address, as far as they are missing.
func (a *assignment) scanDevice(ctx context.Context, entry config.Patch) (config.Patch, error) {
	mayBeRandom := a.address.CheckRandom() == nil
	if entry.Profile != "" && (entry.AddressType != "" || !mayBeRandom) {
		entry.AddressType = cmp.Or(entry.AddressType, addressType(mayBeRandom))
		return entry, nil
	}
	local := a.radio.selectAdapter(ctx, a.settings)
	defer local.close()
	devices, err := Scan(ctx, a.radio.run(local.order(ble.ModeScan)), assignScan, a.profiles)
	if err != nil {
		return entry, explain("patch assign", err)
	}
	i := slices.IndexFunc(devices, func(d Device) bool { return d.Address == a.address.String() })
	if i < 0 {
		return entry, &cli.Error{Code: cli.Unavailable, What: "assign " + a.address.String() + ": it is not in range", Cause: "most patches advertise only while they are worn",
			Next: "put the patch on and try again, or give --profile and --address-type"}
	}
	if d := devices[i]; len(d.Profiles) > 0 {
		entry.Profile = cmp.Or(entry.Profile, d.Profiles[0])
	}
	entry.AddressType = cmp.Or(entry.AddressType, devices[i].Type)
	return entry, nil
}
