package fsm

import (
	"statnet/chain/record"
	"statnet/stat"
)

// partSize returns the number of patients that one part of an answer may hold. It refuses a query
// whose sums could wrap around, because the result would be wrong without any error.
func (cfg *settings) partSize(spec stat.Spec, q *record.Query, c cohort) (partSize int, err error) {
	if spec.Statistic == stat.Trend {
		return 1, checkOnePartEach(c)
	}
	epochs := int64((q.To - q.From) / record.WindowGrain) // a QUERY's times are below 2^40
	limit, err := cfg.proofLimits(uint64(epochs), spec.Selection().NeedsBins())
	if err != nil {
		return 0, err
	}
	size := min(limit, stat.PartSize(epochs, spec.Selection()))
	parts := 0
	for i, path := range c.asked {
		if size > 0 {
			n := (c.spans[i] + size - 1) / size
			if n > record.MaxParts {
				return 0, refuseByPolicy("P0", "%s would need %d ciphertexts, at most %d fit an answer", path, n, record.MaxParts)
			}
			parts += n
		}
	}
	if err := stat.CheckFit(max(parts, 1), max(size, 1), epochs, spec.Selection()); err != nil {
		return 0, refuseByPolicy("P0", "the sums could overflow: %v", err)
	}
	return size, nil
}

// checkOnePartEach refuses a trend for which a gateway has more segments than an ANSWER has parts.
func checkOnePartEach(c cohort) error {
	for i, path := range c.asked {
		if c.spans[i] > record.MaxParts {
			return refuseByPolicy("P0", "%s has %d of these patients, at most %d fit an answer: query fewer", path, c.spans[i], record.MaxParts)
		}
	}
	return nil
}

// MaxOpened is the number of segments whose commitments fit into one ANSWER beside its omissions.
const MaxOpened = 600

// CheckAnswersFit refuses a proven query for which a gateway would have to open more commitments than
// its ANSWER can hold. Only verifiers know the commitments, so they check this when they plan a query.
func (s *State) CheckAnswersFit(q *Query) error {
	if !q.Proven() {
		return nil
	}
	for _, gateway := range q.Asked {
		segments := q.SegmentsAt(gateway)
		if len(segments) <= MaxOpened {
			continue
		}
		if n := len(s.Bounds(q, segments)); n > MaxOpened {
			return refuseByPolicy("P0", "%s has %d stays in this window, at most %d fit an answer: query a shorter window", gateway, n, MaxOpened)
		}
	}
	return nil
}
