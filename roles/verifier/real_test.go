//go:build !race && !386

// A full-size proof takes about a second; with the race detector, or on 32 bit,
// it takes ten times as long and shows nothing new about this role.

package verifier

import (
	"context"
	"crypto/rand"
	"slices"
	"testing"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// realKeys loads test keys of full size.
func realKeys(t testing.TB, prove ...zk.Circuit) *zk.Keys {
	t.Helper()
	dir, manifest := fsmtest.InsecureKeys(t)
	k, err := zk.Load(dir, manifest, zk.Options{Prove: prove})
	must.OK(t, err)
	return k
}

// realProver makes real proofs for a verifier under test, the way each role does.
type realProver struct {
	*verifierUnderTest
	t      testing.TB
	zk     *zk.Keys
	states map[record.Pseudonym][]zk.State // by epoch, ascending
}

func (b *realProver) proveKeys() {
	b.keygen(b.t, func(set he.Set, key, _ []byte) ([]byte, []byte) {
		for i, sub := range b.key.Subs {
			if sub.Set() == set {
				st := keys.SubKeyStatement(b.HE, b.Origin, b.key.CRS, sub)
				w := zk.KeyShareWitness{S: b.key.Witnesses[i].S, E: b.key.Witnesses[i].E}
				return key, orFatal(b.zk.ProveKeyShare(b.t.Context(), st, w))(b.t)
			}
		}
		b.t.Fatalf("no sub-key of set %v", set)
		return nil, nil
	})
}

// commit has v1 validate a SAMPLE of gw-1 with one beat of 800 ms + 10·i for patient i, and accepts
// it.
func (b *realProver) commit(epoch uint64) {
	s := b.l.SampleRecord(gw1, epoch)
	for i := range s.Patients {
		c := &s.Patients[i]
		var old zk.State
		if h := b.states[c.Patient]; len(h) > 0 {
			old = h[len(h)-1]
		}
		in := zk.EpochInput{Epoch: uint32(epoch), Observed: 300, Rhythm: true, All: b.zk.System() == zk.System3,
			Beats: []zk.Beat{{RR: uint16(800 + 10*i), Gap: epoch*300_000 + 2000 - old.LastTS}}}
		_, _ = rand.Read(in.Rho[:])
		state := orFatal(old.Apply(in))(b.t)
		com := state.Commit()
		head := b.l.State.HeadAt(gw1, c.Patient)
		st := zk.EpochStatement{Origin: b.Origin, Gateway: gw1, Pseudonym: c.Patient,
			ComOld: old.Commit(), ComNew: com, EpochOld: uint32(head.Epoch), Epoch: uint32(epoch)}
		proof := orFatal(b.zk.ProveEpoch(b.t.Context(), st, zk.EpochWitness{Old: old, Input: in}))(b.t)
		c.Commitment, c.Proof = com[:], b.put(b.t, proof)
		b.states[c.Patient] = append(b.states[c.Patient], state)
	}
	x := b.show(b.t, gw1, s)
	b.round(b.t)
	if x.code != record.CodeValid {
		b.t.Errorf("v1 says %s about the SAMPLE of epoch %d, want valid", x.code, epoch)
	}
	b.l.Accept(gw1, s)
	b.updatePool()
}

// stateAt is a patient's state under a link.
func (b *realProver) stateAt(p record.Pseudonym, l fsm.Link) zk.State {
	for _, s := range b.states[p] {
		if l.Leaf != 0 && uint64(s.Epoch) == l.Epoch {
			return s
		}
	}
	return zk.State{}
}

// answerOf is a gateway's proven answer.
func (b *realProver) answerOf(id record.Hash, gateway string) answers.Item {
	q, own := b.l.Query(id), b.l.Own(gateway)
	bounds := b.l.State.Bounds(q, q.SegmentsAt(gateway))
	spec := orFatal(stat.ParseSpec(q.Record.Statistic, q.Record.Params))(b.t)
	var start, end []zk.State
	for _, x := range bounds {
		start, end = append(start, b.stateAt(x.Patient, x.Start)), append(end, b.stateAt(x.Patient, x.End))
	}
	m := orFatal(zk.Plaintext(uint64(spec.Selection()), start, end))(b.t)
	enc := orFatal(b.HE.NewEncryptor(b.key.Public, 0))(b.t)
	defer enc.Close()
	ct, w, err := enc.Encrypt(m)
	must.OK(b.t, err)
	key, data := orFatal(keys.PrepareKey(b.key.Public))(b.t), fsmtest.Encode(q, ct)
	st := orFatal(keys.AnswerStatement(b.Origin, q, gateway, 0, own, fsm.Opened(bounds), key, he.DigestOf(data), ct))(b.t)
	proof := orFatal(b.zk.ProveAnswer(b.t.Context(), st, zk.AnswerWitness{U: w.U, E0: w.E0, E1: w.E1, M: w.M, Start: start, End: end}))(b.t)
	a := b.l.AnswerRecord(id, gateway)
	a.Parts[0].Ciphertext, a.Parts[0].Proof = he.DigestOf(data), he.DigestOf(proof)
	return answers.Item{Leaf: b.l.Seal(gateway, a), Blobs: [][]byte{data, proof}}
}

// ProveShare implements he.ShareProver.
func (b *realProver) ProveShare(ctx context.Context, st he.ShareStatement, w *he.ShareWitness) ([]byte, error) {
	return b.zk.ProveKeySwitch(ctx, keys.ShareStatement(b.Origin, st), zk.KeySwitchWitness{Sigma: w.Sigma, V: w.V})
}

// real checks with the same keys whatever the ledger of a test calls them.
type real struct{ *zk.Keys }

// VerifyBatch implements Checker.
func (r real) VerifyBatch(_ context.Context, _ record.Hash, items []zk.Item) ([]int, error) {
	return r.Keys.VerifyBatch(items)
}

// newRealBench has a collective key whose parts are made with real proofs, if there are
// proving keys for them.
func newRealBench(t testing.TB, o fsmtest.Options, prove ...zk.Circuit) *realProver {
	k := realKeys(t, prove...)
	b := &realProver{verifierUnderTest: newVerifierOf(t, o), t: t, zk: k, states: map[record.Pseudonym][]zk.State{}}
	b.proofQueue.checker = real{k}
	return b
}

// TestRealProofs runs a query through every step that has a proof, with real keys of full size, and
// has the verifier validate each step.
func TestRealProofs(t *testing.T) {
	b := newRealBench(t, fsmtest.Options{Proofs: true, MinCohort: 1}, zk.Epoch, zk.Answer4, zk.KeyShare, zk.KeySwitch)
	b.proveKeys()
	b.round(t)
	for _, j := range b.pool.keyList().keys {
		if j.Code != record.CodeValid {
			t.Errorf("v1 says %s about the key share of leaf %d, want valid", j.Code, j.Leaf)
		}
	}
	b.l.Confirm()

	last := b.l.LastEpoch()
	b.commit(last - 12) // before the window
	b.commit(last)
	b.l.Cut(1000)

	b.querierKey = orFatal(b.HE.NewQuerierKey(1))(t)
	ask := b.l.QueryRecord()
	ask.Cohort, ask.Pseudonyms, ask.MinCohort = "room-1", nil, 1
	ask.CohortHash, ask.QuerierKey = record.CohortDigest(b.l.Cohort("room-1")), b.put(t, b.querierKey.Public().Blob())
	id := b.l.Ask(ask)
	_, box, err := b.findOpenQuery(id)
	must.OK(t, err)
	answer := b.answerOf(id, gw1)
	if err := box.receiveItem(t.Context(), answer); err != nil {
		t.Fatalf("the answer: %v", err)
	}
	b.answersJudged(b.l.Query(id), answer)
	b.sharesJudged(box, answer)
}

// answersJudged validates the answer again with one defect at a time.
func (b *realProver) answersJudged(q *fsm.Query, item answers.Item) {
	a := orFatal(record.Decode(item.Leaf))(b.t).Payload.(*record.Answer)
	other, earlier, variance := *q, *q, *q
	other.ID[0] ^= 1
	record1, record2 := *q.Record, *q.Record
	record1.From -= 3600
	earlier.Record = &record1
	variance.Record = fsmtest.Asking(&record2, stat.Variance, 0)
	ct := b.ciphertext(b.t, 3)
	swapped, fewer := *a, *a
	swapped.Parts, fewer.Parts = slices.Clone(a.Parts), slices.Clone(a.Parts)
	swapped.Parts[0].Ciphertext = he.DigestOf(ct)
	fewer.Parts[0].Patients = a.Parts[0].Patients[:1]
	for _, tt := range []struct {
		name    string
		q       *fsm.Query
		gateway string
		a       *record.Answer
		ct      []byte
	}{
		{"for another query", &other, gw1, a, item.Blobs[0]},
		{"for another window", &earlier, gw1, a, item.Blobs[0]},
		{"for another statistic", &variance, gw1, a, item.Blobs[0]},
		{"of another gateway", q, gw2, a, item.Blobs[0]},
		{"with another ciphertext", q, gw1, &swapped, ct},
		{"with fewer patients", q, gw1, &fewer, item.Blobs[0]},
	} {
		j := orFatal(b.validatorFor(b.t.Context(), tt.q))(b.t)
		got := orFatal(j.Check(b.t.Context(), []*validate.Answer{{Gateway: tt.gateway, Record: tt.a, Blobs: [][]byte{tt.ct, item.Blobs[1]}}}))(b.t)
		if got[0] == nil || got[0].Code != record.CodeInvalid {
			b.t.Errorf("proof used %s: v1 says %v, want an invalid proof", tt.name, got[0])
		}
	}
}

// sharesJudged makes both key-switch shares for the sum and validates them.
func (b *realProver) sharesJudged(box *inbox, answer answers.Item) {
	t := b.t
	list, lines, err := box.buildList()
	must.OK(t, err)
	c := orFatal(box.evaluateList(t.Context(), list, lines))(t)
	must.OK(t, b.storeAggregate(c))
	c.body.Servers = []byte{1, 2}
	b.l.Must("verifier/v1", b.l.TallyOf(c.body))
	q := b.l.Taken(box.q.ID, list)
	var shares []*he.Share
	for server := 1; server <= 2; server++ {
		shares = append(shares, b.key.Share(t, server, q, b.querierKey.Public(), b, answer.Blobs[0]))
	}
	for _, tt := range []struct {
		name        string
		server      byte
		data, proof []byte
		want        record.Code
	}{
		{"share of s1", 1, shares[0].Data, shares[0].Proof, 0},
		{"share of s2", 2, shares[1].Data, shares[1].Proof, 0},
		{"share of s1 as s2's", 2, shares[0].Data, shares[0].Proof, record.CodeInvalid},
		{"share of s2 with the proof of s1", 2, shares[1].Data, shares[0].Proof, record.CodeInvalid},
	} {
		s := share{Server: tt.server, Share: he.DigestOf(tt.data), Proof: he.DigestOf(tt.proof)}
		got, err := box.validateShare(t.Context(), b.l.Query(box.q.ID), s, [][]byte{tt.data, tt.proof})
		if err != nil || (got == nil) != (tt.want == 0) || got != nil && got.Code != tt.want {
			t.Errorf("%s: v1 says %v, %v, want code %d", tt.name, got, err, tt.want)
		}
	}
}
