package file

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/ecg/table"
	"statnet/ecg/wfdb"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestACacheReturnsItsSamplesAndGapsOrNothing(t *testing.T) {
	for _, room := range []int64{0, chunkSize, 8 * chunkSize} {
		c := sampleCache{room: room}
		var got, want []int64
		for i := range int64(chunkSize / 2) {
			uv := []int32{0, 63, -64, math.MaxInt32, math.MinInt32 + 1, math.MaxInt32}[i%6]
			c.addSample(uv)
			if want = append(want, int64(uv)); i%1000 == 0 {
				c.addGap(1 + i<<20)
				want = append(want, gapMark+1+i<<20)
			}
		}
		if must.Equal(t, c.isWhole(), room > chunkSize); !c.isWhole() {
			must.Equal(t, len(c.full), 0)
			continue
		}
		must.OK(t, c.runs(func(uv int32) error { got = append(got, int64(uv)); return nil },
			func(n int64) error { got = append(got, gapMark+n); return nil }))
		must.Equal(t, got, want)
	}
}

// timedRows returns a table of times and samples at 250 Hz.
func timedRows(t testing.TB, seconds int) string {
	text := []byte("time_s,ecg_uV\n")
	for i, count := range synthesiseECG(t, 250, seconds) {
		text = fmt.Appendf(text, "%.3f,%d\n", float64(i)/250, count)
	}
	return string(text)
}

func TestATableIsParsedAgainOnlyIfItIsStreamed(t *testing.T) {
	content := timedRows(t, 30)
	for streamed, want := range map[bool]int{false: 0, true: len(content)} {
		var read int64
		path, o := unpackCounting(t, content, &read)
		o.Streamed = streamed
		r, err := openPlain(path, o)
		must.OK(t, err)
		read = 0
		must.OK(t, r.Examine(""))
		must.Equal(t, read, 0)
		must.OK(t, readToTheEnd(r))
		must.Equal(t, int(read), want)
	}
}

func TestExaminingOneLeadFindsAWrongChecksum(t *testing.T) {
	r, err := openContent(t, packZip("a.hea", "a 1 250 15000\na.dat 16 1000/mV 16 0 0 1 0 II\n", "a.dat", encodeSamples(synthesiseECG(t, 250, 60))), Options{})
	must.OK(t, err)
	must.OK(t, r.Examine(""))
	must.Contains(t, strings.Join(r.Warnings, "; "), "the checksum of signal 0 does not match")
}

func TestOnlyATableNeedsACache(t *testing.T) {
	dir, rows := t.TempDir(), timedRows(t, 2)
	testkit.Write(t, filepath.Join(dir, "a.hea"), "a 1 250\na.dat 16\n")
	must.Equal(t, CacheSize(testkit.Write(t, filepath.Join(dir, "a.dat"), "00")), 0)
	must.Equal(t, CacheSize(testkit.Write(t, filepath.Join(dir, "b.edf"), encodeGaps(t)["EDF+D"])), 0)
	must.Equal(t, CacheSize(testkit.Write(t, filepath.Join(dir, "c.csv"), rows)), int64(len(rows)))
}

func TestALeadThatIsPassedOverKeepsNoCache(t *testing.T) {
	text := []byte("# sampling rate: 250 Hz\necg1_uV,ecg2_uV\n")
	for i, count := range synthesiseECG(t, 250, 120) {
		text = fmt.Appendf(text, "%d,%d\n", i*i%41-20, count)
	}
	r := &Recording{path: testkit.Write(t, filepath.Join(t.TempDir(), "two.csv"), string(text)), o: Options{files: wfdb.Disk}}
	survey, err := table.Explore(strings.NewReader(string(text)), table.Options{})
	must.OK(t, err)
	var caches []*sampleCache
	_, err = chooseReading(survey, r.o, func(c table.Candidate, d depth) (verdict, error) {
		if d != whole {
			return r.checkReading(c, d)
		}
		must.Equal(t, slices.ContainsFunc(caches, (*sampleCache).isWhole), false)
		v, err := r.checkReading(c, d)
		caches = append(caches, v.cache)
		return v, err
	})
	must.OK(t, err)
	must.Equal(t, len(caches), 2)
}
