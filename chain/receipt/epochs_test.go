package receipt_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// skewed is an index that ignores the QUERY's leaf, and the epochs from until on. It moves every window back by shift epochs.
type skewed struct {
	*samples.Index
	until, shift uint64
}

func (s skewed) Newest(p record.Pseudonym, epoch, _ uint64) fsm.Link {
	return s.Index.Newest(p, min(epoch, s.until)-s.shift, 1<<40)
}

func TestEpochsAgainstAColludingQuorum(t *testing.T) {
	const (
		falseProof = "FAILED epochs: gateway/gw-1: the proof of the five minutes from "
		otherEnds  = "opens other commitments"
		absent     = "epochs: no verifier supplied 6 of 18 proofs"
	)
	for _, tt := range []struct {
		name   string
		isReal bool
		how    [5]string // at the epochs -9, -3, 0, 5 and 11
		want   string
	}{
		{"honest", true, [5]string{"absent"}, allVerified(18)},
		{"a false epoch", true, [5]string{0: "absent", 3: "false"}, falseProof},
		{"a false epoch before the window", true, [5]string{"absent", "false"}, allVerified(18)},
		{"withheld", false, [5]string{4: "false"}, absent},
		{"damaged", false, [5]string{}, absent},
		{"a chain starts", false, [5]string{"absent", "absent", "absent"}, allVerified(17)},
		{"an old start", false, [5]string{1: "absent", 2: "absent"}, allVerified(17)},
		{"a reset", false, [5]string{3: "reset"}, allVerified(17)},
		{"a silent reset", false, [5]string{3: "silent reset"}, falseProof},
		{"a branch", false, [5]string{3: "branch"}, "FAILED epochs: gateway/gw-1: its accepted SAMPLEs branch"},
		{"stale", false, [5]string{}, otherEnds},
		{"late", false, [5]string{}, otherEnds},
	} {
		if level.Quick() && tt.name != "honest" && tt.name != "a false epoch" {
			continue
		}
		forSumsAndTrends(t, tt.name, func(t *testing.T, statistic stat.Statistic) {
			w := newEpochWard(t, nil, fsmtest.Options{})
			if tt.isReal && statistic == stat.Mean && !level.Quick() {
				w.keys = epochKeys(t)
			}
			for i, at := range []int{-9, -3, 0, 5} {
				w.commit(at, tt.how[i])
			}
			if tt.name != "late" {
				w.commit(11, tt.how[4])
			}
			id, index := w.Ask(w.query(statistic, 12)), skewed{Index: w.Index, until: 1 << 24}
			switch tt.name {
			case "late":
				w.commit(11, "")
			case "withheld":
				delete(w.packs, w.last)
			case "damaged":
				w.packs[w.last][7] ^= 1
			case "stale":
				index.until = w.from + 11
			}
			w.State.SetCommitments(index)
			f := w.end(id, honest(w.Ledger, id))
			must.Equal(t, w.verify(f), "") // without the paths, every cheat passes
			got := w.audit(f)
			if !strings.Contains(got, tt.want) || strings.Contains(got, "\n") {
				t.Errorf("got %q, want only %q", got, tt.want)
			}
		})
	}
}

func TestABranchCannotHideTheEarlierEpochsOfTheWindow(t *testing.T) {
	w := newEpochWard(t, nil, fsmtest.Options{})
	w.record(0, 3)
	w.commit(3, "restart")
	w.Named = []string{"p-0001"} // no other gateway prolongs the reading
	got := w.audit(w.ask(w.query(stat.Mean, 4)))
	if !strings.Contains(got, "its accepted SAMPLEs branch") {
		t.Errorf("got %q, want a branch", got)
	}
}

// auditedHour returns a receipt with two epoch proofs of each patient.
func auditedHour(t testing.TB, statistic stat.Statistic) (*epochWard, *fixture, *receipt.Report) {
	w := newEpochWard(t, nil, fsmtest.Options{})
	for _, at := range []int{-1, 0, 11} {
		w.commit(at, "")
	}
	f := w.ask(w.query(statistic, 12))
	return w, f, orFatal(w.collect(f))(t)
}

// TestEpochsOfADishonestQuerier changes each byte of the first path, and the number of paths.
func TestEpochsOfADishonestQuerier(t *testing.T) {
	w, f, report := auditedHour(t, stat.Mean)
	blob := &f.receipt.Blobs[blobOfEpochs(f)]
	good := blob.Data
	onePath := (len(good) - len(epochsMagic)) / 6
	forged := [][]byte{good[:len(good)-onePath], slices.Concat(good, good[len(good)-onePath:])}
	for i := range onePath {
		data := bytes.Clone(good)
		data[len(epochsMagic)+i] ^= 1
		forged = append(forged, data)
	}
	for i, data := range forged {
		blob.Data = data
		if err := f.receipt.VerifyEpochs(t.Context(), report, w.keysOf, silently); checkOf(err) != "epochs" {
			t.Errorf("forgery %d: %v", i, err)
		}
	}
}

