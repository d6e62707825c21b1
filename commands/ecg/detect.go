package ecg

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/internal/output"
)

// detectOptions are the flags of `ecg detect`.
type detectOptions struct {
	output   string // csv json yaml table rr atr
	samples  bool   // sample indices only
	decimals int
	outDir   string
	tuning   string
	source
	plot string
}

const detectHelp = "statnet ecg detect --help"

var detectFormats = []string{"csv", "json", "yaml", "table", "rr", "atr"}

// detectAll runs `ecg detect`. Records are handled one after the other; the
// first error ends the run.
func detectAll(w io.Writer, records []string, o detectOptions) error {
	if err := o.validate(len(records)); err != nil {
		return err
	}
	if err := checkPlotName(o.plot, detectHelp); err != nil {
		return err
	}
	tuning, err := readTuning(o.tuning)
	if err != nil {
		return err
	}
	if l := o.newBeatWriter(w); l != nil && o.outDir == "" && o.plot == "" { // one record
		if _, err := o.detectIn(records[0], tuning, l.put); err != nil {
			return err
		}
		return l.flush()
	}
	var all []*detection
	pathOf := map[string]string{} // by the record's name, which its header may give
	for _, path := range records {
		d, err := o.detectIn(path, tuning, nil)
		if err != nil {
			return err
		}
		if o.plot != "" {
			if err := plotDetection(o.plot, d); err != nil {
				return err
			}
		}
		if o.outDir == "" {
			all = append(all, d)
			continue
		}
		if first, ok := pathOf[d.record.Name]; ok {
			return &cli.Error{Code: cli.Usage, What: "--out-dir: the result of " + path + " is not written",
				Cause: "its record has the name " + d.record.Name + ", as has " + first, Next: "name each record once, and give records of one name separate folders"}
		}
		pathOf[d.record.Name] = path
		if err := o.writeToOutDir(d); err != nil {
			return err
		}
	}
	if o.outDir != "" {
		return nil
	}
	return o.print(w, all)
}

// detectIn opens the file at path and runs the detector on its ECG. A file that
// holds only a list of beats is a usage error.
func (o *detectOptions) detectIn(path string, t ecg.Tuning, put func(detectedBeat) error) (*detection, error) {
	r, err := o.open(path)
	if err != nil {
		return nil, err
	}
	if r.ECG == nil {
		o.printInterpretation(path, r)
		return nil, &cli.Error{Code: cli.Usage, What: path + " holds a list of heartbeats, not an ECG", Cause: "it was read as " + r.Says, Next: o.commandFor("hrv", path)}
	}
	o.caveats = new(caveats)
	d, err := o.detect(path, r, t, put, nil)
	if err == nil {
		o.warn(path, d.longGapWarning(o.commandFor("events", path)))
		d.caveats = *o.caveats
	}
	return d, err
}

func (o *detectOptions) validate(records int) error {
	switch {
	case o.decimals < 0 || o.decimals > 3:
		return cli.Usagef(detectHelp, "--decimals %d: must be 0 to 3, e.g. 2", o.decimals)
	case o.samples && o.output != "":
		return cli.Usagef(detectHelp, "--samples-only --output %s: choose one of the two", o.output)
	case o.plot != "" && records > 1:
		return cli.Usagef(detectHelp, "--plot %s: takes one record, not %d", o.plot, records)
	}
	if o.output == "" && o.outDir != "" {
		o.samples = true // a directory is for scoring unless a format is named
	}
	if o.output == "" && !o.samples {
		o.output = "csv"
	}
	if !o.samples && !slices.Contains(detectFormats, o.output) {
		return cli.Usagef(detectHelp, "--output %s: must be one of %v, e.g. csv", o.output, detectFormats)
	}
	if records > 1 && o.outDir == "" && o.output != "json" && o.output != "yaml" && o.output != "table" {
		return cli.Usagef(detectHelp, "%d records in one stream cannot be told apart: add --out-dir DIR, or --output json", records)
	}
	return nil
}

