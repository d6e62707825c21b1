package quorum

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/wire"
)

const submitTimeout = 2 * time.Second // one record to one verifier

// Submit sends the same record to one verifier after another until one reports that it is on the
// ledger, and returns the index of its leaf. The error wraps a [*fsm.Refusal] if f+1 verifiers
// refuse. Otherwise Submit retries until ctx is done.
func (c *Client) Submit(ctx context.Context, leaf []byte) (uint64, error) {
	roster := c.Roster()
	queue := c.ordered(roster.Verifiers)
	refused := 0
	last := errors.New("none was asked")
	for ctx.Err() == nil && len(queue) > 0 {
		v := queue[0]
		var index uint64
		err := c.callVerifier(ctx, &v, submitTimeout, func(ctx context.Context) (err error) {
			index, err = v.Submit(ctx, leaf)
			return err
		})
		if err == nil {
			return index, nil
		}
		queue = queue[1:]
		refusal, ok := Refusal(err)
		if !ok {
			queue = append(queue, v)
			if ctx.Err() == nil {
				last = err
			}
			continue
		}
		last = errors.New(refusal.Error()) // as text, because a single verifier's refusal is unconfirmed
		if refused++; refused > roster.Faulty {
			return 0, fmt.Errorf("refused by %d verifiers: %w", refused, refusal)
		}
	}
	return 0, fmt.Errorf("no verifier took the record: %w; %w", last, context.Cause(ctx))
}

// refusals lists the wire codes with which a verifier reports a refusal by the state machine.
var refusals = map[string]bool{
	wire.CodeMalformed: true, wire.CodeTooLarge: true, wire.CodeUnknownSigner: true, wire.CodeBadSignature: true,
	wire.CodeWrongRole: true, wire.CodePolicy: true, wire.CodePhase: true, wire.CodeLate: true, wire.CodeStale: true,
	wire.CodeConflict: true, string(fsm.Unsupported): true,
}

// Refusal extracts the state machine's refusal from err, whether it arose in this process or at
// a verifier.
func Refusal(err error) (*fsm.Refusal, bool) {
	if r, ok := fsm.AsRefusal(err); ok {
		return r, true
	}
	var e *wire.Error
	if errors.As(err, &e) && refusals[e.Code] {
		return &fsm.Refusal{Code: fsm.Code(e.Code), Text: e.Text}, true
	}
	return nil, false
}

// finalRefusal is like [Refusal], but excludes the temporary refusal of a verifier whose ledger
// is behind.
func finalRefusal(err error) (*fsm.Refusal, bool) {
	r, ok := Refusal(err)
	return r, ok && r.Code != fsm.WrongPhase
}
