package samples

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/record"
)

// A gateway that is new or was offline proves its backlog epoch by epoch, and meanwhile its answers
// cover only the proven epochs. The BATCHes show its progress and its speed:
//
//	12:00 BATCH        ◀─ 12:02 BATCH          now 12:02
//	      gw-1: 03:10           gw-1: 03:40    ─▶ 8 h 22 min behind, 15 times as fast as real time

// Reader reads the ledger, and the lists that its BATCHes name.
type Reader struct {
	Leaf func(index uint64) ([]byte, error)
	List func(digest record.Hash) ([]byte, error)
}

// Pace is the progress of a gateway that is proving a backlog. A verifier's status holds it as
// JSON, under [PacePrefix] and the gateway's id.
type Pace struct {
	Through time.Time `json:"through"`                // end of the newest epoch that was accepted
	Behind  int64     `json:"behind_seconds"`         // seconds from Through to now
	Left    int64     `json:"left_seconds,omitempty"` // estimated seconds until it has caught up; 0 if unknown
}

// PacePrefix begins the status keys of gateways that are catching up. statnet 0.12 matches it.
const PacePrefix = "catching_up "

const (
	epoch         = record.WindowGrain * time.Second
	lateAfter     = 3 * epoch   // a gateway that lags by more has a backlog
	paceWindow    = 2 * epoch   // the pace is measured over at most this long
	minPaceWindow = time.Minute // and at least this long, because SAMPLEs arrive in bursts
	maxBack       = 500         // most BATCHes that Committed and Heads read
	maxToCut      = 1000        // most leaves between a BATCH and the CUT that dates it
)

// Before returns the leaf index of the newest BATCH below leaf, or 0 if there is none. It searches
// backwards from the BATCH at leaf index batch.
func (r Reader) Before(leaf, batch uint64) (uint64, error) {
	for batch >= leaf && batch != 0 {
		body, err := r.Batch(batch)
		if err != nil {
			return 0, err
		}
		batch = body.Previous
	}
	return batch, nil
}

// CatchingUp returns, by path, the gateways that were proving a backlog at the given time,
// according to the BATCH at leaf and its predecessors. It omits a gateway that has committed to
// nothing for a whole epoch, which is offline or receives nothing from its patches. It also omits
// one whose newest SAMPLE says that it is idle, because its recordings have ended.
func (r Reader) CatchingUp(leaf uint64, now time.Time) (map[string]Pace, error) {
	type mark struct {
		epoch uint64
		at    time.Time
		idle  bool
	}
	first, last := map[string]mark{}, map[string]mark{}
	for leaf != 0 {
		body, err := r.Batch(leaf)
		if err != nil {
			return nil, err
		}
		at := r.TimeOf(leaf, now)
		if now.Sub(at) > paceWindow {
			break
		}
		all, err := r.readSamples(body)
		if err != nil {
			return nil, err
		}
		for gateway, some := range all {
			newest := some[len(some)-1]
			first[gateway] = mark{newest.Epoch, at, newest.Idle}
			if last[gateway].epoch == 0 {
				last[gateway] = first[gateway]
			}
		}
		leaf = body.Previous
	}
	out := map[string]Pace{}
	for gateway, l := range last {
		behind := now.Sub(endOf(l.epoch))
		if l.idle || behind <= lateAfter || now.Sub(l.at) > epoch {
			continue
		}
		p := Pace{Through: endOf(l.epoch), Behind: int64(behind.Seconds())}
		took := l.at.Sub(first[gateway].at)
		if gained := time.Duration(l.epoch-first[gateway].epoch)*epoch - took; took >= minPaceWindow && gained > 0 {
			p.Left = int64(behind.Seconds() * took.Seconds() / gained.Seconds())
		}
		out[gateway] = p
	}
	return out, nil
}

