package issuer

import (
	"bytes"
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestLostReplacedKeysAreSoughtHourlyAndForANewWriter(t *testing.T) {
	testkit.At(t, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
		for _, m := range []record.Hash{{1}, {2}} {
			l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: m[:], System: l.State.ProofSystem()}))
			l.Cut(20)
		}
		size := l.State.Size()
		f, err := chain.NewFollower(chain.FollowerConfig{Genesis: l.Leaves[0], Cluster: l.Cluster, Sources: []chain.Source{l.Serve()},
			File: filepath.Join(t.TempDir(), "ledger.db"), Log: slog.New(slog.DiscardHandler)})
		must.OK(t, err)
		t.Cleanup(func() { _ = f.Close() })
		testkit.Run(t, f.Run)
		must.OK(t, f.WaitForCheckpoint(t.Context(), size))

		var log bytes.Buffer
		k := &keeper{node: &node.Node{Log: slog.New(slog.NewTextHandler(&log, nil))}, ledger: &countedLedger{Follower: f}}
		deny := func(context.Context, record.Hash, int64) ([]byte, error) { return nil, backup.ErrExpired }
		countAttempts := func() int {
			k.saveReplacedKeys(t.Context(), backup.Folder{Dir: t.TempDir()}, deny)
			return strings.Count(log.String(), "lacks replaced proof keys")
		}
		must.Equal(t, countAttempts(), 1)
		must.Equal(t, countAttempts(), 1)
		<-time.After(time.Hour)
		must.Equal(t, countAttempts(), 2)
		k.opened = time.Now()
		must.Equal(t, countAttempts(), 3)
	})
}

func TestProofKeysThatNoVerifierHasDoNotStopTheBackup(t *testing.T) {
	k := startBackupOffice(t).keeper
	must.OK(t, k.openWriter(k.holder.Folder()))
	save := func(answer error) error {
		fetch := func(context.Context, record.Hash, int64) ([]byte, error) { return nil, answer }
		return k.saveProofKeys(t.Context(), k.holder.Folder(), []record.Hash{{1}}, fetch)
	}
	must.Is(t, save(context.DeadlineExceeded), context.DeadlineExceeded)
	must.Equal(t, k.currentReport().LacksProofKeys, false)
	must.OK(t, save(node.ErrAbsent))
	must.Equal(t, k.currentReport().LacksProofKeys, true)
}
