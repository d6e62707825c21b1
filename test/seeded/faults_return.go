package seeded

// returnFaults concern a verifier's return from its machine's file, and its former disk.
var returnFaults = []Fault{
	{"a return goes on without a silent verifier", "chain/consensus",
		"case len(waits) > 0:", "case len(waits) > 1:", "chain/consensus", "TestAReturnLosesNoCommittedRecord"},
	{"a return ends without a later checkpoint", "chain/consensus",
		"n.replica.NewestNote().Size > floor.size", "true", "chain/consensus", "TestOneOfFourWaitsForACheckpointOfTheOthers"},
	{"a return cosigns what a quorum can sign without it", "chain/consensus",
		"return !needsAll(p)", "return false", "chain/consensus", "TestWhatAReturningVerifierMaySign"},
	{"a reading after a return needs no checkpoint", "chain/consensus",
		"(last == 0 || !awaitsNote)", "(true || !awaitsNote)", "chain/consensus", "TestAfterAReturnAReadingFollowsOnlyACosignedCut"},
	{"a machine's file on the issuer's own disk counts as held", "roles/operator/issuer",
		"case files[at].isHere && ", "case false && files[at].isHere && ", "commands/issuer", "TestAMachineIsProtectedOnceAnotherHoldsItsKeys"},
	{"a return votes", "chain/consensus",
		"\t\tif n.abstains() {\n\t\t\treturn errAbstains", "\t\tif false {\n\t\t\treturn errAbstains", "chain/consensus", "TestWhatAReturningVerifierMaySign"},
	{"a return's former disk takes part in Raft", "chain/consensus",
		"if from < known.of(string(h.ID)) || to > known.Own {", "if from < known.of(string(h.ID)) || to > known.Own && false {", "chain/consensus", "TestAFormerDiskThatStillRunsStops"},
	{"a return's former disk cosigns at its start", "chain/consensus",
		"\tif n.MaySign() != nil {\n\t\treturn nil\n\t}\n", "", "chain/consensus", "TestADiskSignsNothingBeforeItIsConfirmed"},
	{"a return is denied by one liar", "chain/consensus",
		"min(active.F+1, active.Q-1)", "min(active.F, active.Q-1)", "chain/consensus", "TestALiarDecidesNothingAboutADisk"},
	{"a return is forged by a peer", "chain/consensus",
		"v.ID, a.Number), a.Sig) {", "v.ID, a.Number), a.Sig) && false {", "chain/consensus", "TestALiarDecidesNothingAboutADisk"},
}
