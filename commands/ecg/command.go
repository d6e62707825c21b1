// Package ecg is the command `statnet ecg`: the detector, its score, heart
// rate variability, timed events and synthetic ECG, on files.
//
//	RECORD ──detect──▶ beats ──score──▶ Se, PPV        RECORD ──hrv──▶ sums, hints
//	synth ──▶ RECORD with known beats, or with noise      RECORD ──events──▶ pauses, VT, VF
//
// The gateway finds beats in files by the same call, wfdb.Record.Beats, so that
// what this command prints is what a query counts.
package ecg

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"statnet/ecg/score"
	"statnet/internal/cli"
	"statnet/internal/recording"
	"statnet/stat"
)

// Command returns the `ecg` command.
func Command() *cobra.Command {
	c := &cobra.Command{Use: "ecg", Short: "Analyse ECG files, score beat detection, generate test ECG"}
	c.AddCommand(detectCommand(), scoreCommand(), hrvCommand(), eventsCommand(), synthCommand())
	return c
}

func detectCommand() *cobra.Command {
	var o detectOptions
	c := &cobra.Command{
		Use:   "detect RECORD...",
		Short: "Find the R peaks of WFDB records, or of an ECG in a text file",
		Example: "  statnet ecg detect mitdb/100 --output csv\n" +
			"  statnet ecg detect mitdb/100 mitdb/104 --samples-only --decimals 2 --out-dir det",
		Args: atLeastOne,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.bind(cmd)
			o.command.ListPath = "statnet ecg hrv"
			return detectAll(cmd.OutOrStdout(), args, o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.output, cli.FlagOutput, "", strings.Join(detectFormats, ", ")+" (default csv)")
	f.BoolVar(&o.samples, "samples-only", false, "sample indices only, one per line, as input for statnet ecg score")
	f.IntVar(&o.decimals, "decimals", 0, "decimals of --samples-only, 0 to 3")
	f.StringVar(&o.outDir, "out-dir", "", "write DIR/RECORD.txt (samples only), or DIR/RECORD.FORMAT with --output")
	o.source.flags(c)
	tuningFlag(c, &o.tuning)
	f.StringVar(&o.plot, "plot", "", "draw strip, tachogram and Poincare plot into this SVG file")
	return c
}

func tuningFlag(c *cobra.Command, tuning *string) {
	c.Flags().StringVar(tuning, "tuning", "", "YAML file of detector constants instead of the built-in set; absent keys are the papers'")
}

func (o *source) flags(c *cobra.Command) {
	recording.AddFlags(c.Flags(), &o.declared)
	c.Flags().Float64Var(&o.declared.RateHz, "rate", 0, recording.RateUsage)
	c.Flags().IntVar(&o.signal, "signal", 0, "signal of the record; 0 is the first that is an ECG")
}

// bind takes from the parsed command line what its flags do not hold.
func (o *source) bind(c *cobra.Command) {
	o.notes, o.forced = c.ErrOrStderr(), c.Flags().Changed("signal")
	o.command = recording.Command{Path: c.CommandPath(), Flags: c.Flags(), SignalFlag: "signal"}
}

// atLeastOne is cobra's check with our message and exit code.
func atLeastOne(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.Usagef(cmd.CommandPath()+" --help", "%s: needs a record, e.g. mitdb/100", cmd.CommandPath())
	}
	return nil
}

