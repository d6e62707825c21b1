package node

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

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

// Where the coordinator has no verifier, its issuer comes last.
var verifiersFirst = []depositHolder{{path: "verifier/v1"}, {path: "verifier/v2"}, {path: "operator/op-1", isFallback: true}}

func TestDepositsStayWithTheIssuerUntilAVerifierHasTakenThem(t *testing.T) {
	here, empty, away := wire.Deposits{Machine: "here"}, wire.Deposits{Machine: "there"}, wire.Deposits{}
	with := func(series uint64) wire.Deposits { return wire.Deposits{Machine: "there", Series: series} }
	for name, tt := range map[string]struct {
		v1, issuer wire.Deposits
		series     uint64
		hasNoRoom  bool
		want       string // the holder, and that of the next whole dump if it moves; "" for an error
	}{
		"a new gateway":                        {empty, empty, 0, false, "verifier/v1 verifier/v1"},
		"a new gateway, the issuer is off":     {empty, away, 0, false, "verifier/v1 verifier/v1"},
		"they have moved":                      {with(6), with(5), 6, false, "verifier/v1"},
		"they have moved, the issuer is off":   {with(6), away, 6, false, "verifier/v1"},
		"they have moved, the verifier is off": {away, with(5), 6, false, ""},
		"the verifier has lost them":           {empty, with(5), 6, false, "verifier/v1 verifier/v1"},
		"they are at the issuer":               {empty, with(5), 5, false, "operator/op-1 verifier/v1"},
		"the store is older than they are":     {empty, with(5), 4, false, "operator/op-1 verifier/v1"},
		"the verifier is off before the move":  {away, with(5), 5, false, "operator/op-1"},
		"a new gateway, the verifier is off":   {away, empty, 0, false, ""},
		"the verifier has no room":             {empty, empty, 0, true, "operator/op-1"},
		"no room, and the issuer is off":       {empty, away, 5, true, ""},
		"no room, and the issuer is here":      {empty, here, 0, true, "verifier/v1"},
		"beside the first verifier":            {here, empty, 0, false, "verifier/v2 verifier/v2"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &Depository{machine: "here", refusedAt: time.Now().Add(-moveRetry)}
				if tt.hasNoRoom {
					d.refusedAt = d.refusedAt.Add(time.Second)
				}
				got, err := d.choose(verifiersFirst, tt.series, askAmong([]wire.Deposits{tt.v1, empty, tt.issuer}))
				if got.successor != nil {
					got.path += " " + got.successor.path
				}
				if must.Equal(t, err != nil, tt.want == ""); err == nil {
					must.Equal(t, got.path, tt.want)
				}
			})
		})
	}
}

func TestARestoreWaitsForAnIssuerWithWhichTheGatewayMayHaveStayed(t *testing.T) {
	empty, away := wire.Deposits{Machine: "there"}, wire.Deposits{}
	search := func(replies ...wire.Deposits) (string, error) {
		got, err := (&Depository{machine: "here"}).search(t.Context(), verifiersFirst, false, askAmong(replies))
		return got.path, err
	}
	_, err := search(empty, empty, away)
	must.Equal(t, errors.Is(err, errAway), true)
	for want, replies := range map[string][]wire.Deposits{
		"operator/op-1": {empty, away, {Machine: "there", Series: 5}},
		"verifier/v1":   {{Machine: "there", Series: 6}, away, away},
	} {
		got, err := search(replies...)
		must.OK(t, err)
		must.Equal(t, got, want)
	}
}
