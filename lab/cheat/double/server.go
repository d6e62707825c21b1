package double

import (
	"context"

	"statnet/roles/server"
	"statnet/wire"
)

// absent is the verifier client of a server that takes no part in decryption.
type absent struct{ server.Verifiers }

// Announce implements server.Verifiers.
func (absent) Announce(context.Context, []byte) {}

// HandIn implements server.Verifiers.
func (absent) HandIn(context.Context, string, wire.Item) error { return errDouble }

// KeepsAway makes a server take part in key generation but never announce itself or submit a share.
func KeepsAway(s *server.Server) { s.Verifiers = absent{s.Verifiers} }
