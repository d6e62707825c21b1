package zk

import "testing"

func TestEveryLegacyGroupStopsItsCheat(t *testing.T) {
	wantStopped(t, legacyToy, answerCheats)
	wantStopped(t, legacyTail, keySwitchCheats)
}

func TestEveryLegacyGroupHasACheat(t *testing.T) {
	wantCheatsFor(t, answerCheats, groupIdentity, groupTernary, groupLast, groupError, groupQuotient, groupOpening, groupDifference,
		groupDivision, groupRemainder, groupValues, groupHistogram, groupNibble)
	wantCheatsFor(t, keySwitchCheats, groupIdentity, groupTernary, groupLast, groupError, groupErrorB, groupQuotient, groupSigma,
		groupTop, groupShare)
}
