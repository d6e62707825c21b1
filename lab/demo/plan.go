package demo

import (
	"fmt"
	"path/filepath"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/ecg/table"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/roles/querier"
	"statnet/stat"
)

// The usual demonstration: nine patches on three gateways.
const (
	figureGateways  = 3
	figurePatients  = 9
	figureServers   = 3
	figureVerifiers = 3
)

// Plan is a demonstration: who has which heartbeats, and which window they
// fill.
type Plan struct {
	Spec     provision.Spec
	From, To time.Time
	Says     string // what the patches are

	Commitments int // about how many proofs of an epoch the past takes
}

// Synthetic is the figure with a synthetic heart on every patch. The whole epochs of history are
// the window. Live patches go on sending after it; the others end with it, so that the gateways
// prove no epoch that the query does not cover.
func Synthetic(history time.Duration, live bool, now time.Time) Plan {
	history = history.Truncate(grain)
	spec, healthy := figure(), provision.Synthetic(config.Duration(history))
	spec.Patients, spec.Gateways = figurePatients, figureGateways
	spec.Sources = func(gateway int, patient string) []config.Source {
		sources := healthy(gateway, patient)
		sources[0].Live = live
		return sources
	}
	epochs := int(history / grain)
	if live {
		epochs++ // one may have ended that a query cannot cover yet
	}
	return Plan{Spec: spec, Commitments: figurePatients * epochs,
		Says: fmt.Sprintf("%d synthetic patches on %d gateways", figurePatients, figureGateways)}.withWindow(history, now)
}

// withWindow returns the plan with the latest window of this length that may be queried now. Every
// source begins with the window, whenever its gateway starts.
func (p Plan) withWindow(length time.Duration, now time.Time) Plan {
	p.To = floor(now.Add(-querier.EpochDelay))
	p.From = p.To.Add(-length)
	if undated := p.Spec.Sources; undated != nil {
		p.Spec.Sources = func(gateway int, patient string) []config.Source {
			sources := undated(gateway, patient)
			for i := range sources {
				sources[i].Start = p.From
			}
			return sources
		}
	}
	return p
}

// Replay gives every file a patient; like is a source as each of them is read.
// Files are dealt to up to three gateways in turn; a single list of intervals
// goes to three gateways, so that there is a sum.
func Replay(flag string, files []string, like config.Source, now time.Time) (Plan, error) {
	spec := figure()
	longest := time.Duration(0)
	var sources []config.Source
	for _, name := range files {
		path, err := filepath.Abs(name)
		if err != nil {
			return Plan{}, err
		}
		s := like
		s.File = path
		d, err := examine(&s)
		if err != nil {
			return Plan{}, cli.Usagef("statnet ecg hrv "+name, "--%s %s: %v", flag, name, err)
		}
		if d <= 0 {
			return Plan{}, cli.Usagef("statnet ecg hrv "+name, "--%s %s: holds no heartbeats", flag, name)
		}
		longest = max(longest, d)
		sources = append(sources, s)
	}
	gateways := min(figureGateways, len(files))
	if len(files) == 1 && sources[0].Kind == config.SourceRR {
		gateways, sources = figureGateways, []config.Source{sources[0], sources[0], sources[0]}
	}
	of := map[string]config.Source{}
	spec.PatientsOf = make([][]string, gateways)
	for i, s := range sources {
		patient := fmt.Sprintf("p-%04d", i+1)
		of[patient] = s
		spec.PatientsOf[i%gateways] = append(spec.PatientsOf[i%gateways], patient)
	}
	// The window ends with the last epoch that has beats.
	length := (longest + grain - 1).Truncate(grain)
	if int64(length/grain) > stat.MaxEpochs {
		return Plan{}, cli.Usagef("statnet demo --help", "--%s: %v of heartbeats are more than one question may cover", flag, longest)
	}
	spec.Sources = func(_ int, patient string) []config.Source { return []config.Source{of[patient]} }
	return Plan{Spec: spec, Commitments: len(sources) * int(length/grain),
		Says: querier.Count(len(sources), "recording") + " on " + querier.Count(gateways, "gateway")}.withWindow(length, now), nil
}

func figure() provision.Spec {
	return provision.Spec{Name: "demo.example", Servers: figureServers, Verifiers: figureVerifiers, Policy: withECG}
}

// withECG lets the doctor of the demonstration see the ECG of her patients, too: no other policy
// does unless somebody writes it.
func withECG(c *config.Cluster) []config.Rule {
	rules := provision.DefaultPolicy(c)
	for i := range rules {
		rules[i].Statistics = append(rules[i].Statistics, config.ECG)
	}
	return rules
}

// grain is the length of an epoch.
const grain = record.WindowGrain * time.Second

func floor(t time.Time) time.Time { return t.UTC().Truncate(grain) }

// examine names the kind of a source's file and says how much time it covers.
func examine(s *config.Source) (time.Duration, error) {
	r, err := file.Open(s.File, file.Options{Options: table.Options{Unit: s.Unit, RateHz: float64(s.RateHz)}, Signal: s.Signal})
	if err != nil {
		return 0, err
	}
	if r.ECG != nil {
		s.Kind = config.SourceWFDB
		return r.ECG.Length(r.Signal), nil
	}
	s.Kind = config.SourceRR
	last := int64(-1000)
	err = r.Beats(1, func(b ecg.Beat) error { last = b.At; return nil })
	return time.Duration(last)*time.Microsecond + time.Millisecond, err
}
