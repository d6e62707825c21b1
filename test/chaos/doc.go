// Package chaos injects faults into a ledger of real processes: crashes, stops,
// partitions, delays, full disks and failing system calls.
//
//	test ── spec.json ──▶ node (this binary again) ── chain.Open, chain.Run
//	  │                      ▲ raft over TCP, peers over TCP
//	  └── unix socket ───────┘ submit, status, leaves
//
// A node is a child process of the test binary with the real ledger and the real
// rules in it, but without TLS and roles: test/e2e has those. The socket of a
// node works across network namespaces, so a test can talk to both sides of a
// partition.
//
// Short forms run with the other tests; -tags long runs the long ones
// (`make nightly`). docs/performance.md lists them with their results.
package chaos
