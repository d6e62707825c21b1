package node

import (
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
)

// rootWarning is how long before the root certificate expires its operator is warned.
const rootWarning = 180 * 24 * time.Hour

// RootEnd is the expiry of a cluster's root certificate. It ends the cluster, because GENESIS pins the root.
type RootEnd struct {
	At        time.Time
	HasPassed bool
}

// RootEndOf returns the expiry of a node's root if it is near or has passed, and otherwise nil. It
// leaves an unreadable root to the loading of the node's credentials.
func RootEndOf(n *config.Node, now time.Time) *RootEnd {
	at, err := pki.RootExpiry(n.Keys.Root)
	if err != nil || at.Sub(now) > rootWarning {
		return nil
	}
	return &RootEnd{At: at.UTC(), HasPassed: now.After(at)}
}

// Cause says when the root expires.
func (e *RootEnd) Cause() string {
	verb := "expires"
	if e.HasPassed {
		verb = "expired"
	}
	return "the cluster's root certificate " + verb + " on " + e.At.Format(time.DateOnly) + " and cannot be renewed"
}

// Remedy says what the operator has to do.
func (e *RootEnd) Remedy() string {
	const steps = "export what must be kept (sudo statnet patient export PATIENT, on each gateway), and create a new cluster"
	if e.HasPassed {
		return "if this machine's date is right, " + steps
	}
	const before = "; statnet ledger export and the doctors' statnet report work only until then"
	return "at least a week before, " + steps + before // the nodes' last certificates may end some days before the root
}

// CheckRootExpiry returns an error if a node's root has expired.
func CheckRootExpiry(n *config.Node, now time.Time) error {
	end := RootEndOf(n, now)
	if end == nil || !end.HasPassed {
		return nil
	}
	return &cli.Error{Code: cli.Usage, What: "start " + n.Path() + ": its cluster has expired", Cause: end.Cause(), Next: end.Remedy(), Err: pki.ErrExpired}
}
