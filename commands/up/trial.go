package up

import (
	"time"

	"statnet/config"
	"statnet/ecg/synth"
	"statnet/roles/node/numbered"
	"statnet/roles/operator/provision"
)

// trialFile describes the ward of --synthetic, apart from its patches and policy.
const trialFile = `version: 1
name: ward.example
host: 127.0.0.1
gateways:
  - {id: gw-1, patients: [p-0001, p-0002]}
  - {id: gw-2, patients: [p-0003, p-0004]}
queriers: [{id: dr-a}]
`

// The lengths of a trial's history. A rhythm's episodes lie in the first 20 minutes of every 24 hours, so both histories have
// them in the last hour. The day also covers --window 24h, which ends some minutes in the past.
const (
	provenHistory   = config.Duration(time.Hour) // proving a day would take minutes of CPU time for each patient
	unprovenHistory = config.Duration(24*time.Hour + 30*time.Minute)
)

// trialRhythms gives one patient pauses and another paroxysmal AF.
var trialRhythms = map[string]synth.Rhythm{"p-0002": synth.SSS, "p-0003": synth.PAF}

// addTrialPatients gives the ward its synthetic patches, and its doctor every right to them.
func addTrialPatients(w *config.Ward) {
	history := unprovenHistory
	if w.Proofs == config.CeremonyAuto {
		history = provenHistory
	}
	provision.UseSources(w, provision.WithRhythms(provision.Synthetic(history), trialRhythms))
	w.Policy = provision.DefaultPolicy(w.Cluster(func(string, string) config.Hex { return nil }))
	w.Policy[0].Statistics = append(w.Policy[0].Statistics, config.ECG)
}

// trialPatches is the number of spare patches of each gateway of a trial.
const trialPatches = 2

// addTrialPatches gives each gateway spare synthetic patches, which are numbered throughout the ward. They have no history,
// because a patch records nobody before it is lent. Only node.yaml can list them: a patch of ward.yaml needs a patient.
func addTrialPatches(c *config.Cluster, nodes map[string]*config.Node) {
	n := numbered.None
	for i, g := range c.Gateways {
		gateway := nodes[config.RoleGateway+"/"+g.ID]
		for range trialPatches {
			n++
			gateway.Patches = append(gateway.Patches, config.Patch{ID: n.Label(), Patient: n.Label(), Source: provision.Synthetic(0)(i, n.Label())[0]})
		}
		*gateway = gateway.WithDefaults()
	}
}
