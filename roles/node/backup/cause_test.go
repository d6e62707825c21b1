package backup

import "testing"

// The sentences are spelt out, because a released issuer sends them whatever the constants say.
func TestEveryFaultKeepsItsCause(t *testing.T) {
	for fault, want := range map[string]Cause{
		"":                                       NoFault,
		"the verifiers do not answer the issuer": Unconfirmed,
		"/nas: it belongs to another ward":       Unmarked,
		"ward.age: it is truncated or altered":   Unmarked,
		"ledger/1: it is truncated or altered":   OtherFault,
		"mkdir /nas: permission denied":          Denied,

		"/nas: it has records that this computer's ledger lacks, so this computer may be an old copy": Ahead,
		"ledger/1: it is missing or has another size, and is being written again":                     Changed,
	} {
		if got := (Report{Fault: fault}).Cause(); got != want {
			t.Errorf("the cause of %q is %d, want %d", fault, got, want)
		}
	}
}
