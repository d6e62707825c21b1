// Package update tests rolling updates. A test builds a release from the repository's history, starts a
// cluster of it, and installs this build on one machine at a time. Gateways must keep recording, and the
// ledger, receipts and results of the release must stay valid. The tests have the build tag e2e, so
// `make test-all` runs them.
//
// A normal run updates from the newest release, without proofs, and proves with the keys of 0.10.0 under the
// newest protocol version. A long run updates from every release, with and without proofs, and gives a study
// new proof keys.
//
// The updates run one after the other, because an old release does not generate its proving keys in time on
// a busy machine. For that reason, give go test the flag -p 1 if it runs other packages too.
package update
