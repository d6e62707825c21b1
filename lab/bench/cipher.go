package bench

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"time"

	"statnet/chain/keys"
	"statnet/chain/trend"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/stat"
)

// Single holds the median times in ms of single cryptographic operations,
// measured in this process while no cluster runs.
type Single struct {
	Encrypt float64 `json:"encrypt_ms"`
	Decrypt float64 `json:"decrypt_ms"`
	Prove   float64 `json:"prove_ms,omitempty"`  // 0: not measured
	Verify  float64 `json:"verify_ms,omitempty"` // 0: not measured
	Keys    string  `json:"keys,omitempty"`      // origin of the proving key
}

// Repetitions of the fast operations, and of proving.
const (
	repeats = 101
	proofs  = 3
)

// committee is a throwaway threshold key whose servers all run in this process.
type committee struct {
	he         *he.Context
	crs        he.CRS
	public     *he.PublicKey
	decryptors []*he.Decryptor // of the active servers 1 and 2
}

// MeasureSingle measures the encryption and decryption of one gateway's sums
// over rows heartbeats. If proofKeys is not nil, it also measures proving and
// verifying.
func MeasureSingle(ctx context.Context, rows int, proofKeys *zk.Keys) (s Single, err error) {
	c, err := newCommittee()
	if err != nil {
		return s, err
	}
	state := stateOf(rows)
	m, err := stat.Encode([]stat.Totals{trend.Totals(state)}, selection)
	if err != nil {
		return s, err
	}
	e, err := c.he.NewEncryptor(c.public, 0)
	if err != nil {
		return s, err
	}
	var ct *he.Ciphertext
	var w *he.Witness
	if s.Encrypt, err = medianMS(repeats, func() error {
		if ct, w, err = e.Encrypt(m[:]); err == nil {
			ct.Bytes()
		}
		return err
	}); err != nil {
		return s, err
	}
	if s.Decrypt, err = c.timeDecryption(ctx, ct.Bytes()); err != nil || proofKeys == nil {
		return s, err
	}
	st, witness, err := c.statement(proofKeys.System(), ct, w, m[:], state)
	if err != nil {
		return s, err
	}
	var proof zk.Proof
	if s.Prove, err = medianMS(proofs, func() error {
		proof, err = proofKeys.ProveAnswer(ctx, st, witness)
		return err
	}); err != nil {
		return s, err
	}
	s.Verify, err = medianMS(repeats, func() error { return proofKeys.Verify(st, proof) })
	return s, err
}

var selection = stat.Spec{Statistic: stat.Mean, Signal: stat.HR}.Selection()

// medianMS returns the median duration of n calls in ms, truncated to a
// hundredth.
func medianMS(n int, call func() error) (float64, error) {
	var took []time.Duration
	for range n {
		begin := time.Now()
		if err := call(); err != nil {
			return 0, err
		}
		took = append(took, time.Since(begin))
	}
	return float64(median(took).Microseconds()/10) / 100, nil
}

// newCommittee runs a 2-of-3 distributed key generation.
func newCommittee() (*committee, error) {
	ctx, err := he.New(he.Std4096())
	if err != nil {
		return nil, err
	}
	c := &committee{he: ctx}
	var members []he.Member
	for i := 1; i <= servers; i++ {
		m := he.Member{ID: fmt.Sprintf("s%d", i), Key: make([]byte, 32)}
		if _, err := rand.Read(m.Nonce[:]); err != nil {
			return nil, err
		}
		m.Commit = ctx.NonceCommit(1, i, m.Nonce)
		members = append(members, m)
	}
	if c.crs, err = ctx.NewCRS(1, 2, members); err != nil {
		return nil, err
	}
	var commits []he.Digest
	var reveals []*he.PublicSubKey
	seeds := map[he.Set]*he.Seed{}
	for _, set := range c.crs.Committee.Sets() {
		k, err := ctx.Contribute(c.crs, set)
		if err != nil {
			return nil, err
		}
		commits, reveals = append(commits, k.Commit()), append(reveals, k.Reveal())
		seeds[set] = k.Seed()
	}
	if c.public, err = ctx.NewPublicKey(c.crs, commits, reveals); err != nil {
		return nil, err
	}
	for server := 1; server <= 2; server++ {
		var own []*he.Seed
		for _, set := range c.crs.Committee.Sets() {
			if set.Has(server) {
				own = append(own, seeds[set])
			}
		}
		key, err := ctx.NewServerKey(server, c.crs, own, reveals)
		if err != nil {
			return nil, err
		}
		o, err := ctx.NewDecryptor(key, admitAll{}, new(he.MemoryLog), nil)
		if err != nil {
			return nil, err
		}
		c.decryptors = append(c.decryptors, o)
	}
	return c, nil
}

