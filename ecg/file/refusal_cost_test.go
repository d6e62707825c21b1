package file

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"statnet/ecg/table"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// hearts returns about size bytes of rows with the intervals of several hearts, each in the format cell.
func hearts(columns, size int, cell, separator string) string {
	rr, _ := sinusRhythm()
	rows := linesOf("", len(rr), func(i int) string {
		cells := make([]string, columns)
		for c := range cells {
			cells[c] = fmt.Sprintf(cell, rr[(i+7*c)%len(rr)]+150*(c%3))
		}
		return strings.Join(cells, separator)
	})
	return strings.Repeat(rows, size/len(rows)+1)
}

// longCell makes a file long with few rows, which keeps a test short.
const longCell = "%d.000000000000"

// refusedFiles returns files of about size bytes, or of that much text, which need the user's decision.
func refusedFiles(t testing.TB, size int, cell string) map[string]string {
	three, uv := hearts(3, size, cell, ","), synthesiseECG(t, 250, 8)
	leads := linesOf("", len(uv), func(i int) string { return strings.Repeat(fmt.Sprintf(","+cell, uv[i]), 12)[1:] })
	arrays := strings.ReplaceAll(strings.TrimSpace(three), "\n", "],[")
	sheet := strings.NewReplacer(",", "</v></c><c><v>", "\n", "</v></c></row><row><c><v>").Replace(strings.TrimSpace(hearts(3, size/3, "%d", ",")))
	return map[string]string{
		"3 columns":                three,
		"8 columns":                hearts(8, 2*size, cell, ","),
		"20 columns":               hearts(20, 4*size, cell, ","),
		"12 leads without a rate":  strings.Repeat(leads, size/len(leads)+1),
		"4 sections":               linesOf("", 4, func(i int) string { return fmt.Sprintf("[Night %d]\n", i) + hearts(3, size/4, cell, ",") }),
		"a fault in the last line": three + "812,8o0,800\n",
		"gzip":                     packGzip(three),
		"zip":                      packZip("night.csv", three),
		"JSON":                     "[[" + arrays + "]]",
		"xlsx":                     packWorkbook("", "<row><c><v>"+sheet+"</v></c></row>"),
		"EDF with 16 signals":      encodeNoise("input", size),
		"EDF with 16 EEG signals":  encodeNoise("EEG", 4*size),
	}
}

// encodeNoise returns an EDF+D file of about size bytes with 16 numbered signals that have no heartbeat.
func encodeNoise(label string, size int) string {
	const signals = 16
	seconds, random := size/signals/500, rand.New(rand.NewPCG(1, 2))
	all := []edfSignal{encodeOnsets(seconds, func(second int) int { return second })}
	for i := range signals {
		counts := make([]int32, 250*seconds)
		for k := range counts {
			counts[k] = int32(200 * random.NormFloat64())
		}
		all = append(all, edfSignal{fmt.Sprint(label, " ", i), "uV", 250, counts})
	}
	return encodeEDF("EDF+D", seconds, all...)
}

// unpackCounting takes the containers off a file, as [Open] does once. It adds to read the bytes that are
// then taken from the file inside.
func unpackCounting(t *testing.T, content string, read *int64) (path string, o Options) {
	u := newUnpacker(testkit.Write(t, filepath.Join(t.TempDir(), "recording"), content), int64(len(content)))
	must.OK(t, u.unpack())
	counted := &member{u.path, u.size, func() (io.ReadCloser, error) {
		in, err := u.open()
		return closing{counter{in, read}, in}, err
	}}
	return u.path, Options{files: folder{folderKey(u.path): counted}, converted: u.converted}
}

func readToTheEnd(r *Recording) (err error) {
	if r.ECG != nil {
		_, err = countBeats(r)
	} else {
		_, err = readRR(r)
	}
	return err
}

func offersOf(t testing.TB, err error) []table.Reading {
	t.Helper()
	ambiguity, ok := errors.AsType[*table.Ambiguity](err)
	if !ok || len(ambiguity.Readings) == 0 {
		t.Fatalf("got %v, want a refusal with a reading", err)
	}
	return ambiguity.Readings
}

func TestARefusalReadsAtMostTwiceAsMuchAsItsFirstOffer(t *testing.T) {
	level.SkipIfQuick(t)
	for name, content := range refusedFiles(t, 300_000, longCell) {
		t.Run(name, func(t *testing.T) {
			var read int64
			path, o := unpackCounting(t, content, &read)
			_, err := openPlain(path, o)
			refusing := read
			r, err := openPlain(path, o.accepting(offersOf(t, err)[0]))
			must.OK(t, err)
			must.OK(t, readToTheEnd(r))
			if reading := read - refusing; refusing > 2*reading {
				t.Errorf("refusing took %d bytes, want at most twice the %d of reading", refusing, reading)
			}
		})
	}
}

func BenchmarkRefusal(b *testing.B) {
	for name, content := range refusedFiles(b, 5_000_000, "%d") {
		path := testkit.Write(b, filepath.Join(b.TempDir(), "recording"), content)
		b.Run(name+"/refuse", func(b *testing.B) {
			for b.Loop() {
				_, err := Open(path, Options{})
				offersOf(b, err)
			}
		})
		b.Run(name+"/read", func(b *testing.B) {
			_, err := Open(path, Options{})
			o := Options{}.accepting(offersOf(b, err)[0])
			for b.Loop() {
				r, err := Open(path, o)
				must.OK(b, err)
				must.OK(b, readToTheEnd(r))
			}
		})
	}
}
