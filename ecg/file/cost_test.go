package file

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/test/must"
	"statnet/test/testkit"
)

const hundredDays = 100 * 24 * 3600 // seconds

// encodeOnsets returns the signal that gives the start of each data record of an EDF+D file, in seconds.
func encodeOnsets(records int, onset func(record int) int) edfSignal {
	var counts []int32
	for record := range records {
		note := fmt.Sprintf("+%d\x14\x14%s", onset(record), strings.Repeat("\x00", 16))
		for i := range 8 {
			counts = append(counts, int32(note[2*i])|int32(note[2*i+1])<<8)
		}
	}
	return edfSignal{"EDF Annotations", "", 8, counts}
}

// encodeGaps returns files with twice 8 s of ECG at 250 Hz, whose second part begins after 100 days.
func encodeGaps(t testing.TB) map[string]string {
	counts := synthesiseECG(t, 250, 16)
	onsets := encodeOnsets(16, func(second int) int { return second%8 + second/8*hundredDays })
	return map[string]string{
		"EDF+D": encodeEDF("EDF+D", 16, onsets, edfSignal{"ECG", "uV", 250, counts}),
		"WFDB": packZip("all.hea", fmt.Sprintf("all/3 1 250\na 2000\n~ %d\na 2000\n", int64(hundredDays-8)*250),
			"a.hea", "a 1 250 2000\na.dat 16 1000/mV 16 0 0 0 0 II\n", "a.dat", encodeSamples(counts[:2000])),
	}
}

// TestADeclaredGapIsOneCall: its cost does not depend on its length.
func TestADeclaredGapIsOneCall(t *testing.T) {
	for name, content := range encodeGaps(t) {
		r, err := openContent(t, content, Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var gaps []time.Duration
		err = r.ECG.Beats(r.Signal, 0, ecg.DefaultTuning(), ecg.Sink{Gap: func(from, to int64) error {
			gaps = append(gaps, time.Duration(to-from)*time.Microsecond)
			return nil
		}})
		if want := (hundredDays - 8) * time.Second; err != nil || len(gaps) != 1 || gaps[0] != want {
			t.Errorf("%s: gaps %v, %v, want one of %v", name, gaps, err, want)
		}
	}
}

// benchmarkFiles opens each file and finds its beats.
func benchmarkFiles(b *testing.B, files map[string]string) {
	for name, content := range files {
		path := testkit.Write(b, filepath.Join(b.TempDir(), "recording"), content)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(content)))
			for b.Loop() {
				r, err := Open(path, Options{})
				must.OK(b, err)
				must.OK(b, readToTheEnd(r))
			}
		})
	}
}

func BenchmarkGapOf100Days(b *testing.B) { benchmarkFiles(b, encodeGaps(b)) }

func BenchmarkJSONOf19MB(b *testing.B) {
	fill := func(items string) string { return strings.Repeat(items, 19_000_000/len(items))[1:] }
	var samples strings.Builder
	for _, count := range synthesiseECG(b, 250, 60) {
		fmt.Fprint(&samples, ",", count)
	}
	benchmarkFiles(b, map[string]string{
		"samples":             `{"samplingRate": 250, "unit": "uV", "ecg": [` + fill(samples.String()) + "]}",
		"objects":             "[" + fill(formatRR(`,{"rr": %d, "contact": true, "device": "strap"}`)) + "]",
		"behind other arrays": `{"laps": [` + fill(`,{"altitude": [{"avg": 674, "max": 704.5}], "cadence": 80}`) + `], "rr": [` + formatRR(",%d")[1:] + "]}",
	})
}

// BenchmarkTables opens ten minutes of ECG at 360 Hz in each of the usual layouts, and finds its beats.
func BenchmarkTables(b *testing.B) {
	counts, start := synthesiseECG(b, 360, 600), time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
	write := func(heading, format string) string {
		text := []byte(heading + "\n")
		for i, count := range counts {
			at, mv := time.Duration(i)*time.Second/360, float64(count)/1000
			text = fmt.Appendf(text, format+"\n", at.Seconds(), mv, -mv/2, start.Add(at).Format("2006-01-02T15:04:05.000000"))
		}
		return string(text)
	}
	plain := write("time_s,ecg_mV", "%.4[1]f,%.3[2]f")
	benchmarkFiles(b, map[string]string{
		"one column":     write("# 360 Hz\necg_mV", "%.3[2]f"),
		"time and value": plain,
		"all digits":     write("time_s,ecg_mV", "%.17[1]g,%.18[2]e"),
		"local dates":    write("time,ecg_mV", "%[4]s,%.3[2]f"),
		"two leads":      write("time_s,MLII,V5", "%.4[1]f,%.3[2]f,%.3[3]f"),
		"quotes":         write(`"time_s","ecg_mV"`, `"%.4[1]f","%.3[2]f"`),
		"decimal commas": strings.NewReplacer(",", ";", ".", ",", "\n", "\r\n").Replace(plain),
		"UTF-16":         "\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00",
	})
}
