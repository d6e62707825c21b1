package notify

import "slices"

// lagRounds is the number of earlier rounds with which a server's lag is compared. Records come in
// bursts, so a server that catches up need not gain in every round.
const lagRounds = 3

// continueLag appends the lags of the earlier rounds, if the server lags in this one.
func (p *problem) continueLag(known *problem) {
	if len(p.Lags) > 0 {
		p.Lags = append(p.Lags, known.Lags[:min(len(known.Lags), lagRounds)]...)
	}
}

// isGaining reports whether the problem is that of a lagging server that gains on the verifiers.
func (p *problem) isGaining() bool { return len(p.Lags) > 0 && p.Lags[0] < slices.Max(p.Lags) }
