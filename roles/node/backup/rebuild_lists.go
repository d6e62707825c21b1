package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/internal/disk"
)

// The ledger names lists only by digest. Those of the leaves that the folder lacked are put together from the gateways' own
// signed records, and the digest shows whether that has succeeded.

// Losses says which lists could not be put together.
type Losses struct {
	// From and To enclose the BATCHes whose lists are partial. These have only the SAMPLEs that the gateways say were
	// accepted. Both are zero if all lists are whole.
	From, To time.Time

	// Audited counts the results without their list of answers that disclosure control needs. It then refuses all audited queries.
	Audited int
}

func (l List) isPartial() bool { return sha256.Sum256(l.Data) != l.Digest }

// RebuildLists rebuilds the lists of the leaves that the copies have added. No copy may be added afterwards.
func (r *Rebuild) RebuildLists() (lost Losses, err error) {
	kept, answers := r.sortSigned()
	var batches []samples.Batch
	for i := r.Saved; i < r.Ledger.Size(); i++ {
		leaf, err := r.Ledger.Leaf(i)
		if err != nil {
			return lost, err
		}
		e, err := record.Decode(leaf)
		if err != nil {
			return lost, err
		}
		switch p := e.Payload.(type) {
		case *record.Batch:
			list := List{p.Body.List, samples.TakeList(kept, i, p.Body)}
			if batches = append(batches, r.batchOf(i, leaf, &list)); list.isPartial() {
				lost.add(samples.Reader{Leaf: r.Ledger.Leaf}.TimeOf(i, r.Ledger.Time()))
			}
		case *record.Tally:
			err = r.rebuildAnswers(p.Body.QueryID, p.Body.List, answers)
		case *record.End:
			err = r.rebuildAnswers(p.Body.QueryID, p.Body.List, answers)
		}
		if err != nil {
			return lost, err
		}
	}
	lost.Audited = r.countAuditedWithoutList()
	return lost, r.index.AddAll(batches...)
}

func (l *Losses) add(at time.Time) {
	if l.From.IsZero() {
		l.From = at
	}
	l.To = at
}

// signedAnswers holds ANSWERs by query and gateway.
type signedAnswers map[record.Hash]map[string]record.Envelope

// sortSigned returns the SAMPLEs that the index lacks, in the form that [samples.TakeList] takes, and the ANSWERs. It leaves
// out a record that its sender has not signed.
func (r *Rebuild) sortSigned() (kept [][]samples.Kept, answers signedAnswers) {
	answers = signedAnswers{}
	for _, path := range slices.Sorted(maps.Keys(r.copies)) {
		var own []samples.Kept
		newest := r.index.Last(path)
		for _, s := range r.copies[path].Signed {
			e, err := record.Decode(s.Leaf)
			if err != nil || !r.isSignedBy(path, e) {
				continue
			}
			switch p := e.Payload.(type) {
			case *record.Sample:
				if p.Epoch > newest {
					own, newest = append(own, samples.Kept(s)), p.Epoch
				}
			case *record.Answer:
				if answers[p.QueryID] == nil {
					answers[p.QueryID] = map[string]record.Envelope{}
				}
				answers[p.QueryID][path] = e
			}
		}
		kept = append(kept, own)
	}
	return kept, answers
}

// isSignedBy reports whether a gateway has signed a record with a key that it has or had.
func (r *Rebuild) isSignedBy(path string, e record.Envelope) (ok bool) {
	r.Ledger.View(func(s *fsm.State) {
		ok = e.Signer == path && slices.ContainsFunc(s.KeysOf(path), func(key [32]byte) bool { return e.Verify(s.Origin(), key[:]) == nil })
	})
	return ok
}

// maxLateAnswers bounds the answers to one query for which rebuildAnswers tries every subset.
const maxLateAnswers = 12

// rebuildAnswers stores the list of answers with a digest, if it can be put together. Any answer may have come too late for it.
func (r *Rebuild) rebuildAnswers(query, digest record.Hash, all signedAnswers) error {
	if _, has := r.blobs.Has(digest); has || digest == (record.Hash{}) {
		return nil
	}
	var asked []string
	r.Ledger.View(func(s *fsm.State) {
		if q := s.PeekQuery(query); q != nil {
			asked = q.Asked
		}
	})
	for late := range 1 << min(len(asked), maxLateAnswers) {
		lines := make([]record.Reply, len(asked))
		for i, path := range asked {
			lines[i] = record.Reply{Gateway: path, Code: record.ExcludedMissing}
			if e, has := all[query][path]; has && late>>i&1 == 0 {
				lines[i].Code, lines[i].Answers = codeOf(e.Payload.(*record.Answer)), [][]byte{e.Raw}
			}
		}
		if list, err := record.EncodeReplies(lines); err == nil && sha256.Sum256(list) == digest {
			return r.blobs.PutBeyondQuota(digest, list)
		}
	}
	return nil
}

// codeOf returns the code that verifiers give a valid answer.
func codeOf(a *record.Answer) record.Code {
	if a.Declined() {
		return record.ExcludedDeclined + record.Code(a.Outcome)
	}
	return record.CodeValid
}

func (r *Rebuild) countAuditedWithoutList() (n int) {
	r.Ledger.View(func(s *fsm.State) {
		for _, q := range s.ReleasedQueries(0) {
			if _, has := r.blobs.Has(q.ListDigest()); q.Declares() && !has {
				n++
			}
		}
	})
	return n
}

// No verifier can serve a partial list, because it lacks its digest. The issuer keeps them in this folder of its data
// directory, so that its backups go on.
const partialDir = "partial-lists"

func partialFile(dataDir string, digest record.Hash) string {
	return filepath.Join(dataDir, partialDir, hex.EncodeToString(digest[:]))
}

// SavePartial stores the partial lists in the data directory of the ward's operator.
func (r *Rebuild) SavePartial(dataDir string) error {
	for _, list := range r.Partial {
		file := partialFile(dataDir, list.Digest)
		if err := errors.Join(makeDir(filepath.Dir(file)), disk.WriteFile(file, list.Data)); err != nil {
			return err
		}
	}
	return nil
}

// ReadPartial returns a list that [Rebuild.SavePartial] has stored, and whether there is one.
func ReadPartial(dataDir string, digest record.Hash) (list []byte, ok bool, err error) {
	list, err = os.ReadFile(partialFile(dataDir, digest))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	return list, err == nil, err
}
