package querier

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// trendCommands returns the commands that query the trends of a pooled result's present patients over its window, as far
// as the policy allows. A query must fit one rule, so each rule needs one. A trend has at most the window's last week.
func (q *Querier) trendCommands(a *Result) (commands []string) {
	isAbsent := func(p string) bool { return !slices.Contains(a.Query.Patients, record.PseudonymOf(q.Cluster.Name, p)) }
	groups := DividePatients(q.Cluster, q.ID, false)
	for _, g := range groups {
		from := max(a.Window.From, a.Window.To-stat.MaxTrend*record.WindowGrain)
		ask := Request{Spec: g.Spec, Patients: slices.DeleteFunc(slices.Clone(g.Patients), isAbsent), From: time.Unix(from, 0), To: time.Unix(a.Window.To, 0)}
		if len(ask.Patients) == 0 {
			continue
		}
		if _, err := q.newDraft(ask, q.anyServer()); err != nil {
			continue
		}
		command := "statnet query --stat trend"
		if isDefault := len(groups) == 1 && len(ask.Patients) == len(g.Patients); !isDefault {
			command += " --patient " + strings.Join(ask.Patients, ",")
		}
		commands = append(commands, command+" "+strings.Join(failure.WindowFlags(ask.From, ask.To), " "))
	}
	return commands
}
