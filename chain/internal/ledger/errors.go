package ledger

import "errors"

// Errors of a replica. Package chain exports them under the same names, and
// says what each means to a caller.
var (
	ErrDiverged = errors.New("ledger diverged")
	ErrNotFound = errors.New("not in the ledger")
	ErrFork     = errors.New("two ledgers")
	ErrProtocol = errors.New("co-signed leaf breaks the rules")
	ErrStopped  = errors.New("ledger stopped")
)