// Committed returns how much of a window, in whole epochs, each of the gateways had committed to by
// the BATCH at leaf. Time further back than maxBack BATCHes counts as committed.
func (r Reader) Committed(leaf uint64, gateways []string, from, to time.Time) (map[string]time.Duration, error) {
	out, oldest := map[string]time.Duration{}, map[string]time.Time{}
	open := slices.Clone(gateways)
	for n := 0; leaf != 0 && len(open) > 0 && n < maxBack; n++ {
		body, err := r.Batch(leaf)
		if err != nil {
			return nil, err
		}
		all, err := r.readSamples(body)
		if err != nil {
			return nil, err
		}
		open = slices.DeleteFunc(open, func(gateway string) (done bool) {
			for _, s := range slices.Backward(all[gateway]) {
				if end := endOf(s.Epoch); end.After(from) && !end.After(to) {
					out[gateway], oldest[gateway] = out[gateway]+epoch, end.Add(-epoch)
				}
				done = done || s.Previous == 0 || !endOf(s.Epoch).After(from)
			}
			return done
		})
		leaf = body.Previous
	}
	for _, gateway := range open {
		if before, ok := oldest[gateway]; ok && leaf != 0 {
			out[gateway] += before.Sub(from)
		}
	}
	return out, nil
}

func endOf(k uint64) time.Time { return time.Unix(int64(k+1)*record.WindowGrain, 0).UTC() }

var errNoBatch = errors.New("not a BATCH")

// Batch returns the body of the BATCH at leaf.
func (r Reader) Batch(leaf uint64) (body record.BatchBody, err error) {
	e, err := r.decode(leaf)
	if err != nil {
		return body, err
	}
	b, ok := e.Payload.(*record.Batch)
	if !ok {
		return body, fmt.Errorf("leaf %d is %s: %w", leaf, e.Type, errNoBatch)
	}
	return b.Body, nil
}

// TimeOf returns when a leaf was logged according to the next CUT, which is usually the next leaf,
// or now if there is none yet. It takes the median clock reading, because most verifiers are
// honest.
func (r Reader) TimeOf(leaf uint64, now time.Time) time.Time {
	for i := leaf + 1; i < leaf+maxToCut; i++ {
		e, err := r.decode(i)
		if err != nil {
			break
		}
		if cut, ok := e.Payload.(*record.Cut); ok {
			slices.SortFunc(cut.Claims, func(a, b record.Claim) int { return cmp.Compare(a.UnixMS, b.UnixMS) })
			return time.UnixMilli(int64(cut.Claims[len(cut.Claims)/2].UnixMS))
		}
	}
	return now
}

func (r Reader) decode(leaf uint64) (record.Envelope, error) {
	data, err := r.Leaf(leaf)
	if err != nil {
		return record.Envelope{}, err
	}
	return record.Decode(data)
}

// readSamples returns the SAMPLEs that a BATCH accepted, by gateway and oldest first.
func (r Reader) readSamples(body record.BatchBody) (map[string][]*record.Sample, error) {
	out := map[string][]*record.Sample{}
	if body.Count == 0 {
		return out, nil
	}
	list, err := r.List(body.List)
	if err != nil {
		return nil, err
	}
	leaves, err := record.DecodeList(list)
	if err != nil {
		return nil, err
	}
	for _, leaf := range leaves {
		e, err := record.Decode(leaf)
		if err != nil {
			return nil, err
		}
		if s, ok := e.Payload.(*record.Sample); ok {
			out[e.Signer] = append(out[e.Signer], s)
		}
	}
	return out, nil
}

// String returns a text such as "catching up, 7 h 40 min left".
func (p Pace) String() string { return "catching up, " + p.Rest() }

// Rest returns the remaining time, such as "7 h 40 min left", or the lag if there is no estimate.
func (p Pace) Rest() string {
	if p.Left == 0 {
		return Span(time.Duration(p.Behind)*time.Second) + " behind"
	}
	return Span(time.Duration(p.Left)*time.Second) + " left"
}

// Span formats a duration for people, in minutes, hours or days.
func Span(d time.Duration) string {
	minutes := int(max(d.Round(time.Minute)/time.Minute, 1))
	switch hours := minutes / 60; {
	case hours >= 48:
		return fmt.Sprintf("%d days", hours/24)
	case hours == 0:
		return fmt.Sprintf("%d min", minutes)
	case minutes%60 == 0:
		return fmt.Sprintf("%d h", hours)
	default:
		return fmt.Sprintf("%d h %d min", hours, minutes%60)
	}
}
