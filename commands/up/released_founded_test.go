package up

import (
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestAReleasedFoundedStudyOpens opens each hospital's folder of 2e14dd07, an hour after the founding.
func TestAReleasedFoundedStudyOpens(t *testing.T) {
	root := released.Unpack(t, "../../testdata/released-2e14dd07-founded-no-proofs.tar.gz")
	recording := regexp.MustCompile(`/srv/statnet-0.11/founded/\S+\.txt`)
	for hospital, want := range map[string][]string{
		"a": {"v1", "s1", "gw-a", "op-a"},
		"b": {"v2", "s2", "gw-b"},
		"c": {"v3", "s3", "gw-c"},
	} {
		dir := filepath.Join(root, hospital)
		testkit.Edit(t, filepath.Join(dir, "study/cluster/gw-"+hospital, "node.yaml"), func(text []byte) []byte {
			return recording.ReplaceAllFunc(text, func(former []byte) []byte {
				return strconv.AppendQuote(nil, filepath.Join(dir, "recordings", filepath.Base(string(former))))
			})
		})
		testkit.At(t, time.Date(2027, 1, 5, 15, 0, 0, 0, time.UTC), func(t *testing.T) {
			w, _, err := open(t, options{dir: filepath.Join(dir, "study")})
			must.OK(t, err)
			var ids []string
			for _, n := range w.localNodes() {
				ids = append(ids, n.id)
			}
			must.Equal(t, ids, want)
		})
	}
}
