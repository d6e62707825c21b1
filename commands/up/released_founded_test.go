package up

import (
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestAReleasedFoundedStudyOpens opens each hospital's folder of 2e14dd07, an hour after the founding.
func TestAReleasedFoundedStudyOpens(t *testing.T) {
	level.SkipIfQuick(t)
	root := released.Unpack(t, "../../testdata/released-2e14dd07-founded-no-proofs.tar.gz")
	recording := regexp.MustCompile(`/srv/statnet-0.11/founded/\S+\.txt`)
	for hospital, want := range map[string][]string{
		"a": {"v1", "s1", "gw-a", "op-a"},
		"b": {"v2", "s2", "gw-b"},
		"c": {"v3", "s3", "gw-c"},
	} {
		dir := filepath.Join(root, hospital)
		settings := filepath.Join(dir, "study/cluster/gw-"+hospital, "node.yaml")
		for _, file := range []string{settings, filepath.Join(dir, "study/cluster/ward.yaml")} {
			testkit.Edit(t, file, func(text []byte) []byte {
				return recording.ReplaceAllFunc(text, func(former []byte) []byte {
					return strconv.AppendQuote(nil, filepath.Join(dir, "recordings", filepath.Base(string(former))))
				})
			})
		}
		testkit.At(t, time.Date(2027, 1, 5, 15, 0, 0, 0, time.UTC), func(t *testing.T) {
			w, _, err := open(t, options{dir: filepath.Join(dir, "study")})
			must.OK(t, err)
			var ids []string
			for _, n := range w.localNodes() {
				ids = append(ids, n.id)
			}
			must.Equal(t, ids, want)

			before := string(testkit.Read(t, settings))
			own := testkit.Write(t, filepath.Join(dir, "own.yaml"), string(testkit.Read(t, filepath.Join(w.dir, originalFile))))
			must.Equal(t, restart(t, options{dir: w.dir, file: own}), "")
			must.Equal(t, string(testkit.Read(t, settings)), before)
			must.Contains(t, before, "start: 2027-01-05T")
			must.Equal(t, exists(filepath.Join(w.dir, appliedFile)), true)
		})
	}
}
