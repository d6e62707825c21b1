package consensus

import (
	"context"
	"slices"

	"statnet/chain/note"
	"statnet/chain/record"
)

// openHandover returns the size and the policy of the newest roster's handover checkpoint, if this
// node has applied its CUT and has not yet seen it cosigned. The caller must hold the replica's lock.
func (n *Node) openHandover() (size uint64, p note.Policy, ok bool) {
	lists := n.replica.Rosters()
	size = lists[len(lists)-1].From
	if size > n.replica.Tree.Size() || size <= n.replica.Newest.Size {
		return 0, p, false
	}
	p = n.replica.PolicyAt(size)
	return size, p, p.Handover != nil
}

// IsHandingOver reports whether path is a verifier of the previous roster whose cosignature counts
// on a handover checkpoint that this node has not yet seen cosigned.
func (n *Node) IsHandingOver(path string) bool {
	n.replica.RLock()
	defer n.replica.RUnlock()
	_, p, ok := n.openHandover()
	return ok && slices.ContainsFunc(p.Handover.Cosigners, func(c note.Cosigner) bool { return record.RoleVerifier+"/"+c.ID == path })
}

// missingFromHandover returns the sorted ids of the verifiers of both rosters whose cosignatures on
// an open handover checkpoint this node lacks. The caller must hold the replica's lock.
func (n *Node) missingFromHandover() (ids []string) {
	size, p, ok := n.openHandover()
	if !ok {
		return nil
	}
	for _, c := range slices.Concat(p.Handover.Cosigners, p.Cosigners) {
		if !slices.ContainsFunc(n.lines[c.ID], func(h heldLine) bool { return h.cp.Size == size && h.line.KeyID == c.KeyID() }) {
			ids = append(ids, c.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// fetchNoteIfAwaited asks peer id for its newest note while a handover keeps this node from
// signing. A new verifier has seen no earlier handover cosigned, and if the next checkpoint needs
// its signature, no peer has a newer note to push. Nor does a peer push again what a former disk has received.
func (n *Node) fetchNoteIfAwaited(ctx context.Context, id string) {
	n.replica.RLock()
	awaits := n.awaitsHandover(n.replica.Tree.Size()) || n.stage() == stageCheckpoint
	n.replica.RUnlock()
	if !awaits {
		return
	}
	call, cancel := context.WithTimeout(ctx, pushTimeout)
	defer cancel()
	data, err := n.cfg.Peers.Checkpoint(call, id)
	if err == nil {
		err = n.AcceptNote(call, data)
	}
	if err != nil && ctx.Err() == nil {
		n.log.Debug("fetch note", "peer", id, "err", err)
	}
}
