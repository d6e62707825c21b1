package samples

import (
	"bytes"
	"encoding/binary"
	"errors"

	"statnet/chain/record"
)

// linker adds the commitments of one transaction to bucketLink and to the runs. Nearly every one
// follows its patient's newest, and then needs no search.
type linker struct {
	tx transaction

	// newest has the consecutive epochs with which a patient's rows end, if this transaction has
	// added them. bucketRun lacks them until [linker.countAll].
	newest map[record.Pseudonym]*run
}

// add adds commitment i of a SAMPLE by gateway g, which the BATCH at leaf has accepted.
func (l linker) add(g []byte, leaf uint64, s *record.Sample, i int) error {
	p, beatless := s.Patients[i].Patient, s.BeatlessAt(i)
	key := epochKey(p[:], s.Epoch)
	row := func(first uint64) []byte { return binary.BigEndian.AppendUint64(bytes.Clone(g), first) }
	if r := l.newest[p]; r != nil && uint64(r.to) == s.Epoch && beatless == 0 && !s.ResetsChain(p) {
		r.to++
		return l.tx.raw.Bucket([]byte(bucketLink)).Put(key, row(r.first)) // on the checked page of the previous row
	}
	if err := l.count(p); err != nil {
		return err
	}
	_, before, err := findRowBefore(l.tx, p, s.Epoch, leaf+1)
	if err != nil {
		return err
	}
	var first uint64
	if s.ResetsChain(p) {
		first = leaf
	} else if before != nil { // findRowBefore has checked its length
		first = binary.BigEndian.Uint64(before[2:])
	}
	if beatless != 0 {
		return put(l.tx, bucketLink, key, append(row(first), beatless))
	}
	later, _ := l.tx.bucket(bucketLink).Cursor().Seek(key)
	hasLater := bytes.HasPrefix(later, p[:]) // the gateway of a later stay has committed first
	l.newest[p] = &run{from: uint32(s.Epoch), to: uint32(s.Epoch) + 1, first: first}
	if err := put(l.tx, bucketLink, key, row(first)); err != nil || !hasLater {
		return err
	}
	return l.count(p)
}

// count adds a patient's newest epochs to the runs.
func (l linker) count(p record.Pseudonym) error {
	r := l.newest[p]
	if r == nil {
		return nil
	}
	delete(l.newest, p)
	return appendRun(l.tx, p, *r)
}

// countAll must be called before the transaction ends.
func (l linker) countAll() (err error) {
	for p := range l.newest {
		err = errors.Join(err, l.count(p))
	}
	return err
}
