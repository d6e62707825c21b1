package consensus

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/internal/fanout"
)

// Every return begins a new incarnation of a verifier, and the earlier ones must never act again.
// The returning verifier signs a number above theirs, which all other verifiers store. Verifiers
// exchange these announcements when they meet, so a former disk stops at its first meeting. Until
// then it signs nothing (see [Node.MaySign]) and takes no part in Raft (see raft_fence.go).
const (
	meetRetry   = 200 * time.Millisecond // between two rounds while the node may not sign
	meetTimeout = 2 * time.Second        // of one call
	meetEvery   = 60                     // heartbeats between two rounds while all is well
)

var keyIncarnations = []byte("incarnations") // in raft.db

// announcement is a verifier's signed statement that an incarnation has begun. No other verifier
// can forge one, and so stop it.
type announcement struct {
	_      struct{} `cbor:",toarray"`
	Number uint64
	Sig    []byte
}

func announcementBytes(origin, id string, number uint64) []byte {
	return fmt.Appendf(nil, "statnet/return/v1\x00%s\x00%s\x00%d", origin, id, number)
}

// incarnations is what a verifier knows of returns. A stored value is never modified.
type incarnations struct {
	_            struct{}                `cbor:",toarray"`
	Own          uint64                  // of this disk; 0 unless it has announced a return
	Newest       map[string]announcement // by verifier id
	FetchesBlobs bool                    // its return has reached the last stage, and blobs may be missing
}

// of returns the number of the newest known incarnation of a verifier, or 0.
func (i *incarnations) of(id string) uint64 { return i.Newest[id].Number }

// standing is what each of two verifiers says when they meet.
type standing struct {
	_      struct{} `cbor:",toarray"`
	Own    uint64
	Newest map[string]announcement
	Stage  returnStage
	Term   uint64 // 0 unless it takes part in Raft
	Size   uint64
	Root   record.Hash
	Roster uint64 // leaf of the newest cosigned list of verifiers
}

func (s standing) of(id string) uint64 { return s.Newest[id].Number }

// meeting is the reply of verifier id.
type meeting struct {
	standing
	id  string
	err error
}

