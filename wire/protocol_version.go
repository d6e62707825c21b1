package wire

import (
	"context"
	"strconv"
	"strings"

	"google.golang.org/grpc/metadata"
)

// rulesAgent begins the user agent of every call, and is followed by [DialerConfig.Rules]. Other
// builds parse it, so it must not change.
const rulesAgent = "statnet-rules/"

// PeerRules returns the newest ledger protocol version that the caller's build
// claims to support. It returns 0 outside a handler, and for builds before
// version 6, which do not send one.
func PeerRules(ctx context.Context) uint64 {
	for _, agent := range metadata.ValueFromIncomingContext(ctx, "user-agent") {
		first, _, _ := strings.Cut(agent, " ") // gRPC appends its own version
		if number, ok := strings.CutPrefix(first, rulesAgent); ok {
			if rules, err := strconv.ParseUint(number, 10, 32); err == nil {
				return rules
			}
		}
	}
	return 0
}

// WithCallers has f called with the context of every admitted call, before its handler and from
// many goroutines.
func WithCallers(f func(context.Context)) ServerOption {
	return func(s *Server) { s.called = f }
}
