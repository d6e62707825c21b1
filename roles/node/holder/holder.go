// Package holder stores gateways' deposits, reads them back, and deletes former ones. It cannot open them.
//
// A ward's issuer holds them in the ward's backup folder. Any other issuer holds them in its data directory, and so does a
// verifier; see [node.Depository].
package holder

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/clock"
	"statnet/wire"
)

const (
	poll      = time.Second // between two checks of whether a listing or a read-back is due
	listEvery = time.Minute
)

// Holder implements [wire.DepositHandler]. It is safe for concurrent use, but only one goroutine may call [Holder.Keep].
//
// A call to the folder may block for ever, so none is made while a mutex is held.
type Holder struct {
	node      *node.Node
	findings  *findings
	isChanged atomic.Bool // a gateway's series has changed

	keptAt time.Time // when the time of former deposits was last counted; owned by the caller of Keep

	mu      sync.Mutex
	folder  backup.Folder             // its Dir is "" without one; guarded by mu
	roster  *config.Cluster           // for which newest was looked up; guarded by mu
	newest  map[string]time.Time      // see [backup.Report.Deposits]; guarded by mu
	listed  map[string]listedDeposits // by the id of each gateway of the roster; guarded by mu, and replaced as a whole
	uploads map[upload]bool           // those that are running; guarded by mu
	calls   map[string]int            // how many of each gateway's are running; guarded by mu

	listedAt time.Time // when [Holder.Run] last listed a folder in the data directory; guarded by mu
	fault    string    // why its last listing has failed; guarded by mu
}

// New returns a holder that takes no deposits until it is given a folder.
func New(n *node.Node) *Holder {
	found := readFindings(filepath.Join(n.Config.DataDir, findingsFile), n.Log)
	return &Holder{node: n, findings: found, uploads: map[upload]bool{}, calls: map[string]int{}}
}

// InDataDir returns a holder whose folder is in the node's data directory. Deposits leave half as much again of that disk
// free as a verifier needs.
func InDataDir(n *node.Node) *Holder {
	h, needed := New(n), n.Config.Limits.BlobFree.Bytes()
	h.folder = backup.Folder{Dir: backup.FolderIn(n.Config.DataDir), IsInDataDir: true, Reserve: cmp.Or(needed+needed/2, backup.VerifierReserve)}
	return h
}

// MoveTo gives the holder another folder, or none if its Dir is "".
func (h *Holder) MoveTo(folder backup.Folder) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if folder.Dir != h.folder.Dir {
		h.newest, h.listed = nil, nil
	}
	if h.folder = folder; folder.Dir == "" { // a later backup at the same path is a new one
		h.findings.keepOnly(nil)
	}
}

// Folder returns the holder's folder.
func (h *Holder) Folder() backup.Folder {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.folder
}

// ForgetTimes makes the next listing take the times of the deposits from the disk, which may be another one.
func (h *Holder) ForgetTimes() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.roster = nil
}

// AskForReadBack makes a read-back of all deposits due.
func (h *Holder) AskForReadBack() { h.findings.askForReadBack(time.Now()) }

// TakeChange reports whether a gateway's series has changed since the last call, so that [Holder.Keep] is due.
func (h *Holder) TakeChange() bool { return h.isChanged.Swap(false) }

// Run reads the deposits back whenever that is due, until ctx is done. It also calls [Holder.Keep] for a folder in the data
// directory. For any other, that is left to the caller.
func (h *Holder) Run(ctx context.Context) {
	var readBacks sync.WaitGroup
	defer readBacks.Wait()
	readBacks.Go(func() { // one can take hours
		for clock.Sleep(ctx, poll) {
			h.readBackIfDue(ctx, time.Now)
		}
	})
	var roster *config.Cluster
	for due := time.Now(); h.Folder().IsInDataDir; {
		if live := h.node.Live(); h.TakeChange() || live != roster || !time.Now().Before(due) {
			roster, due = live, time.Now().Add(listEvery)
			h.noteListing(h.Keep(live))
		}
		if !clock.Sleep(ctx, poll) {
			return
		}
	}
}

