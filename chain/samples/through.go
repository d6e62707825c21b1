package samples

import "time"

// Through returns, for each of the gateways, the end of its newest epoch that was accepted by the
// BATCH at leaf. It reads BATCHes back to now minus lookBack, and omits a gateway that has no
// SAMPLE in them.
func (r Reader) Through(leaf uint64, gateways []string, now time.Time, lookBack time.Duration) (map[string]time.Time, error) {
	out := map[string]time.Time{}
	for n := 0; leaf != 0 && len(out) < len(gateways) && n < maxBack && now.Sub(r.timeOf(leaf, now)) <= lookBack; n++ {
		body, err := r.Batch(leaf)
		if err != nil {
			return nil, err
		}
		all, err := r.samples(body)
		if err != nil {
			return nil, err
		}
		for _, gateway := range gateways {
			if some := all[gateway]; len(some) > 0 && out[gateway].IsZero() {
				out[gateway] = endOf(some[len(some)-1].Epoch)
			}
		}
		leaf = body.Previous
	}
	return out, nil
}
