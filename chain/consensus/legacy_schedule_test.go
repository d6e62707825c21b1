package consensus

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
)

// TestUpdateSchedules stops and restarts verifiers in random order, with either
// build, while records arrive. Then three random ones stay up with the new
// build. They must upgrade with every cosigned leaf, and the fourth must
// follow. STATNET_UPDATE_SCHEDULES sets the number of schedules, 2 by default.
func TestUpdateSchedules(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	schedules, err := strconv.Atoi(cmp.Or(os.Getenv("STATNET_UPDATE_SCHEDULES"), "2"))
	must.OK(t, err)
	for seed := range uint64(schedules) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			u := newUpdating(t)
			r := rand.New(rand.NewPCG(seed, 5))
			for move := range 6 + r.IntN(12) {
				id := u.ids[r.IntN(4)]
				u.stop(id)
				if r.IntN(5) > 0 {
					u.knows.Store(id, r.IntN(3) > 0)
					u.start(id)
				}
				u.try(uint64(300 + move))
			}
			stay := r.Perm(4)
			for _, i := range stay[:3] {
				u.install(u.ids[i])
			}
			u.stop(u.ids[stay[3]])
			u.begun(u.ids[stay[0]], u.ids[stay[1]], u.ids[stay[2]])
			u.install(u.ids[stay[3]])
			u.begun(u.ids...)
		})
	}
}

// try submits a record to the first node that accepts it, and remembers the newest cosigned
// checkpoint.
func (u *updating) try(day uint64) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 700*time.Millisecond) // an election may end within
	defer cancel()
	for _, id := range u.ids {
		if n := u.node(id); n != nil && !n.AwaitsUpgrade() {
			if _, err := n.Submit(ctx, u.audit("gateway/gw-1", day)); err == nil {
				break
			}
		}
	}
	for _, id := range u.running() {
		if newest := u.node(id).replica.NewestNote(); newest.Size > u.signed[len(u.signed)-1].Size {
			u.signed = append(u.signed, newest)
		}
	}
}
