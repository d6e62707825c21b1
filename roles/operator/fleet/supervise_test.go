package fleet

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

func TestPausesGrowUntilANodeLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var seconds []float64
		restart(ctx, func() error {
			switch len(seconds) {
			case 8:
				time.Sleep(time.Hour)
			case 10:
				cancel()
			}
			return errors.New("crashed")
		}, func(_ error, pause time.Duration) { seconds = append(seconds, pause.Seconds()) })
		must.Equal(t, seconds, []float64{1, 2, 4, 8, 16, 32, 60, 60, 1, 2})
	})
}

func TestAKilledNodeIsStartedAgain(t *testing.T) {
	f := ownFleet(t, "behaves")
	ctx, cancel := context.WithCancel(testkit.Within(t, testkit.Patience))
	defer cancel()
	var events []string
	f.Supervise(ctx, Service{
		Name: "v1", Args: []string{"verifier"},
		Ready: func() {
			if events = append(events, "ready"); len(events) > 1 {
				cancel()
				return
			}
			must.OK(t, f.Signal("v1", os.Kill))
		},
		Ended: func(err error, _ time.Duration) { events = append(events, strings.Fields(err.Error())[1]) },
	})
	must.Equal(t, events, []string{"ready", "ended", "ready"})
	must.Equal(t, len(f.nodes), 0)
}