// writeToOutDir writes one record's result to its file in --out-dir.
func (o *detectOptions) writeToOutDir(d *detection) error {
	if err := os.MkdirAll(o.outDir, 0o755); err != nil {
		return fmt.Errorf("make directory for results: %w", err)
	}
	var buf bytes.Buffer
	if err := o.print(&buf, []*detection{d}); err != nil {
		return err
	}
	path := filepath.Join(o.outDir, d.record.Name+"."+cmp.Or(o.output, "txt"))
	return output.File{Flag: "--out-dir", Path: path, Kind: output.Exactly(buf.Bytes())}.WriteBytes(buf.Bytes())
}

func (o *detectOptions) print(w io.Writer, all []*detection) error {
	if l := o.newBeatWriter(w); l != nil {
		for _, f := range all[0].beats {
			if err := l.put(f); err != nil {
				return err
			}
		}
		return l.flush()
	}
	if o.output != "atr" {
		return cli.Print(w, cli.Format(o.output), detectionValue(all), detectionTable(all))
	}
	b, err := wfdb.AppendAnnotations(nil, all[0].annotations())
	if err != nil {
		return err
	}
	_, err = w.Write(b)
	return wrapWriteError(err)
}

// position returns the R peak's position in 1/1024 samples. An interpolated
// peak that lies before the first sample is clamped to it.
func (f detectedBeat) position() int64 { return max(f.offset, 0) }

func (d *detection) annotations() []wfdb.Annotation {
	var out []wfdb.Annotation
	for _, f := range d.beats {
		out = append(out, wfdb.Annotation{Sample: (f.position() + 512) / 1024, Code: wfdb.CodeNormal})
	}
	return out
}

type beatValue struct {
	Sample float64 `json:"sample"`
	TimeUs int64   `json:"time_us"`
	RR     *int32  `json:"rr_ms"` // null for a first beat
	Flags  string  `json:"flags"`
}

type recordValue struct {
	Record   string      `json:"record"`
	Doubt    string      `json:"doubt,omitempty"`
	RateHz   float64     `json:"rate_hz"`
	Observed int         `json:"observed_s"`
	Counts   beatCounts  `json:"counts"`
	Warnings []string    `json:"warnings,omitempty"`
	Beats    []beatValue `json:"beats"`
}

func detectionValue(all []*detection) []recordValue {
	var out []recordValue
	for _, d := range all {
		v := recordValue{Record: d.record.Name, RateHz: float64(d.record.Rate(d.signal)) / 1000, Observed: d.observed, Counts: d.counts, Doubt: d.caveats.doubt(), Warnings: d.caveats.warnings, Beats: []beatValue{}}
		for _, f := range d.beats {
			b := beatValue{Sample: float64(f.position()) / 1024, TimeUs: f.At, Flags: f.Flags.String()}
			if f.Flags&ecg.First == 0 {
				b.RR = &f.RR
			}
			v.Beats = append(v.Beats, b)
		}
		out = append(out, v)
	}
	return out
}

func detectionTable(all []*detection) cli.Rows {
	rows := cli.Rows{Head: []string{"record", "rate", "observed", "beats", "accepted", "rejected", "first"}}
	for _, d := range all {
		if doubt := d.caveats.doubt(); doubt != "" {
			rows.Lead = append(rows.Lead, "DOUBTFUL: "+d.record.Name+": "+doubt+".")
		}
		for _, caution := range d.caveats.cautions {
			rows.Lead = append(rows.Lead, "CAUTION: "+d.record.Name+": "+caution+".")
		}
		c := d.counts
		rows.Add(d.record.Name, fmt.Sprintf("%g Hz", float64(d.record.Rate(d.signal))/1000), fmt.Sprintf("%d s", d.observed), c.Detected, c.Accepted, c.Rejected, c.First)
	}
	return rows
}
