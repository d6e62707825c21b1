package notify

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/commands/status"
	"statnet/config"
	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/roles/gateway"
)

// outageAfter is how long a node may be unhealthy without a notice, as in deploy/alerts.yaml.
const outageAfter = 15 * time.Minute

// The kinds of problems, which the state stores.
const (
	silentStrap = "silent"
	omitted     = "omitted" // the gateway records the strap, but does not commit to it
	gatewayDown = "gateway"
	nodeDown    = "node"
)

// problem is something wrong with a device. It is reported once, and is forgotten when it ends.
type problem struct {
	Kind    string    `json:"kind"`
	Device  string    `json:"device"`            // as a notice names it
	Gateway string    `json:"gateway,omitempty"` // of a strap
	Since   time.Time `json:"since"`
	Told    bool      `json:"told,omitempty"`

	lastBeat time.Time // of a silent strap, in this round
}

// devices is the observer of an operator.
type devices struct {
	silence time.Duration // after which a strap is reported
	poll    func(context.Context) (*status.Cluster, *status.Patches, error)

	// Of the last round:
	straps    []status.Patch // without those whose gateway has not reported lately
	hasReport func(gateway string) bool
}

func (*devices) round(now time.Time) time.Time { return now.Truncate(time.Minute) }

func (d *devices) observe(ctx context.Context, s *state, now time.Time) ([]string, error) {
	cluster, patches, err := d.poll(ctx)
	if err != nil {
		err = fmt.Errorf("read the gateways' reports: %w", err)
	}
	d.hasReport = func(gateway string) bool { return patches.HasCurrentReport(gateway, now) }
	d.straps = slices.DeleteFunc(slices.Clone(patches.Patches), func(x status.Patch) bool { return !d.hasReport(x.Gateway) })
	s.Problems = d.update(s.Problems, cluster, now)
	var due []*problem
	for _, key := range slices.Sorted(maps.Keys(s.Problems)) {
		if p := s.Problems[key]; !p.Told && d.isDue(p, now) {
			p.Told, due = true, append(due, p)
		}
	}
	return describeProblems(due, now), err
}

// update returns the problems that exist now. A strap of which no report arrives has not recovered.
func (d *devices) update(before map[string]*problem, cluster *status.Cluster, now time.Time) map[string]*problem {
	after := map[string]*problem{}
	for _, p := range slices.Concat(d.strapProblems(now), d.nodeProblems(cluster, now)) {
		key := p.Kind + " " + p.Device
		if known := before[key]; known != nil && !known.Since.After(now) && !p.followsRecovery(known) {
			p.Since, p.Told = known.Since, known.Told
		}
		after[key] = &p
	}
	for key, p := range before {
		if p.Gateway != "" && !d.hasReport(p.Gateway) && isEnrolled(cluster, p.Gateway) {
			after[key] = p
		}
	}
	return after
}

// followsRecovery reports whether a strap has had a heartbeat since an earlier silence was noted. That happens while
// the watch or its gateway is off.
func (p problem) followsRecovery(earlier *problem) bool { return p.lastBeat.After(earlier.Since) }

func isEnrolled(c *status.Cluster, gateway string) bool {
	return slices.ContainsFunc(c.Nodes, func(n status.Node) bool { return n.Path == config.RoleGateway+"/"+gateway })
}

func (d *devices) strapProblems(now time.Time) (out []problem) {
	for _, x := range d.straps {
		p := problem{Kind: silentStrap, Device: nameStrap(x), Gateway: x.Gateway, Since: now}
		switch {
		case x.Waits():
		case strings.HasPrefix(x.State, gateway.OmittedPrefix):
			p.Kind = omitted
			out = append(out, p)
		case x.LastBeat.IsZero():
			out = append(out, p)
		case x.At.Sub(x.LastBeat) > beatLag: // both are by the gateway's clock
			p.Since, p.lastBeat = x.LastBeat, x.LastBeat
			out = append(out, p)
		}
	}
	return out
}

// beatLag is how old the last heartbeat of a working strap may be in a report. Gateways store heartbeats once a minute.
const beatLag = 3 * time.Minute

// nameStrap names a strap as its label does. An id that contains the pseudonym would name the patient.
func nameStrap(x status.Patch) string {
	switch {
	case x.Patch == "":
		return x.Gateway + " (a resident without a strap)"
	case strings.Contains(strings.ToLower(x.Patch), strings.ToLower(x.Patient)):
		return x.Gateway + " (see the page Ward)"
	}
	return x.Gateway + " " + x.Patch
}

func (*devices) nodeProblems(c *status.Cluster, now time.Time) (out []problem) {
	for _, n := range c.Nodes {
		_, id, _ := strings.Cut(n.Path, "/")
		switch {
		case n.Health == "ok":
		case n.Role == config.RoleGateway && !n.Running():
			out = append(out, problem{Kind: gatewayDown, Device: id, Since: now})
		default:
			out = append(out, problem{Kind: nodeDown, Device: n.Role + " " + id, Since: now})
		}
	}
	return out
}

func (d *devices) isDue(p *problem, now time.Time) bool {
	switch {
	case p.Gateway != "" && !d.hasReport(p.Gateway): // the strap may work again
		return false
	case p.Kind == silentStrap:
		return now.Sub(p.Since) >= d.silence
	}
	return now.Sub(p.Since) >= outageAfter
}

func (d *devices) summarise(s *state, now time.Time) []string {
	var open []*problem
	for _, key := range slices.Sorted(maps.Keys(s.Problems)) {
		if s.Problems[key].Told {
			open = append(open, s.Problems[key])
		}
	}
	var low []string
	working := 0
	for _, x := range d.straps {
		if x.Waits() || x.Patch == "" {
			continue
		}
		if s.Problems[silentStrap+" "+nameStrap(x)] == nil {
			working++
		}
		if x.Battery != nil && *x.Battery < gateway.LowBattery {
			low = append(low, nameStrap(x))
		}
	}
	out := []string{fmt.Sprintf("Heartbeats come from %s.", cli.Count(working, "strap"))}
	if low != nil {
		out = append(out, "Charge or change the battery of "+list(low)+" today.")
	}
	return append(out, describeProblems(open, now)...)
}

// describeProblems returns a text for each kind of problem.
func describeProblems(problems []*problem, now time.Time) (out []string) {
	named := map[string][]string{}
	for _, p := range problems {
		text := p.Device
		if p.Kind == silentStrap {
			text += " for " + event.FormatDuration(now.Sub(p.Since).Truncate(time.Minute))
		}
		named[p.Kind] = append(named[p.Kind], text)
	}
	for _, x := range []struct{ kind, format string }{
		{silentStrap, "No heartbeat at %s. Check the resident first, then the strap."},
		{gatewayDown, "No contact with gateway %s, so its residents are not watched. Check its power, then its network."},
		{omitted, "The heartbeats of %s are missing from results. Tell the operator."},
		{nodeDown, "There is a fault of %s. Tell the operator."},
	} {
		if named[x.kind] != nil {
			out = append(out, fmt.Sprintf(x.format, list(named[x.kind])))
		}
	}
	return out
}

// maxListed keeps a notice under the 4,096 bytes from which ntfy turns it into an attachment.
const maxListed = 20

func list(items []string) string {
	if more := len(items) - maxListed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:maxListed], ", "), more)
	}
	return strings.Join(items, ", ")
}
