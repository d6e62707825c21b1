package wire

import (
	"context"
	"time"

	"google.golang.org/grpc/peer"
)

// A gateway's place at its home server belongs to one machine. Two with one identity,
// as after an SD card was copied, would sign contradictory records, which suspend
// the gateway: so a machine signs only while it has the place, and for a moment after.
//
//	stream ends at the server ──────── takeoverWait ────────▶ another machine may attach
//	  gateway: notices it (keepalive, 25 s) ── claimHolds ──▶ signs nothing more
const (
	takeoverWait = time.Minute
	claimHolds   = 30 * time.Second
	rivalShown   = 5 * time.Minute // how long a machine that was turned away is spoken of
	maxMachine   = 32              // bytes
)

// place is who has, or last had, a gateway's stream.
type place struct {
	machine, hardware, address string
	left                       time.Time // when the stream ended; zero while it is up

	rival   string    // address of the last machine that was turned away
	rivalAt time.Time // when
}

// claim gives l its gateway's place, or says who has it. Builds that name no machine
// are let in, as they always were. Callers hold mu.
func (h *LinkHub) claim(l *link) error {
	p := h.places[l.gateway]
	if p == nil {
		p = &place{}
		h.places[l.gateway] = p
	}
	if up := p.left.IsZero(); p.isAnothers(l) && (up || time.Since(p.left) < h.takeover) {
		p.rival, p.rivalAt = l.address, time.Now()
		text := "holds its stream"
		if !up {
			text = "held its stream until " + p.left.UTC().Format(time.TimeOnly) + " UTC"
		}
		return NewError(CodeInUse, "another machine, at %s, runs as gateway/%s and %s: end one of the two", p.address, l.gateway, text)
	}
	p.machine, p.hardware, p.address, p.left = l.machine, l.hardware, l.address, time.Time{}
	return nil
}

// isAnothers reports whether the place belongs to another machine than l's. The hardware ids decide
// if both builds send one. Otherwise the older ids do, so that neither an update nor a rollback
// looks like a second machine.
func (p *place) isAnothers(l *link) bool {
	if p.hardware != "" && l.hardware != "" {
		return p.hardware != l.hardware
	}
	return p.machine != "" && l.machine != "" && p.machine != l.machine
}

// Rival is the address of a second machine that lately wanted a gateway's place, ""
// if there is none.
func (h *LinkHub) Rival(gateway string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if p := h.places[gateway]; p != nil && time.Since(p.rivalAt) < rivalShown {
		return p.rival
	}
	return ""
}

func addressOf(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return p.Addr.String()
	}
	return "an unknown address"
}

// Claim returns once no other machine can have this gateway's place. Before it does,
// nothing may be signed.
func (l *Link) Claim(ctx context.Context) error {
	l.mu.Lock()
	held := !l.left.IsZero() && time.Since(l.left) < claimHolds
	l.mu.Unlock()
	if held {
		return nil
	}
	return l.WaitAttached(ctx)
}
