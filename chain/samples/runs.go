package samples

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// run is a range of consecutive recorded epochs with commitments. A patient has a few per day. The
// index stores them so that disclosure control can count epochs without reading every commitment.
type run struct {
	from, to uint32 // epochs, half open
	begun    uint32 // first epoch since the patient's chain was reset
	first    uint64 // leaf of that reset, as in fsm.Link
}

const (
	runSize  = 4 + 4 + 4 + 8
	maxEpoch = 1<<32 - 1
)

func (r run) put(tx transaction, p record.Pseudonym) error {
	v := binary.BigEndian.AppendUint32(nil, r.to)
	v = binary.BigEndian.AppendUint32(v, 0) // unused; earlier releases stored a count here
	v = binary.BigEndian.AppendUint32(v, r.begun)
	return put(tx, bucketRun, epochKey(p[:], uint64(r.from)), binary.BigEndian.AppendUint64(v, r.first))
}

func readRun(tx transaction, k, v []byte) (r run, err error) {
	if len(v) != runSize {
		return r, tx.db.Fail("run of %d bytes", len(v))
	}
	u := binary.BigEndian.Uint32
	return run{from: u(k[len(k)-4:]), to: u(v), begun: u(v[8:]), first: binary.BigEndian.Uint64(v[12:])}, nil
}

// appendRun adds consecutive epochs to a patient's runs. They must be later than the others of their
// stay, but the gateway of a later stay may have committed first.
func appendRun(tx transaction, p record.Pseudonym, next run) error {
	next.begun = next.from
	if k, v := seekBefore(tx.bucket(bucketRun).Cursor(), p[:], uint64(next.from)+1); bytes.HasPrefix(k, p[:]) {
		last, err := readRun(tx, k, v)
		if err != nil || next.from < last.to {
			return err
		}
		if last.first == next.first {
			next.begun = last.begun
		}
		if last.first == next.first && last.to == next.from {
			next.from = last.from
		}
	}
	return next.put(tx, p)
}

// rebuildRuns recomputes all runs from the commitments.
func rebuildRuns(tx transaction) error {
	tx.bucket(bucketRun).CheckAll() // bbolt visits each page to free it
	err := tx.raw.DeleteBucket([]byte(bucketRun))
	if err == nil {
		_, err = tx.raw.CreateBucket([]byte(bucketRun))
	}
	if err != nil {
		return err
	}
	return tx.bucket(bucketLink).CheckAll().ForEach(func(k, v []byte) error { return countLink(tx, k, v) })
}

// countLink adds a row of the link bucket to its patient's runs. A beatless epoch is in no run,
// so disclosure control does not count it as recorded time.
func countLink(tx transaction, k, v []byte) error {
	if len(k) != 16+4 || len(v) < linkSize {
		return tx.db.Fail("commitment of %d bytes", len(v))
	}
	if len(v) == beatlessSize {
		return nil
	}
	epoch := binary.BigEndian.Uint32(k[16:])
	return appendRun(tx, record.Pseudonym(k), run{from: epoch, to: epoch + 1, first: binary.BigEndian.Uint64(v[2:])})
}

// ensureRuns builds the runs of a file that 0.2 or earlier wrote without them.
func ensureRuns(tx transaction) error {
	if k, _ := tx.bucket(bucketRun).Cursor().Last(); k != nil {
		return nil
	}
	return rebuildRuns(tx)
}

// Recorded returns the runs of a chain's recorded epochs that an answer about window sums, if it
// opens the commitments that were accepted below leaf. known is the part of the window that the
// chain covers, from its last reset to its newest commitment. All spans are in epochs.
func (x *Index) Recorded(chain fsm.ChainID, window record.Span, leaf uint64) (runs []record.Span, known record.Span, err error) {
	p := chain.Patient
	stay := record.Span{From: chain.Span.From / record.WindowGrain, To: min(chain.Span.To/record.WindowGrain, maxEpoch)}
	err = x.view(func(tx transaction) error {
		if known, err = coveredSpan(tx, p, window, stay, leaf); err != nil || known.Empty() {
			return err
		}
		c := tx.bucket(bucketRun).Cursor()
		for k, v := seekBefore(c, p[:], known.From+1); bytes.HasPrefix(k, p[:]); k, v = c.Next() {
			r, err := readRun(tx, k, v)
			if err != nil || uint64(r.from) >= known.To {
				return err
			}
			in := known.Intersect(record.Span{From: uint64(r.from), To: uint64(r.to)})
			switch n := len(runs); {
			case in.Empty():
			case n > 0 && in.From < runs[n-1].To: // a single verifier of an earlier release could accept a SAMPLE twice
				runs[n-1].To = max(runs[n-1].To, in.To)
			default:
				runs = append(runs, in)
			}
		}
		return nil
	})
	return runs, known, err
}

// coveredSpan cuts a window to the part of a stay's chain since its last reset, as the chain stood
// below leaf.
func coveredSpan(tx transaction, p record.Pseudonym, window, stay record.Span, leaf uint64) (record.Span, error) {
	// The search starts at the first commitment after the window. Starting from the newest one, it
	// would pass every commitment that was accepted since leaf.
	last, row, err := findRowBefore(tx, p, min(firstEpochFrom(tx, p, window.To)+1, stay.To), leaf)
	if err != nil || row == nil || last < stay.From {
		return record.Span{}, err
	}
	c := tx.bucket(bucketRun).Cursor()
	for k, v := seekBefore(c, p[:], stay.To); bytes.HasPrefix(k, p[:]); k, v = c.Prev() {
		if r, err := readRun(tx, k, v); err != nil || r.first < max(leaf, 1) {
			// A run knows nothing of stays, so it may have begun in an earlier one.
			begun := max(uint64(r.begun), firstEpochFrom(tx, p, stay.From))
			return window.Intersect(record.Span{From: begun, To: last + 1}), err
		}
	}
	// Verifiers accept no chain that begins with a beatless commitment, but a restore with partial lists
	// can lose the recorded one. That is no damage, because no rebuild finds it again. Nor may the patient
	// count as unrecorded: an answer would sum the lost epoch unseen by disclosure control.
	if len(row) == beatlessSize {
		return record.Span{}, fmt.Errorf("commitment of epoch %d is beatless, and follows no recorded epoch", last)
	}
	return record.Span{}, tx.db.Fail("commitment of epoch %d is in no run", last)
}

// firstEpochFrom returns the epoch of a patient's first commitment from the given epoch on, or the
// given one if there is none.
func firstEpochFrom(tx transaction, p record.Pseudonym, epoch uint64) uint64 {
	if k, _ := tx.bucket(bucketLink).Cursor().Seek(epochKey(p[:], epoch)); bytes.HasPrefix(k, p[:]) {
		return uint64(binary.BigEndian.Uint32(k[len(p):]))
	}
	return epoch
}
