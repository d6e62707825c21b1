package dashboard

import (
	"cmp"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"statnet/commands/status"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/roles/gateway"
	"statnet/roles/gateway/intake"
)

// need is a problem that requires action, with advice.
type need struct{ Title, Text string }

type wardPage struct {
	frame
	Needs    []need
	Gateways []gatewayView
	Others   string // servers and verifiers, if all are well
	Wrong    string // why patches are missing
}

type gatewayView struct {
	ID, State string
	OK        bool
	Patches   []patchView
}

type patchView struct {
	Patient, Patch, Worn, Battery, Last string
	Place                               string
	Icon                                string // of Worn
	Low, Silent                         bool
	Charge                              float64 // width of the bar
}

func (s *server) serveWard(w http.ResponseWriter, r *http.Request) {
	_, sources := s.desk.roster()
	cluster := status.Of(r.Context(), s.desk.node)
	patches, err := sources.Patches(r.Context(), s.desk.node)
	p := wardOf(cluster, patches, s.desk.namesForWard(), time.Now())
	p.frame = s.frame("Ward")
	p.Every, p.Renew = 30, "/ward"
	if len(p.Needs) > 0 {
		p.Title = fmt.Sprintf("(%d) Ward", len(p.Needs))
	}
	if err != nil {
		p.Wrong = err.Error()
	}
	s.render(w, "ward", p)
}

// namesForWard returns the names that this user has saved. An operator may save them, too.
func (d *desk) namesForWard() names {
	known, _ := readNames(filepath.Join(d.node.Config.DataDir, namesFile)) // a row that cannot be read keeps its pseudonym
	return known
}

// wardOf builds the page Ward from the nodes' status and the gateways' reports on their patches.
func wardOf(c *status.Cluster, patches *status.Patches, known names, now time.Time) wardPage {
	var p wardPage
	well := map[string]int{}
	for _, n := range c.Nodes {
		_, id, _ := strings.Cut(n.Path, "/")
		if n.Role != config.RoleGateway {
			if n.Health == "ok" {
				well[n.Role]++
			} else {
				p.Needs = append(p.Needs, need{report.Capitalise(n.Role) + " " + id + ": " + n.Health + ".", "Queries work as long as enough other nodes are healthy. Tell the administrator of that machine" + strings.TrimSuffix(": "+n.Remedy, ": ") + "."})
			}
			continue
		}
		g := gatewayView{ID: id, State: n.Health, OK: n.Health == "ok"}
		if g.OK {
			g.State = "connected"
			if t, err := time.Parse(time.RFC3339, n.Committed); err == nil {
				g.State += "; heartbeats committed up to " + formatDayTime(t, now)
			}
		} else if n.Importing() {
			p.Needs = append(p.Needs, need{"Gateway " + id + ": " + n.Health + ".", "Wait. Its patients may be missing from results until the import is complete."})
		} else if n.Running() {
			p.Needs = append(p.Needs, need{"Gateway " + id + ": " + n.Health + ".", "It has power and network. For the operator: " + n.Remedy + "."})
		} else {
			p.Needs = append(p.Needs, need{"Gateway " + id + ": " + n.Health + ".", "Check its power, then its network. Its patients are missing from results until it is back."})
		}
		p.Gateways = append(p.Gateways, g)
	}
	slices.SortStableFunc(patches.Patches, func(a, b status.Patch) int { return compareNatural(a.Patient, b.Patient) })
	for _, x := range patches.Patches {
		i := slices.IndexFunc(p.Gateways, func(g gatewayView) bool { return g.ID == x.Gateway })
		if i < 0 {
			continue
		}
		v, needs := patchOf(x, known.of(x.Patient), now)
		p.Gateways[i].Patches = append(p.Gateways[i].Patches, v)
		if p.Gateways[i].OK { // otherwise the gateway itself is the problem
			p.Needs = append(p.Needs, needs...)
		}
	}
	if servers, verifiers := well[config.RoleServer], well[config.RoleVerifier]; servers+verifiers+len(p.Gateways) == len(c.Nodes) {
		p.Others = fmt.Sprintf("All %s and %s are healthy.", cli.Count(servers, "server"), cli.Count(verifiers, "verifier"))
	}
	return p
}

func patchOf(x status.Patch, who person, now time.Time) (v patchView, needs []need) {
	whom := cmp.Or(who.Name, x.Patient)
	v = patchView{Patient: whom, Place: who.Place, Patch: x.Patch, Worn: x.State, Icon: "ok", Battery: "not reported", Last: "never"}
	if who.Place != "" {
		whom += " (" + who.Place + ")"
	}
	quiet := now.Sub(x.LastBeat)
	if quiet > status.Silence && strings.HasPrefix(x.State, string(intake.Running)) { // only its source runs
		v.Worn = "no heartbeat"
	}
	state := v.Worn
	if x.MadeUp {
		v.Worn += ", synthetic"
	}
	if !x.LastBeat.IsZero() {
		v.Last = formatDayTime(x.LastBeat, now)
	}
	switch {
	case now.Sub(x.At) > status.Silence:
		v.Worn, v.Icon = "unknown since "+formatDayTime(x.At, now), "none"
	case x.Waits(): // the patient's new gateway records now, so silence here is no alarm
		v.Icon = "none"
	case quiet > status.Silence:
		v.Icon, v.Silent = "look", true
		title := "No heartbeat from " + whom + " yet."
		if !x.LastBeat.IsZero() {
			title = "No heartbeat from " + whom + " since " + v.Last + "."
		}
		needs = append(needs, need{title, "Patch status: " + cmp.Or(state, "unknown") + ". Check the patient first, then that the patch is worn and near its gateway."})
	}
	if x.Battery != nil {
		v.Battery, v.Charge, v.Low = fmt.Sprintf("%d %%", *x.Battery), 0.25*float64(*x.Battery), *x.Battery < gateway.LowBattery
		if v.Low && v.Icon != "none" {
			needs = append(needs, need{fmt.Sprintf("The patch of %s has %d %% of its battery left.", whom, *x.Battery), "Charge or change it today."})
		}
	}
	return v, needs
}
