package ecgtest

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/testkit"
)

// Case returns the path, without extension, of a short record whose events are known. It has one signal
// in format 16.
func Case(t testing.TB, name string) string {
	t.Helper()
	if name == "asystole607" {
		return asystole607(t)
	}
	return strings.TrimSuffix(File(t, "..", "cases", "events", name+".hea"), ".hea")
}

// asystole607 cuts ten minutes from the first signal of record 607 of vfdb. They have ventricular
// tachycardia from 82 to 214 s, and then asystole until 301 s. The function decodes the samples itself,
// because the tests of package wfdb import this package.
func asystole607(t testing.TB) string {
	t.Helper()
	const hz, from, to = 250, 1500, 2099
	frames := testkit.Read(t, File(t, "events", "vfdb", "607.dat"))
	var samples []byte
	for i := from * hz; i < to*hz; i++ {
		// In format 212, a frame of two signals has three bytes, and the first signal has its low 12 bits.
		sample := int16(binary.LittleEndian.Uint16(frames[3*i:])<<4) >> 4
		samples = binary.LittleEndian.AppendUint16(samples, uint16(sample))
	}
	record := filepath.Join(t.TempDir(), "asystole607")
	testkit.Write(t, record+".dat", samples)
	// The reader verifies the checksum in this header.
	testkit.Write(t, record+".hea", fmt.Sprintf("asystole607 1 %d %d\nasystole607.dat 16 200/mV 16 0 -38 -28673 0 ECG\n", hz, len(samples)/2))
	return record
}

// RhythmCase returns the path, without extension, of an excerpt with a rhythm that is easily misread.
func RhythmCase(t testing.TB, name string) string {
	t.Helper()
	return strings.TrimSuffix(File(t, "..", "cases", "rhythm", name+".hea"), ".hea")
}
