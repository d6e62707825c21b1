package dashboard

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// keepPerPatient stores a result of the statistic patients as `statnet query` does, and returns its id.
func keepPerPatient(t *testing.T, q *querier.Querier) string {
	t.Helper()
	leaf, err := record.Seal(q.Origin, q.Signer, &record.Query{Statistic: "patients", Params: []byte("v1 rr"), From: 3600, To: 7200, Cohort: "all", MinCohort: 1,
		Purpose: "research", NotAfter: 7_500_000, TimeoutMS: 60_000, Coordinator: "server/s1"})
	must.OK(t, err)
	e, err := record.Decode(leaf)
	must.OK(t, err)
	file := q.OutcomeOf(e.QueryID())
	must.OK(t, os.MkdirAll(filepath.Dir(file), 0o700))
	testkit.Write(t, filepath.Join(filepath.Dir(file), querier.QueryName), leaf)
	sums := stat.FigureSums{Observed: 1, Rate: stat.FigureSum{Sum: 718, Squares: 718 * 718}}
	in := report.Input{Output: report.Output{Result: stat.Result{Statistic: stat.Patients, PerPatient: sums.PerPatient()}}}
	must.OK(t, disk.WriteStream(file, outcome.Stored{Page: new(in.Page()), Sheet: testkit.Written(t, in.WriteCSV)}.Encode))
	return fmt.Sprintf("%x", e.QueryID())
}

func TestTheStatisticPatientsIsShownButNotOffered(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		s.workspace.node.Cluster.Policy[0].Statistics = []string{config.PerPatient}
		id := keepPerPatient(t, s.workspace.querier)
		for _, path := range []string{"/answers", "/answers/" + id} {
			page := b.page(path)
			must.Contains(t, page, "71.8")
			must.Lacks(t, page, id+"/again")
			must.Lacks(t, page, id+"/weekly")
			must.Lacks(t, page, "fhir.json")
		}
		must.Lacks(t, b.page("/ask"), `value="patients"`)
		_, page := b.post("/answers/"+id+"/again", url.Values{})
		must.Contains(t, page, "cannot be repeated")
	})
}
