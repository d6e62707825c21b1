package released

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	chaintrend "statnet/chain/trend"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/querier/outcome"
	"statnet/stat"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// keyedPatients are the patients of [keyedCluster] with commitments. Each has two.
var keyedPatients = []string{"p-0001", "p-0002", "p-0003", "p-0004", "p-0005"}

// TestReceiptsWithKeysStayVerifiable audits the receipts of d79b8f2c, 2e14dd07 and d3eeadf2 offline.
// Those of a release together have a proof of each circuit, because a gateway proves an answer about
// five or more patients with answer16. Missing proofs or an unknown key would not fail the audit, so
// the test requires its lines.
func TestReceiptsWithKeysStayVerifiable(t *testing.T) {
	const sumProofs = "ok  proofs: 3 of key, answers and shares verified again"
	const fourEpochs = "ok  epochs: all 4 proofs verified again"
	const trend = "ok  result: trend of rr has the figures in result.json, for 2 patients (p-0001, p-0002), "
	dirs := map[string]string{keyedCluster: unpack(t, keyedCluster), provenStudy: unpack(t, provenStudy), datedStudy: unpack(t, datedStudy)}
	for _, tt := range []struct {
		release, file, querier string
		figure                 string // a member of result.json
		lines                  []string
	}{
		{keyedCluster, "receipt-answer4.tar", "dr-a", "value", []string{sumProofs, fourEpochs,
			"ok  result: variance of rr is 2123.146483 ms2, for 2 patients (p-0001, p-0002), "}},
		{keyedCluster, "receipt-answer16.tar", "dr-a", "value", []string{sumProofs, "ok  epochs: all 10 proofs verified again",
			"ok  result: variance of rr is 2332.544984 ms2, for cohort all, "}},
		{keyedCluster, "receipt-course.tar", "dr-a", "rr_rmssd", []string{fourEpochs, trend}},
		{provenStudy, "receipt-variance.tar", "dr-a", "sum_of_squared_differences", []string{sumProofs, fourEpochs,
			"ok  result: variance of all intervals is 16534.344067 ms2, variance without irregular beats is 8747.076137 ms2, " +
				"RMSSD of all intervals is 182.543096 ms, for 2 patients (p-0002, p-0003), "}},
		{provenStudy, "receipt-patients.tar", "res", "sd", []string{sumProofs, "ok  epochs: all 20 proofs verified again",
			"ok  result: patients of rr has the figures of 10 patients in result.json, for cohort all, "}},
		{provenStudy, "receipt-course.tar", "dr-a", "rr_rmssd", []string{fourEpochs, trend}},
		{datedStudy, "receipt-variance.tar", "dr-a", "sum_of_squared_differences", []string{sumProofs, fourEpochs,
			"ok  result: variance of all intervals is 7382.461673 ms2, variance without irregular beats is 2411.724608 ms2, " +
				"RMSSD of all intervals is 129.974774 ms, for 2 patients (p-0001, p-0003), "}},
		{datedStudy, "receipt-patients.tar", "res", "sd", []string{sumProofs, "ok  epochs: all 20 proofs verified again",
			"ok  result: patients of rr has the figures of 10 patients in result.json, for cohort all, "}},
		{datedStudy, "receipt-trend.tar", "dr-a", "rr_variance", []string{fourEpochs,
			"ok  result: trend of rr has the figures in result.json, for 2 patients (p-0001, p-0003), "}},
	} {
		t.Run(tt.release+"/"+tt.file, func(t *testing.T) {
			if tt.release != datedStudy || tt.file != "receipt-variance.tar" {
				level.SkipIfQuick(t)
			}
			dir := dirs[tt.release]
			keys := "--keys=" + filepath.Join(dir, "proofs")
			out, err := audit(t, dir, filepath.Join(dir, tt.file), keys)
			must.OK(t, err)
			must.Contains(t, out, tt.lines...)

			_, err = audit(t, dir, falsify(t, dir, tt.file, tt.querier, tt.figure), keys)
			must.Equal(t, cli.CodeOf(err), cli.VerificationFailed)
			must.Contains(t, err.Error(), "result: ", tt.figure)
		})
	}
}

