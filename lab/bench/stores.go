package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/record"
	"statnet/ecg"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/store"
)

// wobble holds the deviations in ms that are added in turn to baseRR. They sum
// to 0.
var wobble = [...]int32{0, 24, 40, 31, 6, -21, -38, -42}

// baseRR returns the mean RR interval in ms of a gateway's patient. Heart rates
// range from 60 to 63/min.
func baseRR(gateway int) int32 { return 999 - int32(gateway%50) }

// plainSums holds the plaintext sums with which the result is compared.
type plainSums struct{ beats, sumRR uint64 }

// rate returns the mean heart rate in 1/min.
func (h plainSums) rate() float64 { return 60_000 * float64(h.beats) / float64(h.sumRR) }

// batch is the number of heartbeats per transaction. Larger batches are slower,
// because bbolt has more to move when the file grows.
const batch = 36 * stat.EpochSeconds

// fillStore stores one gateway's heartbeats as an import would, and closes
// their epochs so that a query finds prefix sums. The window is rows seconds
// long.
func fillStore(file, origin, patient string, gateway, rows int, from time.Time) (h plainSums, err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return h, err
	}
	st, err := store.Open(file, store.Options{Cluster: origin})
	if err != nil {
		return h, err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	at := from.UnixMicro()
	for first := 0; first < rows; first += batch {
		begin := at
		var beats []ecg.Beat
		for i := first; i < min(first+batch, rows); i++ {
			rr := baseRR(gateway) + wobble[i%len(wobble)]
			at += int64(rr) * 1000
			beats = append(beats, ecg.Beat{At: at, RR: rr})
			h.beats, h.sumRR = h.beats+1, h.sumRR+uint64(rr)
		}
		until := at
		if first+batch >= rows { // close the last epoch too
			until = from.Add(time.Duration(rows+1) * time.Second).UnixMicro()
		}
		rep, err := st.Append(store.Batch{patient: {Beats: beats, Segments: []store.Segment{{From: begin, To: at}}, Until: until}})
		if err != nil {
			return h, err
		}
		if rep.Stored != len(beats) {
			return h, fmt.Errorf("fill %s: %d of %d heartbeats stored", file, rep.Stored, len(beats))
		}
	}
	return h, nil
}

// fillStores fills every gateway's store and returns the sums over all of them.
func fillStores(ctx context.Context, w *provision.Written, rows int, from time.Time, say func(format string, args ...any)) (all plainSums, err error) {
	each := make([]plainSums, len(w.Cluster.Gateways))
	origin := record.Origin(w.Cluster.Name, w.Genesis)
	var filled atomic.Int64
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(runtime.NumCPU())
	for i, g := range w.Cluster.Gateways {
		eg.Go(func() (err error) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			each[i], err = fillStore(filepath.Join(w.Dir, g.ID, "data", "gateway.db"), origin, g.Patients[0], i, rows, from)
			if n := filled.Add(1); n%100 == 0 {
				say("stores filled: %d of %d", n, len(each))
			}
			return err
		})
	}
	err = eg.Wait()
	for _, h := range each {
		all.beats, all.sumRR = all.beats+h.beats, all.sumRR+h.sumRR
	}
	return all, err
}
