package intake

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestACrashAtAnySecondLeavesASyntheticPatientRecorded has the sources that init writes.
func TestACrashAtAnySecondLeavesASyntheticPatientRecorded(t *testing.T) {
	level.SkipIfQuick(t)
	step := 59
	if level.Long {
		step = 1
	}
	for second := 299; second > 0; second -= step {
		cfg := config.Source{RateHz: 250, Rhythm: []string{"sinus", "ectopy"}[second%2], Seed: uint64(second), Live: true, History: config.Duration(10 * time.Minute)}
		t.Run(fmt.Sprint(second), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st, src := openStore(t), synthOf(cfg)
				playUntilCrash(t, st, src, time.Duration(second)*time.Second)
				playUntilCrash(t, st, src, time.Duration(330-second)*time.Second)
				at, _, err := st.LastHeartbeat(patient, new(store.HeartbeatCache))
				must.OK(t, err)
				if age := time.Since(time.UnixMicro(at)); age > 10*time.Second {
					t.Errorf("30 s after the epoch of the crash, the last heartbeat is %v old", age)
				}
			})
		})
	}
}

// playUntilCrash stores what a source delivers for a time, and nothing that it delivers as it stops.
func playUntilCrash(t *testing.T, st *store.Store, src *synthSource, d time.Duration) {
	t.Helper()
	state, _ := st.State(patient) // none at first
	ctx, buffer := testkit.Within(t, d+time.Millisecond), store.NewBuffer(st, time.Hour)
	must.Is(t, src.Run(ctx, state, func(b store.PatientBatch) error {
		if ctx.Err() != nil {
			return nil
		}
		return buffer.Add(store.Batch{patient: b})
	}), context.DeadlineExceeded)
	_, err := buffer.Flush()
	must.OK(t, err)
}
