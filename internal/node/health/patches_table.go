package health

import (
	"cmp"
	"fmt"
	"time"

	"statnet/internal/cli"
)

// Rows returns one row per patch. The cells of the CSV keep their released wording.
func (p *Patches) Rows(f cli.Format, now time.Time) cli.Rows {
	r := cli.Rows{Head: []string{"patient", "patch", "gateway", "state", "battery", "last heartbeat", "encrypted"}}
	for _, x := range p.Patches {
		state, battery, encrypted := x.State, "-", "-"
		if x.MadeUp && f == cli.Table {
			state += ", synthetic"
		} else if x.MadeUp {
			state += ", made up"
		}
		if age := now.Sub(x.At); age > Silence {
			state = "unknown: nothing heard of " + x.Gateway + " for " + formatAge(age)
		} else if !isCurrent(x.At, now) {
			state = "unknown: " + describeAge(x, now)
		} else if x.Encrypted != nil {
			encrypted = map[bool]string{true: "yes", false: "no"}[*x.Encrypted]
		}
		if x.Battery != nil {
			battery = fmt.Sprintf("%d %%", *x.Battery)
		}
		last := "never"
		if !x.LastBeat.IsZero() {
			last = x.LastBeat.Format(time.RFC3339)
			if quiet := now.Sub(x.LastBeat); quiet > Silence && !x.Waits() {
				last += ", silent for " + formatAge(quiet)
			}
		}
		r.Add(x.Patient, cmp.Or(x.Patch, "-"), x.Gateway, state, battery, last, encrypted)
	}
	if len(p.Patches)+len(p.unlisted) == 0 {
		r.Notes = append(r.Notes, "no patch reports: an operator sees all patches, a querier only those of patients that a rule of the policy names")
	}
	if len(p.waitingPatches()) > 0 {
		r.Notes = append(r.Notes, "a waiting patch starts after statnet patient admit or move; if its patient has left, on its gateway: sudo statnet patch remove PATIENT")
	}
	for _, s := range p.UnreachableServers {
		r.Notes = append(r.Notes, s+" does not answer: the patches of its gateways are missing")
	}
	for _, x := range p.unlisted {
		r.Notes = append(r.Notes, x.String())
	}
	return r
}

func formatAge(d time.Duration) string {
	switch {
	case d < 2*time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	}
	return fmt.Sprintf("%d days", int(d.Hours()/24))
}
