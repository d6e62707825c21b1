package patient

import (
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/gateway"
	"statnet/roles/node/backup"
)

// FormerDeposits are those that a gateway made before it was enrolled again or removed. No gateway has their key, so an erasure cannot
// replace them. The ledger shows where they would be, but not whether the backup has them.
type FormerDeposits struct {
	Gateway string    `json:"gateway"`
	Folder  string    `json:"folder"` // within the folder that was given to --backup-to
	Due     time.Time `json:"due"`    // for deletion; the time in which the backup is not running postpones it
}

// formerDepositsOf returns the deposits of former keys. Only a ward has any.
func formerDepositsOf(c *config.Cluster, keys []fsm.FormerKey) (out []FormerDeposits) {
	if len(c.SharedComputer) == 0 {
		return nil
	}
	for _, k := range keys {
		out = append(out, FormerDeposits{k.Gateway, backup.PathOfDeposits(k.Gateway, k.Key[:]), k.Ended.AddDate(0, 0, backup.FormerDays)})
	}
	return out
}

// describe says what an erasure leaves of a patient, until when, and how to delete it.
func (d FormerDeposits) describe(patient string) string {
	return fmt.Sprintf("any deposits that %s made before it was enrolled again or removed may hold %s. Their deletion is due on %s, plus the time in which their holder or its disk is off. "+
		"To delete them now, with the other patients' recordings in them, run in the backup's folder on that computer: sudo rm -rf %s",
		d.Gateway, patient, d.Due.Format(time.DateOnly), d.Folder)
}

// FormerHolder is a node to which a gateway no longer sends its deposits.
type FormerHolder struct {
	Node   string `json:"node"`
	Folder string `json:"folder"` // a pattern, within its data directory or a ward's backup folder
}

func formerHolders(id string, r gateway.Replacement) (out []FormerHolder) {
	for i, holder := range r.Holders {
		if r.IsOff || i < len(r.Holders)-1 {
			out = append(out, FormerHolder{holder, backup.FolderName + "/deposits/" + id + ".*"})
		}
	}
	return out
}
