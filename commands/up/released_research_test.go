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

// withReleasedStudy runs a test on the research cluster of 27463914, an hour after its recordings
// ended. The folder dir has the recordings, and o repeats the command that created the cluster.
func withReleasedStudy(t *testing.T, test func(t *testing.T, dir string, o options)) {
	dir := released.Unpack(t, "../../testdata/released-27463914.tar.gz")
	recording := regexp.MustCompile(`/\S+/(holter|rr\.txt)`)
	for _, file := range []string{"ward.yaml", "gw-1/node.yaml"} {
		testkit.Edit(t, filepath.Join(dir, "study/cluster", file), func(text []byte) []byte {
			return recording.ReplaceAllFunc(text, func(former []byte) []byte {
				return strconv.AppendQuote(nil, filepath.Join(dir, filepath.Base(string(former))))
			})
		})
	}
	testkit.At(t, time.Date(2027, 1, 3, 4, 0, 0, 0, time.UTC), func(t *testing.T) {
		test(t, dir, options{dir: filepath.Join(dir, "study"), file: filepath.Join(dir, "research.yaml"), basePort: 21400})
	})
}

func TestAReleasedResearchClusterKeepsItsGatewayAndDates(t *testing.T) {
	withReleasedStudy(t, func(t *testing.T, _ string, o options) {
		w, _, err := open(t, o)
		must.OK(t, err)
		must.Equal(t, startsGateway(w), true)
		must.Equal(t, len(w.Gateways[0].Patches), 2)
		for _, p := range w.Gateways[0].Patches {
			must.Equal(t, p.Source.Start.Format(time.RFC3339), "2027-01-03T02:50:00Z")
		}
	})
}
