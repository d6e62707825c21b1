package years

import (
	"cmp"
	"encoding/hex"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// releasedDigests holds the beginning of the state's digest in release 0.12, by day, with the usual rounds and sums.
// The ledger has the newest protocol version, so a new version changes them.
var releasedDigests = map[int]string{30: "58abb7d82088", 100: "12d31b478a93", 200: "87896c14e6ed", 365: "9be7b5c8edff"}

// TestAge measures a reader's copy at each age in $DAYS. WATCH_EPOCHS=1 selects five-minute rounds.
//
// docs/performance.md counts 19 such copies on a ward's computer: one for each of four verifiers and
// three servers, five of the operator, and a commands.db for each of those seven nodes that has run
// a command. A gateway has its own and commands.db. A doctor has one each for queries, for other
// commands and for the dashboard.
func TestAge(t *testing.T) {
	level.SkipUnlessLong(t, "100 days of ledger")
	h, file := newHome(newLedger(t)), filepath.Join(t.TempDir(), "ledger.db")
	var fetched cost
	for field := range strings.FieldsSeq(cmp.Or(os.Getenv("DAYS"), "30 100")) {
		day, err := strconv.Atoi(field)
		must.OK(t, err)
		h.liveUntil(day - 1)
		v := h.Serve()
		v.Size = h.State.Size()
		h.liveUntil(day)

		f := h.open(file, v)
		stop := testkit.Go(t, f.Run)
		c := h.fetch(f, v.Size)
		fetched.cpu, fetched.written = fetched.cpu+c.cpu, fetched.written+c.written
		daily := h.followEachCheckpoint(f, v)
		must.OK(t, stop())
		must.OK(t, f.Close())
		must.OK(t, h.open(file, v).Close()) // a build may convert the file once

		again, start, heap := h.start(file, v)
		runtime.KeepAlive(f)
		var state []byte
		var digest record.Hash
		save := costOf(func() { again.View(func(s *fsm.State) { state, _ = s.Snapshot() }) })
		again.View(func(s *fsm.State) { digest = s.Digest() })
		must.OK(t, again.Close())
		t.Logf("day %d: %d records, file %.0f MB, state %.1f MB (a save allocates %.0f), heap %.1f MB; start %.2f s, reads %.0f MB; a day writes %.0f MB; first fetch %.1f s, writes %.0f MB; digest %x",
			day, len(h.Leaves), usedMB(t, file), float64(len(state))/1e6, save.allocated, heap, start.cpu, start.read, daily.written, fetched.cpu, fetched.written, digest[:6])
		if heap > 15 || start.read > 80 {
			t.Errorf("day %d: want at most 15 MB of heap, and 80 MB read at a start", day)
		}
		isUsual := h.every == 3 && h.sums == 144
		if want, isKnown := releasedDigests[day]; isUsual && isKnown {
			must.Equal(t, hex.EncodeToString(digest[:6]), want)
		}
	}
}

// followEachCheckpoint serves the remaining leaves one checkpoint at a time, and returns what it costs f to follow.
func (h *home) followEachCheckpoint(f *chain.Follower, v *fsmtest.Verifiers) cost {
	return costOf(func() {
		for i := v.Size; i < uint64(len(h.Leaves)); i++ {
			if e, _ := record.Decode(h.Leaves[i]); e.Type == record.TypeCut {
				v.Change(func(*fsmtest.Ledger) { v.Size = i + 1 })
				must.OK(h.T, f.WaitForCheckpoint(h.T.Context(), i+1))
			}
		}
	})
}

// TestStoresPerDay measures what a day adds for ever beside the ledger. For five-minute rounds,
// docs/performance.md triples what the watch adds.
func TestStoresPerDay(t *testing.T) {
	level.SkipUnlessLong(t, "three days of commitments and answers")
	const days = 3
	h, dir := newHome(newLedger(t)), t.TempDir()
	index, err := samples.Open(filepath.Join(dir, "commitments.db"))
	must.OK(t, err)
	must.OK(t, index.Begin(nil))
	batchLists := 0
	for i := range uint64(days * epochsPerDay) {
		var signed [][]byte
		for _, g := range h.Gateways {
			signed = append(signed, h.Seal(g, h.SampleRecord(g, h.LastEpoch()+i)))
		}
		list, err := record.EncodeList(signed)
		must.OK(t, err)
		must.OK(t, index.Add(i+1, i, list))
		batchLists += len(list)
	}
	must.OK(t, index.Close())

	id := h.Ask(h.trendOf(h.last(1)))
	answer := store.Answer{Leaf: h.Seal(h.Gateways[0], h.AnswerRecord(id, h.Gateways[0]))}
	for _, p := range h.Named[:beds/5] {
		answer.Parts = append(answer.Parts, store.Part{Ciphertext: make([]byte, 2160+12*427), Proof: make([]byte, 13*36)})
		answer.Spent = append(answer.Spent, store.Spending{Patient: p, Day: 20_000, Units: 1})
	}
	s, err := store.Open(filepath.Join(dir, "gateway.db"), store.Options{Cluster: h.State.Origin()})
	must.OK(t, err)
	defer s.Close()
	c := costOf(func() {
		for i := range days * 102 {
			must.OK(t, s.SaveAnswer(fsmtest.Digest(i), answer))
			must.OK(t, s.CloseQuery(fsmtest.Digest(i), true))
		}
	})
	used, _ := s.Size()
	commitments, answers := usedMB(t, filepath.Join(dir, "commitments.db"))/days, float64(used)/1e6/days
	t.Logf("MB a day: commitments.db %.2f; answers in gateway.db %.2f, with %.0f written; in the backup, lists of BATCHes %.2f and of answers %.2f",
		commitments, answers, c.written/days, float64(batchLists)/1e6/days, float64(len(h.Replies(id)))*102/1e6)
	if commitments > 4 || answers > 0.5 {
		t.Error("want at most 4 MB of commitments and 0.5 MB of answers a day, on which the manual's disk sizes rest")
	}
}
