package roster

import (
	"bytes"
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
)

// policyText is the policy in force as a document that would propose it again. Names
// need no quotes in YAML but where they look like something else.
func policyText(s *fsm.State) []byte {
	c, p := s.Cluster(), s.Policy()
	from := "cluster.yaml"
	if p.Leaf != 0 {
		from = fmt.Sprintf("the POLICY of leaf %d, in force since %s", p.Leaf, stamp(p.From))
	}
	if p.To != 0 {
		from += " until " + stamp(p.To)
	}
	return append(fmt.Appendf(nil, "# The policy of %s: %s.\n", c.Name, from), documentText(c)...)
}

// documentText is the document that gives a cluster its patients, cohorts and policy.
func documentText(c *config.Cluster) []byte {
	var b bytes.Buffer
	b.WriteString("version: 1\n" + listKey("gateways", len(c.Gateways)))
	for _, g := range c.Gateways {
		gone := ""
		if g.Removed {
			gone = " # removed: give its patients to another one"
		}
		fmt.Fprintf(&b, "  - {id: %q, server: %q, patients: %s}%s\n", g.ID, g.Server, list(g.Patients), gone)
	}
	b.WriteString(listKey("cohorts", len(c.Cohorts)))
	for _, h := range c.Cohorts {
		fmt.Fprintf(&b, "  - {id: %q, patients: %s}\n", h.ID, list(h.Patients))
	}
	b.WriteString(listKey("policy", len(c.Policy)))
	for _, r := range c.Policy {
		fmt.Fprintf(&b, "  - querier: %q\n    statistics: %s\n    signals: %s\n", r.Querier, list(r.Statistics), list(r.Signals))
		for _, l := range []struct {
			key    string
			values []string
		}{{"cohorts", r.Cohorts}, {"patients", r.Patients}} {
			if len(l.values) > 0 {
				fmt.Fprintf(&b, "    %s: %s\n", l.key, list(l.values))
			}
		}
		fmt.Fprintf(&b, "    min_cohort: %d\n    purpose: %s\n    grain: %s\n    max_repeats: %d\n    budget: %d\n", r.MinCohort, r.Purpose, r.Grain, r.MaxRepeats, r.Budget)
	}
	return b.Bytes()
}

// listKey begins a list of n entries. A key without a value would not be an empty list.
func listKey(key string, n int) string {
	if n == 0 {
		return key + ": []\n"
	}
	return key + ":\n"
}

func list(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = fmt.Sprintf("%q", w)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
