// Package harness runs the built program and its clusters for the end-to-end suites test/e2e, test/up and
// test/update. It also builds earlier releases, and computes the sums that a result must have without any
// code of the product. Like the suites, it has the build tag e2e.
package harness
