package node

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"statnet/roles/node/quorum"
	"statnet/wire"
)

// TestOneRefusalToPlanIsNotFinal uses four verifiers, one of which may be Byzantine.
func TestOneRefusalToPlanIsNotFinal(t *testing.T) {
	down := errors.New("connection refused")
	refuses := func(text string) error { return wire.NewError(wire.CodePolicy, "%s", text) }
	for _, tt := range []struct {
		name    string
		replies [4]error // nil: a plan
		plan    bool
		refusal string
		calls   int32
	}{
		{"the honest path takes one call", [4]error{}, true, "", 1},
		{"the next verifier plans", [4]error{refuses("false")}, true, "", 2},
		{"the others are down", [4]error{refuses("false"), down, down, down}, false, "", 4},
		{"two agree", [4]error{refuses("true"), refuses("true")}, false, "true", 2},
		{"the confirmed reason is reported", [4]error{down, refuses("true"), refuses("false"), refuses("true")}, false, "true", 4},
		{"two word it differently", [4]error{refuses("3 times"), refuses("4 times"), down, down}, false, "4 times", 4},
		{"two refuse with different codes", [4]error{refuses("false"), wire.NewError(wire.CodePhase, "behind"), down, down}, false, "", 4},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls atomic.Int32
				plan, err := firstPlan(t.Context(), 4, 1, func(ctx context.Context, i int) ([]byte, error) {
					if ctx.Err() != nil {
						return nil, ctx.Err()
					}
					calls.Add(1)
					return []byte("plan"), tt.replies[i]
				})
				refusal := ""
				if r, ok := quorum.Refusal(err); ok {
					refusal = r.Text
				}
				if (plan != nil) != tt.plan || (err == nil) != tt.plan || refusal != tt.refusal || calls.Load() != tt.calls {
					t.Errorf("got plan %q, error %v, %d calls; want a plan: %t, refusal %q, %d calls", plan, err, calls.Load(), tt.plan, tt.refusal, tt.calls)
				}
			})
		})
	}
}
