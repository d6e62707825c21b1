package metrics

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"statnet/test/testkit"
)

var (
	alertName    = regexp.MustCompile("`(Statnet[A-Za-z]+)`")
	markdownLink = regexp.MustCompile(`\[([^\]]+)\]\([^)]+\)`)
)

// paragraphsByAlert maps each alert that the page names to the paragraphs of its section, as plain
// text on one line each.
func paragraphsByAlert(page string) map[string][]string {
	byAlert := map[string][]string{}
	for section := range strings.SplitSeq(page, "\n### ") {
		var paragraphs []string
		for paragraph := range strings.SplitSeq(markdownLink.ReplaceAllString(section, "$1"), "\n\n") {
			paragraphs = append(paragraphs, strings.Join(strings.Fields(strings.ReplaceAll(paragraph, "`", "")), " "))
		}
		for _, name := range alertName.FindAllStringSubmatch(section, -1) {
			byAlert[name[1]] = paragraphs
		}
	}
	return byAlert
}

// TestAlertsAndManualAgree checks that each alert's action is a paragraph of the troubleshooting
// section that names the alert. It also checks that summaries name the node, because all targets
// have the same loopback address.
func TestAlertsAndManualAgree(t *testing.T) {
	advice := paragraphsByAlert(string(testkit.Read(t, "../../../docs/troubleshooting.md")))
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
			if got := r.Annotations["action"]; got == "" || !slices.Contains(advice[r.Alert], got) {
				t.Errorf("%s: action %q is none of the manual's paragraphs %q", r.Alert, got, advice[r.Alert])
			}
			if strings.Contains(r.Annotations["summary"], "$labels.instance") && r.Alert != "StatnetDown" { // a target without metrics has no node label
				t.Errorf("%s names an address, not the node", r.Alert)
			}
		}
	}
}
