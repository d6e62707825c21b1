package chain

// Updating begins the message with which a verifier refuses calls while it
// awaits an upgrade. The query and status commands of released builds match it,
// so it must not change.
const Updating = "the network is being updated"

// Restoring begins the health of a verifier that has no vote yet, or whose ledger or index of commitments is
// far behind. The status command of other builds matches it, so it must not change.
const Restoring = "copying the ledger from the other verifiers"

// DiskNearlyFull begins the health of a verifier that is short of disk space. The status command
// of released builds matches it, so it must not change.
const DiskNearlyFull = "disk nearly full"

// Diverged begins the health of a verifier whose files contradict the cluster's ledger. The status command
// of other builds matches it, so it must not change.
const Diverged = "diverged"
