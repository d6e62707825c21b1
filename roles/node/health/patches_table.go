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
		patient, state, battery, encrypted := x.Patient, x.State, "-", "-"
		if x.IsFreePatch() && f == cli.Table {
			patient, state = "-", p.describeStock(x)
		}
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
		if x.IsFreePatch() && f == cli.Table {
			last = "-"
		} else if !x.LastBeat.IsZero() {
			last = x.LastBeat.Format(time.RFC3339)
			if quiet := now.Sub(x.LastBeat); quiet > Silence && !x.Waits() {
				last += ", silent for " + formatAge(quiet)
			}
		}
		r.Add(patient, cmp.Or(x.Patch, "-"), x.Gateway, state, battery, last, encrypted)
	}
	if len(p.Patches)+len(p.census.Judged) == 0 {
		r.Notes = append(r.Notes, "no patch reports: an operator sees all patches, a querier only those of patients that a rule of the policy names")
	}
	if len(p.waitingPatches(p.census)) > 0 {
		r.Notes = append(r.Notes, "a waiting patch starts after statnet patient admit or move; if its patient has left, on its gateway: sudo statnet patch remove PATIENT")
	}
	for _, s := range p.UnreachableServers {
		r.Notes = append(r.Notes, s+" does not answer; a gateway that has moved to its standby server reports through that one")
	}
	for _, x := range p.census.Judged {
		if x.isUnexplained() {
			r.Notes = append(r.Notes, x.String())
		}
	}
	r.Notes = append(r.Notes, p.census.stockNotes()...)
	return r
}

// describeStock returns the state of a numbered patch that recorded nobody at the time of its report.
func (p *Patches) describeStock(x Patch) string {
	switch {
	case x.Kind() == Offline:
		return x.State
	case p.census.isFree(x):
		return "free"
	}
	return "not free"
}

// isUnexplained reports whether a patient has no row in the table, or a problem that her row does not show.
func (p Patient) isUnexplained() bool {
	return p.At.IsZero() || p.Obstacle != NoObstacle && p.Obstacle != NoLoan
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
