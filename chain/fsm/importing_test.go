package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestImportingIsAnOutcomeSinceProtocol6 checks that version 5 refuses the outcome, as its released
// builds do.
func TestImportingIsAnOutcomeSinceProtocol6(t *testing.T) {
	for protocol, want := range map[int]fsm.Code{fsm.TallyVersion: fsm.Unsupported, int(fsm.ImportingOutcome): ""} {
		l := fsmtest.Keyed(t, fsmtest.Options{Protocol: protocol})
		id := l.Ask(l.QueryRecord())
		leaf := l.Seal(gw1, &record.Answer{QueryID: id, Outcome: record.DeclinedImporting, HomeServer: "server/s1"})
		if _, _, err := l.Query(id).ReadAnswer(leaf); code(err) != want {
			t.Errorf("rules %d: %v, want code %q", protocol, err, want)
		}
	}
}
