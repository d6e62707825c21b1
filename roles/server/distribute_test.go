package server

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// asked registers a query and stores the querier's key on the verifiers.
func asked(t testing.TB, w *serverUnderTest, changes ...func(*record.Query)) (id record.Hash, querierKey *he.QuerierKey) {
	t.Helper()
	current, _ := w.ledger.State.CurrentKey()
	querierKey, err := w.HE.NewQuerierKey(current.Generation)
	must.OK(t, err)
	rec := w.ledger.QueryRecord()
	rec.QuerierKey = querierKey.Public().Digest()
	w.shelf.Blobs[rec.QuerierKey] = querierKey.Public().Blob()
	for _, change := range changes {
		change(rec)
	}
	return w.ledger.Ask(rec), querierKey
}

// TestAServerFindsQueries checks that a server that starts in any phase of a query finds it in
// the ledger, and fetches its key from the verifiers.
func TestAServerFindsQueries(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name    string
		tallied bool // before it is started
		other   bool // the verifiers give another key
	}{
		{"the query is new", false, false},
		{"it is started when the sum is accepted", true, false},
		{"the key is another one", false, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newServerUnderTest(t, fsmtest.Options{})
			id, key := asked(t, w)
			if tt.tallied {
				w.ledger.Must("verifier/v1", w.ledger.TallyRecord(id))
			}
			if tt.other {
				other, _ := w.HE.NewQuerierKey(1)
				w.shelf.Blobs[w.ledger.Query(id).Record.QuerierKey] = other.Public().Blob()
			}
			for range 2 { // gateways are notified once
				if err := w.prepareQuery(t.Context(), w.ledger.Query(id), w.Log); (err != nil) != tt.other {
					t.Errorf("learn = %v", err)
				}
			}
			if got, err := w.Vault.QuerierKey(id); bytes.Equal(got, key.Public().Bytes()) == tt.other {
				t.Errorf("has the querier's key: %v, %v; want %v", got != nil, err, !tt.other)
			}
			if tt.other == (len(w.announceNow) == 1) {
				t.Error("verifiers hear at once that this server can decrypt for the query, and only then")
			}
			want := []string{"gw-2"} // the others are at home elsewhere
			if tt.tallied {
				want = nil
			}
			if !slices.Equal(w.sent, want) {
				t.Errorf("gateways told: %v, want %v", w.sent, want)
			}
		})
	}
}

// TestABrokenStreamKeepsNoOtherGatewayWaiting uses s1, which has two gateways.
func TestABrokenStreamKeepsNoOtherGatewayWaiting(t *testing.T) {
	w := worldOf(t, fsmtest.Keyed(t, fsmtest.Options{Gateways: 4, Servers: 2}), "s1")
	id, _ := asked(t, w)
	w.broken = "gw-1"
	if err := w.prepareQuery(t.Context(), w.ledger.Query(id), w.Log); err != nil || !slices.Equal(w.sent, []string{"gw-3"}) {
		t.Errorf("told %v, %v, want gw-3", w.sent, err)
	}
}

// TestATicketIsChecked checks that a server verifies a ticket before it sends it to gateways.
func TestATicketIsChecked(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	id, _ := asked(t, w)
	w.ticket = errors.New("expired")
	if err := w.prepareQuery(t.Context(), w.ledger.Query(id), w.Log); !errors.Is(err, w.ticket) || len(w.sent) > 0 {
		t.Errorf("learn = %v, gateways told: %v", err, w.sent)
	}
}
