package pki_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/crypto/pki"
	"statnet/test/must"
)

func TestParseURI(t *testing.T) {
	long := strings.Repeat("a", 63)
	tests := []struct {
		name, uri string
		want      string // path; "" is refused
	}{
		{"a gateway", "spiffe://ward.example/gateway/gw-1", "gateway/gw-1"},
		{"the longest id", "spiffe://ward.example/server/" + long, "server/" + long},
		{"one letter too many", "spiffe://ward.example/server/" + long + "a", ""},
		{"an empty id", "spiffe://ward.example/server/", ""},
		{"an id that starts with a hyphen", "spiffe://ward.example/server/-s1", ""},
		{"a capital letter", "spiffe://ward.example/server/S1", ""},
		{"a role nobody has", "spiffe://ward.example/admin/a", ""},
		{"an issuer", "spiffe://ward.example/issuer/gateway", ""},
		{"another scheme", "https://ward.example/server/s1", ""},
		{"a scheme in capitals", "SPIFFE://ward.example/server/s1", ""},
		{"a port", "spiffe://ward.example:1/server/s1", ""},
		{"a user", "spiffe://root@ward.example/server/s1", ""},
		{"a query", "spiffe://ward.example/server/s1?x", ""},
		{"an escape", "spiffe://ward.example/server/%73", ""},
		{"a fourth part", "spiffe://ward.example/server/s1/x", ""},
		{"no cluster", "spiffe:///server/s1", ""},
		{"nothing", "", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := pki.ParseURI(tt.uri)
			if (err == nil) != (tt.want != "") || got.Path() != tt.want {
				t.Errorf("ParseURI(%q) = %q, %v, want %q", tt.uri, got.Path(), err, tt.want)
			}
		})
	}
}

func TestZeroIdentityNamesNobody(t *testing.T) {
	if got := (pki.Identity{}).Path(); got != "" {
		t.Errorf("Path of the zero Identity = %q, want none", got)
	}
	if err := (pki.Identity{}).Validate(); err == nil {
		t.Error("zero Identity is accepted")
	}
}

func FuzzParseURI(f *testing.F) {
	f.Add("spiffe://ward.example/gateway/gw-1")
	f.Add("spiffe://a/issuer/x")
	f.Fuzz(func(t *testing.T, s string) {
		id, err := pki.ParseURI(s)
		if err != nil {
			return
		}
		if id.URI() != s {
			t.Errorf("ParseURI(%q) writes %q", s, id.URI())
		}
		if again, err := pki.ParsePath(id.Cluster, id.Path()); err != nil || again != id {
			t.Errorf("ParsePath(%q) = %v, %v", id.Path(), again, err)
		}
	})
}

// The host name check of the standard library is switched off in one place,
// next to the check that replaces it.
func TestOneFileSkipsTheStandardCheck(t *testing.T) {
	word := "Insecure" + "SkipVerify:" // not whole here, or this file would be found
	root := "."
	for _, err := os.Stat(filepath.Join(root, "go.mod")); err != nil; _, err = os.Stat(filepath.Join(root, "go.mod")) {
		root = filepath.Join(root, "..")
	}
	var found []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".go" {
			return err
		}
		data, err := os.ReadFile(path)
		if strings.Contains(string(data), word) || strings.Contains(string(data), strings.TrimSuffix(word, ":")+" =") {
			found = append(found, filepath.ToSlash(path))
		}
		return err
	})
	must.OK(t, err)
	if len(found) != 1 || !strings.HasSuffix(found[0], "crypto/pki/verify.go") {
		t.Errorf("files that switch the check off: %q, want only crypto/pki/verify.go", found)
	}
}
