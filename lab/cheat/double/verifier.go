package double

import (
	"context"

	"statnet/chain/record"
	"statnet/roles/verifier"
	"statnet/wire"
)

// Verifier replaces parts of a verifier: through options when it is opened, afterwards, or both.
type Verifier struct {
	Options []verifier.Option
	Opened  func(*verifier.Verifier)
}

// approver handles other verifiers' requests for approval.
type approver struct {
	wire.PeerHandler
	approve func(ctx context.Context, by string, t record.Type, body []byte) ([]byte, error)
}

// Approve implements wire.PeerHandler. Only TALLY and END are intercepted, so BATCHes are approved
// honestly.
func (a approver) Approve(ctx context.Context, t uint16, body []byte) ([]byte, error) {
	if kind := record.Type(t); kind == record.TypeTally || kind == record.TypeEnd {
		return a.approve(ctx, wire.PeerFrom(ctx).ID, kind, body)
	}
	return a.PeerHandler.Approve(ctx, t, body)
}

// withApprover returns the option that makes how answer a verifier's requests for approval.
func withApprover(how func(ctx context.Context, by string, t record.Type, body []byte) ([]byte, error)) verifier.Option {
	return verifier.WithPeers(func(h wire.PeerHandler) wire.PeerHandler { return approver{h, how} })
}
