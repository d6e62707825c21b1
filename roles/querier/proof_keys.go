package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/proofkeys"
)

// Key-switch shares are proven with the proof keys of their collective key. Replaced proof keys therefore stay in
// force until the servers have generated the next collective key, which one server can stall.
const replacedKeysWarning = "The decryption was proven with replaced proof keys, because the servers had not generated a new collective key yet. " +
	"They do so as soon as all of them run."

// manifestsInForce returns the manifests of the proof keys of a proven query and of its collective key.
func manifestsInForce(checked *receipt.Report) []record.Hash {
	return slices.Compact([]record.Hash{checked.Query.Proofs, checked.Key.Proofs})
}

// usesTestKeys reports whether a proven result rests on test keys. It adds a warning to checked if it cannot tell.
func (q *Querier) usesTestKeys(ctx context.Context, checked *receipt.Report) bool {
	for _, manifest := range manifestsInForce(checked) {
		switch keys, err := q.Proofs(ctx, manifest); {
		case errors.Is(err, proofkeys.ErrTestKeys):
			return true
		case err != nil: // the budget is spent, so this is no reason to discard the result
			checked.Warnings = append(checked.Warnings, fmt.Sprintf("cannot read the verifying keys, so they may be test keys: %v", err))
		case keys.Insecure():
			return true
		}
	}
	return checked.UsesTestKeys
}

// proofKeyWarnings returns what the origin and the age of its proof keys mean for a proven query.
func (q *Querier) proofKeyWarnings(checked *receipt.Report) (warnings []string) {
	manifests := manifestsInForce(checked)
	q.Ledger.View(func(s *fsm.State) {
		if slices.ContainsFunc(manifests, s.MadeOnSharedComputer) {
			warnings = append(warnings, config.SharedKeysWarning)
		}
	})
	if len(manifests) > 1 && !checked.Query.Trend() {
		warnings = append(warnings, replacedKeysWarning)
	}
	return warnings
}
