package zk

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// PublicKey is the collective key (b, a), prepared once for all answers under
// it. Safe for concurrent use.
type PublicKey struct {
	b, a     lifted                // centred; only the legacy circuits read their values
	spectrum func() spectrum       // of cen(b) + T·cen(a), computed by the first prover
	windows  func() (a, b *window) // for c1 and c0, computed for the first proof
}

// NewPublicKey prepares a collective key. It refuses residues that are not
// canonical.
func NewPublicKey(a, b Residues) (*PublicKey, error) { return newPublicKey(fullShape, a, b) }

func newPublicKey(sh shape, a, b Residues) (*PublicKey, error) {
	if err := checkAll(sh.n, named{"a", a}, named{"b", b}); err != nil {
		return nil, fmt.Errorf("prepare collective key: %w", err)
	}
	a, b = a.clone(), b.clone() // they are read later
	return &PublicKey{
		b: lift(b, true), a: lift(a, true),
		spectrum: sync.OnceValue(func() spectrum { return transformRaw(fold(b, a, true)) }),
		windows:  sync.OnceValues(func() (*window, *window) { return foldedWindow(sh, a, sh.n), foldedWindow(sh, b, Opened) }),
	}, nil
}

// ProveAnswer returns a proof of st. After [ErrReencrypt] the caller must
// destroy the ciphertext unpublished and encrypt again. After [ErrTooLarge] it
// must decline the query.
func (k *Keys) ProveAnswer(ctx context.Context, st AnswerStatement, w AnswerWitness) (Proof, error) {
	a, err := answerAttempt(k.shape, st, w)
	if err != nil {
		return nil, fmt.Errorf("prove %s: %w", st.circuit(), err)
	}
	return k.prove(ctx, st, a)
}

// circuit chooses answer16 for the patients' figures, because answer4 has no room for them.
func (st AnswerStatement) circuit() Circuit {
	if len(st.Pseudonyms) <= 4 && st.Sel&selFigures == 0 {
		return Answer4
	}
	return Answer16
}

// slots returns the number of patients that the statement's circuit can hold.
func (st AnswerStatement) slots() int {
	if st.circuit() == Answer4 {
		return 4
	}
	return MaxPatients
}

func (st AnswerStatement) bind(sh shape, vk [32]byte) (publicInputs, error) {
	if err := st.check(sh); err != nil {
		return nil, err
	}
	com, err := st.commitments()
	if err != nil {
		return nil, err
	}
	digest := statementDigest("statnet/v1/zk/answer", vk[:], []byte(st.Origin), st.QueryID[:], []byte(st.Gateway), st.PKID[:],
		binary.BigEndian.AppendUint16(nil, st.Part), binary.BigEndian.AppendUint64(nil, st.From), binary.BigEndian.AppendUint64(nil, st.To),
		joinPseudonyms(st.Pseudonyms), st.Ciphertext[:])
	if sh.isLegacy() {
		return st.legacyInputs(sh, digest, com), nil
	}
	hashed := append([]fr.Element{digest, fr.NewElement(st.Sel)}, com...)
	return func(gamma *fr.Element) []fr.Element {
		if gamma == nil {
			return slices.Concat(hashed, make([]fr.Element, sh.numEvaluations(1)))
		}
		return slices.Concat(hashed, st.runs().at(sh, *gamma))
	}, nil
}

// joinPseudonyms concatenates the pseudonyms into one field of the digest.
func joinPseudonyms(p [][16]byte) []byte {
	var out []byte
	for i := range p {
		out = append(out, p[i][:]...)
	}
	return out
}

// check runs the out-of-circuit checks that need no ledger.
func (st AnswerStatement) check(sh shape) error {
	p := len(st.Pseudonyms)
	if p < 1 || p > MaxPatients || len(st.Start) != p || len(st.End) != p {
		return fmt.Errorf("%d patients with %d and %d commitments, want 1 to %d of each: %w", p, len(st.Start), len(st.End), MaxPatients, ErrStatement)
	}
	for i := range p - 1 {
		if bytes.Compare(st.Pseudonyms[i][:], st.Pseudonyms[i+1][:]) > 0 {
			return fmt.Errorf("pseudonym %d comes before %d: %w", i+1, i, ErrStatement)
		}
	}
	if st.From >= st.To || st.To > maxEpoch+1 || st.To-st.From > MaxWindow {
		return fmt.Errorf("window of epochs %d to %d, want 1 to %d of them: %w", st.From, st.To, MaxWindow, ErrStatement)
	}
	if st.Sel&1 == 0 {
		return fmt.Errorf("selection %04x lacks the number of patients: %w", st.Sel, ErrStatement)
	}
	if err := st.checkSelection(sh); err != nil {
		return err
	}
	if st.Sel&(selHistogram|selRhythm) != 0 && uint64(p)*(st.To-st.From) > maxHistogram {
		return fmt.Errorf("histogram of %d patients over %d epochs could carry, at most %d together: %w", p, st.To-st.From, maxHistogram, ErrStatement)
	}
	if st.Sel&selAll != 0 && uint64(p)*(st.To-st.From) > maxAllPatientEpochs {
		return fmt.Errorf("all intervals of %d patients over %d epochs could carry, at most %d together: %w", p, st.To-st.From, maxAllPatientEpochs, ErrStatement)
	}
	if st.Sel&selFigures != 0 && len(slices.Compact(slices.Clone(st.Pseudonyms))) != p {
		return fmt.Errorf("a patient in two slots would count twice: %w", ErrStatement)
	}
	if st.PublicKey == nil || len(st.PublicKey.b.v) != sh.n {
		return fmt.Errorf("collective key is missing: %w", ErrStatement)
	}
	proven := Opened
	if sh.isLegacy() {
		proven = sh.n
	}
	if err := st.C0.check("c0", proven); err != nil {
		return err
	}
	return st.C1.check("c1", sh.n)
}

