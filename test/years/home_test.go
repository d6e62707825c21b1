// Package years tests what a ward's age changes, on a simulated ledger of up to a year. The ledger has blank
// verifiers' signatures, so only readers accept it.
package years

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

const beds, epochsPerDay = 30, 288

// home has proofs and 30 beds at five gateways. Each day it logs 288 BATCHes, the watch's trends, and a doctor's four
// trends and two sums. Twice a week a bed changes hands.
type home struct {
	*fsmtest.Ward
	epoch, patients int
	every, sums     int // epochs between the watch's rounds, and between sums
	indexed         uint64
}

// setting returns the number in an environment variable, or else the usual one.
func setting(name string, usual int) int {
	n, _ := strconv.Atoi(os.Getenv(name))
	return cmp.Or(n, usual)
}

func newLedger(t testing.TB) *fsmtest.Ledger {
	return fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 5, Patients: beds / 5})
}

func newHome(l *fsmtest.Ledger) *home {
	l.State.AssumeCheckpointed("")
	l.State.SetLeaves(l.LeafAt)
	l.State.SetCommitments(everyEpoch{})
	l.Keygen()
	l.T.Cleanup(func() { l.Leaves = nil }) // so that fsmtest does not replay them
	h := &home{Ward: fsmtest.NewWard(l), patients: beds, every: setting("WATCH_EPOCHS", 3), sums: setting("SUM_EPOCHS", 144), indexed: l.State.LastBatch()}
	h.nameAll()
	return h
}

func (h *home) nameAll() {
	h.Named = slices.Sorted(maps.Keys(h.At))
	h.Amend()
}

// everyEpoch stands in for the index of commitments: every patient has one in every epoch.
type everyEpoch struct{}

func (everyEpoch) Newest(_ record.Pseudonym, epoch, _ uint64) fsm.Link {
	return fsm.Link{Epoch: epoch - 1, Leaf: 1, Commitment: record.Hash{1}}
}

// blank saves the time of verifiers' signatures, which no reader checks under a checkpoint.
type blank struct{ fsmtest.KeySigner }

func (blank) Sign([]byte) ([]byte, error) { return make([]byte, ed25519.SignatureSize), nil }

func (h *home) post(p record.Payload) {
	leaf, err := record.Seal(h.State.Origin(), blank{fsmtest.Signer(h.Verifiers[0])}, p)
	if err == nil {
		_, err = h.Apply(leaf)
	}
	if err != nil {
		h.T.Fatal(err)
	}
}

func (h *home) approvals() (all []record.Approval) {
	for _, v := range h.Verifiers[:3] {
		a, _ := record.Approve("", blank{fsmtest.Signer(v)}, record.TypeBatch, record.BatchBody{})
		all = append(all, a)
	}
	return all
}

func (h *home) cut(ms uint64) {
	h.NowMS += ms
	c := &record.Cut{Previous: h.State.LastCut()}
	for _, v := range h.Verifiers[:3] {
		claim, _ := record.SignClaim("", blank{fsmtest.Signer(v)}, 0, h.NowMS)
		c.Claims = append(c.Claims, claim)
	}
	h.post(c)
}

func (h *home) last(hours uint64) record.Span {
	now := h.NowMS / 300_000 * 300
	return record.Span{From: now - hours*3600, To: now}
}

func (h *home) trendOf(window record.Span) *record.Query {
	return fsmtest.Asking(h.Want(fsmtest.Doctor, window, h.Named...), stat.Trend, 0)
}

// trend logs the five records of a trend: CUT, QUERY, CUT, END, CUT.
func (h *home) trend(window record.Span) record.Hash {
	h.cut(20_000)
	res, err := h.Post(fsmtest.Doctor, h.trendOf(window))
	must.OK(h.T, err)
	h.cut(20)
	h.post(&record.End{Body: record.EndBody{QueryID: res.Query, Outcome: record.OutcomeComplete, List: res.Query}, Approvals: h.approvals()})
	h.cut(500)
	return res.Query
}

func (h *home) liveUntil(day int) {
	for approvals := h.approvals(); h.epoch < day*epochsPerDay; h.epoch++ {
		h.post(&record.Batch{Body: record.BatchBody{Previous: h.State.LastBatch(), List: record.Hash{1}, Count: 5}, Approvals: approvals})
		h.cut(300_000 - h.NowMS%300_000)
		if h.epoch%(7*epochsPerDay/2) == 500 {
			h.patients++
			leaving := h.Named[0]
			gateway := h.At[leaving]
			h.Discharge(leaving)
			h.At[fmt.Sprintf("p-%04d", h.patients)] = gateway
			h.nameAll()
		}
		if h.epoch%h.every == 0 {
			h.trend(h.last(1))
		}
		if h.epoch%72 == 1 {
			h.trend(h.last(24))
		}
		if h.epoch%h.sums == 2 {
			h.cut(20_000)
			h.Run(h.Want(fsmtest.Doctor, h.last(24)))
			h.renewKey()
		}
	}
}

func (h *home) renewKey() {
	if key, _ := h.State.CurrentKey(); key.Reserved > fsm.MaxDecryptions-8 {
		must.OK(h.T, h.Index.Add(h.State.LastBatch(), h.indexed, nil))
		h.Keygen()
		h.indexed = h.State.LastBatch()
	}
}