// falsify returns the path of a copy of a receipt, in which a figure has a further digit. The
// querier has signed the copy.
func falsify(t *testing.T, dir, file, querier, figure string) string {
	t.Helper()
	r, err := receipt.Read(bytes.NewReader(testkit.Read(t, dir, file)))
	must.OK(t, err)
	member := `"` + figure + `": `
	r.Result = bytes.Replace(r.Result, []byte(member), []byte(member+"1"), 1)

	key, err := pki.LoadRecordKey(filepath.Join(dir, querier, "record.key"), "querier/"+querier)
	must.OK(t, err)
	must.OK(t, r.Sign(readAnswer(t, filepath.Join(dir, "answer.json")).Verification.Checkpoint.Origin, key))
	path := filepath.Join(t.TempDir(), file)
	must.OK(t, disk.WriteStream(path, r.Write))
	return path
}

// TestReleasedChainsCanContinue checks what a gateway of d79b8f2c or 2e14dd07 needs to prove its next
// epoch: each commitment is the one that the verifier accepted, and opens to the stored sums.
func TestReleasedChainsCanContinue(t *testing.T) {
	level.SkipIfQuick(t)
	for _, release := range []string{keyedCluster, provenStudy} {
		t.Run(release, func(t *testing.T) { checkChains(t, unpack(t, release)) })
	}
}

// checkChains opens the commitments of a cluster's first five patients.
func checkChains(t *testing.T, dir string) {
	v, s, index := openVerifier(t, dir), openStore(t, dir), openIndex(t, dir)
	window := readAnswer(t, filepath.Join(dir, "answer.json"))
	for _, id := range keyedPatients {
		v.View(func(ledger *fsm.State) { agree(t, s, ledger, index, id) })

		from, to := answeredEpochs(v, "gw-1", id, window)
		must.Equal(t, to-from, 2)
		for epoch := from; epoch < to; epoch++ {
			c, ok, err := s.Commitment(id, epoch)
			must.OK(t, err)
			must.Equal(t, ok, true)
			opening, err := zk.ParseState(c.State)
			must.OK(t, err)
			must.Equal(t, opening.Commit(), [32]byte(c.Value))
			sums, err := s.Window(id, from, epoch+1)
			must.OK(t, err)
			must.Equal(t, chaintrend.Totals(opening), sums)
		}
	}
}

func TestAGatewayRemembersItsProofKeys(t *testing.T) {
	level.SkipIfQuick(t)
	for _, release := range []string{keyedCluster, provenStudy, datedStudy} {
		dir := unpack(t, release)
		got, err := openStore(t, dir).ProofKeys()
		must.OK(t, err)
		must.Equal(t, got, store.ProofKeys{Manifest: sha256.Sum256(testkit.Read(t, dir, "proofs/manifest.json"))})
	}
}

// TestAPackedTrendKeepsItsFiguresAndCohorts loads the querier's stored result, which has the trends
// in packed form.
func TestAPackedTrendKeepsItsFiguresAndCohorts(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, keyedCluster)
	q := openQuerier(t, dir, openVerifier(t, dir))
	kept, err := q.Find(readAnswer(t, filepath.Join(dir, "answer-course.json")).ID)
	must.OK(t, err)
	stored, err := outcome.Load(q, kept)
	must.OK(t, err)

	describe := func(c stat.PatientTrend) string {
		return fmt.Sprintf("%s %v: %s %s %s %s %s", c.Patient, c.Cohorts, c.RRMean, c.RRVariance, c.RRSDNN, c.RRRMSSD, c.RRPNN50)
	}
	var got []string
	for c := range stored.Trends.Unpacked() {
		got = append(got, describe(c))
	}
	must.Equal(t, got, []string{
		"p-0001 [all arm-a]: 848.128295 1746.066258 41.785958 52.923072 0.404453",
		"p-0002 [all]: 780.036458 429.3885 20.721692 10.262716 0",
	})
}
