package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// binds accepts a fake answer proof only for the statement for which it was made.
type binds struct{}

// VerifyBatch implements Checker.
func (binds) VerifyBatch(_ context.Context, _ record.Hash, items []zk.Item) (bad []int, err error) {
	for i, item := range items {
		st := item.Statement.(zk.AnswerStatement)
		if !bytes.Equal(item.Proof, answerProof(st.QueryID, st.Gateway, st.PKID, st.Ciphertext)) {
			bad = append(bad, i)
		}
	}
	return bad, nil
}

// answerProof returns the fake proof that binds accepts.
func answerProof(id record.Hash, gateway string, key, ciphertext [32]byte) zk.Proof {
	digest := sha256.Sum256(fmt.Appendf(nil, "%x %s %x %x", id, gateway, key, ciphertext))
	return append(digest[:], make([]byte, record.ProofSize-len(digest))...)
}

// room is a ward with its collective key.
type room struct {
	*serverGroup
	key *he.PublicKey
}

func newRoom(t *testing.T, o fsmtest.Options) *room {
	t.Helper()
	w := newServerGroup(t, o)
	for _, s := range w.servers {
		s.Prover = &proves{}
	}
	w.makeKey(t, 12)
	w.makeKey(t, 1) // each builds its key share
	if o.Proofs {
		w.ledger.Sample(w.ledger.LastEpoch())
		w.ledger.Cut(20)
	}
	k, ok := w.ledger.State.CurrentKey()
	if !ok {
		t.Fatal("no key")
	}
	s, r := w.servers[0], &room{serverGroup: w}
	var err error
	r.key, err = keys.Public(t.Context(), s.HE, s.Cluster, k, s.fetchBlob)
	must.OK(t, err)
	return r
}

// query is a query that the gateways of a room have answered, with what a possibly Byzantine
// quorum of verifiers will accept.
type query struct {
	*room
	id         record.Hash
	querierKey *he.QuerierKey
	answers    []*answer // of the gateways that were asked
}

// answer is a gateway's answer before it is signed.
type answer struct {
	gateway string
	record  *record.Answer
	blobs   [][]byte // nil: it is silent
}

// name puts the digests of the blobs into the record.
func (a *answer) name() {
	part := &a.record.Parts[0]
	part.Ciphertext = he.DigestOf(a.blobs[0])
	if len(a.blobs) > 1 {
		part.Proof = he.DigestOf(a.blobs[1])
	}
}

// ask registers a query, lets all servers see it, and has gateway i answer (1, i).
func (r *room) ask(t testing.TB, changes ...func(*record.Query)) *query {
	t.Helper()
	q := &query{room: r}
	q.id, q.querierKey = asked(t, r.servers[0], changes...)
	for _, s := range r.servers {
		must.OK(t, s.prepareQuery(t.Context(), r.ledger.Query(q.id), s.Log))
	}
	for i, gateway := range r.ledger.Query(q.id).Asked {
		a := &answer{gateway: gateway, record: r.ledger.AnswerRecord(q.id, gateway)}
		ct := fsmtest.Encrypted(t, r.servers[0].HE, r.key, 1, uint16(i))
		if a.blobs = [][]byte{fsmtest.Encode(r.ledger.Query(q.id), ct)}; r.ledger.State.Proofs() {
			a.blobs = append(a.blobs, answerProof(q.id, gateway, r.key.ID(), he.DigestOf(a.blobs[0])))
		}
		a.name()
		q.answers = append(q.answers, a)
	}
	return q
}

// tally stores the answers on the verifiers and logs a TALLY that names servers. change may falsify
// it.
func (q *query) tally(t *testing.T, change func(*query, *record.TallyBody), servers ...byte) {
	t.Helper()
	hctx := q.servers[0].HE
	sum, err := hctx.NewSum(q.key.Generation(), fsm.K)
	must.OK(t, err)
	given := map[string]*record.Answer{}
	for _, a := range q.answers {
		if a.blobs == nil {
			continue
		}
		given[a.gateway] = a.record
		leaf := q.ledger.Seal(a.gateway, a.record)
		q.Items[sha256.Sum256(leaf)] = wire.Item{Leaf: leaf, Blobs: a.blobs}
		_ = sum.AddEncoded(a.blobs[0]) // a lying quorum accepts a malformed one too
	}
	list := q.ledger.RepliesOf(q.id, given)
	b := q.ledger.Taken(q.id, list).TallyBody(sha256.Sum256(list))
	b.C0, b.C1 = sum.Hashes()
	b.Newest, b.Servers = q.ledger.State.LastTally(), servers
	q.Blobs[b.C0], q.Blobs[b.List] = sum.C0(), list
	if change != nil {
		change(q, &b)
	}
	q.accept(t, b)
}

// accept has a quorum of verifiers approve a TALLY.
func (q *query) accept(t *testing.T, b record.TallyBody) {
	t.Helper()
	q.ledger.Must(q.ledger.Verifiers[0], q.ledger.TallyOf(b))
	q.ledger.Cut(20)
}

// decrypt decrypts the submitted shares for the newest TALLY, as the querier does.
func (q *query) decrypt(t *testing.T) []uint32 {
	t.Helper()
	state := q.ledger.Taken(q.id, q.Blobs[q.ledger.Query(q.id).ListDigest()])
	decryption, shares := keys.DecryptionOf(state), []he.Share(nil)
	for _, item := range q.Handed {
		e, err := record.Decode(item.Leaf)
		must.OK(t, err)
		rec, ok := e.Payload.(*record.KeySwitch)
		if !ok || rec.QueryID != q.id || rec.ShareSize != uint64(len(item.Blobs[0])) || item.First != state.ProposerOrder()[0] {
			t.Fatalf("handed in first at %s: %+v", item.First, e.Payload)
		}
		if rec.Aggregate != state.LatestTally().Leaf {
			continue
		}
		server := 1 + slices.Index(state.Servers, e.Signer)
		shares = append(shares, he.Share{Server: server, Context: q.servers[0].HE.DecryptionContext(decryption), Digest: rec.Share, Data: item.Blobs[0]})
	}
	got, err := q.querierKey.Decrypt(he.Committee{N: 3, T: 2}, decryption, q.Blobs[decryption.C0], shares)
	must.OK(t, err)
	return got
}

// workers returns fresh workers for the query, one per server.
func (q *query) workers() (all []*shareWorker) {
	for _, s := range q.servers {
		all = append(all, &shareWorker{s: s.Server, id: q.id})
	}
	return all
}

// step runs one step of one server's worker.
func (q *query) step(t *testing.T, o *shareWorker) error {
	t.Helper()
	return o.Step(t.Context(), q.ledger.Query(q.id), o.s.Log)
}

// steps is step for servers that must not fail.
func (q *query) steps(t *testing.T, all ...*shareWorker) {
	t.Helper()
	for _, o := range all {
		must.OK(t, q.step(t, o))
	}
}
