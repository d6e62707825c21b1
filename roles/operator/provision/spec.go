package provision

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"statnet/config"
	"statnet/roles/node/numbered"
)

// Defaults of a Spec.
const (
	DefaultName     = "ward.example"
	DefaultBasePort = 7000
	DefaultQuerier  = "dr-a"
	OperatorID      = "op-1"
	OfficerID       = "dpo-1"
	CohortAll       = "all" // the cohort of every patient
)

// DefaultPolicy lets the first querier ask everything about the cohort of all
// patients and about each of them. It is a start for a demonstration, not a
// policy for a hospital.
func DefaultPolicy(c *config.Cluster) []config.Rule {
	cohorts := numbered.Cohorts(c)
	if len(c.Queriers) == 0 || len(cohorts) == 0 {
		return nil
	}
	all := cohorts[0]
	return []config.Rule{{
		Querier: c.Queriers[0].ID, Statistics: config.Statistics(), Signals: []string{"rr", "hr"},
		Cohorts: []string{all.ID}, Patients: all.Patients, MinCohort: min(3, len(all.Patients)), Purpose: "clinical",
	}}
}

// Synthetic gives each patient one synthetic patch with that much history, live
// from then on. Every other patient has occasional ectopic beats.
func Synthetic(history config.Duration) func(int, string) []config.Source {
	return func(gateway int, patient string) []config.Source {
		seed := uint64(1)
		for _, c := range []byte(patient) { // the same id gives the same heart on every machine
			seed = seed*131 + uint64(c)
		}
		rhythm := [...]string{"sinus", "ectopy"}[seed%2]
		return []config.Source{{Kind: config.SourceSynth, RateHz: 250, Rhythm: rhythm, Seed: seed % 1_000_000, History: history, Live: true}}
	}
}

// WithRhythms replaces the rhythms of some patients of synthetic sources.
func WithRhythms[Rhythm ~string](healthy func(int, string) []config.Source, byPatient map[string]Rhythm) func(int, string) []config.Source {
	return func(gateway int, patient string) []config.Source {
		sources := healthy(gateway, patient)
		if rhythm, ill := byPatient[patient]; ill {
			sources[0].Rhythm = string(rhythm)
		}
		return sources
	}
}

// UseSources replaces the patches of every patient of a ward with the given sources.
func UseSources(w *config.Ward, sources func(gateway int, patient string) []config.Source) {
	for i, g := range w.Gateways {
		patients := slices.Clone(g.Patients)
		for _, p := range g.Patches {
			patients = append(patients, p.Patient)
		}
		slices.Sort(patients)
		var patches []config.Patch
		for _, patient := range slices.Compact(patients) {
			for _, s := range sources(i, patient) {
				patches = append(patches, config.Patch{ID: fmt.Sprintf("patch-%d", len(patches)+1), Patient: patient, Source: s})
			}
		}
		w.Gateways[i].Patches = patches
	}
}

func (s Spec) withDefaults() Spec {
	s.Name = cmp.Or(s.Name, DefaultName)
	s.Gateways = cmp.Or(s.Gateways, 3)
	s.Servers = cmp.Or(s.Servers, 3)
	s.Verifiers = cmp.Or(s.Verifiers, 4)
	s.Patients = cmp.Or(s.Patients, 3*s.Gateways)
	if s.PatientsOf == nil && s.Gateways > 0 && s.Patients > 0 {
		s.PatientsOf = distributePatients(s.Gateways, s.Patients)
	}
	s.Host = cmp.Or(s.Host, "127.0.0.1")
	s.BasePort = cmp.Or(s.BasePort, DefaultBasePort)
	if s.Addresses == nil && s.Servers > 0 && s.Verifiers > 0 {
		s.Addresses = s.portAddresses()
	}
	if s.Queriers == nil {
		s.Queriers = []string{DefaultQuerier}
	}
	if s.Policy == nil {
		s.Policy = DefaultPolicy
	}
	if s.Sources == nil {
		s.Sources = Synthetic(config.Duration(time.Hour))
	}
	if s.Ward != nil {
		s.Name = s.Ward.Name
	}
	s.LogLevel = cmp.Or(s.LogLevel, "info")
	s.FlushInterval = cmp.Or(s.FlushInterval, config.Duration(time.Minute))
	if s.Validity == 0 && !s.Issuer { // long enough for an issuer that runs now and then
		s.Validity = 365 * 24 * time.Hour
	}
	if s.Now.IsZero() {
		s.Now = time.Now()
	}
	s.Now = s.Now.UTC()
	return s
}

// distributePatients gives each gateway a block of the patients p-0001, p-0002, …
func distributePatients(gateways, patients int) [][]string {
	out := make([][]string, gateways)
	next := 1
	for g := range out {
		share := patients / gateways
		if g < patients%gateways {
			share++
		}
		for range share {
			out[g] = append(out[g], fmt.Sprintf("p-%04d", next))
			next++
		}
	}
	return out
}

// addressAt returns the address of the port at an offset from BasePort.
func (s Spec) addressAt(offset int) string {
	return net.JoinHostPort(s.Host, strconv.Itoa(s.BasePort+offset))
}

func (s Spec) portAddresses() *Addresses {
	var a Addresses
	for i := range s.Servers {
		a.Servers = append(a.Servers, s.addressAt(1+i))
	}
	for i := range s.Verifiers {
		a.Verifiers = append(a.Verifiers, s.addressAt(101+i))
		a.Raft = append(a.Raft, s.addressAt(201+i))
	}
	return &a
}
