package issuer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/clock"
	"statnet/roles/node/holder"
	"statnet/roles/node/metrics"
	"statnet/roles/node/nodeconfig"
	"statnet/wire"
)

const (
	backupPoll    = time.Second        // between looks at node.yaml and at the ledger's checkpoint
	backupEvery   = time.Minute        // between rounds while the ledger rests
	backupRetry   = 10 * time.Second   // the shortest pause after a round that has failed
	backupRecheck = 7 * 24 * time.Hour // between readings of the whole folder, which find damage that sizes do not show
	verifiersWait = time.Minute        // before their silence is an error, because they may be starting or electing
	stopWait      = 2 * time.Second    // for calls to the folder when the issuer stops

	replacedKeysEvery = time.Hour        // between attempts to save the replaced verifying keys
	replacedKeysWait  = 20 * time.Second // for the verifiers in one attempt
)

// keeper keeps a ward's backup folder current, and gives it to the holder of the deposits. A second `statnet up` cannot
// signal the children of the first, so the keeper watches node.yaml, and begins a round whenever that is touched.
//
// A call to the folder may block for ever, so none is made while the issuer starts or while a mutex is held.
type keeper struct {
	node   *node.Node
	ledger *countedLedger
	holder *holder.Holder

	// Owned by run.
	silent  time.Time      // since when the verifiers have not answered; zero while they do
	logged  string         // the fault that was last logged, while it lasts
	touched time.Time      // when node.yaml last was
	writer  *backup.Writer // nil until the folder has been read, and after an error
	opened  time.Time      // when that was
	keysAt  time.Time      // when the replaced verifying keys were last checked

	mu        sync.Mutex
	report    backup.Report // without the deposits; guarded by mu
	faultless time.Time     // the end of the last round that found nothing wrong; guarded by mu
}

func newKeeper(n *node.Node, ledger *chain.Follower) *keeper {
	k := &keeper{node: n, ledger: &countedLedger{Follower: ledger}}
	if !k.isInWard() {
		k.holder = holder.InDataDir(n)
		return k
	}
	k.holder = holder.New(n)
	k.moveTo(n.Config.BackupDir) // before any gateway can ask
	return k
}

func (k *keeper) isInWard() bool {
	ward := nodeconfig.WardOf(k.node.Config.Dir)
	return ward != "" && !nodeconfig.IsFounded(ward)
}

// run keeps the backup current until ctx is done.
func (k *keeper) run(ctx context.Context) error {
	if !k.isInWard() { // the verifiers' machines have the ledger
		return runUntilStopped(ctx, k.holder.Run)
	}
	return runUntilStopped(ctx, k.runRounds, k.holder.Run)
}

// runUntilStopped runs loops until ctx is done. It then leaves behind any that hangs in a call to the folder.
func runUntilStopped(ctx context.Context, loops ...func(context.Context)) error {
	ended := make(chan struct{}, len(loops))
	for _, loop := range loops {
		go func() {
			loop(ctx)
			ended <- struct{}{}
		}()
	}
	<-ctx.Done()
	deadline := time.After(stopWait)
	for range loops {
		select {
		case <-ended:
		case <-deadline:
			return ctx.Err()
		}
	}
	return ctx.Err()
}

func (k *keeper) runRounds(ctx context.Context) {
	for due := time.Now(); ; {
		isAsked := k.holder.TakeChange()
		if k.followConfig() || isAsked || k.isBehind() || !time.Now().Before(due) {
			due = time.Now().Add(k.round(ctx))
		}
		if !clock.Sleep(ctx, backupPoll) {
			return
		}
	}
}

// followConfig reports whether node.yaml was touched, and takes the folder from it. An invalid file changes nothing.
func (k *keeper) followConfig() (isTouched bool) {
	info, err := os.Stat(k.node.Config.File)
	if err != nil || info.ModTime().Equal(k.touched) {
		return false
	}
	if !k.touched.IsZero() { // by `statnet up`, perhaps after a file was put back, or a rehearsal has found a bad one
		k.holder.AskForReadBack()
		k.opened = time.Time{}
	}
	k.touched = info.ModTime()
	if now, err := config.ReadNode(k.node.Config.File); err == nil && now.BackupDir != k.currentReport().Dir {
		k.moveTo(now.BackupDir)
	}
	return true
}

