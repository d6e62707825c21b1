package zk

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// manifestWith returns the text of a good manifest after a change.
func manifestWith(t testing.TB, change func(m *manifest)) []byte {
	t.Helper()
	h := strings.Repeat("ab", 32)
	m := &manifest{Version: fullShape.version, Origin: originInsecure, Transcript: h}
	for _, c := range Circuits() {
		m.Circuits = append(m.Circuits, manifestEntry{Circuit: string(c), Gnark: gnarkFormat, Constraints: 5, CCS: h, PK: h, VK: h})
	}
	change(m)
	b, err := m.encode()
	must.OK(t, err)
	return b
}

func TestManifestRefuses(t *testing.T) {
	for name, change := range map[string]func(m *manifest){
		"version":             func(m *manifest) { m.Version = len(systems) + 1 },
		"version 0":           func(m *manifest) { m.Version = 0 },
		"origin":              func(m *manifest) { m.Origin = "trust me" },
		"transcript":          func(m *manifest) { m.Transcript = "" },
		"circuit missing":     func(m *manifest) { m.Circuits = m.Circuits[1:] },
		"circuits reversed":   func(m *manifest) { m.Circuits[0], m.Circuits[1] = m.Circuits[1], m.Circuits[0] },
		"other gnark":         func(m *manifest) { m.Circuits[2].Gnark = "v0.14.0" },
		"no constraints":      func(m *manifest) { m.Circuits[2].Constraints = 0 },
		"capital digits":      func(m *manifest) { m.Circuits[4].VK = strings.Repeat("AB", 32) },
		"short hash":          func(m *manifest) { m.Circuits[4].PK = "ab" },
		"short Lagrange hash": func(m *manifest) { m.Circuits[4].Lagrange = "ab" },
		"name with a slash":   func(m *manifest) { m.Circuits[0].Circuit = "../epoch" },
	} {
		if _, err := parseManifest(manifestWith(t, change)); !errors.Is(err, ErrEncoding) {
			t.Errorf("%s: parseManifest = %v, want %v", name, err, ErrEncoding)
		}
	}
	good := manifestWith(t, func(*manifest) {})
	for name, b := range map[string][]byte{
		"a space":          append([]byte(" "), good...),
		"a second value":   append(bytes.Clone(good), good...),
		"an unknown field": bytes.Replace(good, []byte(`"version"`), []byte(`"more": 1, "version"`), 1),
		"too long":         make([]byte, maxManifest+1),
	} {
		if _, err := parseManifest(b); !errors.Is(err, ErrEncoding) {
			t.Errorf("%s: parseManifest = %v, want %v", name, err, ErrEncoding)
		}
	}
}

func FuzzManifest(f *testing.F) {
	f.Add(manifestWith(f, func(*manifest) {}))
	f.Add(manifestWith(f, func(m *manifest) { m.Circuits[0].Lagrange = m.Transcript }))
	f.Add(manifestWith(f, func(m *manifest) { m.Version = 3 }))
	f.Add([]byte("{}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := parseManifest(b)
		if err != nil {
			return
		}
		if again, err := m.encode(); err != nil || !bytes.Equal(again, b) {
			t.Errorf("accepted %q, which encodes to %q (%v)", b, again, err)
		}
	})
}

// TestTheManifestNamesTheSystem writes toy keys in place of each system's own. A verifier cannot
// tell, because it compiles nothing.
func TestTheManifestNamesTheSystem(t *testing.T) {
	level.SkipIfQuick(t)
	keys := map[Circuit]KeyPair{}
	for _, c := range Circuits() {
		keys[c] = toyOf(t, KeyShare).pair
	}
	keys[Epoch] = toyOf(t, Epoch).pair
	for version, system := range map[int]string{1: System1, 2: System2, 3: System3} {
		dir := t.TempDir()
		hash, err := WriteKeys(dir, system, originCeremony, [32]byte{1}, keys)
		must.OK(t, err)
		text := testkit.Read(t, dir, manifestName)
		m, err := parseManifest(text)
		must.OK(t, err)
		must.Equal(t, m.Version, version)
		named, err := SystemOf(text)
		must.OK(t, err)
		must.Equal(t, named, system)
		k, err := Load(dir, hash, Options{})
		must.OK(t, err)
		must.Equal(t, k.System(), system)

		m.Version = version%3 + 1 // the circuits are not those of that system
		hash, err = (&keyWriter{dir: dir, m: *m}).finish()
		must.OK(t, err)
		_, err = Load(dir, hash, Options{})
		must.Is(t, err, ErrKeys)
	}
}
