package ledger_test

import (
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// everyEpoch simulates a patient with a commitment for every epoch.
type everyEpoch struct{}

// Newest implements fsm.Commitments.
func (everyEpoch) Newest(_ record.Pseudonym, epoch, _ uint64) fsm.Link {
	return fsm.Link{Epoch: epoch - 1, Leaf: epoch%100 + 1, Commitment: fsmtest.Digest(epoch)}
}

// BenchmarkYears builds the ledger of a ward that queries twice a day, on a
// simulated clock, for $STATNET_YEARS or else a month. It reports a node's
// resource use, and how long an existing and a new node take to start.
func BenchmarkYears(b *testing.B) {
	days := 30
	if years, err := strconv.ParseFloat(os.Getenv("STATNET_YEARS"), 64); err == nil {
		days = int(years * 365)
	}
	gateways, err := strconv.Atoi(os.Getenv("STATNET_GATEWAYS"))
	if err != nil {
		gateways = 3
	}
	for b.Loop() {
		l := fsmtest.New(b, fsmtest.Options{Proofs: true, Gateways: gateways, Patients: 3})
		l.State.SetCommitments(everyEpoch{})
		l.Keygen()
		path := filepath.Join(b.TempDir(), "ledger.db")
		genesis := l.Leaves[0]
		led, err := ledger.Open(path, disk.OpenLog, genesis, l.Cluster, ledger.RealState)
		must.OK(b, err)
		l.Leaves = l.Leaves[1:]
		// Each record is validated once, by the ledger that creates it.
		led.State, led.StepState = l.State, func(_ *fsm.State, index uint64, e record.Envelope) (fsm.Result, error) {
			return fsm.Result{Index: index, Leaf: e.Raw}, nil
		}
		indexed := l.State.LastBatch()
		for range days {
			for epoch := range 288 {
				l.Cut(300_000)
				body := record.BatchBody{Previous: l.State.LastBatch(), List: sha256.Sum256([]byte{byte(epoch)}), Count: uint64(gateways)}
				l.Must(l.Verifiers[0], l.BatchRecord(body))
				if epoch%144 == 100 {
					q := l.QueryRecord()
					q.PolicyLeaf, q.From, q.To = 0, uint64(l.NowMS/1000/3600-2)*3600, uint64(l.NowMS/1000/3600-1)*3600
					l.Run(q)
				}
				if k, _ := l.State.CurrentKey(); k.Reserved > 250 {
					// The BATCHes above bypass the index, and the one of the key shares does not.
					must.OK(b, l.Index.Add(l.State.LastBatch(), indexed, nil))
					l.Keygen()
					indexed = l.State.LastBatch()
				}
			}
			ledgertest.Extend(b, led, l.Leaves...)
			l.Leaves = l.Leaves[:0]
		}
		info, err := os.Stat(path)
		err = errors.Join(err, led.DB.Close())
		must.OK(b, err)
		records, cluster := l.State.Size(), l.Cluster
		snap, err := l.State.Snapshot()
		must.OK(b, err)
		led, l = nil, nil
		before, start := heap(), time.Now()
		again, err := ledger.Open(path, disk.OpenLog, genesis, cluster, ledger.RealState)
		must.OK(b, err)
		took := time.Since(start)
		b.ReportMetric(float64(heap()-before)/1e6, "MB-memory")
		b.ReportMetric(float64(len(snap))/1e6, "MB-state")
		b.ReportMetric(float64(info.Size())/1e6, "MB-disk")
		b.ReportMetric(float64(records)/float64(days), "records/day")
		b.ReportMetric(took.Seconds(), "s-start")
		b.ReportMetric(firstCopy(b, again, cluster, genesis).Seconds(), "s-newcomer")
		must.OK(b, again.DB.Close())
	}
}

// firstCopy is how long a new gateway takes to check and store its copy, once it has the
// leaves.
func firstCopy(b *testing.B, from *ledger.Ledger, cluster *config.Cluster, genesis []byte) time.Duration {
	start := time.Now()
	led, err := ledger.Open("", disk.OpenLog, genesis, cluster, ledger.RealState)
	must.OK(b, err)
	defer led.DB.Close()
	led.State.AssumeCheckpointed("gateway/gw-1")
	for led.Tree.Size() < from.Tree.Size() {
		leaves, err := from.Entries(led.Tree.Size(), ledger.MaxEntries)
		must.OK(b, err)
		ledgertest.Extend(b, led, leaves...)
	}
	return time.Since(start)
}

func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