// Start calls [Holder.Run] in the background. stop ends it, and waits for that.
func (h *Holder) Start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { h.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

func (h *Holder) noteListing(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case err == nil:
		h.listedAt, h.fault = time.Now(), ""
	case err.Error() != h.fault:
		h.fault = err.Error()
		h.node.Log.Error("the gateways' deposits cannot be kept", "err", err)
	}
}

// Keep lists the deposits of every gateway of a roster, and counts the time of all others; see [backup.Folder.KeepDeposits].
func (h *Holder) Keep(roster *config.Cluster) error {
	h.mu.Lock()
	folder, known, isSameRoster := h.folder, maps.Clone(h.newest), roster == h.roster
	h.mu.Unlock()
	var kept []backup.Deposits
	found, listed := map[string]time.Time{}, map[string]listedDeposits{}
	for _, m := range roster.Members() {
		if m.Role != config.RoleGateway {
			continue
		}
		own := folder.DepositsOf(m.ID, m.RecordKey)
		held, err := own.Held()
		if err != nil {
			return err
		}
		kept, listed[m.ID], found[m.ID] = append(kept, own), listedDeposits{own, held}, held.Newest
		isKnown := !known[m.ID].IsZero() && isSameRoster
		if isKnown && held.Series != 0 { // the disk's clock may be wrong
			found[m.ID] = known[m.ID]
		}
	}
	h.setListing(roster, listed, found, known)
	for _, l := range listed { // only now, because the listing before may be one without deposits
		if l.held.Series != 0 {
			h.findings.noteListed(l.own)
		}
	}
	h.findings.keepOnly(kept)
	elapsed := time.Since(h.keptAt)
	h.keptAt = time.Now()
	return folder.KeepDeposits(kept, elapsed)
}

// setListing replaces the times of the newest deposits, except for those that have arrived since it had the ones before.
func (h *Holder) setListing(roster *config.Cluster, listed map[string]listedDeposits, found, before map[string]time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id := range found {
		if now := h.newest[id]; !now.Equal(before[id]) {
			found[id] = now
		}
	}
	h.roster, h.newest, h.listed = roster, found, listed
}

func (h *Holder) currentListing() map[string]listedDeposits {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.listed
}

// Complete returns a report with what is known of the deposits of every gateway of the roster. For a folder in the data
// directory it also fills in the rest.
func (h *Holder) Complete(r backup.Report) backup.Report {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.folder.IsInDataDir {
		r = backup.Report{Dir: h.node.Config.DataDir, IsInDataDir: true, Saved: h.listedAt, Fault: h.fault}
	}
	r.Deposits, r.Damaged, r.Refused = maps.Clone(h.newest), map[string]string{}, map[string]string{}
	for id, listed := range h.listed {
		found := h.findings.of(listed.own)
		if damage := listed.damage(found); damage != "" {
			r.Damaged[id] = damage
		}
		if cause := found.refusal(time.Now()); cause != "" {
			r.Refused[id] = cause
		}
	}
	return r
}

// WithReport returns a status handler that adds the holder's report for an operator, if there is anything to report.
func (h *Holder) WithReport(status func(context.Context) (wire.NodeStatus, error)) func(context.Context) (wire.NodeStatus, error) {
	return func(ctx context.Context) (wire.NodeStatus, error) {
		s, err := status(ctx)
		if err != nil || wire.PeerFrom(ctx).Role != config.RoleOperator {
			return s, err
		}
		r := h.Complete(backup.Report{})
		hasDeposits := slices.ContainsFunc(slices.Collect(maps.Values(r.Deposits)), func(t time.Time) bool { return !t.IsZero() })
		if hasDeposits || r.HasBadFiles() || r.Fault != "" {
			r.AddTo(s.Detail)
		}
		return s, nil
	}
}
