package ecg

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"statnet/ecg/score"
	"statnet/internal/cli"
	"statnet/internal/output"
)

// scoreOptions are the flags of `ecg score`.
type scoreOptions struct {
	records string // comma separated, "" for all
	score.Options
	full, quiet  bool
	json, csv    string // files
	allowMissing bool
}

// scoreDir runs `ecg score`. A record without detections causes exit code 3
// unless --allow-missing is set.
func scoreDir(w, warn io.Writer, refDir, detDir string, o scoreOptions) error {
	help := "statnet ecg score --help"
	if !(o.WindowMS > 0 && o.WindowMS <= 1000) {
		return cli.Usagef(help, "--window-ms %g: must be above 0 and up to 1000, e.g. 150", o.WindowMS)
	}
	if !(o.LearnS >= 0 && o.LearnS <= 1e6) {
		return cli.Usagef(help, "--learn-s %g: must not be negative, e.g. 300", o.LearnS)
	}
	if err := output.Check(o.files()); err != nil {
		return err
	}
	var names []string
	if o.records != "" {
		names = strings.Split(o.records, ",")
	}
	recs, missing, err := score.Dir(refDir, detDir, names, o.Options)
	if err != nil {
		return badInput(err, help)
	}
	if len(missing) > 0 {
		fmt.Fprintln(warn, "missing detections:", cli.Printable(strings.Join(missing, " ")))
		if !o.allowMissing || len(recs) == 0 {
			return &cli.Error{Code: cli.Partial, What: fmt.Sprintf("no detections of %s in %s", cli.Count(len(missing), "record"), detDir),
				Cause: "statnet ecg detect was not run on them", Next: "statnet ecg detect RECORD... --samples-only --out-dir " + cli.QuotePath(detDir)}
		}
	}
	view := "ec57"
	if o.full {
		view = "full"
	}
	fmt.Fprintf(w, "# %s vs %s  window %g ms  per-record view: %s\n", cli.Printable(detDir), cli.Printable(refDir), o.WindowMS, view)
	shown := slices.Clone(recs)
	for i := range shown {
		shown[i].Name = cli.Printable(shown[i].Name)
	}
	if err := score.WriteTable(w, shown, o.full, o.quiet); err != nil {
		return fmt.Errorf("write table: %w", err)
	}
	return o.export(recs)
}

// files returns the files of --json and --csv.
func (o scoreOptions) files() (asJSON, asCSV output.File) {
	kind := output.Kind{Name: "file of scores", Example: "scores", IsEarlier: output.Begins(`\{\s*"records": \{.*"ec57": |record,view,beats,tp,fn,fp,`)}
	return output.File{Flag: "--json", Path: o.json, Kind: kind}, output.File{Flag: "--csv", Path: o.csv, Kind: kind}
}

// export writes the files of --json and --csv.
func (o scoreOptions) export(recs []score.Record) error {
	asJSON, asCSV := o.files()
	b, err := json.MarshalIndent(score.NewReport(recs), "", " ")
	if err != nil {
		return fmt.Errorf("encode scores: %w", err)
	}
	return cmp.Or(asJSON.WriteBytes(b), asCSV.Write(func(w io.Writer) error { return cli.WriteCSV(w, score.Sheet(recs)) }))
}
