//go:build next

package config

// isNext is set if files may have the values of the next ledger protocol version.
const isNext = true
