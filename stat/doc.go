// Package stat defines the statistics that a querier may request and the integer
// arithmetic that computes them.
//
//	gateway, per patient                    servers             querier
//	beats ─Accept─▶ Totals S_k             ciphertexts
//	      S_b − S_a ─Encode─▶ 256 limbs ─▶ add, add, add ─▶ 256 sums ─Decode─▶ Sums ─Compute─▶ Result
//	      (Sub)      (one vector a part)   (limb by limb)                       (exact rationals)
//
// Every quantity that crosses the network is an integer that adds up over
// beats, five-minute epochs, patients and gateways. Only the last arrow
// divides, and it does so with exact rational numbers that are rounded once,
// for printing. A value whose divisor would be zero is absent, never 0.
//
// Units: intervals are milliseconds, instantaneous heart rates tenths of a beat
// per minute, epochs five minutes (Unix seconds / 300), times Unix seconds.
//
// Everything here is pure: no I/O, no clocks, no randomness. The package does
// not know the querier or the policy, or whether an honest gateway made a vector;
// Decode rejects only sums that honest gateways cannot produce.
//
// Definitions follow Task Force of the European Society of Cardiology, Heart
// rate variability, Circulation 93:1043-1065 (1996), "Time domain methods".
//
// # Adding a statistic
//
// [Totals] lists the sums that gateways keep. If a new statistic follows from them, the
// cryptography does not change. Use pNN50 as a model (git grep -i pnn50):
//
//  1. Add a [Statistic] constant, and list it in [Statistics]. If it is defined only on RR
//     intervals, also list it in rrOnly.
//  2. Add its case to [Spec.Selection], with the fewest sums from which it follows, because every
//     selected sum is decrypted. A statistic without a case selects nothing, and cannot be queried.
//  3. Compute it with exact rationals in computation.fill, and give its unit in computation.unit.
//     Without enough beats its value must be absent, not zero. If it uses squares about each
//     patient's own mean, add it to [Spec.Divides], so that disclosure control audits them.
//  4. Add its name to the enum tag of config.Rule.Statistics, so that a policy can grant it, and run
//     make generate. This also adds it to the grants that statnet init writes by default
//     (config.Statistics). Add it to the example policy in deploy/cluster.yaml, and to fsm.Covers if
//     another statistic's grant should include it.
//  5. In roles/querier/report/fields.go, give it a name in displayNames, a second name in rateNames
//     if it applies to heart rates, and a position in figureOrder if it is a single number. List it
//     in dependsOnLength if it grows with the recording's length, and in robustToRejects if rejected
//     beats do not distort it.
//  6. Raise fsm.Version and add a feature in chain/fsm/version.go, because older verifiers reject a
//     name that they do not know, and all verifiers must agree on every record. Without that
//     feature, settings.authorise must reject the statistic in a QUERY, and State.checkPolicy in a
//     POLICY. The same holds for a new parameter or limit of [ParseSpec]. TestLedgerLanguageIsFrozen
//     in package config notices the change, but not a missing check of the feature. Write a test for
//     both checks, and only then add the lines that it prints to its file.
//  7. Add an independent definition to definition_test.go, correct the number of specs in
//     spec_test.go, and run go test ./stat ./config -update. Freeze its receipt with
//     go test ./roles/querier -run TestEveryStatisticHasAFrozenReceipt -freeze.
//  8. Describe it in docs/reference/statistics.md, docs/reference/output.md and the changelog.
//
// A statistic that needs a new sum is a much larger change. The sum must enter the store, the
// commitment, and the epoch and answer circuits, which requires a new proof system and a new trusted
// setup. "Three proof systems" in crypto/zk/DESIGN.md shows how earlier sums were added.
//
// To add a value to an existing summary, extend computation.summary instead. If its sums are
// already selected, only the querier changes. Its audit must still accept the frozen receipts,
// whose figures no release may compute otherwise.
package stat
