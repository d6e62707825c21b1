package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

// Loader makes a store from a whole dump and the dumps that followed it. The store gets its name only once it is complete.
type Loader struct {
	// Store may be read between the calls of Load.
	*Store

	path       string
	mark       Mark
	damage     Damage
	hasDeleted bool // free pages may hold a patient's former rows
}

// NewLoader begins the store at path. It discards what an interrupted Loader has left.
func NewLoader(path string, opt Options) (*Loader, error) {
	draft := path + ".restoring"
	if err := os.Remove(draft); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	s, err := Open(draft, opt)
	if err != nil {
		return nil, err
	}
	s.db.NoSync = true
	return &Loader{Store: s, path: path}, nil
}

// Discard deletes an unfinished store. It does nothing after [Loader.Install].
func (l *Loader) Discard() {
	_ = l.Close()
	_ = os.Remove(l.Store.path)
}

// Load adds one dump. After an error the store must be discarded.
func (l *Loader) Load(r io.Reader) error {
	for {
		p, err := readPart(r)
		if err == io.EOF { //nolint:errorlint // a wrapped EOF is a failure
			return nil
		}
		if err == nil {
			err = l.write(headroom{forBeats, 0}, func(tx *bolt.Tx) error { return l.loadPart(tx, p) })
		}
		if err != nil {
			return fmt.Errorf("load a dump: %w", err)
		}
	}
}

func (l *Loader) loadPart(tx *bolt.Tx, in part) error {
	switch {
	case in.Mark != nil && in.Loss == nil:
		l.mark = *in.Mark
		return tx.Bucket(bucketMeta).Delete(keyLoss)
	case in.Mark != nil:
		l.mark = *in.Mark
		return tx.Bucket(bucketMeta).Put(keyLoss, in.Loss)
	case in.Patient == "":
		return l.putSamples(tx, in.Rows)
	}
	if in.IsFresh && l.patient(tx, in.Patient).b != nil {
		l.hasDeleted = true
		budgets := l.table(tx, kindBudget).delete([]byte(in.Patient), append([]byte(in.Patient), 1))
		if err := errors.Join(budgets, tx.Bucket(bucketPatients).DeleteBucket([]byte(in.Patient))); err != nil {
			return err
		}
	}
	p, err := l.enrol(tx, in.Patient)
	if err == nil {
		err = p.b.SetSequence(l.mark.Patients[in.Patient].Resets)
	}
	if err == nil && in.IsAside {
		p, err = p.enrolMisdated()
	}
	if err != nil {
		return err
	}
	return l.loadRows(p, in)
}

// putSamples also deletes the commitments of a SAMPLE that has been withdrawn since an earlier dump.
func (l *Loader) putSamples(tx *bolt.Tx, rows []row) error {
	for _, r := range rows {
		if r.Kind != string(kindSamples.name) || len(r.Key) != 8 {
			return fmt.Errorf("row of kind %.20q without a patient: %w", r.Kind, ErrDump)
		}
		if err := l.put(tx.Bucket(kindSamples.name), r.Key, "", r); err != nil {
			return err
		}
		sm, _, _ := l.sample(tx, keyTime(r.Key)) // a damaged one is reported where it is used
		if sm.Status != SampleRejected {
			continue
		}
		if err := l.cutSample(tx, keyTime(r.Key), sm); err != nil {
			return err
		}
	}
	return nil
}

func (l *Loader) loadRows(p patient, in part) error {
	for _, r := range in.Rows {
		if err := l.putRow(p, r); err != nil {
			return err
		}
	}
	if in.Beats == nil {
		return nil
	}
	beats, ok := unpackHour(in.Beats)
	if !ok {
		return fmt.Errorf("packed beats: %w", ErrDump)
	}
	rows := p.table(kindBeats)
	for _, b := range beats {
		if err := rows.put(timeKey(b.At), encodeBeat(b)); err != nil {
			return err
		}
	}
	return nil
}

// The kinds of a patient's rows that a dump may have.
var (
	dumpedValues = []kind{kindState, kindClosed, kindThinned, kindIndexed, kindCovered, kindErased, kindSince}
	dumpedTables = slices.Concat(dumpedByTime, dumpedByEpoch, []kind{kindBeats, kindCommits, kindRuns, kindAccepted, kindLost, kindUnsaved, kindCounted})
)

func (l *Loader) putRow(p patient, r row) error {
	isKind := func(k kind) bool { return string(k.name) == r.Kind }
	isTable := slices.ContainsFunc(dumpedTables, isKind) || isKind(kindAll)
	switch {
	case isKind(kindBudget):
		return l.put(p.b.Tx().Bucket(kindBudget.name), r.Key, p.id, r)
	case slices.ContainsFunc(dumpedValues, isKind):
		return l.put(p.b, []byte(r.Kind), p.id, r)
	case !isTable || len(r.Key) < 8:
		return fmt.Errorf("row of kind %.20q: %w", r.Kind, ErrDump)
	}
	b, err := p.b.CreateBucketIfNotExists([]byte(r.Kind))
	if err != nil {
		return err
	}
	b.FillPercent = 0.9
	return l.put(b, r.Key, p.id, r)
}

