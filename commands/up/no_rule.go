package up

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"statnet/internal/cli"
	"statnet/roles/node/health"
)

// warnOfNoRule warns of a new ward whose patients no querier may query. The ward is created all the
// same, and then ignores or refuses an edited file, so the warning names the remedies that remain.
func (w *ward) warnOfNoRule(o options, c *console) {
	rule, isNeeded := health.FirstRule(w.Ward)
	if !isNeeded {
		return
	}
	lines := []string{health.NoRuleWarning(w.Ward), "This is the first start, so run the edited file with a new --dir."}
	if len(w.Queriers) > 0 {
		grant := fmt.Sprintf("statnet policy grant %s --cohort %s --min-cohort %d", rule.Querier, rule.Cohorts[0], rule.MinCohort)
		for _, officer := range w.Officers[:max(1, w.Approvals.Officers)] {
			grant += " --officer-key " + cli.QuotePath(filepath.Join(cmp.Or(o.keysTo, w.folder("officers")), officer.ID+".key"))
		}
		if o.services {
			grant = "sudo " + grant
		}
		lines = append(lines, "Or leave the file as it is, and once the cluster is ready run", "  "+grant+" --yes"+configFlag(w.operatorFile()))
	}
	c.warn("%s", strings.Join(lines, "\n"))
}
