package roster

import (
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
)

// gatewaysOf lists the gateways that ever held a patient, oldest first. retired are those that have
// left the roster or now have another key.
func gatewaysOf(s *fsm.State, patient string) (running, retired []string) {
	for _, period := range s.Holdings(patient) {
		if period.Retired == "" {
			running = union(running, []string{period.Gateway})
		} else {
			retired = union(retired, []string{period.Gateway})
		}
	}
	return running, retired
}

// nextSteps lists the steps that remain once a policy is in force. It returns nil for a roster.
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
		return querier + " may query nothing; earlier results stay on the querier's machine"
	}
	return "statnet policy show prints all rules of " + querier + ", which apply from the next query on"
}

// nextSteps lists the steps to take on the gateways after a patient's admission, move or discharge.
func (t transfer) nextSteps(s *fsm.State) (out []string) {
	running, retired := gatewaysOf(s, t.patient)
	if t.to != "" {
		out = append(out, fmt.Sprintf("on %s, unless the patient's patch is assigned there: sudo statnet patch assign %s ADDRESS", t.to, t.patient))
		if earlier := without(union(running, []string{t.from}), []string{t.to, ""}); len(earlier) > 0 {
			out = append(out, fmt.Sprintf("what was recorded of %s on %s stays there until it is erased, and queries do not include it", t.patient, strings.Join(earlier, " and ")))
		}
		return out
	}
	if len(running) > 0 {
		on := "on " + strings.Join(running, " and on ")
		out = append(out, fmt.Sprintf("%s, for a copy of the patient's data: sudo statnet patient export %s", on, t.patient),
			fmt.Sprintf("%s, to delete the patient's data: sudo statnet patient erase %s --yes", on, t.patient))
	}
	for _, id := range retired {
		out = append(out, fmt.Sprintf("the former gateway %s also held %s: if its disk still exists, erase the data there or destroy it", id, t.patient))
	}
	return out
}