// checkSelection rejects bits that the circuit does not know. It also rejects cells selected
// together with values that occupy the same coefficients or would disclose the suppressed cells, and
// pooled sums beside the patients' figures, which weight each patient differently.
func (st AnswerStatement) checkSelection(sh shape) error {
	const (
		besideFigures = 1 | selFirstPart | selFigures
		besideCells   = 1 | 1<<valueOBS | 1<<valueREJ | selFirstPart | selCellRhythm
	)
	switch {
	case !sh.countsRhythm() && st.Sel>>16 != 0:
		return fmt.Errorf("selection %04x: %s knows 16 bits: %w", st.Sel, System1, ErrStatement)
	case st.Sel>>selBits != 0, sh.isLegacy() && st.Sel&(selFigures|selAll) != 0:
		return fmt.Errorf("selection %04x has unknown bits: %w", st.Sel, ErrStatement)
	case st.Sel&selFigures != 0 && st.Sel&^besideFigures != 0:
		return fmt.Errorf("selection %04x has pooled sums beside the patients' figures: %w", st.Sel, ErrStatement)
	case st.Sel>>selCells != 0 && st.Sel&(1<<selCells-1)&^besideCells != 0:
		return fmt.Errorf("selection %04x has totals beside cells: %w", st.Sel, ErrStatement)
	}
	return nil
}

// commitments returns the start and end commitment of each slot. Unused slots
// hold the genesis commitment.
func (st AnswerStatement) commitments() ([]fr.Element, error) {
	genesis, _ := canonical(genesisCommitment)
	com := make([]fr.Element, 2*st.slots())
	for i := range com {
		com[i] = genesis
	}
	for i := range st.Pseudonyms {
		for j, c := range [][32]byte{st.Start[i], st.End[i]} {
			e, ok := canonical(c)
			if !ok {
				return nil, fmt.Errorf("commitment of patient %d is not a field element: %w", i, ErrStatement)
			}
			com[2*i+j] = e
		}
	}
	return com, nil
}

func answerAttempt(sh shape, st AnswerStatement, w AnswerWitness) (*attempt, error) {
	if err := st.check(sh); err != nil {
		return nil, err
	}
	if err := st.checkWitness(sh, w); err != nil {
		return nil, err
	}
	if sh.isLegacy() {
		return legacyAnswerAttempt(sh, st, w)
	}
	c0, c1 := st.remainders(w.U, w.M)
	if !errorsAre(c0, w.E0) || !errorsAre(c1, w.E1) {
		return nil, fmt.Errorf("ciphertext is not that of its randomness: %w", ErrWitness)
	}
	if !quotientsFit(c0, rangeR) || !quotientsFit(c1, rangeR) {
		return nil, fmt.Errorf("answer: %w", ErrReencrypt)
	}
	limbs, err := w.limbs(st.Sel)
	if err != nil {
		return nil, err
	}
	a := newAnswerCircuit(sh, st.slots())
	a.assign(st, w, limbs, c0, c1)
	return a.complete(assigner{}, st.Sel), nil
}

// checkWitness rejects a witness that cannot satisfy the circuit, before any
// expensive work.
func (st AnswerStatement) checkWitness(sh shape, w AnswerWitness) error {
	p := len(st.Pseudonyms)
	if len(w.Start) != p || len(w.End) != p {
		return fmt.Errorf("%d and %d states of %d patients: %w", len(w.Start), len(w.End), p, ErrWitness)
	}
	for i := range p {
		if w.Start[i].Commit() != st.Start[i] || w.End[i].Commit() != st.End[i] {
			return fmt.Errorf("states of patient %d of part are not the committed ones: %w", i, ErrWitness)
		}
	}
	m, err := Plaintext(st.Sel, w.Start, w.End, w.Cells...)
	if err != nil {
		return err
	}
	if len(w.M) != len(m) {
		return fmt.Errorf("plaintext of %d values, want %d: %w", len(w.M), len(m), ErrWitness)
	}
	for i := range m {
		if w.M[i] != m[i] {
			return fmt.Errorf("plaintext is not the sums of the states: %w", ErrWitness)
		}
	}
	if len(w.U) != sh.n || len(w.E0) != sh.n || len(w.E1) != sh.n ||
		!ternaryDigits.fits(w.U) || !within8(w.E0, maxError) || !within8(w.E1, maxError) {
		return fmt.Errorf("encryption randomness has the wrong length or range: %w", ErrWitness)
	}
	return nil
}