// put stores a row, unless it is damaged and an earlier dump has brought it.
func (l *Loader) put(b *bolt.Bucket, key []byte, patient string, r row) error {
	if b.Get(key) != nil && !r.isIntact(patient) {
		return nil
	}
	l.damage.add(patient, r)
	return b.Put(key, r.Value)
}

// Resumption says how a loaded store goes on.
type Resumption struct {
	// Restored.Until is the first epoch that the former store cannot have had, and Restored.Leaf the size of the ledger,
	// whose queries it may have answered.
	Restored Loss

	// Accepted is the epoch of the gateway's newest SAMPLE that the verifiers have. A restored ledger may lack later ones.
	Accepted int64

	// Unsaved has the epochs that each patient has lost, up to Restored.Until. They are closed without data.
	Unsaved map[string]Run
	States  map[string][]byte // from which sources resume, where that is not where the dump left them
}

// Finish prepares the store for recording. It returns the mark after which further dumps continue the loaded ones.
func (l *Loader) Finish(r Resumption) (Mark, error) {
	err := l.update(func(tx *bolt.Tx) error {
		err := errors.Join(tx.Bucket(bucketMeta).Put(keyRestored, r.Restored.encode()), l.rejectAcceptedAfter(tx, r.Accepted))
		for id := range l.mark.Patients {
			err = errors.Join(err, ignoreDamage(l.patient(tx, id).settle(r.Accepted, r.States[id])))
		}
		for id, run := range r.Unsaved {
			err = errors.Join(err, ignoreDamage(l.skipUnsaved(tx, id, run)))
		}
		return err
	})
	l.mark.Open, l.mark.Damage = min(l.mark.Open, r.Accepted+1), l.damage
	return l.mark, wrap(err, "finish the loaded store")
}

// ignoreDamage lets the other patients go on. The damaged rows are reported where they are used.
func ignoreDamage(err error) error {
	if IsUnreadable(err) {
		return nil
	}
	return err
}

// rejectAcceptedAfter withdraws the SAMPLEs from the first accepted one after an epoch on. Without their proofs they cannot
// be offered again.
func (s *Store) rejectAcceptedAfter(tx *bolt.Tx, last int64) error {
	isCut := false
	return s.eachSample(tx, last+1, func(k int64, sm Sample) (bool, error) {
		if sm.Status == SampleAccepted {
			isCut, sm.Status = true, SampleSealed
		}
		if !isCut {
			return true, nil
		}
		return true, s.cutSample(tx, k, sm)
	})
}

// settle makes rows from several transactions agree: nothing lies in an open epoch, and no lost epoch has a commitment.
func (p patient) settle(accepted int64, state []byte) error {
	if p.b == nil {
		return fmt.Errorf("a patient of the mark has no rows: %w", ErrDump)
	}
	closed, err := p.epochValue(kindClosed)
	if err != nil {
		return err
	}
	lost, err := p.allRuns(kindLost)
	if state != nil {
		err = errors.Join(err, p.setValue(kindState, slices.Clone(state)))
	}
	for _, r := range lost {
		err = errors.Join(err, p.table(kindCommits).delete(timeKey(r.From), timeKey(r.To)))
	}
	return errors.Join(err, p.discardFrom(closed*epochUs), p.dropDerived(closed), p.endRunsAt(kindAccepted, accepted+1), p.lower(kindCovered, accepted+1))
}

func (s *Store) skipUnsaved(tx *bolt.Tx, id string, r Run) error {
	p, err := s.enrol(tx, id)
	if err != nil {
		return err
	}
	return errors.Join(p.putRuns(kindUnsaved, []Run{r}), p.closeEpochs(r.To))
}

// Install makes the finished store durable under its name, and closes it.
func (l *Loader) Install(ctx context.Context) error {
	if l.hasDeleted {
		if err := l.zeroFreePages(ctx); err != nil {
			return err
		}
	}
	if err := errors.Join(l.db.Sync(), l.Close()); err != nil {
		return err
	}
	if err := os.Rename(l.Store.path, l.path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(l.path))
}

// Restored returns the [Resumption.Restored] of the newest restore, or the zero value if the store was never loaded.
func (s *Store) Restored() (l Loss, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		l, _, err = s.loss(tx, keyRestored)
		return err
	})
	return l, err
}

// MarkOf returns the position of a patient after the last dump. It is the zero value for an unknown one.
func (l *Loader) MarkOf(id string) PatientMark { return l.mark.Patients[id] }

// HasDeleted reports whether a dump has replaced a patient's rows, so that the earlier ones may hold erased recordings.
func (l *Loader) HasDeleted() bool { return l.hasDeleted }
