// Package seeded is a fault-seeding test suite: it changes one line of statnet
// at a time and requires a named test to fail.
//
//	Faults ─▶ source with a switch for each ─▶ go test -c -overlay ─▶ the named test must pass, and then fail
//
// The tree is never touched: the go command reads the altered files through an
// overlay. Run it with make seeded; make test only checks that every line that a
// fault changes is still there, once. Some of the tests need strace.
//
// It does not show that the tests catch faults other than the listed ones.
package seeded
