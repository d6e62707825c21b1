//go:build e2e && linux

package update

import (
	"fmt"
	"io/fs"
	"math"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/crypto/zk"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAStudyOutlastsTheUpdateAndNewKeys begins a study with proofs on 0.10.0, continues it with this build,
// and replaces its proof keys. The release's results must be repeatable at every stage, and an auditor
// must confirm every receipt offline. With the new keys, the statistic patients covers the release's epochs.
func TestAStudyOutlastsTheUpdateAndNewKeys(t *testing.T) {
	level.SkipUnlessLong(t, "makes two sets of proof keys, and waits until an epoch has begun and ended")
	s := startStudy(t, harness.Released(t, harness.AuditRelease))

	s.update()
	must.Contains(t, s.checkReleasedResults(zk.System2).output, lacksNewKeys)
	s.sign(s.build, "policy", "grant", "res", "--cohort", "study", "--stat", "patients", "--purpose", "research", "--min-cohort", "10")
	s.refusesPatients(s.to, "statnet ceremony run")

	first := s.replaceKeys()
	must.Contains(t, s.checkReleasedResults(zk.System3).output, beginsTooEarly)

	end := first.Add(harness.Epoch)
	<-time.After(time.Until(end.Add(querier.EpochDelay)))
	fresh := s.ask("dr-a", "variance", first, end, "--patient", "live")
	all := harness.Decode[struct {
		All stat.AllIntervals `json:"all_intervals"`
	}](t, fresh.output).All
	if all.Count < 200 {
		t.Errorf("the first epoch of the new keys lacks all intervals:\n%s", fresh.output)
	}

	across := s.ask("dr-a", "variance", s.to, end, "--patient", "live")
	must.Contains(t, across.output, beginsTooEarly)
	must.Equal(t, across.members["all_intervals"], nil)
	if across.members["beats"].(float64) <= fresh.members["beats"].(float64) {
		t.Errorf("a window across both keys lacks the earlier heartbeats:\n%s", across.output)
	}
	s.ask("dr-a", "course", s.to, end, "--patient", "live")

	s.checkPatients()
}

// checkPatients has res count the cohort's patients, repeat that, and try a wider window.
func (s *study) checkPatients() {
	s.T.Helper()
	first := s.ask("res", "patients", s.from, s.to, "--cohort", "study")
	rate := harness.Decode[struct {
		Figures stat.PerPatient `json:"per_patient"`
	}](s.T, first.output).Figures.HeartRate
	must.Equal(s.T, rate.N, 10)
	// The rounding, and a beat or an observed second at a list's ends, each move a rate by about 0.1/min.
	if mean, _ := rate.Mean.Float(); math.Abs(mean-s.meanRate) > 0.35 {
		s.T.Errorf("the mean heart rate is %v, and that of the lists is %.2f", mean, s.meanRate)
	}

	repeat := s.ask("res", "patients", s.from, s.to, "--cohort", "study")
	must.Equal(s.T, repeat.members["query_id"] == first.members["query_id"], false)
	for _, member := range []string{"per_patient", "sums"} {
		must.Equal(s.T, repeat.members[member], first.members[member])
	}
	s.refusesPatients(s.to.Add(time.Hour), "a patient is in only one result")
}

// refusesPatients waits until the policy refuses res the statistic patients up to a time, with certain words.
func (s *study) refusesPatients(to time.Time, why string) {
	s.T.Helper()
	s.WaitFor(func() error {
		out, errs, code := harness.RunAs(s.T, s.build, append([]string{"query", "--stat", "patients", "--cohort", "study", "--config", s.File("res")},
			harness.Between(s.from, to)...)...)
		if code == 0 {
			s.T.Fatalf("the query is answered:\n%s", out)
		}
		if code != 6 || !strings.Contains(errs, why) {
			return fmt.Errorf("query = %d, want 6 and %q\n%s%s", code, why, out, errs)
		}
		return nil
	})
}

// beginsTooEarly is what a variance says about a window with epochs of the replaced keys.
const beginsTooEarly = "no figures of all intervals: the window begins before "

const studyFile = `version: 1
name: study.example
host: 127.0.0.1
verifiers: [{id: v1}, {id: v2}, {id: v3}]
queriers: [{id: dr-a}, {id: res}]
gateways:
  - id: gw-1
    patches:
      - {id: live, patient: live, source: {kind: synth, seed: 1, history: 15m, live: true}}
%s
cohorts: [{id: study, patients: [%s]}]
policy:
  - {querier: dr-a, statistics: [variance, course], signals: [rr], cohorts: [study], patients: [live, %[2]s], min_cohort: 3, purpose: clinical}
`

// study is a research cluster of statnet up. Its cohort has ten recordings of ten minutes, and the
// patient live is recorded throughout. dr-a may name everyone, and res begins without rights.
type study struct {
	*ward
	home, file      string
	build           string    // that runs the cluster and the commands
	from, to        time.Time // the hour in which the recordings lie
	meanRate        float64   // of the recordings' heart rates, in 1/min
	variance, trend audited   // results of the release
}

// audited is a complete result whose receipt an auditor has confirmed.
type audited struct {
	output  string
	members map[string]any // of the output
	receipt string         // file
}

// startStudy creates a study with a release, and keeps its variance of the cohort and one patient's trend.
func startStudy(t *testing.T, old string) *study {
	home := t.TempDir()
	c := harness.NewCluster(t, filepath.Join(home, "cluster"), old)
	c.Fleet.LogDir, c.Reading = t.TempDir(), 20*time.Minute // for the keys and the first commitments
	to := time.Now().Truncate(time.Hour).Add(-time.Hour).UTC()
	s := &study{ward: &ward{rolling: &rolling{Cluster: c, old: old}, operator: c.File("op-1"), officer: c.Signed()},
		home: home, from: to.Add(-time.Hour), to: to}

	in := harness.Input{Sources: map[string]config.Source{}}
	var patients, patches []string
	for i := range 10 {
		id := harness.PatientID(i)
		in.Intervals = nil
		in.AddRandomList(t, id, s.from, 2*harness.Epoch)
		s.meanRate += float64(len(in.Intervals)) / in.Intervals[len(in.Intervals)-1].At.Sub(s.from).Minutes() / 10
		patients = append(patients, id)
		patches = append(patches, fmt.Sprintf("      - {id: %s, patient: %[1]s, source: {kind: rr, file: %q, start: %s}}", id, in.Sources[id].File, s.from.Format(time.RFC3339)))
	}
	s.file = testkit.Write(t, filepath.Join(t.TempDir(), "study.yaml"), fmt.Sprintf(studyFile, strings.Join(patches, "\n"), strings.Join(patients, ", ")))
	s.up(old, "--base-port", fmt.Sprint(harness.FreeBase(t)))

	export := filepath.Join(t.TempDir(), "ledger.tar")
	s.older("dr-a", "ledger", "export", export)
	must.OK(t, exec.CommandContext(t.Context(), "tar", "-C", c.Fleet.LogDir, "-xf", export, "policy.txt").Run())
	s.variance, s.trend = s.askAboutRecordings()
	must.Equal(t, harness.Parse(t, s.variance.output).Sum(t, "patients"), 10)
	return s
}

// up runs the study with a build, and waits until its gateway has proven the past.
func (s *study) up(build string, flags ...string) {
	s.T.Helper()
	s.build, s.Fleet.Binary = build, build
	must.OK(s.T, s.Fleet.Spawn(filepath.Base(build), append([]string{"up", "-f", s.file, "--dir", s.home}, flags...)...))
	s.awaitLog(filepath.Base(build), "The gateways have caught up.")
}

// update continues the study with this build, and waits for the ledger's upgrade. It also lets every
// node accept test keys.
func (s *study) update() {
	s.T.Helper()
	s.Fleet.Stop(filepath.Base(s.build))
	files, err := filepath.Glob(s.File("*"))
	must.OK(s.T, err)
	for _, file := range files {
		text := regexp.MustCompile(`(?m)^proofs: \{`).ReplaceAll(testkit.Read(s.T, file), []byte("${0}insecure: true, "))
		testkit.Write(s.T, file, regexp.MustCompile(`(?m)^proofs:$`).ReplaceAll(text, []byte("${0}\n  insecure: true")))
	}
	s.up(harness.Binary)
	s.awaitUpgrade()
}

// replaceKeys activates test keys of this build, and returns the start of the first epoch that the
// release's keys cannot have proven.
func (s *study) replaceKeys() time.Time {
	s.T.Helper()
	keys := filepath.Join(s.T.TempDir(), "keys")
	harness.Succeeds(s.T, "ceremony", "insecure", keys)
	harness.Succeeds(s.T, "ceremony", "run", keys, "--config", s.operator)
	return time.Now().Truncate(harness.Epoch).Add(harness.Epoch).UTC()
}

// checkReleasedResults waits until the nodes use keys of a proof system. It then audits the release's
// receipts, repeats its queries, and returns the variance.
func (s *study) checkReleasedResults(system string) audited {
	s.T.Helper()
	s.WaitFor(func() error {
		if out := s.succeeds(s.build, "status", "--output", "json", "--config", s.operator); !strings.Contains(out, system) {
			return fmt.Errorf("no node has keys of %s:\n%s", system, out)
		}
		return nil
	})
	s.audit(s.variance.receipt)
	s.audit(s.trend.receipt)

	variance, trend := s.askAboutRecordings()
	for _, member := range []string{"value", "sums", "parts", "patients"} {
		must.Equal(s.T, variance.members[member], s.variance.members[member])
	}
	for member := range s.variance.members {
		must.Contains(s.T, variance.output, `"`+member+`":`)
	}
	must.Equal(s.T, variance.members["all_intervals"], nil)
	must.Equal(s.T, s.epochsOf(trend), s.epochsOf(s.trend))
	return variance
}

// epochsOf returns the figures of each five minutes in one patient's trend.
func (s *study) epochsOf(trend audited) any {
	s.T.Helper()
	epochs := trend.members["value"].([]any)[0].(map[string]any)["five_minutes"]
	if epochs == nil {
		s.T.Fatalf("the trend has no epochs:\n%s", trend.output)
	}
	return epochs
}

func (s *study) askAboutRecordings() (variance, trend audited) {
	s.T.Helper()
	return s.ask("dr-a", "variance", s.from, s.to, "--cohort", "study"), s.ask("dr-a", "course", s.from, s.to, "--patient", "p-0001")
}

// ask waits for a querier's complete result, and audits its receipt.
func (s *study) ask(id, statistic string, from, to time.Time, whom ...string) audited {
	s.T.Helper()
	receipt := filepath.Join(s.T.TempDir(), "receipt.tar")
	out := s.succeeds(s.build, slices.Concat([]string{"query", "--stat", statistic, "--timeout", "3m", "--receipt", receipt, "--with-key",
		"--output", "json", "--config", s.File(id)}, harness.Between(from, to), whom)...)
	s.audit(receipt)
	return audited{out, harness.Decode[map[string]any](s.T, out), receipt}
}

// audit verifies a receipt offline, with every set of proof keys that dr-a has.
func (s *study) audit(receipt string) {
	s.T.Helper()
	args := []string{"ledger", "verify", receipt, "--reverify", "--policy", filepath.Join(s.Fleet.LogDir, "policy.txt")}
	must.OK(s.T, filepath.WalkDir(filepath.Join(s.Dir, "dr-a"), func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == "manifest.json" {
			args = append(args, "--keys", filepath.Dir(path))
		}
		return err
	}))
	out, errs, code := harness.RunAs(s.T, s.build, args...)
	if code != 0 {
		s.T.Fatalf("ledger verify = %d\n%s%s", code, out, errs)
	}
	must.Contains(s.T, out, "ok  epochs: all ", "ok  result: ")
}
