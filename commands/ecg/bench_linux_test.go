package ecg

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"statnet/ecg/synth"
	"statnet/test/must"
	"statnet/test/testkit"
)

// BenchmarkDay runs `ecg detect`, `ecg hrv` and `ecg events` over a day at 360 Hz, in WFDB's format
// 16 and in EDF. The day repeats a synthetic hour in which every eighth beat is ventricular. With
// two leads, detect also runs the rhythm analysis, to judge the lead that it has chosen.
func BenchmarkDay(b *testing.B) {
	const hz, seconds = 360, 86400
	g, err := synth.New(synth.Config{RateMilliHz: hz * 1000, Rhythm: synth.PVC, Seed: 1})
	must.OK(b, err)
	var hour []byte
	for range 3600 * hz {
		hour = binary.LittleEndian.AppendUint16(hour, uint16(g.Next()))
	}
	// day repeats each frame of the hour for every lead.
	day := func(frameBytes, leads int) (out []byte) {
		for i := 0; i < len(hour); i += frameBytes {
			out = append(out, bytes.Repeat(hour[i:i+frameBytes], leads)...)
		}
		return bytes.Repeat(out, seconds/3600)
	}
	for leads := 1; leads <= 2; leads++ {
		dir := b.TempDir()
		testkit.Write(b, filepath.Join(dir, "day.dat"), day(2, leads))
		wfdb := testkit.Write(b, filepath.Join(dir, "day.hea"), fmt.Sprintln("day", leads, hz, hz*seconds)+strings.Repeat("day.dat 16 1000/mV 16 0 0 0 0 ECG\n", leads))
		edf := testkit.Write(b, filepath.Join(dir, "day.edf"), append(edfHeader(leads, hz, seconds), day(2*hz, leads)...))
		for _, args := range [][]string{{"detect", wfdb}, {"hrv", wfdb}, {"hrv", edf}, {"events", wfdb}, {"events", edf}} {
			b.Run(fmt.Sprintf("%s/%s/leads=%d", args[0], filepath.Ext(args[1])[1:], leads), func(b *testing.B) {
				before := cpuSeconds(b)
				for b.Loop() {
					_, err := run(args...)
					must.OK(b, err)
				}
				b.ReportMetric((cpuSeconds(b)-before)/float64(b.N), "cpu-s/op")
			})
		}
	}
}

// edfHeader describes records of one second, in microvolts.
func edfHeader(leads, hz, seconds int) []byte {
	h := fmt.Appendf(nil, "%-8d%160s01.01.2600.00.00%-8d%44s%-8d%-8d%-4d", 0, "", 256*(leads+1), "", seconds, 1, leads)
	for _, field := range []struct {
		width int
		value any
	}{{16, "ECG"}, {80, ""}, {8, "uV"}, {8, -32767}, {8, 32767}, {8, -32767}, {8, 32767}, {80, ""}, {8, hz}, {32, ""}} {
		h = append(h, strings.Repeat(fmt.Sprintf("%-*v", field.width, field.value), leads)...)
	}
	return h
}

// cpuSeconds returns the CPU time of this process, user and system.
func cpuSeconds(b *testing.B) float64 {
	var u syscall.Rusage
	must.OK(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}
