package config

import (
	"reflect"
	"testing"
	"time"

	"statnet/test/must"
)

// TestEveryKeyOfAPatchSurvivesItsText fails for a new key too, which a restore would otherwise drop.
func TestEveryKeyOfAPatchSurvivesItsText(t *testing.T) {
	start := time.Date(2026, 11, 20, 1, 2, 3, 500, time.UTC)
	want := []Patch{
		{ID: "a", Patient: "no", Address: "c0:11:22:33:44:55", AddressType: "random", Profile: "polar-pmd", Paired: true, LegacyPairing: true},
		{ID: "b", Patient: "p-2", Source: Source{Kind: SourceSynth, RateHz: 130, Rhythm: "af", Seed: 1 << 63, History: Duration(90 * time.Minute), Live: true, Start: start}},
		{ID: "c", Patient: "p-3", Source: Source{Kind: SourceWFDB, File: `ecg/ü "1", #2`, Signal: 1, Start: start}},
		{ID: "d", Patient: "p-4", Source: Source{Kind: SourceRR, File: "rr.csv", Content: "rr", Column: "2", Unit: "1/1024s"}},
		{ID: "e", Patient: "p-5", Source: Source{Kind: SourceStream, File: "p-5.log", Content: "ecg", RateHz: 250, Delay: Duration(20 * time.Second)}},
	}
	got, err := ParsePatches(FormatPatches(want))
	must.OK(t, err)
	must.Equal(t, got, want)
	written, err := WithPatches("node.yaml", []byte("version: 1\nrole: gateway\nid: gw-1\n"), want)
	must.OK(t, err)
	n, err := ParseNode("node.yaml", written)
	must.OK(t, err)
	must.Equal(t, n.Patches, want)

	unset := map[string]bool{}
	for _, typ := range []reflect.Type{reflect.TypeFor[Patch](), reflect.TypeFor[Source]()} {
		for _, f := range reflect.VisibleFields(typ) {
			unset[typ.Name()+"."+f.Name] = true
		}
	}
	for _, p := range want {
		for _, v := range []reflect.Value{reflect.ValueOf(p), reflect.ValueOf(p.Source)} {
			for i, f := range reflect.VisibleFields(v.Type()) {
				if !v.Field(i).IsZero() {
					delete(unset, v.Type().Name()+"."+f.Name)
				}
			}
		}
	}
	must.Equal(t, unset, map[string]bool{})
}
