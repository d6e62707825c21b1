package validate_test

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestAProofOfTheThirdSystemNeedsTheTruncatedCiphertext(t *testing.T) {
	l, j := asking(t, fsmtest.Options{Proofs: true})
	must.Equal(t, j.Query.ProofSystem(), record.ProofAllIntervals)
	expectOneEncoding(t, l, j, truncatedSize)
}
