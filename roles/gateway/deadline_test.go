package gateway

import (
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/level"
)

// TestAWrongClockStillAnswers covers clock errors within the ten minutes that tickets tolerate.
// A fast clock does not shorten the time to answer, and a slow one follows ledger time.
func TestAWrongClockStillAnswers(t *testing.T) {
	level.SkipIfQuick(t)
	for _, off := range []time.Duration{-24 * time.Hour, -2 * time.Minute, 0, 30 * time.Second, 70 * time.Second, 5 * time.Minute} {
		t.Run(off.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newGatewayUnderTest(t, func(_ *gatewayUnderTest, cfg *Config, q *record.Query) {
					base, right := time.Now(), time.Unix(int64(q.To), 0).Add(time.Minute) // the window is over for all
					cfg.Clock = clockOf(func() time.Time { return right.Add(off + time.Since(base)) })
				})
				w.keys.encrypt = func([]uint16) ([]byte, error) { time.Sleep(15 * time.Second); return []byte("ciphertext"), nil }
				task := w.task()
				task.Deadline = time.UnixMilli(int64(w.ledger.l.Query(w.id).T0)).Add(2 * time.Minute)
				if err := w.answer(t.Context(), task); err != nil {
					t.Fatalf("answer: %v", err)
				}
				if a := w.given(); a == nil || a.Outcome != record.Answered {
					t.Errorf("answer = %+v, want an answer", a)
				}
			})
		})
	}
}

// TestWhatIsLeftOfAPhase checks the answer phase, which is 66 s with the default timeout.
func TestWhatIsLeftOfAPhase(t *testing.T) {
	for _, tt := range []struct {
		name   string
		follow bool          // the gateway saw the query when it was registered
		after  time.Duration // between the query and the task
		want   time.Duration
	}{
		{"at once", true, 0, 66 * time.Second},
		{"a late task", true, 50 * time.Second, 16 * time.Second},
		{"a late task, the ledger has just been read", false, 50 * time.Second, 66 * time.Second},
		{"over, but there is no TALLY yet", true, 67 * time.Second, resendTime},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newGatewayUnderTest(t)
				if tt.follow {
					w.Config.Clock.Ledger()
				}
				time.Sleep(tt.after) // fake clock
				if got := w.timeLeft(w.ledger.l.Query(w.id)); got != tt.want {
					t.Errorf("remaining = %v, want %v", got, tt.want)
				}
			})
		})
	}
}

// TestTimeBesidesThePhase checks that the gateway has 55% of the timeout before a CUT starts the
// phase, and resendTime after it.
func TestTimeBesidesThePhase(t *testing.T) {
	w := newGatewayUnderTest(t)
	hour := uint64(time.Hour / time.Millisecond)
	for _, tt := range []struct {
		name    string
		phase   fsm.Phase
		timeout uint64 // ms
		want    time.Duration
	}{
		{"not started", fsm.Open, hour, 33 * time.Minute},
		{"not started, a timeout of a week", fsm.Open, 7 * 24 * hour, 13*time.Hour + 12*time.Minute},
		{"over", fsm.Switch, hour, resendTime},
	} {
		if got := w.timeLeft(&fsm.Query{Phase: tt.phase, Record: &record.Query{TimeoutMS: tt.timeout}}); got != tt.want {
			t.Errorf("%s: remaining = %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestTicketTimeoutIsBounded(t *testing.T) {
	w := newGatewayUnderTest(t)
	now := time.UnixMilli(w.ledger.LedgerTime())
	w.Config.Clock = clockOf(func() time.Time { return now })
	tests := []struct {
		deadline time.Time
		want     time.Duration
	}{
		{time.Time{}, defaultTimeout},
		{now.Add(100 * time.Second), 100 * time.Second},
		{now.Add(-time.Hour), defaultTimeout}, // this clock may be wrong
		{now.Add(1000 * time.Hour), maxTimeout},
	}
	for _, tt := range tests {
		if got := w.ticketTimeout(Task{Deadline: tt.deadline}); got != tt.want {
			t.Errorf("ticketTimeout(%v) = %v, want %v", tt.deadline, got, tt.want)
		}
	}
}
