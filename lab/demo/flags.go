package demo

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/internal/cli"
	"statnet/lab/radio"
	"statnet/lab/radio/patch"
	"statnet/stat"
)

// flags is the command line as it was typed.
type flags struct {
	records, rr                    []string
	read                           file.Options // how recordings are read
	rateHz                         int          // whole, as in node.yaml
	stat, sig, history, keep, bins string
	quantile, receipt, ptnt        string
	report                         string
	proofs, dashboard, ecg         bool

	radio        bool
	kind, listen string

	cheat string

	warnings []string // about the recordings; set by plan
}

// A history costs 9 proofs for every five minutes.
const (
	shortHistory = "30m"
	longHistory  = "1h" // without proofs
)

// plan is what the flags ask to be shown.
func (f *flags) plan(set *pflag.FlagSet, now time.Time) (Plan, *Radio, error) {
	if f.dashboard && (f.radio || f.cheat != "") {
		return Plan{}, nil, usage("--dashboard: only without --radio and --cheat, which end with their question")
	}
	if len(f.records)+len(f.rr) == 0 && (f.read.Content != "" || f.read.Column != "") {
		return Plan{}, nil, usage("--content and --column: only with --record or --rr")
	}
	if f.radio || set.Changed("radio-kind") || set.Changed("listen") {
		radio, err := f.air(set)
		if err != nil {
			return Plan{}, nil, err
		}
		return radio.plan(now), radio, nil
	}
	if !f.proofs && !set.Changed("history") {
		f.history = longHistory
	}
	history, err := config.ParseDuration(f.history)
	if err != nil || history.Std() < 10*time.Minute || history.Std() > 24*time.Hour {
		return Plan{}, nil, usage("--history %s: must be a duration from 10m to 24h, e.g. 30m", f.history)
	}
	plan := Synthetic(history.Std(), f.dashboard || f.keep != "", now) // a later query needs later heartbeats
	switch {
	case len(f.records) > 0 && len(f.rr) > 0:
		err = usage("--record and --rr: give one of them")
	case len(f.records) > 0:
		plan, err = f.replay(set, "record", f.records, now)
	case len(f.rr) > 0:
		plan, err = f.replay(set, "rr", f.rr, now)
	case f.dashboard:
		plan = plan.toLookAt()
	}
	return plan, nil, err
}

// air is the radio that the flags ask for. go-ble's logger has to be off before
// a program starts: this one becomes itself anew for that.
func (f *flags) air(set *pflag.FlagSet) (*Radio, error) {
	for _, other := range []string{"history", "record", "record-signal", "rr", "cheat"} {
		if set.Changed(other) {
			return nil, usage("--radio and --%s: give one of them; patches on the air have no past", other)
		}
	}
	if !f.radio {
		return nil, usage("--radio-kind and --listen: only with --radio")
	}
	if !slices.Contains(patch.Kinds(), patch.Kind(f.kind)) {
		return nil, usage("--radio-kind %s: must be one of %s, e.g. %s", f.kind, radio.Kinds(), patch.Statnet)
	}
	listen, err := config.ParseDuration(f.listen)
	if err != nil || listen.Std() < time.Minute || listen.Std() > 24*time.Hour {
		return nil, usage("--listen %s: must be a duration from 1m to 24h, e.g. 5m", f.listen)
	}
	if err := radio.Silence(); err != nil {
		return nil, err
	}
	return &Radio{Kind: patch.Kind(f.kind), Listen: listen.Std()}, explainAir()
}

// query is what `statnet query` is told beside the window. The dashboard opens on what it asks, and
// that is about each patient unless somebody wants to know something else.
func (f *flags) query(set *pflag.FlagSet, globals cli.Globals) ([]string, error) {
	if f.dashboard && !slices.ContainsFunc([]string{"stat", "signal", "quantile", "bins"}, set.Changed) {
		f.stat, f.ecg = string(stat.Course), true
	}
	query := []string{"--stat", f.stat, "--signal", f.sig, "--output", string(globals.Output)}
	for _, o := range []struct{ flag, value string }{{"--quantile", f.quantile}, {"--bins", f.bins}, {"--patient", f.ptnt}} {
		if o.value != "" {
			query = append(query, o.flag, o.value)
		}
	}
	if f.ecg {
		query = append(query, "--ecg")
	}
	for _, out := range [][2]string{{"--receipt", f.receipt}, {"--report", f.report}} {
		if out[1] == "" {
			continue
		}
		path, err := filepath.Abs(out[1])
		if err != nil {
			return nil, err
		}
		query = append(query, out[0], path)
	}
	return query, nil
}

func usage(format string, args ...any) error {
	return cli.Usagef("statnet demo --help", format, args...)
}
