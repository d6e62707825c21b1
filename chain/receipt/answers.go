package receipt

import (
	"context"
	"fmt"
	"io/fs"
	"slices"

	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/crypto/he"
	"statnet/crypto/zk"
)

// applyReplies applies the list of answers to the query. The TALLY or END names the list by its
// digest, and every receipt holds it as a blob.
func (c *checker) applyReplies() error {
	q := c.report.Query
	digest := q.ListDigest()
	if !q.Outcome.Opened() || digest == (record.Hash{}) || c.report.legacy {
		return nil // checkReleased reports a query without a result; a legacy receipt holds its ANSWERs
	}
	item := fmt.Sprintf("END (leaf %d)", q.CloseLeaf)
	if t := q.LatestTally(); t != nil {
		item = fmt.Sprintf("TALLY (leaf %d)", t.Leaf)
	}
	i := slices.IndexFunc(c.receipt.Blobs, func(b Blob) bool { return b.Digest == digest })
	if i < 0 {
		return fail("list of answers", item, "blob %x is not in the receipt", digest[:8])
	}
	list := c.receipt.Blobs[i]
	data, err := list.load()
	if err != nil {
		return err
	}
	if err := q.LoadAnswers(data); err != nil {
		return &Failure{Check: "list of answers", Item: item, Err: err}
	}
	c.report.baseBlobs = []Blob{list}
	for _, path := range q.AcceptedGateways() {
		c.report.AnswerIDs = append(c.report.AnswerIDs, q.Answers[path].ID[:])
	}
	return nil
}

// Trim drops the blobs that only Reverify needs.
func (r *Receipt) Trim(report *Report) { r.Blobs = slices.Clone(report.baseBlobs) }

// LacksProofs reports whether the receipt of a proven result lacks a proof that an audit needs.
func (r *Receipt) LacksProofs(report *Report) bool {
	if !report.Query.Proven() {
		return false
	}
	_, epochs := r.countEpochs(report) // a sum's receipt has them only beside its other proofs
	return !epochs.IsCounted() || epochs.Absent > 0
}

// KeepProofs copies from an earlier receipt of the same query the ciphertexts and proofs that r lacks,
// because the verifiers may no longer have them. r must not be signed yet.
func (r *Receipt) KeepProofs(report *Report, earlier *Receipt) {
	if !report.Query.Trend() && !r.HasAddedBlobs(report) {
		err := r.AddBlobs(report, func(digest record.Hash) ([]byte, error) {
			if i, ok := slices.BinarySearchFunc(earlier.Blobs, Blob{Digest: digest}, byDigest); ok {
				return earlier.Blobs[i].load()
			}
			return nil, fs.ErrNotExist
		})
		if err != nil {
			return
		}
	}
	own, have := r.countEpochs(report)
	kept, had := earlier.countEpochs(report)
	if had.Total-had.Absent > have.Total-have.Absent {
		r.Blobs = slices.DeleteFunc(r.Blobs, func(b Blob) bool { return b.Digest == own.Digest })
		r.Blobs = append(r.Blobs, kept)
		slices.SortFunc(r.Blobs, byDigest)
	}
}

// checkSum recomputes the sum of the accepted ciphertexts and compares it with the ledger's.
func (v *reverifier) checkSum() error {
	dec := keys.DecryptionOf(v.Query)
	item := fmt.Sprintf("leaf %d", v.Query.LatestTally().Leaf)
	sum, err := v.he.NewSum(dec.Generation, dec.K)
	if err != nil {
		return &Failure{Check: "sum", Item: item, Err: err}
	}
	for _, path := range v.Query.AcceptedGateways() {
		if err := v.addAnswer(sum, path); err != nil {
			return err
		}
	}
	if c0, c1 := sum.Hashes(); c0 != dec.C0 || c1 != dec.C1 {
		return fail("sum", item, "is not the sum of the accepted ciphertexts")
	}
	v.sum = sum
	return nil
}

// addAnswer validates one gateway's ciphertexts and adds them to sum. It queues their proofs for
// verifyProofs.
func (v *reverifier) addAnswer(sum *he.Sum, gateway string) error {
	r := *v.Query.Answers[gateway].Record
	for _, p := range r.AllPatients() {
		if v.legacy {
			r.Opened = append(r.Opened, v.opened[p])
		}
	}
	name := "answer of " + gateway
	part := func(i int) string { return fmt.Sprintf("%s, part %d", name, i) }
	a := &validate.Answer{Gateway: gateway, Record: &r}
	for i, p := range r.Parts {
		data, err := v.blob(part(i), p.Ciphertext)
		if err != nil {
			return err
		}
		if a.Blobs = append(a.Blobs, data); !v.Query.Proven() {
			continue
		}
		if data, err = v.blob("proof of the "+part(i), p.Proof); err != nil {
			return err
		}
		a.Blobs = append(a.Blobs, data)
	}
	validator := &validate.Validator{Origin: v.origin, Query: v.Query, HE: v.he, Key: v.answerKey}
	validator.Verify = func(_ context.Context, manifest record.Hash, items []zk.Item) ([]int, error) {
		for i, item := range items {
			v.items[manifest] = append(v.items[manifest], namedProof{item, part(i)})
		}
		return nil, nil
	}
	faults, err := validator.Check(context.Background(), []*validate.Answer{a})
	if err == nil && faults[0] != nil {
		err = faults[0]
	}
	if err == nil {
		err = validate.AddTo(sum, v.Query, a.Blobs)
	}
	if err != nil {
		return &Failure{Check: "sum", Item: name, Err: err}
	}
	return nil
}
