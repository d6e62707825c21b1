package verifier

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// ask registers a query, which edit may change.
func (c *cluster) ask(edit func(*record.Query)) (id record.Hash) {
	c.t.Helper()
	c.live.Change(func(l *fsmtest.Ledger) {
		l.NowMS = uint64(c.now().UnixMilli())
		q := l.QueryRecord()
		q.QuerierKey = c.querierKey.Public().Digest()
		if edit != nil {
			edit(q)
		}
		id = l.Ask(q)
	})
	return id
}

// answer is a gateway's honest answer with a real ciphertext of m.
func (c *cluster) answer(id record.Hash, gateway string, m uint16) answers.Item {
	c.t.Helper()
	return c.answerWith(id, gateway, c.ciphertext(c.t, m), nil)
}

// declined returns an answer that declines, and so has no ciphertext.
func (c *cluster) declined(id record.Hash, gateway string, why record.AnswerOutcome) (item answers.Item) {
	c.live.Change(func(l *fsmtest.Ledger) {
		item.Leaf = l.Seal(gateway, &record.Answer{QueryID: id, Outcome: why, HomeServer: l.AnswerRecord(id, gateway).HomeServer})
	})
	return item
}

// malformed returns an answer whose ciphertext does not parse.
func (c *cluster) malformed(id record.Hash, gateway string) answers.Item {
	bad := c.ciphertext(c.t, 1)
	copy(bad[len(bad)/2:], bytes.Repeat([]byte{0xff}, 16))
	return c.answerWith(id, gateway, bad, nil)
}

// unproven is an answer whose proof does not verify.
func (c *cluster) unproven(id record.Hash, gateway string) answers.Item {
	bad := c.proof(record.ProofSize, 'x')
	item := c.answerWith(id, gateway, c.ciphertext(c.t, 1), func(a *record.Answer) { a.Parts[0].Proof = he.DigestOf(bad) })
	item.Blobs[1] = bad
	return item
}

// answerWith signs an answer with this ciphertext; edit may change it before.
func (c *cluster) answerWith(id record.Hash, gateway string, ct []byte, edit func(*record.Answer)) (item answers.Item) {
	c.t.Helper()
	c.sent.Store(he.DigestOf(ct), ct)
	c.live.Change(func(l *fsmtest.Ledger) {
		a := l.AnswerRecord(id, gateway)
		a.Parts[0].Ciphertext = he.DigestOf(ct)
		blobs := [][]byte{ct}
		if a.Parts[0].ProofSize > 0 {
			blobs = append(blobs, c.proof(record.ProofSize, append([]byte("p"), gateway...)...))
			a.Parts[0].Proof = he.DigestOf(blobs[1])
		}
		if edit != nil {
			edit(a)
		}
		item = answers.Item{Leaf: l.Seal(gateway, a), Blobs: blobs}
	})
	return item
}

// hand submits an item to the given members, or to all, and returns their errors.
func (c *cluster) hand(item answers.Item, to ...int) []error {
	if to == nil {
		for i := range c.members {
			to = append(to, i)
		}
	}
	e, _ := record.Decode(item.Leaf)
	said := make([]error, len(to))
	var all sync.WaitGroup
	for i, m := range to {
		all.Go(func() {
			if v := c.members[m].on.Load(); v != nil {
				said[i] = v.submitItem(c.t.Context(), e.Signer, item)
			} else {
				said[i] = errors.New("connection refused")
			}
		})
	}
	all.Wait()
	return said
}

// give submits items to all members and fails on a refusal.
func (c *cluster) give(items ...answers.Item) {
	c.t.Helper()
	for _, item := range items {
		c.giveTo(item)
	}
}

// giveTo is like hand, but fails on a refusal.
func (c *cluster) giveTo(item answers.Item, to ...int) {
	c.t.Helper()
	if err := errors.Join(c.hand(item, to...)...); err != nil {
		c.t.Errorf("hand in: %v", err)
	}
}

// serve simulates servers until the query is closed. Like real ones, they poll the verifiers every
// second.
func (c *cluster) serve(id record.Hash, servers ...int) {
	for _, server := range servers {
		c.open.Go(func() {
			for last := uint64(0); ; time.Sleep(time.Second) {
				q := c.query(id)
				if q.Phase == fsm.Closed || c.t.Context().Err() != nil {
					return
				}
				for _, m := range c.members {
					if v := m.on.Load(); v != nil {
						v.markReady(id, q.Servers[server-1])
					}
				}
				if t := q.LatestTally(); t != nil && t.Leaf != last && slices.Contains(t.Servers, byte(server)) {
					last = t.Leaf
					if share := c.share(id, server); c.deliver != nil {
						c.deliver(server, share)
					} else {
						c.hand(share)
					}
				}
			}
		})
	}
}

