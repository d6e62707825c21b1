package patch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/gateway/control"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/numbered"
)

// How long `patch assign` waits for a link, and how often it polls.
const (
	linkWait = 20 * time.Second
	linkPoll = 250 * time.Millisecond
)

// stateStopped is the state of a patch while no gateway runs.
const stateStopped = "stopped: the gateway reads node.yaml when it starts"

// Assigned is the result of `patch assign`.
type Assigned struct {
	Schema    string `json:"schema"`
	Patient   string `json:"patient"`
	Gateway   string `json:"gateway"`
	Patch     string `json:"patch"`
	Address   string `json:"address,omitempty"`
	Type      string `json:"address_type,omitempty"`
	Profile   string `json:"profile,omitempty"`
	Paired    bool   `json:"paired"`
	Legacy    bool   `json:"legacy_pairing,omitempty"`
	Synthetic bool   `json:"synthetic,omitempty"`

	Changed          bool   `json:"changed"`              // node.yaml
	Replaced         string `json:"replaced,omitempty"`   // the address that the patient had
	TakenFrom        string `json:"taken_from,omitempty"` // the patient who had the address
	DeletesSynthetic bool   `json:"deletes_synthetic_data,omitempty"`
	State            string `json:"state"` // as in status --patches, or stateStopped

	Number    numbered.Patch `json:"strap,omitempty"`           // if Patient is the label of a numbered patch
	Wearer    string         `json:"wearer,omitempty"`          // for whom the gateway records that patch
	Overrides numbered.Patch `json:"overrides_strap,omitempty"` // the lent patch that recorded the patient until now

	mayOverride  bool           // the gateway has numbered patches
	takenPatch   numbered.Patch // if TakenFrom is a label
	formerWearer string         // of takenPatch
}

// isAbout reports whether a state is that of the assigned entry.
func (r *Assigned) isAbout(s health.PatchState) bool {
	if s.Number != numbered.None {
		return s.Number == r.Number
	}
	return s.Patient == r.Patient && s.Patch == r.Patch
}

func (r *Assigned) waits() bool { return health.PatchState{State: r.State}.Waits() }

func (r *Assigned) describe(p config.Patch) {
	r.Patch, r.Address, r.Type, r.Profile = p.ID, p.Address, p.AddressType, p.Profile
	r.Paired, r.Legacy, r.Synthetic = p.Paired, p.LegacyPairing, !p.Radio()
}

// awaitState makes the gateway reload node.yaml, and waits up to [linkWait] for the link to come
// up.
func (r *Assigned) awaitState(ctx context.Context, n *config.Node) error {
	states, running, err := reloadGateway(ctx, n)
	r.State = stateStopped
	for waited := time.Duration(0); running && err == nil; waited += linkPoll {
		i := slices.IndexFunc(states, r.isAbout)
		if i < 0 {
			return &cli.Error{Code: cli.Unavailable, What: "the gateway does not have " + r.Patch + " of " + n.File,
				Cause: "it runs from another node.yaml, or another command has changed the entry", Next: "systemctl status statnet-gateway"}
		}
		r.State, r.Wearer = states[i].State, states.wearer(r.Number)
		if states[i].Kind() != health.Down || waited >= linkWait {
			break
		}
		if !clock.Sleep(ctx, linkPoll) {
			return ctx.Err()
		}
		states, err = gateway.ReadPatches(ctx, n.DataDir)
	}
	return err
}

func reloadGateway(ctx context.Context, n *config.Node) (states gatewayStates, running bool, err error) {
	states, err = gateway.ReloadPatches(ctx, n.DataDir)
	if errors.Is(err, control.ErrNotRunning) {
		return nil, false, nil
	}
	if err != nil {
		err = &cli.Error{Code: cli.Unavailable, What: n.File + " is written, but the running gateway has not reloaded it", Cause: err.Error(),
			Next: "correct the cause and repeat the command, or sudo systemctl restart statnet-gateway", Err: err}
	}
	return states, true, err
}

