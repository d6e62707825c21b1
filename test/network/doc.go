// Package network tests a whole cluster in one process: with honest nodes, with
// a Byzantine node in every role, with nodes offline at every step, and while
// operators reconfigure it through the CLI.
//
//	Start ─▶ provision (files as deployed) ─▶ verifiers, servers, gateways: real Open and Run
//	                                            │ real TLS on loopback, real files, real ledger
//	Ask ─▶ querier ◀────────────────────────────┘
//
// The nodes are the shipped ones. A test makes one cheat by replacing a
// component before it runs (package lab/cheat/double). Start does not sleep; it
// returns when every node reports that it is ready.
//
// When a test ends, every node is stopped and every log is searched for leaked
// heartbeats, sums, keys and patient IDs.
//
// The package does not test crashes: Kill cancels a node and waits for it, as
// SIGTERM would. test/e2e kills processes.
package network
