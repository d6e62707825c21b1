package fsm_test

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestAcceptsForeseesStepAndChangesNothing(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	late := l.QueryRecord()
	late.NotAfter = 1
	good := l.Seal("querier/dr-a", l.QueryRecord())
	forged, err := record.Seal("another ledger", fsmtest.Signer("querier/dr-a"), l.QueryRecord())
	must.OK(t, err)
	for _, tt := range []struct {
		name string
		leaf []byte
		want bool
	}{
		{"a late query", l.Seal("querier/dr-a", late), false},
		{"a false signature", forged, false},
		{"a query", good, true},
		{"the same again", good, false},
	} {
		e, err := record.Decode(tt.leaf)
		must.OK(t, err)
		got := l.State.Accepts(e)
		res, err := l.Apply(tt.leaf)
		if logged := err == nil && !res.Duplicate; got != tt.want || logged != tt.want {
			t.Errorf("%s: foreseen %t, logged %t, want %t", tt.name, got, logged, tt.want)
		}
	}
}