func (n *Node) loadIncarnations() error {
	known := &incarnations{Newest: map[string]announcement{}}
	n.incarnations.Store(known)
	data, err := n.store.Get(keyIncarnations)
	if errors.Is(err, raftstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return record.DecodeStrict(data, known)
}

// changeIncarnations stores a change, and only then acts on it.
func (n *Node) changeIncarnations(change func(*incarnations)) error {
	n.incarnationsMu.Lock()
	defer n.incarnationsMu.Unlock()
	next := *n.incarnations.Load()
	next.Newest = maps.Clone(next.Newest)
	change(&next)
	data, err := record.EncodeStrict(next)
	if err == nil {
		err = n.store.Set(keyIncarnations, data)
	}
	if err == nil {
		n.incarnations.Store(&next)
	}
	return err
}

// announceReturn gives this disk a number above that of every earlier incarnation. Time and chance
// set apart disks that return at once.
func (n *Node) announceReturn() error {
	var chance [4]byte
	_, _ = rand.Read(chance[1:]) // it never fails
	number := max(n.incarnations.Load().of(n.cfg.ID), uint64(max(n.cfg.Now().Unix(), 0))<<24) + 1 + uint64(binary.BigEndian.Uint32(chance[:]))
	sig, err := n.cfg.RecordKey.Sign(announcementBytes(n.replica.Origin, n.cfg.ID, number))
	if err != nil {
		return fmt.Errorf("announce the return: %w", err)
	}
	return n.changeIncarnations(func(i *incarnations) { i.Own, i.Newest[n.cfg.ID] = number, announcement{Number: number, Sig: sig} })
}

// checkNotSuperseded returns [chain.ErrSuperseded] if this verifier has returned on another disk.
func (n *Node) checkNotSuperseded() error {
	known := n.incarnations.Load()
	awaitsNumber := known.Own == 0 && n.stage() == stageAsk
	if known.of(n.cfg.ID) > known.Own && !awaitsNumber {
		return chain.ErrSuperseded
	}
	return nil
}

// learn stores the valid announcements of a peer that are news, and halts a superseded node.
func (n *Node) learn(s standing) error {
	for _, r := range n.rosters() {
		for _, v := range r.Verifiers {
			a := s.Newest[v.ID]
			if a.Number <= n.incarnations.Load().of(v.ID) || !ed25519.Verify(v.RecordKey[:], announcementBytes(n.replica.Origin, v.ID, a.Number), a.Sig) {
				continue
			}
			err := n.changeIncarnations(func(i *incarnations) {
				if a.Number > i.of(v.ID) {
					i.Newest[v.ID] = a
				}
			})
			if err != nil {
				return err
			}
			n.log.Info("a verifier has been restored from its backup file, and its former disk is refused", "peer", v.ID)
		}
	}
	err := n.checkNotSuperseded()
	if err != nil {
		n.halt(err)
	}
	return err
}

// ownStanding returns this node's encoded standing. It reads the announcements first, so the
// term and the ledger include all that the node has requested of the disks that those supersede.
func (n *Node) ownStanding() ([]byte, error) {
	known := n.incarnations.Load()
	s := standing{Own: known.Own, Newest: known.Newest, Stage: n.stage()}
	if r := n.raftIfRunning(); r != nil && n.haltedErr() == nil && !n.AwaitsUpgrade() {
		s.Term = r.CurrentTerm()
	}
	n.replica.RLock()
	defer n.replica.RUnlock()
	s.Size, s.Root = n.replica.Tree.Size(), n.replica.Tree.Root()
	for _, r := range n.replica.Rosters() {
		if r.Leaf < n.replica.Newest.Size {
			s.Roster = r.Leaf
		}
	}
	return record.EncodeStrict(s)
}

// Meet takes the standing of another verifier, and returns this one's. Announcements are on disk
// when it returns.
func (n *Node) Meet(_ context.Context, data []byte) ([]byte, error) {
	var s standing
	if err := record.DecodeStrict(data, &s); err != nil {
		return nil, &fsm.Refusal{Code: fsm.Malformed, Text: err.Error()}
	}
	if err := n.learn(s); err != nil {
		return nil, fmt.Errorf("%w: %w", chain.ErrStopped, err)
	}
	if s.Stage == stageCheckpoint && !n.timeIsWithin(cutWhileBusy*time.Millisecond) { // an idle ledger would keep it waiting for minutes
		n.replica.Lock()
		n.wantsCut = true
		n.replica.Changed.Broadcast()
		n.replica.Unlock()
	}
	return n.ownStanding()
}

// meet exchanges standings with verifiers, and yields their replies as they arrive.
func (n *Node) meet(ctx context.Context, who []record.GenesisVerifier) iter.Seq[meeting] {
	ask := func(ctx context.Context, i int) (s standing, err error) {
		ctx, cancel := context.WithTimeout(ctx, meetTimeout)
		defer cancel()
		data, err := n.ownStanding()
		if err == nil {
			data, err = n.cfg.Peers.Meet(ctx, who[i].ID, data)
		}
		if err == nil {
			err = record.DecodeStrict(data, &s)
		}
		if err != nil {
			n.log.Debug("meet", "peer", who[i].ID, "err", err)
			return standing{}, err
		}
		return s, n.learn(s)
	}
	return func(yield func(meeting) bool) {
		for r := range fanout.Ask(ctx, len(who), ask) {
			if !yield(meeting{r.Value, who[r.From].ID, r.Err}) {
				return
			}
		}
	}
}

// meetLoop meets the other verifiers at the start, and later mainly when no leader calls, which is
// how a former disk fares that has never been stopped.
func (n *Node) meetLoop(ctx context.Context) error {
	for idle := meetEvery; ; idle++ {
		r := n.raftIfRunning()
		if r == nil {
			return nil
		}
		_, leader := r.LeaderWithID()
		isUrgent := !n.confirmed.Load() || n.abstains()
		if isUrgent || leader == "" || idle >= meetEvery {
			idle = 0
			n.confirmDisk(ctx)
		}
		pause := n.cfg.Heartbeat
		if isUrgent {
			pause = meetRetry
		}
		if !ledger.Wait(ctx, nil, time.After(pause)) {
			return nil
		}
	}
}

// confirmDisk lets the node sign once f+1 other verifiers know of no later incarnation, because one
// of them is honest. It never requires more verifiers than a quorum does. Where all must sign, one
// suffices, so that a broken link between two followers stops nothing.
func (n *Node) confirmDisk(ctx context.Context) {
	active, _ := n.presentRosters()
	need, others := min(active.F+1, active.Q-1), n.othersOf(active)
	if int(active.Q) == len(active.Verifiers) {
		need = min(need, 1)
	}
	confirm := func() {
		if need == 0 && !n.confirmed.Swap(true) {
			n.replica.Changed.Broadcast()
		}
	}
	confirm()
	var silent []string
	for r := range n.meet(ctx, others) {
		isInformed := r.err == nil && r.Stage != stageAsk && r.Own >= n.incarnations.Load().of(r.id)
		if isInformed {
			need -= min(need, 1)
		} else {
			silent = append(silent, r.id)
		}
		confirm()
	}
	slices.Sort(silent)
	who := strings.Join(silent, " or ")
	n.unconfirmedBy.Store(&who)
}

// MaySign returns an error while this verifier must put its signature on nothing, because its disk
// may have been superseded, or its return has not yet brought back the ledger.
func (n *Node) MaySign() error {
	var why string
	switch who := n.unconfirmedBy.Load(); {
	case n.stage() == stageAsk, n.stage() == stageFollow:
		why = "its return has fetched the ledger"
	case n.checkNotSuperseded() != nil:
		return fmt.Errorf("%w: %w", chain.ErrStopped, chain.ErrSuperseded)
	case n.confirmed.Load():
		return nil
	case who != nil && *who != "":
		why = *who + " has answered it"
	default:
		why = "other verifiers have answered it"
	}
	return mustWait("signs nothing until " + why)
}

// mustWait is a [chain.ErrUnavailable] that says only what the node waits for.
type mustWait string

// Error implements error.
func (e mustWait) Error() string { return string(e) }

// Unwrap returns [chain.ErrUnavailable].
func (mustWait) Unwrap() error { return chain.ErrUnavailable }
