package seeded

// strapFaults could put a heartbeat under the wrong name, or let a change be signed that no officer meant.
var strapFaults = []Fault{
	// Loans in the policy and the commands.
	{"a strap with two wearers records the first", "internal/node/strap",
		"len(straps) == 1 && len(Borrowers(c, straps[0])) > 1", "false", "internal/node/strap", "TestADoubtRecordsNobody"},
	{"a strap of a gateway that is off is lent", "commands/roster",
		"return !x.IsLive(now) })", "return !x.IsLive(now) && false })", "commands/roster", "TestALoanIsRefusedWithItsCause"},
	{"a strap is lent while its gateway records another patient", "commands/roster",
		"case !holders[0].IsFreeStrap() && holders[0].Patient != l.patient:", "case false:", "commands/roster", "TestALoanIsRefusedWithItsCause"},
	{"a second admission under one pseudonym is a swap", "commands/roster",
		"config.ValidID(r.Patient) && len(s.Holdings(r.Patient)) > 0", "config.ValidID(r.Patient) && false", "commands/roster", "TestTwoAdmissionsUnderOnePseudonymAreNoSwap"},
	{"the desk signs by the report of its preview", "commands/roster",
		"if unlendable != nil {", "if false {", "commands/roster", "TestTheDeskChecksAgainWhenItSigns"},
	{"a number gets another device while it is worn", "commands/patch",
		"if a.reassign || a.synthetic {", "if true {", "commands/patch", "TestAStockStrapKeepsItsDevice"},
	{"a patient takes the device of a stock strap", "commands/patch",
		"n != strap.None && !a.reassign {", "n != strap.None && false {", "commands/patch", "TestAStockStrapKeepsItsDevice"},

	// The gateway.
	{"a strap is lent by an old policy", "roles/gateway",
		"if !g.lending.mayBeginLoans() {", "if false {", "roles/gateway", "TestNoBeatIsStoredForAnotherResident"},
	{"an old image lends before it asks the verifiers", "roles/gateway",
		"c.caughtUp != 0 && !c.isStarting", "c.caughtUp != 0", "roles/gateway", "TestAnOldImageOfTheCardWaitsForTheVerifiers"},
	{"a rewound ledger counts as caught up", "roles/gateway",
		"s.Policy().Leaf < size && size <= s.Size()", "s.Policy().Leaf < size", "roles/gateway", "TestNoStrapIsLentByAnOldPolicy"},
	{"a synthetic strap deletes real recordings", "roles/gateway",
		"case kind == RealRecordings:", "case kind == \"x\":", "roles/gateway", "TestADoubtfulLoanRecordsNobody"},
	{"a loan wins over a patient's own entry", "roles/gateway",
		"if hasOwnEntry ||", "if hasOwnEntry && false ||", "roles/gateway", "TestAPatientsOwnEntryWins"},

	// The verdict and the notices.
	{"a beat of the former strap counts for the new one", "internal/node/health",
		"!s.LastBeat.After(s.LentSince)", "s.LastBeat.IsZero()", "internal/node/health", "TestAPatientIsRecordedOnlyByTheStrapOfThePolicy"},
	{"a strap is free by the policy alone", "internal/node/health",
		"case !x.IsFreeStrap():", "case false:", "internal/node/health", "TestAStrapIsFreeOnlyByPolicyAndReport"},
	{"a strap is free by an old report", "internal/node/health",
		"case !x.IsLive(now):", "case false:", "internal/node/health", "TestAStrapIsFreeOnlyByPolicyAndReport"},
	{"a waiting notice names the former strap", "commands/notify",
		"known.followSwap(x)", "", "commands/notify", "TestAWaitingNoticeNamesThePresentStrap"},
	{"a swap is announced as a recovery", "commands/notify",
		"p.noteSwap(known, now)", "", "commands/notify", "TestASwapIsNoRecovery"},

	// The desk, its sticks and its names.
	{"a real ward signs with the keys in its folder", "commands/dashboard",
		"if dir == \"\" || !(node.Ward{Dir: dir, Roster: c}).IsTrial() {", "if dir == \"\" || (node.Ward{}).Dir != \"\" {", "commands/dashboard", "TestOnlyATrialSignsWithTheKeysInItsFolder"},
	{"the page does not wait for the gateway", "commands/dashboard",
		"case x.Obstacle == health.Unconfirmed:", "case false:", "commands/dashboard", "TestOnlyAConfirmedStrapIsPutOn"},
	{"a double click signs twice", "commands/dashboard",
		"if !c.isInForce {", "if true {", "commands/dashboard", "TestADoubleClickAdmitsOnce"},
	{"another user is handed the desk's address", "commands/dashboard",
		"return fields[7] == strconv.Itoa(uid)", "return fields[7] != strconv.Itoa(-uid-1)", "commands/dashboard", "TestHandoverRefusesAnotherUser"},
	{"a key on the computer's disk signs", "commands/dashboard/stick",
		"case d.stored:", "case false:", "commands/dashboard/stick", "TestFindRefusesAKeyOnTheComputersDisk"},
	{"a key that was exchanged after the preview signs", "commands/dashboard/stick",
		"if !k.Public.Equal(private.Public()) {", "if false {", "commands/dashboard/stick", "TestUseChecksTheStickAgain"},
	{"an officer's key stays in memory", "commands/dashboard/stick",
		"defer clear(private)", "", "commands/dashboard/stick", "TestUseSignsAndWipesTheKey"},
	{"a stale form overwrites a name", "commands/dashboard",
		"case r.PostFormValue(\"revision\") != f.Revision():", "case false:", "commands/dashboard", "TestARefusedFormKeepsWhatWasTyped"},
	{"an overruled name comes back unmarked", "commands/dashboard",
		"p = p.unconfirmed()", "_ = p", "commands/dashboard", "TestDamagedEntriesAreKeptAndConfirmNothing"},
}