// TestAnAuditorCatchesAQuerierWhoColludes gives the auditor valid paths for answers that the querier should have refused.
func TestAnAuditorCatchesAQuerierWhoColludes(t *testing.T) {
	for _, tt := range []struct {
		statistic stat.Statistic
		shift     uint64
		edit      func(*record.Answer)
		want      string
	}{
		{stat.Mean, 1, func(*record.Answer) {}, "entry 0 lies outside the queried time, or counts it twice"},
		{stat.Mean, 0, func(a *record.Answer) { a.Opened[0].End[31] ^= 1 }, "the proofs do not lead to the commitment that the answer opens"},
		{stat.Trend, 0, func(a *record.Answer) { a.Parts[0].Proof[0] ^= 1 }, "entry 0 has other commitments than its trend opens"},
	} {
		w, honestly, _ := auditedHour(t, tt.statistic)
		w.from += tt.shift
		id := w.Ask(w.query(tt.statistic, 12))
		w.State.SetCommitments(skewed{w.Index, 1 << 24, tt.shift})
		answers := honest(w.Ledger, id)
		tt.edit(answers[gateway1])
		f := w.end(id, answers)
		f.addBlob(honestly.receipt.Blobs[blobOfEpochs(honestly)].Data)
		must.Equal(t, w.verify(f), "FAILED epochs: gateway/gw-1: "+tt.want)
	}
}

func (f *fixture) addBlob(data []byte) {
	f.receipt.Blobs = append(f.receipt.Blobs, receipt.Blob{Digest: sha256.Sum256(data), Data: data})
	slices.SortFunc(f.receipt.Blobs, func(a, b receipt.Blob) int { return bytes.Compare(a.Digest[:], b.Digest[:]) })
}

func TestAGatewayCannotPassItsTrendOffAsTheEpochProofs(t *testing.T) {
	w, _, _ := auditedHour(t, stat.Trend)
	id, sealed := w.Ask(w.query(stat.Trend, 12)), []byte(epochsMagic+"no path")
	answers := honest(w.Ledger, id)
	answers[gateway1].Parts[0].Ciphertext = sha256.Sum256(sealed)
	f := w.end(id, answers)
	f.addBlob(sealed)
	must.Equal(t, w.verify(f), "")
	must.Equal(t, w.audit(f), allVerified(12))
}

func TestAnInterruptionEndsTheVerificationOfEpochs(t *testing.T) {
	w, f, report := auditedHour(t, stat.Mean)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	must.Is(t, f.receipt.VerifyEpochs(ctx, report, w.keysOf, func(string, ...any) { cancel() }), context.Canceled)
	must.Equal(t, report.Epochs.IsVerified(), false)
}

func TestJoinedAuditsAreVerifiedOnlyIfEachIs(t *testing.T) {
	w, f, report := auditedHour(t, stat.Mean)
	must.OK(t, f.receipt.VerifyEpochs(t.Context(), report, w.keysOf, silently))
	trustsTheQuorum := func() bool { return strings.Contains(report.NotChecked[1], "follow from beats") }
	report.JoinEpochs(report.Epochs)
	must.Equal(t, []any{report.Epochs.Verified, report.Epochs.IsVerified(), trustsTheQuorum()}, []any{24, true, false})

	w.lacks = samples.PackName(w.last)
	report.JoinEpochs(orFatal(w.collect(w.ask(w.query(stat.Mean, 12))))(t).Epochs)
	must.Equal(t, []any{len(report.Epochs.Warnings()), report.Epochs.IsVerified(), trustsTheQuorum()}, []any{1, false, true})
}

// FuzzEpochs checks that only the querier's own blob verifies every epoch.
func FuzzEpochs(fuzz *testing.F) {
	w, f, report := auditedHour(fuzz, stat.Mean)
	blob := &f.receipt.Blobs[blobOfEpochs(f)]
	good := blob.Data
	fuzz.Add(good)
	fuzz.Add([]byte(epochsMagic))
	fuzz.Fuzz(func(t *testing.T, data []byte) {
		again := *report
		blob.Data = data
		err := f.receipt.VerifyEpochs(t.Context(), &again, w.keysOf, silently)
		must.Equal(t, err == nil && again.Epochs.IsVerified(), bytes.Equal(data, good))
	})
}
