package zk

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// crossCircuits are proven on the other machine; answer16 is answer4 with more
// patients.
var crossCircuits = []Circuit{Epoch, Answer4, KeyShare, KeySwitch}

// emulators names the program of Debian's qemu-user-static that runs each architecture.
var emulators = map[string]string{"arm": "qemu-arm-static", "arm64": "qemu-aarch64-static"}

// TestKeysCrossMachines makes toy keys and proofs here, and gives them to the same test built for
// other architectures. That loads the keys, verifies the proofs and makes its own, which are verified here.
func TestKeysCrossMachines(t *testing.T) {
	if dir := os.Getenv("STATNET_ZK_CROSS_DIR"); dir != "" {
		crossed(t, dir)
		return
	}
	level.SkipUnlessLong(t, "proves in emulators")
	dir := t.TempDir()
	writeToyKeys(t, dir, crossCircuits...)
	k := loadToyKeys(t, dir)
	for _, c := range crossCircuits {
		must.OK(t, os.WriteFile(proofFile(dir, runtime.GOARCH, c), provenSample(t, k, c).Proof, 0o600))
	}
	for arch, emulator := range emulators {
		t.Run(arch, func(t *testing.T) {
			testkit.NeedProgram(t, emulator)
			binary := filepath.Join(t.TempDir(), "zk.test")
			build := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", binary)
			build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH="+arch, "GOARM=6")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("build for %s: %v\n%s", arch, err, out)
			}
			cmd := exec.CommandContext(t.Context(), emulator, binary, "-test.run", "^TestKeysCrossMachines$", "-test.v", "-test.timeout", "30m")
			cmd.Env = append(os.Environ(), "STATNET_ZK_CROSS_DIR="+dir, "STATNET_ZK_CROSS_FROM="+runtime.GOARCH)
			out, err := cmd.CombinedOutput()
			t.Logf("%s", out)
			must.OK(t, err)
			for _, c := range crossCircuits {
				verifyFile(t, k, proofFile(dir, arch, c), c)
			}
		})
	}
}

// crossed is the other machine.
func crossed(t *testing.T, dir string) {
	k := loadToyKeys(t, dir)
	for _, c := range crossCircuits {
		verifyFile(t, k, proofFile(dir, os.Getenv("STATNET_ZK_CROSS_FROM"), c), c)
		before := cpuTime(t)
		p := provenSample(t, k, c).Proof
		t.Logf("%s/%s: %s proves and verifies in %v", runtime.GOOS, runtime.GOARCH, c, (cpuTime(t) - before).Round(1e6))
		must.OK(t, os.WriteFile(proofFile(dir, runtime.GOARCH, c), p, 0o600))
	}
}

func proofFile(dir, arch string, c Circuit) string {
	return filepath.Join(dir, fmt.Sprintf("%s.%s.proof", c, arch))
}

// verifyFile checks a proof of the sample statement, which is the same
// everywhere.
func verifyFile(t *testing.T, k *Keys, file string, c Circuit) {
	t.Helper()
	st, _ := sampleOf(t, c, toyShape)
	if err := k.Verify(st, testkit.Read(t, file)); err != nil {
		t.Errorf("%s is refused by %s: %v", filepath.Base(file), runtime.GOARCH, err)
	}
}

// loadToyKeys also makes and verifies one proof of each circuit.
func loadToyKeys(t *testing.T, dir string) *Keys {
	t.Helper()
	text := testkit.Read(t, filepath.Join(dir, manifestName))
	k, err := load(dir, sha256.Sum256(text), toyShape, toyPins(t, toyShape), Options{Prove: crossCircuits})
	must.OK(t, err)
	return k
}

// toyPins are the hashes of the circuits in toy size, as this machine compiles
// them.
func toyPins(t *testing.T, sh shape) map[Circuit]string {
	t.Helper()
	pins := map[Circuit]string{}
	for _, c := range Circuits() {
		hash, err := compiledOf(t, c, sh).hash()
		must.OK(t, err)
		pins[c] = hash
	}
	return pins
}

// writeToyKeys writes keys and their manifest. Circuits that the test does not prove reuse the keys of
// KeyShare, because Load checks only the file.
func writeToyKeys(t *testing.T, dir string, proven ...Circuit) {
	t.Helper()
	w, err := newKeyWriter(dir, toyShape, originInsecure, [32]byte{})
	must.OK(t, err)
	for _, c := range Circuits() {
		keys := KeyShare
		if slices.Contains(proven, c) {
			keys = c
		}
		must.OK(t, w.write(c, toyCompiled(t, c), toyOf(t, keys).pair))
	}
	_, err = w.finish()
	must.OK(t, err)
}
