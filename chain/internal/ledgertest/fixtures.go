package ledgertest

import (
	"crypto/ed25519"
	"fmt"
	"testing"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// Asking returns a test ledger with a key and one open query. Ledgers with
// different nonces fork at that query.
func Asking(t testing.TB, nonce byte) (*fsmtest.Ledger, record.Hash) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	q := l.QueryRecord()
	q.Nonce[15] = nonce
	return l, l.Ask(q)
}

// Tallied extends [Asking] by the TALLY and its CUT. The size is the same for
// every nonce.
func Tallied(t testing.TB, nonce byte) *fsmtest.Ledger {
	l, id := Asking(t, nonce)
	l.Settle(id, l.Replies(id))
	l.Cut(20)
	return l
}

// ChangeVerifiers posts a ROSTER with new verifiers and f = 1, and the CUT at
// which they take over. It returns the size of that checkpoint.
func ChangeVerifiers(l *fsmtest.Ledger, quorum uint64, list []record.GenesisVerifier) (from uint64) {
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterVerifiers, Verifiers: list, F: new(uint64(1)), Q: &quorum, Force: true}))
	return l.Cut(1000) + 1
}

// Smuggle appends a leaf to a test ledger without validating it.
func Smuggle(l *fsmtest.Ledger, leaf []byte) {
	l.Leaves = append(l.Leaves, leaf)
	l.Tree.Append(merkle.LeafHash(leaf))
}

// Newcomer returns verifier vN, which no GENESIS lists.
// newcomer is verifier n, which is in no GENESIS.
func Newcomer(n byte) record.GenesisVerifier {
	id := fmt.Sprintf("v%d", n)
	return record.GenesisVerifier{ID: id, Address: fmt.Sprintf("127.0.0.1:710%d", n), Raft: fmt.Sprintf("127.0.0.1:720%d", n), Instance: [16]byte{n},
		RecordKey: [32]byte(fsmtest.Signer("verifier/" + id).Public()),
		CosignKey: [32]byte(fsmtest.CosignKey("verifier/" + id).Public().(ed25519.PublicKey))}
}

// RootAt is the root of a tree's first leaves.
func RootAt(t testing.TB, tree merkle.Reader, size uint64) merkle.Hash {
	t.Helper()
	root, err := merkle.Root(size, tree)
	must.OK(t, err)
	return root
}

// NoteBy returns a note on an arbitrary checkpoint, cosigned by the given
// verifiers.
func NoteBy(origin string, size uint64, root merkle.Hash, ids ...string) note.Signed {
	s := note.Signed{Origin: origin, Size: size, Root: root, Signers: ids}
	for _, id := range ids {
		key := fsmtest.CosignKey("verifier/" + id)
		s.Lines = append(s.Lines, note.Cosign(note.NewCosigner(origin, id, key.Public().(ed25519.PublicKey)), key, s.Checkpoint, 1795000000))
	}
	s.Note = note.Format(s.Checkpoint, s.Lines)
	return s
}

// Verified returns the note in data, which a quorum of GENESIS's verifiers must
// have cosigned.
func Verified(t testing.TB, r interface{ Policy(size uint64) note.Policy }, data []byte) note.Signed {
	t.Helper()
	s, err := r.Policy(0).Verify(data)
	must.OK(t, err)
	return s
}

// ErrorOf returns the error of a call, for use in tables.
func ErrorOf(_ any, err error) error { return err }
