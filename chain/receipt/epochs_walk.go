package receipt

import (
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
)

// The limits of one audit. Commitments after the window count towards neither. Tests lower them.
var (
	maxSteps     = 250_000 // a receipt has no blob over maxMember
	maxListBytes = 256 << 20
)

// errBeforeStays ends an audit at the upgrade to [fsm.Stays]. Before it, honest verifiers could accept a SAMPLE
// twice, and at first no BATCH listed the SAMPLEs.
var errBeforeStays = fmt.Errorf("the result rests on commitments from before ledger protocol version %d", fsm.Stays.Since())

// walk reads BATCHes backwards, and fills the excerpts.
type walk struct {
	EpochSource
	query    *fsm.Query
	excerpts map[string]*excerpt // by gateway

	lists, listBytes, steps int
}

// readExcerpts returns the excerpt of each answer that stands, from the BATCHes below the leaf end.
func readExcerpts(report *Report, src EpochSource, end uint64) (map[string]*excerpt, error) {
	q := report.Query
	if !q.Has(fsm.Stays) {
		return nil, errBeforeStays
	}
	w := &walk{EpochSource: src, query: q, excerpts: map[string]*excerpt{}}
	for gateway, a := range q.Answers {
		if a.Stands() {
			w.excerpts[gateway] = newExcerpt(q, gateway)
		}
	}
	leaf, err := src.newestBatchBelow(end)
	for err == nil && !w.isCompleteAt(leaf) {
		if leaf < report.staysFrom {
			return nil, errBeforeStays
		}
		if leaf == 0 {
			break
		}
		leaf, err = w.readBatch(leaf)
	}
	for _, x := range w.excerpts {
		x.markResets()
	}
	return w.excerpts, err
}

// newestBatchBelow returns the leaf of the newest BATCH below end, or 0 if there is none.
func (src EpochSource) newestBatchBelow(end uint64) (uint64, error) {
	for leaf := max(end, 1) - 1; leaf > 0; leaf-- {
		data, err := src.Leaf(leaf)
		if err != nil {
			return 0, err
		}
		if e, err := record.Decode(data); err != nil || e.Type == record.TypeBatch {
			return leaf, err
		}
	}
	return 0, nil
}

// isCompleteAt reports whether no excerpt needs the BATCH at leaf, or an older one.
func (w *walk) isCompleteAt(leaf uint64) bool {
	from := unixTime(w.query.Record.From)
	if !w.TimeOf(leaf, from).Before(from) {
		return false // a SAMPLE may name an older predecessor, to hide those of the window
	}
	for _, x := range w.excerpts {
		if !x.isComplete() {
			return false
		}
	}
	return true
}

// readBatch adds the SAMPLEs of the BATCH at leaf, and returns the leaf of its predecessor.
func (w *walk) readBatch(leaf uint64) (previous uint64, err error) {
	body, err := w.Batch(leaf)
	if err != nil || body.Count == 0 {
		return body.Previous, err
	}
	list, err := w.List(body.List)
	if err != nil {
		return 0, fmt.Errorf("the list of commitments of leaf %d is unavailable: %w", leaf, err)
	}
	listed, err := samples.Decode(list)
	if err != nil {
		return 0, &Failure{Check: "epochs", Item: fmt.Sprintf("BATCH (leaf %d)", leaf), Err: err}
	}
	var pack []byte
	if slices.ContainsFunc(listed, w.needsProofs) {
		pack = w.Pack(samples.PackName(body.List), samples.PackLimit(list), func(p []byte) error { return samples.CheckPack(list, p) })
	}
	if err := w.addSamples(leaf, listed, pack); err != nil {
		return 0, err
	}
	if slices.ContainsFunc(listed, func(s samples.Listed) bool { return s.Epoch < epochsOf(w.query).To }) {
		w.listBytes += len(list)
	}
	w.lists++
	w.Progress("collecting the epoch proofs: %d so far, from %d lists of commitments", w.steps, w.lists)
	return body.Previous, w.checkLimits()
}

func (w *walk) needsProofs(s samples.Listed) bool {
	x := w.excerpts[s.Gateway]
	return x != nil && x.hasEpoch(s.Epoch)
}

// addSamples gives each SAMPLE of a list to its gateway's excerpt, with its part of the pack, which may be nil.
func (w *walk) addSamples(leaf uint64, listed []samples.Listed, pack []byte) error {
	for _, s := range slices.Backward(listed) {
		at := max(len(pack)-len(s.Patients)*record.EpochProofSize, 0)
		if x := w.excerpts[s.Gateway]; x != nil {
			steps, err := x.addSample(leaf, s.Sample, pack[at:])
			if err != nil {
				return &Failure{Check: "epochs", Item: s.Gateway, Err: err}
			}
			w.steps += steps
		}
		pack = pack[:at]
	}
	return nil
}

func (w *walk) checkLimits() error {
	switch {
	case w.steps > maxSteps:
		return fmt.Errorf("the result has over %d epoch proofs; query a shorter window or fewer patients", maxSteps)
	case w.listBytes > maxListBytes:
		return fmt.Errorf("the window, with the pause in the recording before it, has over %d MiB of commitments; query a later or shorter one", maxListBytes>>20)
	}
	return nil
}
