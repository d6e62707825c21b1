package receipt

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/zk"
)

// epochBatch is the number of proofs that are verified together.
const epochBatch = 128

var errNotCollected = errors.New("the querier could not collect the proofs; the warnings in result.json say why")

// VerifyEpochs verifies the proofs that [Receipt.AddEpochs] has added, if any, and sets report.Epochs. An absent
// proof, or absent keys for it, is no error.
func (r *Receipt) VerifyEpochs(ctx context.Context, report *Report, keys Keys, progress Progress) error {
	if !report.Query.Proven() || report.Epochs.abandoned {
		return nil
	}
	blob, err := r.epochsBlob(report)
	if blob == nil {
		return err
	}
	paths, err := decodePaths(blob)
	if err != nil {
		return &Failure{Check: "epochs", Item: "encoding", Err: err}
	}
	report.Epochs = countProofs(paths)
	if len(paths) == 0 {
		report.Epochs.abandon(errNotCollected)
		return nil
	}
	v := &epochVerifier{Report: report, keys: keys, progress: progress, checkers: map[record.Hash]Checker{}}
	if err := v.checkAnswers(ctx, paths); err != nil {
		return err
	}
	if report.Epochs.IsVerified() {
		report.Lines = append(report.Lines, fmt.Sprintf("epochs: all %d proofs verified again", report.Epochs.Verified))
	}
	if n := report.Epochs.Replaced; n > 0 {
		report.Lines = append(report.Lines, fmt.Sprintf("replaced proof keys: %d of %d epoch proofs verified under them", n, report.Epochs.Total))
	}
	report.describeScope()
	return nil
}

// epochVerifier holds the state of [Receipt.VerifyEpochs].
type epochVerifier struct {
	*Report
	keys     Keys
	progress Progress
	checkers map[record.Hash]Checker // by manifest; nil if the keys are unavailable
}

// checkAnswers checks that each opened pair of commitments has a path in a segment of its own. The proof of an
// answer does not tie its commitments to the window, so this must.
func (v *epochVerifier) checkAnswers(ctx context.Context, paths []path) error {
	for _, gateway := range v.Query.AcceptedGateways() {
		a := v.Query.Answers[gateway].Record
		segments := v.Query.AnsweredSegments(gateway, a)
		for i, patient := range a.AllPatients() {
			if len(paths) == 0 {
				return fail("epochs", gateway, "entry %d has no proofs", i)
			}
			p := paths[0]
			n := slices.IndexFunc(segments, func(x fsm.Segment) bool { return x.Patient == patient && p.liesIn(x.Span) })
			if n < 0 {
				return fail("epochs", gateway, "entry %d lies outside the queried time, or counts it twice", i)
			}
			if v.Query.Trend() && p.chain(a.Opened[i].Start).Digest() != a.Parts[i].Proof {
				return fail("epochs", gateway, "entry %d has other commitments than its trend opens", i)
			}
			if err := v.checkPath(ctx, segments[n], a.Opened[i], p); err != nil {
				return err
			}
			segments, paths = segments[n+1:], paths[1:]
		}
	}
	if len(paths) > 0 {
		return fail("epochs", "encoding", "%d paths belong to no answer", len(paths))
	}
	return nil
}

// chain returns the commitments of a path as the part of a trend names them.
func (p path) chain(start record.Hash) (c record.Chain) {
	if start != (record.Hash{}) {
		c = c.Add(p.StartEpoch, start)
	}
	for _, s := range p.steps() {
		c = c.Add(s.epoch(), s.commitment())
	}
	return c
}

