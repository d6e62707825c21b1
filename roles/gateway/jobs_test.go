package gateway

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"statnet/test/must"
	"statnet/wire"
)

func TestAGatewayDoesNotGoOnWithoutAnInterruptedJob(t *testing.T) {
	errDisk := errors.New("the disk is full")
	interrupted := func(context.Context) error { return wire.NewError(wire.CodeInterrupted, "by the peer") }
	endsWith := func(err error) job {
		return func(ctx context.Context) error {
			<-ctx.Done()
			return err
		}
	}
	synctest.Test(t, func(t *testing.T) {
		g := new(Gateway)
		err := g.runJobs(t.Context(), []job{interrupted, endsWith(context.Canceled)})
		must.Contains(t, err.Error(), "by the peer")
		must.Equal(t, errors.Is(err, context.Canceled), false) // which would pass for an orderly stop

		must.Is(t, g.runJobs(t.Context(), []job{interrupted, endsWith(errDisk)}), errDisk)

		stopped, stop := context.WithCancel(t.Context())
		stop()
		must.OK(t, g.runJobs(stopped, []job{interrupted, endsWith(context.Canceled)}))
	})
}
