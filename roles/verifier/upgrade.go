package verifier

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/fanout"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// From protocol version 5 on, an upgrade is an ordinary ROSTER that every current verifier has
// approved. The status calls a protocol version "rules". Until that ROSTER is logged,
// the ledger keeps the older version and the older build can take over again. Package consensus
// first upgrades a ledger of version 1 to 4 to version 5. From there the next step is to
// [fsm.OldestServed], and queries pause until it is taken. A further step also waits for the other
// nodes, while queries continue: see upgrade_callers.go.
//
//	each updated verifier ─ROSTER of kind 2─▶ all others ─n approvals─▶ ledger
//	                                            └─refusal, timeout─▶ holdouts ─▶ status

// upgradeRetry is the pause between two upgrade proposals.
const upgradeRetry = 2 * time.Second

// awaitsOtherNodes ends the refusal of a verifier that is updated, but still waits for other nodes.
// Other verifiers match it.
const awaitsOtherNodes = "this verifier waits for the update of other nodes"

// holdouts lists the verifiers, by id in roster order, that did not approve this build's protocol.
type holdouts struct {
	tooOld       []string // their build does not know the protocol
	unresponsive []string // they did not answer, or their ledger is not at the same ROSTER
}

// upgradeDue reports whether the ledger must be upgraded before this build serves queries.
func (v *Verifier) upgradeDue() (due bool) {
	v.Ledger.View(func(s *fsm.State) { due = !s.IsServed() })
	return due
}

// isLedgerCurrent reports whether the ledger has this build's protocol.
func (v *Verifier) isLedgerCurrent() (current bool) {
	v.Ledger.View(func(s *fsm.State) { current = s.IsCurrent() })
	return current
}

// upgradeLedger proposes newer protocols until the ledger has this build's or ctx ends.
func (v *Verifier) upgradeLedger(ctx context.Context) error {
	if err := v.callers.load(v.Dir, v.Now()); err != nil {
		v.Log.Warn("the earlier calls of older builds are forgotten", "file", olderCallsFile, "err", err)
	}
	for logged := ""; !v.isLedgerCurrent(); {
		if err := v.proposeProtocol(ctx); err != nil && ctx.Err() == nil {
			v.Log.Debug("newer ledger rules were not accepted", "rules", fsm.Version, "err", err)
		}
		v.saveCallers()
		if text := v.upgradeProgress(); text != logged && text != "" {
			logged = text
			v.logUpgradeWait(text)
		}
		if !clock.Sleep(ctx, upgradeRetry) {
			return ctx.Err()
		}
	}
	_ = os.Remove(filepath.Join(v.Dir, olderCallsFile)) // it seldom exists, and does no harm
	return nil
}

// saveCallers stores the calls of older builds while an upgrade waits for them.
func (v *Verifier) saveCallers() {
	if v.upgradeDue() || v.isLedgerCurrent() {
		return
	}
	if err := v.callers.save(v.Dir, v.Now()); err != nil { // the next round tries again
		v.Log.Debug("cannot store the calls of older builds", "err", err)
	}
}

func (v *Verifier) logUpgradeWait(progress string) {
	if v.upgradeDue() {
		v.Log.Info("queries pause until the ledger is upgraded", "progress", progress)
		return
	}
	v.Log.Info("the ledger's upgrade waits; queries continue", "progress", progress)
}

// proposeProtocol asks every other verifier to approve the next protocol, and submits the ROSTER
// if all do. It notes those that do not.
func (v *Verifier) proposeProtocol(ctx context.Context) (err error) {
	var body record.RosterBody
	var keys map[string][32]byte
	v.Ledger.View(func(s *fsm.State) {
		body = protocolRoster(s, nextProtocol(s))
		keys, _ = s.Approvers(record.TypeRoster, record.RosterProtocol)
		err = s.CheckRoster(&body)
	})
	if _, member := keys[v.Signer.Path()]; err != nil || !member || !v.mayBegin(body.Rules) {
		v.holdouts.Store(nil)
		return err
	}
	approvals, missing, err := v.collectProtocolApprovals(ctx, body, keys)
	if v.holdouts.Store(missing); err != nil || len(approvals) < len(keys) {
		return err
	}
	slices.SortFunc(approvals, func(a, b record.Approval) int { return strings.Compare(a.Path, b.Path) })
	return v.submitRecord(ctx, &record.Roster{Body: body, Approvals: approvals})
}

// nextProtocol returns the version to which this build upgrades a ledger next.
func nextProtocol(s *fsm.State) uint64 {
	if s.IsServed() {
		return fsm.Version
	}
	return fsm.OldestServed
}

// mayBegin reports whether the nodes other than the verifiers are ready for a protocol version.
// They have no say in the steps up to [fsm.OldestServed], before which no query is answered.
func (v *Verifier) mayBegin(protocol uint64) bool {
	var next uint64
	var isServed bool
	v.Ledger.View(func(s *fsm.State) { next, isServed = nextProtocol(s), s.IsServed() })
	if isServed {
		return v.mayLeaveServedVersion()
	}
	return !fsm.IsOlder(next, protocol)
}