// admitAll is a gate that permits every decryption. The key exists only for
// this measurement and protects nothing.
type admitAll struct{}

// Admit implements he.Gate.
func (admitAll) Admit(context.Context, he.Decryption, he.Digest) error { return nil }

// timeDecryption decrypts ct through the committee and returns the time in ms
// of the querier's part.
func (c *committee) timeDecryption(ctx context.Context, ct []byte) (float64, error) {
	const k = stat.K
	doctor, err := c.he.NewQuerierKey(1)
	if err != nil {
		return 0, err
	}
	defer doctor.Destroy()
	sum, err := c.he.NewSum(1, k)
	if err != nil {
		return 0, err
	}
	parsed, err := c.he.ParseCiphertext(1, ct)
	if err != nil {
		return 0, err
	}
	if err := sum.Add(parsed); err != nil {
		return 0, err
	}
	dec := he.Decryption{Generation: 1, Query: sha256.Sum256(ct), Attempt: he.FirstAttempt, K: k, Ciphertexts: []he.Digest{he.DigestOf(ct)},
		QuerierKey: doctor.Public().Digest(), Active: []int{1, 2}}
	dec.C0, dec.C1 = sum.Hashes()
	var shares []he.Share
	for _, server := range c.decryptors {
		s, err := server.Share(ctx, dec, doctor.Public(), func() ([]byte, error) { return ct, nil })
		if err != nil {
			return 0, err
		}
		shares = append(shares, *s)
	}
	prefix := sum.C0()
	return medianMS(repeats, func() error {
		_, err := doctor.Decrypt(c.crs.Committee, dec, prefix, shares)
		return err
	})
}

// stateOf returns the first gateway's state after rows heartbeats, as a witness
// for a proof.
func stateOf(rows int) (s zk.State) {
	t := stat.Totals{OBS: uint64(rows)}
	before := int32(0)
	for i := range rows {
		rr := baseRR(0) + wobble[i%len(wobble)]
		t.Accept(rr, before)
		before = rr
	}
	s = trend.StateOf(1+uint32(rows/stat.EpochSeconds), t)
	s.LastTS, s.LastRR = 1, uint16(before)
	_, _ = rand.Read(s.Rho[:])
	return s
}

// statement returns the statement that ct encrypts the sums of state since
// enrolment, as a proof system has it, with its witness.
func (c *committee) statement(system string, ct *he.Ciphertext, w *he.Witness, m []uint16, state zk.State) (st zk.AnswerStatement, witness zk.AnswerWitness, err error) {
	key, err := keys.PrepareKey(c.public)
	if err != nil {
		return st, witness, err
	}
	c0, c1 := ct.Residues()
	data := ct.Bytes()
	if system == zk.System3 {
		c0, data = c0.Head(stat.K), ct.Truncated(stat.K)
	}
	st = zk.AnswerStatement{Origin: "bench.example", Gateway: "gateway/gw-1", PKID: key.ID, From: 1, To: uint64(state.Epoch) + 1,
		Pseudonyms: [][16]byte{{1}}, Sel: uint64(selection), Start: [][32]byte{zk.GenesisCommitment()}, End: [][32]byte{state.Commit()},
		Ciphertext: he.DigestOf(data), C0: zk.Residues(c0), C1: zk.Residues(c1), PublicKey: key.Prepared}
	return st, zk.AnswerWitness{U: w.U, E0: w.E0, E1: w.E1, M: m, Start: []zk.State{{}}, End: []zk.State{state}}, nil
}
