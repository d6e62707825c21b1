package released

import (
	"path/filepath"
	"testing"

	"statnet/roles/querier/outcome"
	"statnet/test/must"
)

// TestAStoredPageKeepsItsCaution loads a variance of 16354a25, for which 37.6 % of the beats were
// rejected.
func TestAStoredPageKeepsItsCaution(t *testing.T) {
	dir := unpack(t, ectopicCluster)
	q := openQuerier(t, dir, openVerifier(t, dir))
	kept, err := q.Find(readAnswer(t, filepath.Join(dir, "answer.json")).ID)
	must.OK(t, err)
	stored, err := outcome.Load(q, kept)
	must.OK(t, err)
	must.Contains(t, stored.Page.Caution, "probably understate the variability")
}
