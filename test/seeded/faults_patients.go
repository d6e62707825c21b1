package seeded

// patientsFaults concern the statistic patients, which must neither count a patient twice nor single her out.
var patientsFaults = []Fault{
	{"a patient is in two results of the statistic patients", "chain/disclosure",
		"earlier := h.exclusiveWithPatientOf(s); earlier != (record.Hash{}) {", "earlier := h.exclusiveWithPatientOf(s); false {", "test/network", "TestAModifiedQuerierSinglesOutNoPatient"},
	{"the statistic patients has the time of a pooled result", "chain/disclosure",
		"taken := h.released(s); len(taken) > 0 {", "taken := h.released(s); false {", "test/network", "TestAModifiedQuerierSinglesOutNoPatient"},
	{"a pooled result has the time of the statistic patients", "chain/disclosure",
		"spans = minus(spans, r.sum[p])", "_ = r", "test/network", "TestAModifiedQuerierSinglesOutNoPatient"},
	{"the statistic patients has gaps", "chain/fsm",
		"case len(q.Without) > 0:\n\t\treturn refuse(Malformed, \"QUERY: the statistic patients", "case false:\n\t\treturn refuse(Malformed, \"QUERY: the statistic patients", "test/network", "TestAModifiedQuerierSinglesOutNoPatient"},
	{"the statistic patients counts a moved patient twice", "chain/fsm",
		"own := cfg.segmentsOf(q, p); len(own) > 1 {", "own := cfg.segmentsOf(q, p); false {", "test/network", "TestAModifiedQuerierSinglesOutNoPatient"},
	{"the statistic patients lacks a silent gateway", "chain/fsm",
		"a == nil || !a.Stands() || slices.ContainsFunc(a.Record.Omissions, isUncommitted) {", "a != nil && slices.ContainsFunc(a.Record.Omissions, isUncommitted) {", "test/network", "TestAModifiedQuerierSinglesOutNoPatient"},
	{"the statistic patients omits a pure bigeminy", "roles/gateway",
		"return hasRecorded(x.window)", "return hasBeats(x.window)", "roles/gateway", "TestPatientsCountsABigeminyAndNoNoise"},
	{"the statistic patients counts noise", "roles/gateway",
		"sums = g.recordedBeats", "sums = g.closedSums", "roles/gateway", "TestPatientsCountsABigeminyAndNoNoise"},
	{"thinning changes a repeat of the statistic patients", "roles/gateway",
		"Runs: true}", "Runs: false}", "roles/gateway", "TestThinningChangesNoPatientsFigure"},
}
