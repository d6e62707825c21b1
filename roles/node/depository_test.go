package node

import (
	"errors"
	"testing"

	"statnet/test/must"
	"statnet/wire"
)

var errAway = errors.New("away")

var testHolders = []depositHolder{{path: "operator/op-1"}, {path: "verifier/v2"}, {path: "verifier/v3"}}

// askAmong answers for [testHolders]. One without a machine is away.
func askAmong(replies []wire.Deposits) func(int) (wire.Deposits, error) {
	return func(i int) (wire.Deposits, error) {
		if replies[i].Machine == "" {
			return wire.Deposits{}, errAway
		}
		return replies[i], nil
	}
}

func TestDepositsGoToTheFirstHolderOnAnotherMachine(t *testing.T) {
	here, there, away := wire.Deposits{Machine: "here"}, wire.Deposits{Machine: "there"}, wire.Deposits{}
	for name, tt := range map[string]struct {
		replies []wire.Deposits
		want    string // "" for an error
	}{
		"on a machine of its own":        {[]wire.Deposits{there, away, away}, "operator/op-1"},
		"beside the issuer":              {[]wire.Deposits{here, there, away}, "verifier/v2"},
		"beside a verifier's other name": {[]wire.Deposits{here, here, there}, "verifier/v3"},
		"its holder is away":             {[]wire.Deposits{here, away, there}, ""},
		"there is no other machine":      {[]wire.Deposits{here, here, here}, "operator/op-1"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := (&Depository{machine: "here"}).firstElsewhere(testHolders, askAmong(tt.replies))
			must.Equal(t, err != nil, tt.want == "")
			if err == nil {
				must.Equal(t, got.path, tt.want)
			}
		})
	}
}

func TestARestoreFindsTheNewestSeriesOrKnowsThatThereIsNone(t *testing.T) {
	here, there, away := wire.Deposits{Machine: "here"}, wire.Deposits{Machine: "there"}, wire.Deposits{}
	with := func(series uint64) wire.Deposits { return wire.Deposits{Machine: "there", Series: series} }
	for name, tt := range map[string]struct {
		replies      []wire.Deposits
		mayHaveMoved bool
		want         string // "" for an error
	}{
		"it has left the coordinator":            {[]wire.Deposits{there, with(5), away}, true, "verifier/v2"},
		"a former holder has an older series":    {[]wire.Deposits{with(4), there, with(5)}, false, "verifier/v3"},
		"only a former holder answers":           {[]wire.Deposits{here, away, with(4)}, false, ""},
		"a new gateway waits for no verifier":    {[]wire.Deposits{there, away, away}, false, "operator/op-1"},
		"its own holder is away":                 {[]wire.Deposits{here, away, there}, false, ""},
		"the holder of its former place is away": {[]wire.Deposits{there, away, there}, true, ""},
		"only an unused verifier is away":        {[]wire.Deposits{there, there, away}, true, "operator/op-1"},
	} {
		t.Run(name, func(t *testing.T) {
			ask := askAmong(tt.replies)
			got, err := (&Depository{machine: "here"}).search(t.Context(), testHolders, tt.mayHaveMoved, ask)
			must.Equal(t, err != nil, tt.want == "")
			if err == nil {
				must.Equal(t, got.path, tt.want)
			}
		})
	}
}
