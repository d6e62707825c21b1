package config

import (
	"slices"
	"testing"
)

func TestMDNSNames(t *testing.T) {
	got := MDNSNames("v2.local:7100", "V1.Local.:7100", "v2.local:7200", "pi.home.local", "", "local", "localhost:1", "local.example:1", "mylocal", "[::1]:1")
	if want := []string{"pi.home.local", "v1.local", "v2.local"}; !slices.Equal(got, want) {
		t.Errorf("names = %v, want %v", got, want)
	}
}
