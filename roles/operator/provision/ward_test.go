package provision

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/property"
)

// aPatch is one as people write it: keys that have a default may be absent.
func aPatch(t *rapid.T, i int) string {
	keys := []string{fmt.Sprintf("id: patch-%d, patient: %s", i, rapid.SampledFrom([]string{"p-%d", "herr-%d", `"%d"`}).Draw(t, "patient"))}
	keys[0] = strings.ReplaceAll(keys[0], "%d", fmt.Sprint(i))
	maybe := func(values ...string) {
		if v := rapid.SampledFrom(append(values, "")).Draw(t, values[0]); v != "" {
			keys = append(keys, v)
		}
	}
	switch rapid.SampledFrom([]string{"radio", "synth", "rr", "wfdb"}).Draw(t, "kind") {
	case "radio":
		kind := rapid.SampledFrom([]string{"public", "random"}).Draw(t, "address_type")
		return "{" + strings.Join(append(keys, fmt.Sprintf(`address: "c0:11:22:33:44:%02X", address_type: %s, profile: polar-pmd`, i, kind)), ", ") + "}"
	case "synth":
		keys = append(keys, "source: {kind: synth, history: 8h")
		maybe("rate_hz: 500")
		maybe("rhythm: af", "rhythm: sinus")
		maybe("seed: 7")
		maybe("live: true")
	case "rr":
		keys = append(keys, "source: {kind: rr, file: /srv/ecg/04126.csv")
		maybe("unit: ms", "unit: s", "unit: uV", "unit: mV")
		maybe("rate_hz: 130")
		maybe("start: 2026-12-23T20:00:00Z", "start: 2026-12-23T21:00:00+01:00", "start: 2026-12-23T20:00:00.25Z")
	case "wfdb":
		keys = append(keys, "source: {kind: wfdb, file: 'ecg/a b', start: 2026-12-23T20:00:00Z")
		maybe("signal: 1")
	}
	return "{" + strings.Join(keys, ", ") + "}}"
}

// TestEveryValidWardIsWritten: what `config validate` accepts, `init --file` does, and the
// gateway has the patches that the file gives it.
func TestEveryValidWardIsWritten(t *testing.T) {
	level.SkipIfQuick(t)
	n := 0
	dir := t.TempDir()
	property.Check(t, func(t *rapid.T) {
		text := "version: 1\nname: x.example\nverifiers: [{id: v1, host: v1.home.lan}]\nservers: [{id: s1, host: s1.home.lan}]\nqueriers: [{id: dr-a}]\ngateways:\n  - id: gw-1\n    patches:\n"
		for i := range rapid.IntRange(1, 4).Draw(t, "patches") {
			text += "      - " + aPatch(t, i) + "\n"
		}
		ward, err := config.ParseWard(WardFile, []byte(text))
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		n++
		w, err := Write(filepath.Join(dir, fmt.Sprint(n)), Spec{Ward: ward, Now: time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)})
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		got, err := config.ReadNode(w.Of(config.RoleGateway)[0].File)
		if err != nil {
			t.Fatal(err)
		}
		same := func(a, b config.Patch) bool {
			equal := a.Source.Start.Equal(b.Source.Start)
			a.Source.Start, b.Source.Start = time.Time{}, time.Time{}
			a.Source.File, b.Source.File = filepath.Base(a.Source.File), filepath.Base(b.Source.File)
			return equal && a == b
		}
		if !slices.EqualFunc(got.Patches, ward.Gateways[0].Patches, same) {
			t.Fatalf("the gateway has\n%+v\nthe file\n%+v", got.Patches, ward.Gateways[0].Patches)
		}
	})
}

func TestProofsAreAutomaticOnlyIfAskedAndNotInstalledByHand(t *testing.T) {
	auto := small
	auto.AutoCeremony = true
	withKeys := auto
	withKeys.Proofs = Proofs{Manifest: [32]byte{1}, File: "proofs/manifest.json"}
	installed := mustWrite(t, auto)
	_, err := InstallProofs(installed.Dir, fakeKeys(t), false)
	must.OK(t, err)
	for name, tt := range map[string]struct {
		cluster *Written
		want    bool
	}{
		"not asked":            {mustWrite(t, small), false},
		"asked":                {mustWrite(t, auto), true},
		"keys from the start":  {mustWrite(t, withKeys), true},
		"keys installed later": {installed, false},
	} {
		for _, n := range tt.cluster.Nodes {
			node, err := config.ReadNode(n.File)
			must.OK(t, err)
			if got := node.Proofs.Automatic(); got != tt.want {
				t.Errorf("%s: %s: automatic ceremony %t, want %t", name, n.Path(), got, tt.want)
			}
		}
	}
}
