package roster

import (
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
)

// nextSteps lists what remains to be done once a policy is in force. It returns nil for a roster.
func (b body) nextSteps(s *fsm.State) (out []string) {
	if b.policy == nil {
		return nil
	}
	now := s.Cluster()
	next, err := s.ClusterUnder(b.policy.Document)
	if err != nil {
		return nil
	}
	moved := transfers(now, next)
	for _, t := range moved {
		out = append(out, t.nextSteps(s)...)
	}
	for _, id := range memberIDs(next, config.RoleQuerier) {
		if len(moved) == 0 && len(ruleChanges(now.Rules(id), next.Rules(id))) > 0 {
			out = append(out, describeRights(id, next.Rules(id)))
		}
	}
	return out
}

func describeRights(querier string, rules []config.Rule) string {
	if len(rules) == 0 {
		return querier + " may query nothing; the results that she has stay on her machine"
	}
	return "statnet policy show prints all rules of " + querier + ", which apply from her next query on"
}

// nextSteps says what to do on the gateways after a patient's admission, move or discharge.
func (t transfer) nextSteps(s *fsm.State) []string {
	held := formerGateways(s, t.patient)
	if t.to == "" {
		if len(held) == 0 {
			return nil
		}
		on := "on " + strings.Join(held, " and on ")
		return []string{
			fmt.Sprintf("%s, for a copy of her data: sudo statnet patient export %s", on, t.patient),
			fmt.Sprintf("%s, to delete her data: sudo statnet patient erase %s --yes", on, t.patient),
		}
	}
	out := []string{fmt.Sprintf("on %s, unless her patch is assigned there: sudo statnet patch assign %s ADDRESS", t.to, t.patient)}
	if earlier := without(held, []string{t.to}); len(earlier) > 0 {
		out = append(out, fmt.Sprintf("what was recorded of %s on %s stays there until it is erased, and queries do not include it", t.patient, strings.Join(earlier, " and ")))
	}
	return out
}

// formerGateways lists the gateways that hold a patient or ever held her.
func formerGateways(s *fsm.State, patient string) []string {
	if g, ok := s.Cluster().GatewayOf(patient); ok {
		return []string{g.ID}
	}
	return nil
}