// checkPath verifies that the proofs lead from the answer's Start to its End.
func (v *epochVerifier) checkPath(ctx context.Context, x fsm.Segment, opened record.Opened, p path) error {
	if !v.proofKeys.endsWith(p.Manifests) {
		return fail("epochs", x.Gateway, "the path names other proof keys than the ledger")
	}
	byManifest, err := p.statements(v.origin, x, opened)
	if err != nil {
		return &Failure{Check: "epochs", Item: x.Gateway, Err: err}
	}
	for i, items := range byManifest {
		for batch := range slices.Chunk(items, epochBatch) {
			if err := v.verifyBatch(batch, p.Manifests[:i+1]); err != nil {
				return &Failure{Check: "epochs", Item: x.Gateway, Err: err}
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
			v.progress("verifying the epoch proofs: %d of %d", v.Epochs.Verified, v.Epochs.Total)
		}
	}
	return nil
}

// statements pairs each proof of a path with its statement. The result is parallel to p.Manifests.
func (p path) statements(origin string, x fsm.Segment, opened record.Opened) ([][]zk.Item, error) {
	items := make([][]zk.Item, len(p.Manifests))
	old := fsm.Link{Epoch: uint64(p.StartEpoch), Commitment: opened.Start}
	for _, s := range p.steps() {
		next := fsm.Link{Epoch: uint64(s.epoch()), Commitment: s.commitment()}
		switch {
		case next.Epoch <= old.Epoch:
			return nil, fmt.Errorf("epoch %d does not follow epoch %d", next.Epoch, old.Epoch)
		case s.manifest() >= len(items):
			return nil, fmt.Errorf("epoch %d names no proof keys", next.Epoch)
		case !s.lacksProof():
			statement := keys.LinkStatement(origin, x.Gateway, x.Patient, old, next)
			items[s.manifest()] = append(items[s.manifest()], zk.Item{Statement: statement, Proof: s.proof()})
		}
		old = next
	}
	if old.Commitment != opened.End {
		return nil, errors.New("the proofs do not lead to the commitment that the answer opens")
	}
	return items, nil
}

// verifyBatch verifies each proof under the last of the manifests, or else an earlier one: verifiers may have
// found a SAMPLE valid before its keys were replaced, and accepted it afterwards.
func (v *epochVerifier) verifyBatch(items []zk.Item, manifests []record.Hash) error {
	for _, manifest := range slices.Backward(manifests) {
		checker := v.checkerOf(manifest)
		if checker == nil {
			v.Epochs.WithoutKeys += len(items)
			return nil
		}
		bad, err := checker.VerifyBatch(items)
		if err != nil {
			return err
		}
		if len(bad) < len(items) {
			v.countVerified(len(items)-len(bad), manifest)
		}
		if len(bad) == 0 {
			return nil
		}
		rest := make([]zk.Item, len(bad))
		for i, at := range bad {
			rest[i] = items[at]
		}
		items = rest
	}
	began := unixTime(uint64(items[0].Statement.(zk.EpochStatement).Epoch) * record.WindowGrain)
	return fmt.Errorf("the proof of the five minutes from %s does not verify", began.Format("2006-01-02 15:04 MST"))
}

// checkerOf returns the keys of a manifest, or nil with a warning. It asks for them only once.
func (v *epochVerifier) checkerOf(manifest record.Hash) Checker {
	if checker, isKnown := v.checkers[manifest]; isKnown {
		return checker
	}
	checker, err := v.keys(manifest)
	if err != nil {
		checker = nil
		v.Epochs.caution("%v", v.noteMissingKeys(manifest, err))
	}
	v.checkers[manifest] = checker
	return checker
}

// countVerified counts proofs, and repeats the warnings of their keys if those have been replaced.
func (v *epochVerifier) countVerified(n int, manifest record.Hash) {
	isInsecure := v.checkers[manifest].Insecure()
	v.Epochs.Verified += n
	v.UsesTestKeys = v.UsesTestKeys || isInsecure
	if manifest == v.Query.Proofs {
		return
	}
	v.Epochs.Replaced += n
	if isInsecure {
		v.Epochs.caution("the replaced proof keys %x are INSECURE TEST KEYS: whoever made them can forge every proof", manifest[:8])
	}
	if v.proofKeys.isShared(manifest) {
		v.Epochs.caution("the replaced proof keys %x were made on one computer, whose administrator could forge proofs", manifest[:8])
	}
}
