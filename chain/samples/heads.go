package samples

import "time"

// Head describes a gateway's newest accepted SAMPLE.
type Head struct {
	Through time.Time // the end of its epoch
	Idle    bool      // the gateway had no further heartbeats
}

// Heads returns the head of each of the gateways at the BATCH at leaf. It reads BATCHes back to now
// minus lookBack, and omits a gateway that has no SAMPLE in them.
func (r Reader) Heads(leaf uint64, gateways []string, now time.Time, lookBack time.Duration) (map[string]Head, error) {
	out := map[string]Head{}
	for n := 0; leaf != 0 && len(out) < len(gateways) && n < maxBack && now.Sub(r.TimeOf(leaf, now)) <= lookBack; n++ {
		body, err := r.Batch(leaf)
		if err != nil {
			return nil, err
		}
		all, err := r.readSamples(body)
		if err != nil {
			return nil, err
		}
		for _, gateway := range gateways {
			some := all[gateway]
			if _, seen := out[gateway]; !seen && len(some) > 0 {
				newest := some[len(some)-1]
				out[gateway] = Head{endOf(newest.Epoch), newest.Idle}
			}
		}
		leaf = body.Previous
	}
	return out, nil
}