func (k *keeper) moveTo(chosen string) {
	var folder backup.Folder
	if chosen != "" {
		folder = backup.Folder{Dir: backup.FolderIn(chosen), Origin: k.node.Origin}
		folder.Key, _ = k.readKey() // each round reads it again, and reports its error
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.writer, k.report, k.faultless = nil, backup.Report{Dir: chosen}, time.Time{}
	k.logged, k.silent = "", time.Time{}
	k.holder.MoveTo(folder)
}

func (k *keeper) readKey() (backup.Secret, error) {
	return backup.ReadKey(filepath.Join(k.node.Config.Dir, backup.KeyFile))
}

func (k *keeper) isBehind() bool { return k.writer != nil && k.writer.IsBehind() }

// round brings the folder up to date, and returns the time until the next round is due.
func (k *keeper) round(ctx context.Context) time.Duration {
	if k.currentReport().Dir == "" {
		return backupEvery
	}
	began := time.Now()
	err := k.save(ctx)
	if errors.Is(err, backup.ErrChanged) {
		k.node.Log.Warn("the backup has a bad file", "err", err)
		k.setFault(err) // for as long as the repair takes
		err = k.save(ctx)
	}
	if ctx.Err() != nil {
		return 0
	}
	k.logFault(err)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.report.Tried = began; err == nil {
		k.report.Saved, k.report.Fault = time.Now(), ""
		if !k.holder.Complete(k.report).HasBadFiles() {
			k.faultless = k.report.Saved
		}
		if k.report.KeysFault != "" { // `statnet up` saves them after this round
			return backupRetry
		}
		return backupEvery
	}
	k.report.Fault = err.Error()
	return max(backupRetry, min(10*time.Since(began), backup.MaxAge/2)) // it may have read a year's files
}

// logFault logs the result of a round if it is a new fault.
func (k *keeper) logFault(err error) {
	isSilent := errors.Is(err, backup.ErrUnconfirmed)
	if !isSilent {
		k.silent = time.Time{}
	} else if k.silent.IsZero() {
		k.silent = time.Now()
	}
	switch {
	case err == nil:
		k.logged = ""
	case isSilent && time.Since(k.silent) < verifiersWait:
		k.node.Log.Info("the backup waits for the verifiers")
	case err.Error() != k.logged:
		k.logged = err.Error()
		k.node.Log.Error("the backup is not current", "err", err)
	}
}

func (k *keeper) setFault(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.report.Fault = err.Error()
}

// save writes what the ledger has, even if the verifiers cannot confirm that this is all.
func (k *keeper) save(ctx context.Context) error {
	folder, err := k.openFolder()
	if err != nil {
		return err
	}
	unconfirmed := k.catchUp(ctx)
	isOpen := k.writer != nil
	if !isOpen && unconfirmed != nil { // the folder may rightly be ahead of this copy
		return unconfirmed
	}
	if !isOpen || unconfirmed == nil && time.Since(k.opened) > backupRecheck {
		err = k.openWriter(folder)
	}
	if err == nil {
		err = k.write(ctx, folder)
	}
	if err != nil {
		k.writer = nil
	}
	return cmp.Or(err, unconfirmed)
}

// openFolder returns the folder, if its disk is there.
func (k *keeper) openFolder() (backup.Folder, error) {
	key, err := k.readKey()
	folder := k.holder.Folder()
	folder.Key = key
	k.holder.MoveTo(folder)
	isRepaired := false
	if err == nil {
		isRepaired, err = folder.RepairMark()
	}
	if isRepaired && err == nil {
		k.node.Log.Warn("the backup's ward.age was missing or damaged, and is written again")
	}
	if err != nil {
		k.writer = nil
	}
	return folder, err
}

func (k *keeper) openWriter(folder backup.Folder) (err error) {
	if k.writer, err = folder.OpenWriter(k.ledger, k.fetch); err != nil {
		return err
	}
	k.writer.FetchPack = k.fetchPack
	if k.writer.Repaired != nil {
		k.node.Log.Warn("the backup is written again from a damaged file on", "err", k.writer.Repaired)
	}
	k.opened = time.Now()
	k.holder.ForgetTimes()
	return nil
}

// write saves the proof keys before the records that name them.
func (k *keeper) write(ctx context.Context, folder backup.Folder) error {
	var manifests []record.Hash
	var roster *config.Cluster
	k.ledger.View(func(s *fsm.State) {
		manifests, roster = backup.ManifestsOf(k.node.Cluster, s), s.Cluster()
	})
	if err := k.saveProofKeys(ctx, folder, manifests, k.fetchKeyFile); err != nil {
		return err
	}
	if err := k.writer.Update(ctx); err != nil {
		return err
	}
	k.saveReplacedKeys(ctx, folder, k.fetchKeyFile)
	k.checkKeys(folder)
	return k.holder.Keep(roster)
}

// saveProofKeys saves the keys of [backup.ManifestsOf]. Keys that no verifier has are reported, but are no fault of the
// round: only a ceremony replaces them, and that waits for the backup.
func (k *keeper) saveProofKeys(ctx context.Context, folder backup.Folder, manifests []record.Hash, fetch backup.Fetch) error {
	var whole record.Hash
	isLacking := false
	for _, manifest := range manifests {
		err := k.writer.SaveProofKeys(ctx, manifest, fetch)
		isOfGenesis := bytes.Equal(manifest[:], k.node.Cluster.Proofs.Manifest) // no node starts without those
		switch {
		case err == nil:
			whole = manifest
		case errors.Is(err, node.ErrAbsent) && !isOfGenesis:
			isLacking = true
			if err := folder.SaveVerifyingKeys(ctx, []record.Hash{manifest}, fetch); err != nil && !errors.Is(err, node.ErrAbsent) {
				return err
			}
		default:
			return err
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.report.ProofKeys, k.report.LacksProofKeys = whole, isLacking
	return nil
}

// saveReplacedKeys saves the verifying keys that audits of earlier proofs need. A failure is no
// fault of the round, because no verifier may have them any more.
func (k *keeper) saveReplacedKeys(ctx context.Context, folder backup.Folder, fetch backup.Fetch) {
	if k.keysAt.After(k.opened) && time.Since(k.keysAt) < replacedKeysEvery {
		return
	}
	k.keysAt = time.Now()
	wait, cancel := context.WithTimeout(ctx, replacedKeysWait)
	defer cancel()
	err := folder.SaveVerifyingKeys(wait, backup.ReplacedManifests(k.ledger), fetch)
	if err != nil && ctx.Err() == nil {
		k.node.Log.Info("the backup lacks replaced proof keys, which only audits need", "err", err)
	}
}

// checkKeys repairs the archive of keys, or reports it. That is no fault of the round, because `statnet up` saves the keys
// only after a round without one.
func (k *keeper) checkKeys(folder backup.Folder) {
	isRepaired, err := folder.RepairKeys()
	fault := ""
	switch {
	case err != nil:
		fault = err.Error()
	case isRepaired:
		k.node.Log.Warn("the backup's keys.age is written again from its copy")
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if fault != "" && fault != k.report.KeysFault {
		k.node.Log.Error("the backup lacks the computer's keys", "err", err)
	}
	k.report.KeysFault = fault
}

func (k *keeper) fetchKeyFile(ctx context.Context, digest record.Hash, max int64) ([]byte, error) {
	return k.node.Verifiers.GetKeyFile(ctx, digest[:], max)
}

// fetch implements [backup.Fetch] for lists. A quorum once had each, so it has expired if more than the others lack it.
func (k *keeper) fetch(ctx context.Context, digest record.Hash, max int64) ([]byte, error) {
	if list, ok, err := backup.ReadPartial(k.node.Config.DataDir, digest); ok || err != nil {
		return list, err
	}
	var failure error
	lacking, live := 0, k.node.Live()
	for _, v := range k.node.Verifiers.Clients() {
		list, err := v.GetBlob(ctx, digest[:], max)
		switch {
		case err == nil:
			return list, nil
		case wire.Code(err) == wire.CodeNotFound:
			lacking++
		default:
			failure = err
		}
	}
	if lacking > live.N()-live.Q() {
		return nil, backup.ErrExpired
	}
	return nil, failure
}

// fetchPack implements [backup.FetchPack].
func (k *keeper) fetchPack(ctx context.Context, name record.Hash, max int64, check func([]byte) error) ([]byte, error) {
	pack, err := k.node.Verifiers.GetNamed(ctx, name[:], max, check)
	if errors.Is(err, node.ErrAbsent) {
		return nil, backup.ErrNoPack
	}
	return pack, err
}

func (k *keeper) currentReport() backup.Report {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.holder.Complete(k.report)
}

func (k *keeper) metrics() (out []metrics.Sample) {
	k.mu.Lock()
	r, faultless := k.holder.Complete(k.report), k.faultless
	k.mu.Unlock()
	if r.Dir != "" && !r.IsInDataDir {
		out = append(out, metrics.Sample{Name: "backup_saved_seconds", Help: "when the backup last had the whole ledger, and no bad file or refused deposit, Unix time, 0 for not since the start",
			Value: unixOrZero(faultless)})
	}
	for _, id := range slices.Sorted(maps.Keys(r.Deposits)) {
		out = append(out, metrics.Sample{Name: "deposit_saved_seconds", Help: "when the gateway's newest deposit reached the backup, Unix time, 0 for none",
			Label: "gateway", Of: id, Value: unixOrZero(r.Deposits[id])})
	}
	return out
}

func unixOrZero(t time.Time) float64 { return float64(max(t.Unix(), 0)) }