// protocolRoster returns the body of the next ROSTER if it begins the given protocol.
func protocolRoster(s *fsm.State, protocol uint64) record.RosterBody {
	return record.RosterBody{Seq: s.RosterSeq() + 1, Kind: record.RosterProtocol, Rules: protocol}
}

// collectProtocolApprovals returns the valid approvals of body, including this verifier's. Unlike
// [Verifier.collectApprovals] it continues after a refusal, because operators need every holdout named.
func (v *Verifier) collectProtocolApprovals(ctx context.Context, body record.RosterBody, keys map[string][32]byte) ([]record.Approval, *holdouts, error) {
	own, err := record.Approve(v.Origin, v.Signer, record.TypeRoster, body)
	if err != nil {
		return nil, nil, err
	}
	encoded, err := record.EncodeStrict(body)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, approveTimeout)
	defer cancel()
	others := v.peerIDs()
	approvals, answers := []record.Approval{own}, map[string]error{}
	for r := range fanout.Ask(ctx, len(others), func(ctx context.Context, i int) (record.Approval, error) {
		return v.requestApproval(ctx, others[i], record.TypeRoster, encoded)
	}) {
		if r.Err == nil {
			_, r.Err = fsm.CheckApprovals(v.Origin, record.TypeRoster, body, []record.Approval{r.Value}, keys)
		}
		if answers[others[r.From]] = r.Err; r.Err == nil {
			approvals = append(approvals, r.Value)
		}
	}
	missing := &holdouts{}
	for _, id := range others {
		switch err, answered := answers[id]; {
		case lacksProtocol(err):
			missing.tooOld = append(missing.tooOld, id)
		case err != nil && strings.HasSuffix(err.Error(), awaitsOtherNodes): // its own status names them
		case err != nil || !answered:
			missing.unresponsive = append(missing.unresponsive, id)
		}
	}
	return approvals, missing, nil
}

// lacksProtocol reports whether err is how a build refuses a version that it does not know: the build
// of protocol version 5 with CodePhase, earlier builds with CodeMalformed or, lacking the call, with
// CodeInternal, and later builds as [Verifier.approveProtocol] does.
func lacksProtocol(err error) bool {
	return slices.Contains([]string{wire.CodePhase, wire.CodeMalformed, wire.CodeInternal, string(fsm.Unsupported)}, wire.Code(err))
}

// approveProtocol returns nil if b is the next ROSTER and only begins a version that this build knows,
// and for which the other nodes are ready. It may be older than its own, so that the other verifiers
// need not wait for a second update.
func (v *Verifier) approveProtocol(_ context.Context, _ string, b *record.RosterBody) (err error) {
	if fsm.IsUnknown(b.Rules) {
		return wire.NewError(string(fsm.Unsupported), "approve rules %d: this build knows rules up to %d", b.Rules, fsm.Version)
	}
	v.Ledger.View(func(s *fsm.State) {
		if want := protocolRoster(s, b.Rules); !reflect.DeepEqual(*b, want) {
			err = fmt.Errorf("got a ROSTER of kind %d with seq %d, want kind %d with seq %d and no other change", b.Kind, b.Seq, want.Kind, want.Seq)
			return
		}
		err = s.CheckRoster(b)
	})
	if err != nil {
		return wire.NewError(wire.CodeStale, "approve rules %d: %v", b.Rules, err)
	}
	if !v.mayBegin(b.Rules) {
		return wire.NewError(wire.CodeStale, "approve rules %d: %s", b.Rules, awaitsOtherNodes)
	}
	return nil
}

// upgradeProgress says what this build's protocol waits for. It is empty once the ledger has it.
func (v *Verifier) upgradeProgress() (text string) {
	if awaited := v.awaitedNodes(); !awaited.IsEmpty() {
		return awaited.Describe(fsm.Version)
	}
	missing := v.holdouts.Load()
	v.Ledger.View(func(s *fsm.State) {
		lists := s.Rosters()
		switch newest := lists[len(lists)-1]; {
		case s.IsCurrent():
		case newest.From == fsm.Pending && s.IsServed():
			text = fmt.Sprintf("rules %d begin when the verifiers of leaf %d have taken over", nextProtocol(s), newest.Leaf)
		case newest.From == fsm.Pending:
			text = fmt.Sprintf("rules %d begin when the verifiers of leaf %d have taken over; until then only the older build serves queries", nextProtocol(s), newest.Leaf)
		default:
			text = fmt.Sprintf("rules %d begin when all %d verifiers know them", nextProtocol(s), len(newest.Verifiers)) + missing.describe()
		}
	})
	return text
}

// describe returns the end of a sentence that names the holdouts; h may be nil.
func (h *holdouts) describe() (text string) {
	if h != nil && len(h.tooOld) > 0 {
		text += "; too old: " + strings.Join(h.tooOld, ", ")
	}
	if h != nil && len(h.unresponsive) > 0 {
		text += "; no answer: " + strings.Join(h.unresponsive, ", ")
	}
	return text
}
