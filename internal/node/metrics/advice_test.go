package metrics

import (
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"statnet/test/testkit"
)

// TestAlertsAndManualAgree: what an alert says to do is what the manual says beside its name, and
// it names the node: all figures come from the same loopback address.
func TestAlertsAndManualAgree(t *testing.T) {
	manual := testkit.Read(t, "../../../docs/operating.md")
	advice := map[string]string{}
	for row := range strings.Lines(string(manual)) {
		cells := strings.Split(strings.TrimSpace(row), " | ")
		if len(cells) != 3 {
			continue
		}
		for _, word := range strings.Fields(cells[1]) {
			advice[strings.Trim(word, "`;,")] = strings.ReplaceAll(strings.TrimSuffix(cells[2], " |"), "`", "")
		}
	}
	data := testkit.Read(t, "../../../deploy/alerts.yaml")
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal(data, &file); err != nil || len(file.Groups) == 0 {
		t.Fatalf("%d groups, %v", len(file.Groups), err)
	}
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			if r.Alert == "" { // a recording rule
				continue
			}
			if got := r.Annotations["action"]; got == "" || got != advice[r.Alert] {
				t.Errorf("%s: %q, the manual says %q", r.Alert, got, advice[r.Alert])
			}
			if strings.Contains(r.Annotations["summary"], "$labels.instance") && r.Alert != "StatnetDown" { // who shows nothing has no name
				t.Errorf("%s names an address, not the node", r.Alert)
			}
		}
	}
}
