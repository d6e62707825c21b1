// Package chaos injects faults into a ledger of real processes: crashes, stops, lost disks,
// partitions, delays, full disks and failing system calls.
//
//	test ── spec.json ──▶ node (this binary again) ── consensus.Open, Node.Run
//	  │                      ▲ raft over TCP, peers over TCP
//	  └── unix socket ───────┘ submit, status, leaves
//
// A node is a child process of the test binary with the real ledger and the real
// rules in it, but without TLS and roles: test/e2e has those. The socket of a
// node works across network namespaces, so a test can talk to both sides of a
// partition.
//
// The tests have the build tag e2e, and the tag long selects their long forms, which log their
// measurements. The suite has three gaps: it injects I/O errors but does not drop unsynced pages
// as a power cut would, it does not partition a node while that node is being added, and its soak test
// has no gateways.
package chaos
