package ecg

import (
	"bytes"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/internal/output"
)

// synthOptions are the flags of `ecg synth`.
type synthOptions struct {
	out     string
	seconds int
	rateHz  float64
	rhythm  string
	seed    uint64
	start   string // of a synthetic patient; "" for the test signal
	record  string // add noise to this record instead
	noise   string // KIND:SNR
}

const synthHelp = "statnet ecg synth --help"

// runSynth runs `ecg synth`. It writes a synthetic record with its ground
// truth, or adds noise to an existing record.
func runSynth(o synthOptions) error {
	if o.out == "" {
		return cli.Usagef(synthHelp, "--out: required, e.g. --out /tmp/sinus")
	}
	name := filepath.Base(o.out)
	if o.record != "" && o.start != "" {
		return cli.Usagef(synthHelp, "--record and --start: give one of them")
	}
	if o.record != "" {
		return o.addNoise(name)
	}
	if o.noise != "" {
		return cli.Usagef(synthHelp, "--noise %s: needs --record PATH, the record to add noise to", o.noise)
	}
	if o.seconds < 1 || o.seconds > 86_400 {
		return cli.Usagef(synthHelp, "--seconds %d: must be 1 to 86400, e.g. 60", o.seconds)
	}
	if !(o.rateHz >= 100 && o.rateHz <= 1000) {
		return cli.Usagef(synthHelp, "--rate %g: must be 100 to 1000 Hz, e.g. 250", o.rateHz)
	}
	patient, err := o.parsePatient()
	if err != nil {
		return err
	}
	rate := int64(math.Round(o.rateHz * 1000))
	g, err := synth.New(synth.Config{RateMilliHz: rate, Rhythm: synth.Rhythm(o.rhythm), Seed: o.seed, Patient: patient})
	if err != nil {
		return cli.Usagef(synthHelp, "--rhythm %s: must be one of %v", o.rhythm, synth.Rhythms())
	}
	counts := make([]int32, int64(o.seconds)*rate/1000)
	for i := range counts {
		counts[i] = g.Next() // 1 uV; synth.Missing is wfdb.Missing
	}
	head := wfdb.OneSignal(name, rate, 1000, "synth")
	head.Comments = []string{fmt.Sprintf(" rhythm %s seed %d: a test signal, not physiology", o.rhythm, o.seed)}
	return o.writeSynthetic(head, counts, g.Truth(nil), rate)
}

// parsePatient returns the synthetic patient that --start asks for, or nil for the test signal.
func (o synthOptions) parsePatient() (*synth.Patient, error) {
	if o.start == "" {
		return nil, nil
	}
	start, err := time.Parse(time.RFC3339, o.start)
	if err != nil {
		return nil, cli.Usagef(synthHelp, "--start %s: must be a time with its zone, e.g. 2026-11-20T08:00:00+01:00", o.start)
	}
	return &synth.Patient{Seed: o.seed, Start: start}, nil
}

func (o synthOptions) writeSynthetic(head wfdb.Header, counts []int32, truth []synth.Beat, rate int64) error {
	rec, err := wfdb.NewRecord(head, [][]int32{counts})
	if err != nil {
		return cli.Usagef(synthHelp, "--out %s: %s", o.out, err)
	}
	var ann []wfdb.Annotation
	csv := bytes.NewBufferString("time_ns,kind\n")
	for _, b := range truth {
		code, kind := uint8(wfdb.CodeNormal), "N"
		switch {
		case b.Wide:
			code, kind = wfdb.CodePVC, "V"
		case b.Supraventricular:
			code, kind = wfdb.CodeAPB, "A"
		}
		ann = append(ann, wfdb.Annotation{Sample: nearestSample(b.AtNs, rate), Code: code})
		fmt.Fprintf(csv, "%d,%s\n", b.AtNs, kind)
	}
	labels, err := wfdb.AppendAnnotations(nil, ann)
	if err != nil {
		return err
	}
	return o.writeRecord(rec, labels, csv.Bytes())
}

func nearestSample(ns, rateMilliHz int64) int64 {
	return int64(math.Round(float64(ns) / 1e9 * float64(rateMilliHz) / 1000))
}

// addNoise adds noise to signal 0 of an annotated record.
func (o synthOptions) addNoise(name string) error {
	kind, snr, err := parseNoise(o.noise)
	if err != nil {
		return err
	}
	rec, err := wfdb.Open(o.record)
	if err != nil {
		return badInput(err, "ls "+cli.QuotePath(filepath.Dir(o.record)))
	}
	labels, err := fs.ReadFile(wfdb.Disk, strings.TrimSuffix(o.record, ".hea")+".atr")
	if err != nil {
		return badInput(err, "ls "+o.record+".atr")
	}
	ann, err := wfdb.ParseAnnotations(labels)
	if err != nil {
		return badInput(err, synthHelp)
	}
	noisy, err := synth.Disturb(rec, ann, kind, snr, o.seed, name)
	if err != nil {
		return badInput(err, synthHelp)
	}
	return o.writeRecord(noisy, labels, nil)
}

// writeRecord writes a record, its annotations and, if it is synthetic, its
// ground truth. It writes none of them if one would replace another file.
func (o synthOptions) writeRecord(rec *wfdb.Record, labels, truth []byte) error {
	dir := filepath.Dir(o.out)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make directory for record: %w", err)
	}
	var files []output.File
	var contents [][]byte
	add := func(path string, data []byte) {
		kind := output.Exactly(data)
		kind.IsPublic = o.record == "" // a record with noise is still a patient's ECG
		files, contents = append(files, output.File{Flag: "--out", Path: path, Kind: kind}), append(contents, data)
	}
	header, signals := rec.Encoded()
	add(filepath.Join(dir, rec.Signals[0].File), signals)
	add(o.out+".atr", labels)
	if truth != nil {
		add(o.out+".csv", truth)
	}
	add(filepath.Join(dir, rec.Name+".hea"), header) // last, so that an interrupted write leaves no record
	err := output.Check(files...)
	for i := 0; err == nil && i < len(files); i++ {
		err = files[i].WriteBytes(contents[i])
	}
	return err
}

func parseNoise(s string) (synth.Kind, float64, error) {
	kind, db, ok := strings.Cut(s, ":")
	snr, err := strconv.ParseFloat(db, 64)
	if !ok || err != nil || !(snr >= -40 && snr <= 80) {
		return "", 0, cli.Usagef(synthHelp, "--noise %s: must be KIND:DECIBEL with KIND pl, ma, bw or em, e.g. em:0", s)
	}
	return synth.Kind(kind), snr, nil
}
