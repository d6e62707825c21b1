// Package health judges the health of a cluster. `statnet status`, the page Ward, `notify`, `doctor` and `up` only
// present its verdict.
//
//	ledger ──────────────▶ Roster: who must be recorded ──┐
//	gateways ─▶ servers ─▶ Patches: verified reports ─────┼─▶ Cluster
//	verifiers, servers, issuer: their own status ─────────┘
//
// The verdict starts from the list of what must be there, and never from the reports that happen to arrive. A
// patient counts as recorded only on evidence, and the zero value of every verdict is "unknown".
//
// No other package decides whether a patient is recorded. Package test/wardsim compares what
// `status`, the Ward page and `notify` present with the simulated truth.
package health
