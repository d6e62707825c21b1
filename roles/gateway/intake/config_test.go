package intake

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"statnet/config"
)

// TestWhatCannotBeCollected checks that invalid patches are all refused before anything runs,
// each with its id and a valid example.
func TestWhatCannotBeCollected(t *testing.T) {
	strange := radioPatch("a", "c0:00:00:00:00:01", "statnet-patch")
	strange.Address = "c0-00"
	rotates := radioPatch("a", "40:00:00:00:00:01", "statnet-patch")
	file := rrFile(t, 3)
	for _, tt := range []struct {
		name  string
		patch config.Patch
		want  string // "" for none
	}{
		{"a list", config.Patch{ID: "a", Source: config.Source{Kind: "rr", File: file}}, ""},
		{"a record without a time", config.Patch{ID: "a", Source: config.Source{Kind: "wfdb", File: file}}, "start: 2026"},
		{"a record that begins with the epoch", config.Patch{ID: "a", Source: config.Source{Kind: "wfdb", File: file, Start: time.Unix(0, 0)}}, "start: 2026"},
		{"a synthetic heart", config.Patch{ID: "a", Source: config.Source{Kind: "synth", RateHz: 250, Live: true}}, ""},
		{"a synthetic history", config.Patch{ID: "a", Source: config.Source{Kind: "synth", RateHz: 250, History: 1}}, ""},
		{"a synth that delivers nothing", config.Patch{ID: "a", Source: config.Source{Kind: "synth"}}, "history: 1h"},
		{"Bluetooth as a kind", config.Patch{ID: "a", Source: config.Source{Kind: "ble"}}, "a Bluetooth patch has address"},
		{"an unknown kind", config.Patch{ID: "a", Source: config.Source{Kind: "usb"}}, `kind "usb" is unknown`},
		{"a Bluetooth patch", radioPatch("a", "c0:00:00:00:00:01", "statnet-patch"), ""},
		{"no address", strange, "six pairs"},
		{"an unknown profile", radioPatch("a", "c0:00:00:00:00:01", "polar"), "known are heart-rate-service"},
		{"an address that rotates", rotates, "rotates"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			other := config.Patch{ID: "b", Patient: tt.patch.Patient, Source: config.Source{Kind: "synth", RateHz: 250, Live: true}}
			for _, patches := range [][]config.Patch{{tt.patch}, {tt.patch, other}} {
				c, err := New(Config{Patches: patches, Clock: testClock{}, Log: slog.New(slog.DiscardHandler)})
				text := fmt.Sprint(err)
				var bad *SourceError
				if want := tt.want != "" || len(patches) > 1; (c == nil) != want || errors.As(err, &bad) != want || !strings.Contains(text, tt.want) {
					t.Errorf("New = %v, want %q", err, tt.want)
				}
				if twice := "patch b: source: its patient already has a patch"; strings.Contains(text, twice) != (len(patches) > 1) {
					t.Errorf("%d patches of one patient: %v", len(patches), err)
				}
			}
		})
	}
	_, err := New(Config{Patches: []config.Patch{radioPatch("a", "c0:00:00:00:00:01", "statnet-patch")}, Radio: config.Radio{Profiles: []string{"none.yaml"}},
		Clock: testClock{}, Log: slog.New(slog.DiscardHandler)})
	if err == nil || !strings.Contains(err.Error(), "none.yaml") {
		t.Errorf("without the file of profiles: New = %v", err)
	}
}

// TestMissingFiles checks that validation reports missing files, but that a gateway still
// records its other patients.
func TestMissingFiles(t *testing.T) {
	start := time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)
	for want, source := range map[string]config.Source{
		"try file: beats.csv": {Kind: "rr", File: "x"}, "try file: ecg/100 for ecg/100.hea": {Kind: "wfdb", File: "x", Start: start},
		"": {Kind: "rr", File: rrFile(t, 3)},
	} {
		patches := []config.Patch{{ID: "a", Source: source}}
		if _, err := New(Config{Patches: patches, Clock: testClock{}, Log: slog.New(slog.DiscardHandler)}); err != nil {
			t.Errorf("New = %v", err)
		}
		if err := Check(&config.Node{Patches: patches}, false); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("Check = %v, want %q", err, want)
		}
	}
}