// share returns a server's key-switch share for the newest TALLY.
func (c *cluster) share(id record.Hash, server int) answers.Item {
	q := c.taken(id)
	var cts [][]byte
	for _, d := range q.AcceptedCiphertexts() {
		ct, _ := c.sent.Load(d)
		cts = append(cts, ct.([]byte))
	}
	var prover he.ShareProver
	if q.Proven() {
		prover = c
	}
	s := c.key.Share(c.t, server, q, c.querierKey.Public(), prover, cts...)
	return c.shareOf(q, server, s.Data, s.Proof)
}

// ProveShare implements he.ShareProver.
func (c *cluster) ProveShare(_ context.Context, st he.ShareStatement, _ *he.ShareWitness) ([]byte, error) {
	return c.proof(record.ProofSize, 'p', byte(st.Server)), nil
}

// hold withholds shares until take is called.
func (c *cluster) hold() (take func() []answers.Item) {
	var mu sync.Mutex
	var held []answers.Item
	c.deliver = func(_ int, share answers.Item) {
		mu.Lock()
		defer mu.Unlock()
		held = append(held, share)
	}
	return func() []answers.Item {
		mu.Lock()
		defer mu.Unlock()
		return held
	}
}

// shareOf signs any bytes as a server's share; its proof may be nil.
func (c *cluster) shareOf(q *fsm.Query, server int, data, proof []byte) answers.Item {
	t := q.LatestTally()
	ks := &record.KeySwitch{QueryID: q.ID, Aggregate: t.Leaf, Share: he.DigestOf(data), ShareSize: uint64(len(data)), Attempt: t.Attempt}
	blobs := [][]byte{data}
	if proof != nil {
		ks.Proof, ks.ProofSize, blobs = he.DigestOf(proof), uint64(len(proof)), append(blobs, proof)
	}
	return answers.Item{Leaf: orFatal(record.Seal(c.Origin, fsmtest.Signer(q.Servers[server-1]), ks))(c.t), Blobs: blobs}
}

func (c *cluster) query(id record.Hash) (q *fsm.Query) {
	c.live.View(func(s *fsm.State) { q, _ = s.Query(id) })
	return q
}

// taken returns a query with the list that its TALLY or END names applied.
func (c *cluster) taken(id record.Hash) *fsm.Query {
	q := c.query(id)
	digest := q.ListDigest()
	for _, m := range c.members {
		if v := m.on.Load(); v != nil {
			if list, err := v.Ledger.Blobs().Get(digest, record.MaxReplies); err == nil {
				must.OK(c.t, q.LoadAnswers(list))
				return q
			}
		}
	}
	c.t.Fatalf("no verifier has the list %x", digest[:8])
	return nil
}

// delay is after how many whole milliseconds something must come.
type delay struct{ least, most time.Duration }

func within(d time.Duration) delay { return delay{0, d} }

var atOnce, anyTime = within(0), within(10 * time.Minute)

// until waits for a phase of a query.
func (c *cluster) until(id record.Hash, d delay, phase fsm.Phase) *fsm.Query {
	c.t.Helper()
	ctx := testkit.Within(c.t, anyTime.most)
	began := time.Now()
	err := c.live.Until(ctx, func(s *fsm.State) bool { return s.PeekQuery(id).Phase >= phase })
	if took := time.Since(began).Truncate(time.Millisecond); err != nil || took < d.least || took > d.most {
		c.t.Fatalf("query is in %s after %v, want %s after %v to %v", c.query(id).Phase, took, phase, d.least, d.most)
	}
	return c.query(id)
}

// ends waits for the end of a query.
func (c *cluster) ends(id record.Hash, d delay, want record.Outcome) *fsm.Query {
	c.t.Helper()
	q := c.until(id, d, fsm.Closed)
	if q.Outcome != want {
		c.t.Fatalf("outcome %s, want %s", q.Outcome, want)
	}
	return q
}

// adds waits for the TALLY of a query, which must hold the sum of these answers.
func (c *cluster) adds(id record.Hash, d delay, items ...answers.Item) *fsm.Query {
	c.t.Helper()
	q := c.until(id, d, fsm.Switch)
	if q.LatestTally() == nil {
		c.t.Fatalf("no TALLY, outcome %s", q.Outcome)
	}
	if c0, c1 := c.add(c.t, items...); c0 != q.LatestTally().C0 || c1 != q.LatestTally().C1 {
		c.t.Errorf("the TALLY has another sum than that of these %d answers", len(items))
	}
	return q
}
