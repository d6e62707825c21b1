package samples

import "time"

// Through returns, for each of the gateways, the end of its newest epoch that was accepted by the
// BATCH at leaf. It reads BATCHes back to now minus lookBack, and omits a gateway that has no
// SAMPLE in them or is idle by its newest one.
func (r Reader) Through(leaf uint64, gateways []string, now time.Time, lookBack time.Duration) (map[string]time.Time, error) {
	out, seen := map[string]time.Time{}, map[string]bool{}
	for n := 0; leaf != 0 && len(seen) < len(gateways) && n < maxBack && now.Sub(r.TimeOf(leaf, now)) <= lookBack; n++ {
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
			if len(some) == 0 || seen[gateway] {
				continue
			}
			seen[gateway] = true
			if newest := some[len(some)-1]; !newest.Idle {
				out[gateway] = endOf(newest.Epoch)
			}
		}
		leaf = body.Previous
	}
	return out, nil
}