func (r *Assigned) rows(f cli.Format) cli.Rows {
	rows := cli.Rows{Head: []string{"PATIENT", "PATCH", "SOURCE", "LINK", "STATE"}}
	source, link := r.Address+", "+r.Profile, "not encrypted"
	switch {
	case r.Synthetic:
		source, link = "synthetic", "-"
	case r.Legacy:
		link = "encrypted, legacy pairing"
	case r.Paired:
		link = "encrypted"
	}
	patient, state := r.Patient, r.State
	if r.Number != numbered.None && f == cli.Table {
		patient = cmp.Or(r.Wearer, "-")
		if r.waits() {
			state = "in stock"
		}
	}
	rows.Add(patient, r.Patch, source, link, state)
	note := func(applies bool, text string) {
		if applies {
			rows.Notes = append(rows.Notes, text)
		}
	}
	note(!r.Changed, "nothing to do: node.yaml has this entry already")
	note(r.TakenFrom != "", r.describeTaken())
	if r.Number != numbered.None {
		rows.Notes = append(rows.Notes, r.stockNotes()...)
	} else {
		note(r.Replaced != "", r.Replaced+" is no longer used; the recording of "+r.Patient+" continues with the new patch")
		note(r.DeletesSynthetic, "the synthetic data of "+r.Patient+" is deleted when this patch starts")
		note(r.waits(), "recording starts automatically after statnet patient admit "+r.Patient+" --gateway "+r.Gateway+" (or patient move) on the operator's machine")
		rows.Notes = append(rows.Notes, r.loanNotes()...)
	}
	kind := health.PatchState{State: r.State}.Kind()
	note(kind == health.Down, "the gateway keeps trying to connect; sudo statnet doctor shows the state")
	return rows
}

// Removed is the result of `patch remove`.
type Removed struct {
	Schema  string `json:"schema"`
	Patient string `json:"patient"`
	Changed bool   `json:"changed"`         // node.yaml
	Running bool   `json:"gateway_running"` // and has reloaded node.yaml

	patch        numbered.Patch    // if Patient is the label of a numbered patch
	formerWearer string            // of that patch
	after        health.PatchState // of a patient, who may have a lent patch
}

func removePatch(ctx context.Context, n *config.Node, patient string) (r Removed, err error) {
	var states gatewayStates
	states, _ = gateway.ReadPatches(ctx, n.DataDir) // the reload reports a fault of the gateway
	r = Removed{Schema: "statnet.patch-remove.v1", Patient: patient, patch: states.stockPatch(patient)}
	r.formerWearer = states.wearer(r.patch)
	if r.Changed, err = nodeconfig.RemovePatches(n.File, patient); err != nil {
		return r, explainEdit(n, err)
	}
	states, r.Running, err = reloadGateway(ctx, n)
	r.after = states.of(patient)
	return r, err
}

func (r Removed) rows() cli.Rows {
	rows := cli.Rows{Head: []string{"PATIENT", "PATCH"}}
	switch {
	case r.Changed:
		rows.Add(r.Patient, "removed from node.yaml; the recordings remain")
	case r.patch != numbered.None:
		rows.Add(r.Patient, "nothing to do: this gateway has no "+r.patch.String())
	case r.after.Number != numbered.None:
		rows.Add(r.Patient, "nothing to do: the patient has no entry in node.yaml")
	default:
		rows.Add(r.Patient, "nothing to do: the patient has no patch on this gateway")
	}
	const endLoan = "; change or return it on the page Ward, or with statnet patient admit --strap"
	switch {
	case r.formerWearer != "":
		rows.Notes = []string{r.formerWearer + " wore " + r.patch.String() + " and is no longer recorded" + endLoan}
	case r.after.Number != numbered.None:
		rows.Notes = []string{r.Patient + " is recorded by " + r.after.Number.String() + ", which the policy lends" + endLoan}
	case r.after.Withheld != "":
		rows.Notes = []string{"the policy lends " + r.Patient + " a patch, which the gateway may start to record" + endLoan}
	}
	return rows
}
