package gateway

import "time"

// patchClock timestamps heartbeats with the machine's time. It also checks that time against the
// ledger, but only while the link to the home server is up, because otherwise the copy of the
// ledger may be stale.
type patchClock struct{ g *Gateway }

// Now implements intake.Clock.
func (c patchClock) Now() time.Time { return c.g.Config.Clock.Machine() }

// Trusted implements intake.Clock.
func (c patchClock) Trusted() bool { return c.g.Config.Clock.Trusted(c.g.Link.Attached()) }
