package deploy

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"

	"github.com/goccy/go-yaml"
)

// TestAlertsWatchFiguresThatExist checks that the shipped alert rules parse, name a remedy, and refer
// only to metrics that some node exports.
func TestAlertsWatchFiguresThatExist(t *testing.T) {
	t.Chdir(root)
	data := testkit.Read(t, "deploy/alerts.yaml")
	var file struct {
		Groups []struct {
			Name  string
			Rules []struct {
				Alert, Record, Expr, For string
				Labels, Annotations      map[string]string
			}
		}
	}
	must.OK(t, yaml.UnmarshalWithOptions(data, &file, yaml.Strict()))
	shown := figures(t)
	alerts := map[string]bool{}
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			for _, name := range regexp.MustCompile(`statnet_[a-z_]+`).FindAllString(r.Expr, -1) {
				if !shown[strings.TrimPrefix(name, "statnet_")] {
					t.Errorf("%s%s: no node shows %s", r.Alert, r.Record, name)
				}
			}
			if r.Record != "" {
				continue
			}
			if alerts[r.Alert] || !strings.HasPrefix(r.Alert, "Statnet") {
				t.Errorf("%s: alert %q is there twice, or has no prefix", g.Name, r.Alert)
			}
			alerts[r.Alert] = true
			if s := r.Labels["severity"]; s != "warning" && s != "critical" {
				t.Errorf("%s: severity %q", r.Alert, s)
			}
			if r.Annotations["summary"] == "" || r.Annotations["action"] == "" {
				t.Errorf("%s: says not what it means, or not what to do", r.Alert)
			}
			if strings.Count(r.Expr, "(") != strings.Count(r.Expr, ")") || r.Expr == "" {
				t.Errorf("%s: expression %q", r.Alert, r.Expr)
			}
		}
	}
	if len(alerts) < 10 {
		t.Errorf("%d alerts, want at least 10", len(alerts))
	}
}

// figures lists the names of all figures, from the code that makes them.
func figures(t *testing.T) map[string]bool {
	t.Helper()
	var files []string
	for _, folder := range []string{"roles/*", "roles/operator/issuer", "roles/node/metrics"} {
		found, err := filepath.Glob(folder + "/*.go")
		if err != nil || len(found) == 0 {
			t.Fatalf("%s: %d files, %v", folder, len(found), err)
		}
		files = append(files, found...)
	}
	shown := map[string]bool{}
	for _, file := range files {
		text := testkit.Read(t, file)
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, m := range regexp.MustCompile(`(?:\{Name: |\badd\()"([a-z_]+)", (?:Help: )?"`).FindAllStringSubmatch(string(text), -1) {
			shown[m[1]] = true
		}
	}
	if len(shown) < 15 {
		t.Fatalf("%d figures found, want more: %v", len(shown), shown)
	}
	return shown
}