func scoreCommand() *cobra.Command {
	o := scoreOptions{}
	c := &cobra.Command{
		Use:   "score REFDIR DETDIR",
		Short: "Score the detections of DETDIR against the annotations REFDIR/RECORD.atr, as EC57 and bxb do",
		Args:  cli.Exactly[*cobra.Command](2, "REFDIR and DETDIR", "statnet ecg score mitdb detected"),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.quiet, _ = cmd.Flags().GetBool(cli.FlagQuiet)
			return scoreDir(cmd.OutOrStdout(), cmd.ErrOrStderr(), args[0], args[1], o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.records, "records", "", "comma-separated names (default: every .atr file)")
	f.Float64Var(&o.WindowMS, "window-ms", score.Default().WindowMS, "matching window, ms")
	f.Float64Var(&o.LearnS, "learn-s", score.Default().LearnS, "learning period that view ec57 does not score, s")
	f.BoolVar(&o.full, "full", false, "per-record table over the whole record")
	f.StringVar(&o.json, "json", "", "write all figures to this file")
	f.StringVar(&o.csv, "csv", "", "write both views of every record to this file")
	f.Bool(cli.FlagQuiet, false, "pooled lines only")
	f.BoolVar(&o.allowMissing, "allow-missing", false, "score what there is")
	return c
}

func hrvCommand() *cobra.Command {
	o := hrvOptions{}
	c := &cobra.Command{
		Use:   "hrv RECORD",
		Short: "Heart rate variability and screening hints of an ECG, its labels, or a list of RR intervals",
		Args:  cli.Exactly[*cobra.Command](1, "RECORD", "statnet ecg hrv mitdb/100"),
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			o.output = g.Output
			o.bind(cmd)
			if err := o.complete(); err != nil {
				return err
			}
			return hrv(cmd.OutOrStdout(), args[0], o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.from, "from", "detect", "atr (the record's labels) or detect")
	f.StringVar(&o.annotator, "annotator", "atr", "which labels of the record --from atr reads: the extension of their file, e.g. qrs")
	f.StringVar(&o.beats, "beats", "", "nn (labelled normal), all, or clean (default: nn with --from atr, else clean)")
	f.StringVar(&o.limits, "limits", "none", "keep intervals within LOW-HIGH ms, or none")
	f.Int32Var(&o.pauseMS, "pause-ms", stat.MinPause, "a longer interval is a pause")
	o.source.flags(c)
	tuningFlag(c, &o.tuning)
	f.StringVar(&o.plot, "plot", "", "draw tachogram and Poincare plot into this SVG file")
	return c
}

func eventsCommand() *cobra.Command {
	var o eventsOptions
	c := &cobra.Command{
		Use:   "events RECORD",
		Short: "List the pauses, ventricular rhythms and rate episodes of an ECG, most urgent first",
		Long: "Lists the timed events of a Holter report, by the analysis that gateways run: asystole and pauses, suspected\n" +
			"ventricular fibrillation and tachycardia, bradycardia, tachycardia, irregular rhythm, lost signal and artefact.\n" +
			"A list of RR intervals shows only pauses, five-minute rates and irregular rhythm.\n" +
			"This is a screening aid: it is no alarm system and makes no diagnosis. The exit code does not depend on the events.",
		Example: "  statnet ecg events holter.edf\n" +
			"  statnet ecg events mitdb/207 --signal 1 --output json",
		Args: cli.Exactly[*cobra.Command](1, "RECORD", "statnet ecg events mitdb/207"),
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			o.output = g.Output
			o.bind(cmd)
			return printEvents(cmd.OutOrStdout(), args[0], o)
		},
	}
	o.source.flags(c)
	tuningFlag(c, &o.tuning)
	return c
}

// complete fills the default of --beats and checks the values.
func (o *hrvOptions) complete() error {
	if !slices.Contains([]string{"atr", "detect"}, o.from) {
		return cli.Usagef("statnet ecg hrv --help", "--from %s: must be atr or detect, e.g. detect", o.from)
	}
	if o.from == "atr" && (o.declared.Content != "" || o.declared.Column != "") {
		return cli.Usagef("statnet ecg hrv --help", "--from atr reads the record's labels, which have no columns: omit --content and --column")
	}
	if o.beats == "" {
		o.beats = "clean"
		if o.from == "atr" {
			o.beats = "nn"
		}
	}
	if !slices.Contains([]string{"nn", "all", "clean"}, o.beats) {
		return cli.Usagef("statnet ecg hrv --help", "--beats %s: must be nn, all or clean, e.g. clean", o.beats)
	}
	return nil
}

func synthCommand() *cobra.Command {
	var o synthOptions
	c := &cobra.Command{
		Use:   "synth --out PATH",
		Short: "Make a record whose beats are known, or disturb a record with noise",
		Example: "  statnet ecg synth --out /tmp/sinus --seconds 60 --rate 250 --rhythm pvc --seed 1\n" +
			"  statnet ecg synth --out /tmp/vt --seconds 600 --rhythm vt --start 2026-11-20T08:00:00Z\n" +
			"  statnet ecg synth --record mitdb/119 --noise em:0 --seed 1 --out /tmp/119",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return makeSynth(o) },
	}
	f := c.Flags()
	f.StringVar(&o.out, "out", "", "record to write: PATH.hea, .dat, .atr and truth in nanoseconds, .csv")
	f.IntVar(&o.seconds, "seconds", 60, "length")
	f.Float64Var(&o.rateHz, "rate", 250, "sampling rate, 100 to 1000 Hz")
	f.StringVar(&o.rhythm, "rhythm", "sinus", "sinus, af, pvc, brady, tachy, pause, flat, rail, drop, off, sss, ectopy or vt")
	f.StringVar(&o.start, "start", "", "make the synthetic patient of --seed, as a gateway does, beginning at this time, e.g. 2026-11-20T08:00:00+01:00")
	f.Uint64Var(&o.seed, "seed", 1, "the same seed makes the same record")
	f.StringVar(&o.record, "record", "", "disturb this record instead")
	f.StringVar(&o.noise, "noise", "", "KIND:DECIBEL with KIND pl, ma, bw or em, e.g. em:0")
	return c
}
