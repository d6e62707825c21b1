package receipt_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestMutationsThatAQuorumSigned checks that a receipt with a forged record is rejected even if a
// quorum signs the tree and the querier signs the receipt. The inclusion proofs hold, so the
// record's own check must fail. Approvals that contradict the verifiers' own list are detected too.
func TestMutationsThatAQuorumSigned(t *testing.T) {
	base := newFixture(t)
	q := base.Query(base.id)
	query := *q.Record
	query.Cohort = "ward-z"
	tally := func(by []string, edit func(f *fixture, b *record.TallyBody)) func(*fixture, []byte) []byte {
		return func(f *fixture, _ []byte) []byte {
			b := *q.LatestTally().TallyBody
			b.Patients = slices.Clone(b.Patients)
			edit(f, &b)
			return f.Seal("verifier/v1", &record.Tally{Body: b, Approvals: f.Approve(record.TypeTally, b, by...)})
		}
	}
	replies := func(edit func(f *fixture, all []record.Reply) []record.Reply) func(*fixture, []byte) []byte {
		return tally(base.Verifiers[:3], func(f *fixture, b *record.TallyBody) {
			f.list = orFatal(record.EncodeReplies(edit(f, orFatal(record.DecodeReplies(base.list))(t))))(t)
			b.List = sha256.Sum256(f.list)
		})
	}
	end := func(by []string, edit func(b *record.EndBody)) func(*fixture, []byte) []byte {
		return func(f *fixture, _ []byte) []byte {
			b := *q.Ending
			b.Shares = slices.Clone(b.Shares)
			edit(&b)
			return f.Seal("verifier/v1", &record.End{Body: b, Approvals: f.Approve(record.TypeEnd, b, by...)})
		}
	}
	three, two, at := base.Verifiers[:3], base.Verifiers[:2], q.LatestTally().Leaf
	const list, last = "list of answers: TALLY (leaf ", "END: END by verifier/v1"
	refusedForgeries(t, base, []forgery{
		{"GENESIS: signature", 0, field("signature"), "GENESIS"},
		{"KEYGEN: signature", base.receipt.Records[2].Index, field("signature"), "signature: KEYGEN by"},
		{"CUT: signature", q.Cuts[0], field("signature"), "signature: CUT by verifier/v1"},
		{"QUERY: signature", q.Leaf, field("signature"), "signature: QUERY by querier/dr-a"},
		{"QUERY: a cohort of nobody", q.Leaf, seal("querier/dr-a", &query), "QUERY: QUERY by querier/dr-a"},
		{"QUERY: asked by a gateway", q.Leaf, seal("gateway/gw-1", q.Record), "signature: QUERY by gateway/gw-1"},
		{"TALLY: key id", at, field("key id"), "signature: TALLY by verifier/v1"},
		{"TALLY: signer", at, field("signer"), "signature: TALLY by verifier/v19"},
		{"TALLY: by a server", at, seal("server/s1", orFatal(record.Decode(base.Leaves[at]))(t).Payload), "signature: TALLY by server/s1"},
		{"TALLY: payload that is none", at, field("payload"), fmt.Sprintf("leaf %d", at)},
		{"TALLY: signature", at, field("signature"), "signature: TALLY by verifier/v1"},
		{"TALLY: two approvals", at, tally(two, func(*fixture, *record.TallyBody) {}), "signature: TALLY by verifier/v1"},
		{"TALLY: too few patients", at, tally(three, func(_ *fixture, b *record.TallyBody) { b.Patients[0] = 1 }), "TALLY: TALLY by verifier/v1"},
		{"TALLY: other patients", at, tally(three, func(_ *fixture, b *record.TallyBody) { b.Patients[0] ^= 1<<5 - 1<<1 }), list},
		{"TALLY: another number of gateways", at, tally(three, func(_ *fixture, b *record.TallyBody) { b.Gateways-- }), list},
		{"TALLY: another list", at, tally(three, func(_ *fixture, b *record.TallyBody) { b.List[0] ^= 1 }), list},
		{"list: a gateway less", at, replies(func(_ *fixture, all []record.Reply) []record.Reply { return all[:2] }), list},
		{"list: an answer that its gateway has not signed", at, replies(func(f *fixture, all []record.Reply) []record.Reply {
			all[0].Answers[0] = altered(t, all[0].Answers[0], func(e *envelope) { e.Sig[0] ^= 1 })
			return all
		}), list},
		{"list: the answer of another gateway", at, replies(func(_ *fixture, all []record.Reply) []record.Reply {
			all[0].Answers = all[1].Answers
			return all
		}), list},
		{"list: an answer to another query", at, replies(func(f *fixture, all []record.Reply) []record.Reply {
			a := f.AnswerRecord(f.id, "gateway/gw-1")
			a.QueryID[0] ^= 1
			all[0].Answers[0] = f.Seal("gateway/gw-1", a)
			return all
		}), list},
		{"END: signature", q.CloseLeaf, field("signature"), "signature: END by verifier/v1"},
		{"END: two approvals", q.CloseLeaf, end(two, func(*record.EndBody) {}), "signature: END by verifier/v1"},
		{"END: a gateway more", q.CloseLeaf, end(three, func(b *record.EndBody) { b.Outcome = record.OutcomeComplete }), last},
		{"END: a share less", q.CloseLeaf, end(three, func(b *record.EndBody) { b.Shares = b.Shares[:1] }), last},
		{"END: the share of another server", q.CloseLeaf, end(three, func(b *record.EndBody) { b.Shares[1].Server++ }), last},
		{"END: of another sum", q.CloseLeaf, end(three, func(b *record.EndBody) { b.Tally-- }), last},
		{"END: nothing opened", q.CloseLeaf, end(three, func(b *record.EndBody) { b.Shares, b.Outcome = nil, record.OutcomeShareMissing }), "END: outcome share_missing"},
	})
}

// forgery is another record in the place of a leaf.
type forgery struct {
	name string
	leaf uint64
	edit func(f *fixture, leaf []byte) []byte
	want string
}

func seal(path string, p record.Payload) func(f *fixture, leaf []byte) []byte {
	return func(f *fixture, _ []byte) []byte { return f.Seal(path, p) }
}

func field(name string) func(f *fixture, leaf []byte) []byte {
	i := slices.IndexFunc(leafFields, func(l leafField) bool { return l.name == name })
	return func(f *fixture, leaf []byte) []byte { return altered(f.T, leaf, leafFields[i].edit) }
}

func refusedForgeries(t *testing.T, base *fixture, all []forgery) {
	for _, tt := range all {
		t.Run(tt.name, func(t *testing.T) {
			f := *base
			l := *base.Ledger
			f.Ledger = &l
			f.Leaves = slices.Clone(base.Leaves)
			f.Leaves[tt.leaf] = tt.edit(&f, slices.Clone(f.Leaves[tt.leaf]))
			f.Tree = fsmtest.Tree{}
			for _, leaf := range f.Leaves {
				f.Tree.Append(merkle.LeafHash(leaf))
			}
			r := deep(base.receipt)
			r.Note = f.Note(f.size)
			r.Blobs = oneMore(nil, f.list)
			for i := range r.Records {
				p, err := f.prove(r.Records[i].Index, f.size)
				must.OK(t, err)
				r.Records[i].Leaf, r.Records[i].Proof = f.Leaves[r.Records[i].Index], p
			}
			sign(t, r, f.policy)
			refusedReceipt(t, &f, tt.name, r, []string{tt.want})
		})
	}
}
