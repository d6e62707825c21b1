package backup

import (
	"context"
	"errors"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/chain/samples"
)

// The pack of a BATCH is an entry of [Records.Lists] under its [samples.PackName]. No leaf has that
// name, so releases up to 0.8 ignore the entry. An entry without data is pending: a verifier that
// may have the pack did not answer, and the [Writer] asks again.

// maxWithPacks bounds the leaves and lists of a file that takes a pack. The longest list of answers
// makes a file as large, so it stays within maxFile, which a reader enforces.
const maxWithPacks = fullFile + record.MaxReplies

// pendingWait bounds the time in which one update asks for pending packs.
const pendingWait = 10 * time.Second

// ErrNoPack means that every verifier has answered, and that none has the pack.
var ErrNoPack = errors.New("no verifier has the epoch proofs")

// FetchPack gets a pack of at most max bytes that passes check. It may return [ErrNoPack].
type FetchPack func(ctx context.Context, name record.Hash, max int64, check func([]byte) error) ([]byte, error)

// packOf returns the pack of a list, or nil if the file has none or a wrong one.
func (r *Records) packOf(list *List) []byte {
	if list == nil {
		return nil
	}
	pack := r.list(samples.PackName(list.Digest))
	if pack == nil || samples.CheckPack(list.Data, pack.Data) != nil {
		return nil
	}
	return pack.Data
}

// pendingLists returns the lists whose packs are pending.
func (r *Records) pendingLists() (lists []List) {
	for _, entry := range r.Lists {
		if len(entry.Data) > 0 {
			continue
		}
		if list := r.list(samples.PackName(entry.Digest)); list != nil {
			lists = append(lists, *list)
		}
	}
	return lists
}

// addPackOf adds the pack of a BATCH's list to the file that grows, or marks it as pending.
func (w *Writer) addPackOf(ctx context.Context, list List) {
	if w.FetchPack == nil || list.isPartial() {
		return
	}
	w.last.Lists = append(w.last.Lists, List{Digest: samples.PackName(list.Digest)})
	w.settlePack(ctx, &w.last, list)
	w.bytes = w.last.contentBytes()
}

// settlePack asks for the pending pack of a list. It reports whether the file has changed, and
// otherwise queues the file for another attempt.
func (w *Writer) settlePack(ctx context.Context, file *Records, list List) bool {
	name := samples.PackName(list.Digest)
	check := func(pack []byte) error { return samples.CheckPack(list.Data, pack) }
	pack, err := w.FetchPack(ctx, name, int64(samples.PackLimit(list.Data)), check)
	if err != nil && !errors.Is(err, ErrNoPack) {
		w.queuePending(file.From)
		return false
	}
	file.Lists = slices.DeleteFunc(file.Lists, func(l List) bool { return l.Digest == name })
	fits := file.contentBytes()+len(pack) <= maxWithPacks
	if err == nil && fits {
		file.Lists = append(file.Lists, List{name, pack})
	}
	return true
}

func (w *Writer) queuePending(from uint64) {
	if !slices.Contains(w.pending, from) {
		w.pending = append(w.pending, from)
	}
}

// retryPending asks again for the pending packs of the file that has waited longest. It takes only
// one file, because a verifier may be away for good.
func (w *Writer) retryPending(ctx context.Context) error {
	if w.FetchPack == nil || len(w.pending) == 0 {
		return nil
	}
	file, err := w.folder.readRecords(w.pending[0])
	if err != nil {
		return err
	}
	w.pending = w.pending[1:]
	ctx, cancel := context.WithTimeout(ctx, pendingWait)
	defer cancel()
	hasChanged := false
	for _, list := range file.pendingLists() {
		if w.settlePack(ctx, &file, list) {
			hasChanged = true
		}
	}
	if !hasChanged {
		return nil
	}
	if file.From == w.last.From {
		w.last = file
		w.bytes = file.contentBytes()
	}
	return w.write(file)
}
