// Package double builds Byzantine test doubles from the real roles, to show that the honest nodes
// detect them.
//
//	roles' Open ─▶ a node ─▶ double: one of its parts replaced ─▶ Run
//	                         (prover, keys, verifiers, link, ledger, servers)
//
// A double has what a compromised node would have: the node's own keys and certificate, the proving
// keys, and this program. It uses only the interfaces that the roles offer to tests, so no role
// contains code that cheats. The doubles run in two places only: as processes of the demo, through
// the hidden command `statnet cheat`, and within test/network. The tests of each role cover further
// faults one by one.
package double
