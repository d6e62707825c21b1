package bench

import (
	"errors"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestPhases checks that the phases add up to the total, also when the querier
// sees TALLY and END together.
func TestPhases(t *testing.T) {
	begin := time.Unix(1_795_000_000, 0)
	at := func(ms int) time.Time { return begin.Add(time.Duration(ms) * time.Millisecond) }
	laps := map[string]time.Duration{"register": 100 * time.Millisecond, "answer": 800 * time.Millisecond, "open": 50 * time.Millisecond, "total": 950 * time.Millisecond}
	seen := map[querier.Stage]time.Time{querier.Registered: at(90), querier.Answering: at(101), querier.Decrypting: at(600), querier.Closed: at(900)}
	want := map[string]float64{"register": 100, "answers": 500, "shares": 300, "decrypt": 50, "total": 950}
	must.Equal(t, phases(begin, laps, seen), want)
	delete(seen, querier.Decrypting)
	want["answers"], want["shares"] = 800, 0
	must.Equal(t, phases(begin, laps, seen), want)
}

func TestMedian(t *testing.T) {
	for _, tt := range []struct {
		of   []float64
		want float64
	}{{[]float64{7}, 7}, {[]float64{9, 1}, 5}, {[]float64{9, 1, 2}, 2}, {[]float64{4, 1, 9, 2}, 3}} {
		if got := median(tt.of); got != tt.want {
			t.Errorf("median of %v = %v, want %v", tt.of, got, tt.want)
		}
	}
}

// TestSmallMachine checks that gateways share processes when memory is short,
// and that a size that does not fit is refused with the figures and a remedy.
func TestSmallMachine(t *testing.T) {
	large := machine{Cores: 64, Memory: 1 << 40, Disk: 1 << 50}
	if got := large.maxProcesses(1000); got != 1000 {
		t.Errorf("a large machine runs %d of 1000 providers as processes", got)
	}
	if got := (machine{Cores: 2}).maxProcesses(1000); got != 2*ownPerCore {
		t.Errorf("two cores run %d processes, want %d", got, 2*ownPerCore)
	}
	tight := machine{Cores: 64, Memory: memoryOf(100, 10), Disk: 1 << 50}
	if got := tight.maxProcesses(100); got != 10 {
		t.Errorf("with memory for 10 processes: %d", got)
	}
	if err := tight.checkCapacity(100, 10, diskOf(100, defaultRows, 20, 4)); err != nil {
		t.Errorf("exactly enough memory: %v", err)
	}
	for _, tt := range []struct {
		name string
		m    machine
		want []string
	}{
		{"one process too many", machine{Memory: memoryOf(100, 10) - 1}, []string{"--providers 100", "GiB of memory are needed"}},
		{"a small disk", machine{Disk: 1 << 30}, []string{"GiB of disk are needed, 1.0 GiB are free", "TMPDIR"}},
	} {
		err := tt.m.checkCapacity(100, 10, diskOf(100, defaultRows, 20, 4))
		var e *cli.Error
		if !errors.As(err, &e) || e.Code != cli.Usage {
			t.Errorf("%s: %v, want exit code 2", tt.name, err)
			continue
		}
		for _, w := range tt.want {
			if !strings.Contains(e.What+e.Cause+e.Next, w) {
				t.Errorf("%s: %q, %q, %q; want %q", tt.name, e.What, e.Cause, e.Next, w)
			}
		}
	}
	if err := (machine{}).checkCapacity(1000, 1000, diskOf(100, defaultRows, 20, 4)); err != nil {
		t.Errorf("a system that tells nothing: %v", err)
	}
}

func TestFreeMemory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "meminfo")
	for text, want := range map[string]uint64{"MemTotal: 9 kB\nMemAvailable:   1024 kB\nx: 1\n": 1 << 20, "MemTotal: 9 kB\n": 0, "": 0, "MemAvailable:": 0, "MemAvailable: x kB": 0} {
		testkit.Write(t, file, text)
		if got := freeMemory(file); got != want {
			t.Errorf("freeMemory of %q = %d, want %d", text, got, want)
		}
	}
	if got := freeMemory(file + "-absent"); got != 0 {
		t.Errorf("without the file: %d", got)
	}
}

// TestTable checks that the table has a column for each size, omits unmeasured
// figures and marks quoted ones.
func TestTable(t *testing.T) {
	r := &Report{Rows: 300, Published: published, Single: Single{Encrypt: 0.5, Decrypt: 0.4},
		Sizes: []Size{{Gateways: 10, Runs: 2, Median: map[string]float64{"total": 12.4}}, {Gateways: 30, Runs: 2, Processor: map[string]float64{"gateway": 3}}}}
	rows := r.rows()
	text := strings.Join(rows.Notes, "\n")
	for _, cells := range rows.Cells {
		if len(cells) != len(rows.Head) {
			t.Errorf("row %q has %d cells, the head %d", cells, len(cells), len(rows.Head))
		}
		text += "\n" + strings.Join(cells, "|")
	}
	for _, want := range []string{"total, ms|12|0", "CPU of a gateway, ms|not known|3.0", "encryption, ms|0.50|", quoted + ":\n  encryption on a Raspberry Pi: 95 ms\n  decryption: 570 µs\n  Drynx, mean: 2.6 s\n  Drynx, 600 providers: 9.7 s"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if strings.Contains(text, "proof of an answer") {
		t.Error("a proof that was not measured has a row")
	}
	if svg := r.plot(); strings.Contains(svg, "NaN") || !strings.Contains(svg, "Drynx (published)") || !strings.Contains(svg, quoted) {
		t.Errorf("plot = %s", svg)
	}
}

// TestHearts checks that the plaintext mean matches the stored intervals.
func TestHearts(t *testing.T) {
	h, err := fillStore(filepath.Join(t.TempDir(), "data", "gateway.db"), "origin", "p-0001", 7, batch+stat.EpochSeconds, time.Unix(1_795_000_200, 0))
	if err != nil || h.beats != batch+stat.EpochSeconds || math.Abs(h.rate()-60_000.0/992) > 0.01 {
		t.Errorf("hearts = %+v, %v, %f/min", h, err, h.rate())
	}
}

func TestTheBenchmarkFitsASmallTemporaryFolder(t *testing.T) {
	b := &Bench{Verifiers: 4}
	written, err := b.provision(t.TempDir(), 3)
	must.OK(t, err)
	verifier, err := config.ReadNode(written.Of(config.RoleVerifier)[0].File)
	must.OK(t, err)
	must.Equal(t, verifier.Limits.BlobFree, 64<<20)
}

func TestALargeBenchmarkLeavesASmallTmp(t *testing.T) {
	free := func(dir string) uint64 { return map[bool]uint64{true: 50, false: 2}[dir == largeTempDir] }
	t.Setenv("TMPDIR", "")
	for bytes, moves := range map[uint64]bool{2: false, 3: true, 50: true, 51: false} {
		must.Equal(t, tempDirFor(bytes, free) == largeTempDir, moves)
	}
	t.Setenv("TMPDIR", "/chosen")
	must.Equal(t, tempDirFor(3, free) == largeTempDir, false)
}

func TestTheEstimateOfDiskCoversMeasuredClusters(t *testing.T) {
	const reserve = 64 * mib
	must.Equal(t, diskOf(30, 300, 20, 4) > 186*mib+reserve, true)
	must.Equal(t, diskOf(10, 300, 100, 4) > 137*mib+reserve, true)
}
