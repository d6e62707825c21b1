package keys

import (
	"statnet/chain/fsm"
	"statnet/crypto/he"
)

// DecryptionOf returns the context of the threshold decryption that a query's latest TALLY authorises.
// Servers create their key-switch shares for it, and the querier combines them. The query's answers
// must have been loaded with [fsm.Query.LoadAnswers].
func DecryptionOf(q *fsm.Query) he.Decryption {
	t := q.LatestTally()
	dec := he.Decryption{Generation: q.KeyGeneration, Query: q.ID, K: fsm.K, Ciphertexts: q.AcceptedCiphertexts(), QuerierKey: q.Record.QuerierKey,
		Attempt: uint32(t.Attempt), C0: t.C0, C1: t.C1}
	for _, i := range t.Servers {
		dec.Active = append(dec.Active, int(i))
	}
	return dec
}
