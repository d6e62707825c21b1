package report

import (
	"fmt"

	"statnet/chain/receipt"
)

// Epochs counts the epoch proofs of a result that was reverified.
type Epochs struct {
	Verified     int `json:"verified"`
	Missing      int `json:"missing"`       // the proof or its keys were unavailable
	ReplacedKeys int `json:"replaced_keys"` // the part of Verified whose proof keys were replaced before the query
}

// EpochsOf returns the counts of an audit, or nil if it has not counted all proofs.
func EpochsOf(a receipt.EpochAudit) *Epochs {
	if !a.IsCounted() {
		return nil
	}
	return &Epochs{Verified: a.Verified, Missing: a.Total - a.Verified, ReplacedKeys: a.Replaced}
}

func (e *Epochs) areAllVerified() bool { return e != nil && e.Missing == 0 }

// rows returns the row that says how many proofs were verified, or none for nil.
func (e *Epochs) rows() [][]string {
	if e == nil {
		return nil
	}
	text := fmt.Sprintf("%d of %d proofs verified again", e.Verified, e.Verified+e.Missing)
	if e.areAllVerified() {
		text = fmt.Sprintf("all %d proofs verified again", e.Verified)
	}
	if e.ReplacedKeys > 0 {
		text += fmt.Sprintf(", %d of them under replaced proof keys", e.ReplacedKeys)
	}
	return [][]string{{"epochs", text}}
}
