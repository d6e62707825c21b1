package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/lab/radio/patch"
	"statnet/test/must"
)

// TestRadioPatches: every patient has a patch of its own in its gateway's air.
func TestRadioPatches(t *testing.T) {
	r := &Radio{Kind: patch.Statnet, Listen: time.Minute}
	plan := r.plan(at(t, "12:33:00"))
	if !plan.From.Equal(at(t, "12:25:00")) || !plan.To.Equal(at(t, "12:30:00")) || !strings.HasPrefix(plan.Description, "9 simulated Bluetooth patches (statnet-patch), 3 to each of 3 gateways") {
		t.Errorf("plan = %v to %v: %s", plan.From, plan.To, plan.Description)
	}
	cluster := &config.Cluster{Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"p-0001", "p-0002"}}, {ID: "gw-2", Patients: []string{"p-0003"}}}}
	nodes := map[string]*config.Node{"gateway/gw-1": {}, "gateway/gw-2": {}}
	plan.Spec.Adjust(cluster, nodes)
	var got []string
	for _, gw := range cluster.Gateways {
		for _, p := range nodes["gateway/"+gw.ID].Patches {
			got = append(got, fmt.Sprintf("%s %s %s %s %s %s", gw.ID, p.ID, p.Patient, p.Address, p.AddressType, p.Profile))
		}
	}
	if want := []string{"gw-1 patch-1 p-0001 c0:de:00:00:00:01 random statnet-patch", "gw-1 patch-2 p-0002 00:de:00:00:00:02 public statnet-patch",
		"gw-2 patch-1 p-0003 c0:de:00:00:00:01 random statnet-patch"}; !slices.Equal(got, want) {
		t.Errorf("patches = %q, want %q", got, want)
	}

	must.OK(t, r.turnOn(cluster))
	if len(r.radios) != 2 || len(r.radios["gw-1"].Patches) != 2 || r.patches["p-0002"] != r.radios["gw-1"].Patches[1] || r.patches["p-0003"] != r.radios["gw-2"].Patches[0] {
		t.Errorf("airs = %v, patches = %v", r.radios, r.patches)
	}
	if _, silent := r.streamingSince(); !slices.Equal(silent, []string{"p-0001", "p-0002", "p-0003"}) {
		t.Errorf("before any gateway listens: silent %v, want all", silent)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := r.waitConnected(over); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "the patches of p-0001, p-0002, p-0003") {
		t.Errorf("connected = %v, want whose patches are not received", err)
	}
	if frames, broken := r.frameCounts(); frames != 0 || broken != 0 {
		t.Errorf("%d frames, %d interruptions before any gateway listens", frames, broken)
	}
	d := &Demo{Radio: r, Progress: func(string, ...any) {}}
	if code, err := d.runRadio(over, nil); code != cli.Unavailable || err == nil {
		t.Errorf("askRadio = %d, %v; want that no patch was received", code, err)
	}
	synctest.Test(t, func(t *testing.T) {
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		if err := d.waitUntil(cancelled, time.Now().Add(time.Hour)); !errors.Is(err, context.Canceled) {
			t.Errorf("waitUntil = %v, want context.Canceled", err)
		}
		if err := d.waitUntil(t.Context(), time.Now()); err != nil {
			t.Errorf("waitUntil a time that is over = %v", err)
		}
	})
}

// TestRadioFlags checks that conflicting flags are refused before the simulation starts.
func TestRadioFlags(t *testing.T) {
	for _, tt := range []struct {
		changed string
		f       flags
		fail    string
	}{
		{"history", flags{radio: true}, "--radio and --history"},
		{"cheat", flags{radio: true}, "--radio and --cheat"},
		{"listen", flags{}, "only with --radio"},
		{"radio-kind", flags{}, "only with --radio"},
		{"radio-kind", flags{radio: true, kind: "pigeon"}, "--radio-kind pigeon: must be one of "},
		{"listen", flags{radio: true, kind: "statnet-patch", listen: "59s"}, "--listen 59s: must be a duration from 1m to 24h"},
		{"listen", flags{radio: true, kind: "statnet-patch", listen: "25h"}, "--listen 25h"},
		{"listen", flags{radio: true, kind: "statnet-patch", listen: "long"}, "--listen long"},
	} {
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		for _, name := range []string{"radio-kind", "listen", "history", "record", "record-signal", "rr", "cheat"} {
			set.String(name, "", "")
		}
		must.OK(t, set.Set(tt.changed, "x"))
		if _, _, err := tt.f.plan(set, at(t, "12:33:00")); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.fail) {
			t.Errorf("%s: %v, want exit code 2 and %q", tt.changed, err, tt.fail)
		}
	}
}

// TestWaiting: for patches no longer than a minute, and for the window with a
// line every half minute.
func TestWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Radio{Kind: patch.Statnet}
		must.OK(t, r.turnOn(&config.Cluster{Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"p-0001"}}}}))
		began := time.Now()
		if _, err := r.waitConnected(t.Context()); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Minute {
			t.Errorf("connected = %v after %v, want a minute", err, time.Since(began))
		}
		var said []string
		d := &Demo{Radio: r, Progress: func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }}
		began = time.Now()
		if err := d.waitUntil(t.Context(), began.Add(95*time.Second)); err != nil || time.Since(began) != 95*time.Second {
			t.Errorf("waitUntil = %v after %v, want 95 s", err, time.Since(began))
		}
		const line = "receiving: 0 frames, 0 interruptions; seconds "
		if want := []string{line + "(31 of 95)", line + "(61 of 95)", line + "(91 of 95)"}; !slices.Equal(said, want) {
			t.Errorf("said %q, want %q", said, want)
		}
	})
}
