package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

// Remove permanently removes a member from the cluster; id is a node's name or a Member.ID. It fails with KindConflict if the
// remaining voters could not form a working majority, and with KindNotFound if there is no such member. Afterwards no node can
// join under that name until command.AllowNode, and then only with an empty data directory. actor is who asked for it, as
// recorded in the ledger.
func (n *Node) Remove(ctx context.Context, id, actor string) error {
	var w wire.Writer
	w.Text(id)
	if n.members.removals.isSupported() { // a leader of an older release takes no more
		w.Text(actor)
	}
	local := func(ctx context.Context) error { return n.members.remove(ctx, id, actor) }
	maybeDone, err := n.runOnLeader(ctx, local, callRemove, w.Bytes())
	if maybeDone && directory.KindOf(err) == directory.KindNotFound {
		return nil // an earlier try did it, and its answer was lost
	}
	if err != nil {
		return fmt.Errorf("remove member: %w", err)
	}
	return nil
}

// Backup writes an encrypted copy of the ledger to w, as the view shows it. Any node can make it.
func (n *Node) Backup(w io.Writer, view *state.View) error {
	// The label must name the key that seals the backup, even if the key ring is reloaded in between.
	if err := storage.WriteBackup(w, view, n.config.Keyring.Clone(), n.identity); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if n.divergence.isExcluded() { // It happened while the backup was written.
		return unavailableError(nil, "%s", errExcluded)
	}
	return nil
}

// runOnLeader has the leader do something, here or on another node, and tries again while leadership moves, for as long as a
// change of the configuration may take. perhaps tells that the answer to a try was lost.
func (n *Node) runOnLeader(ctx context.Context, local func(context.Context) error, kind peer.Kind, body []byte) (maybeDone bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
	defer cancel()
	backoff := minRetryDelay
	for {
		leader := n.leadership.current.Load()
		err := errNoLeader
		if leader.self {
			err = local(ctx)
		} else if leader.isKnown() {
			err = n.callLeader(ctx, leader, kind, body)
		}
		if err == nil {
			return maybeDone, nil
		}
		status := statusForError(err)
		if status != statusRetry && status != statusUnknown && !errors.Is(err, errNoLeader) {
			return maybeDone, err
		}
		maybeDone = maybeDone || status == statusUnknown
		if waitErr := leader.waitBeforeRetry(ctx, n.stopped, &backoff); waitErr != nil {
			return maybeDone, unavailableError(errors.Join(waitErr, err), "the region's leader could not do it in time")
		}
	}
}

func (n *Node) callLeader(ctx context.Context, leader *leader, kind peer.Kind, body []byte) error {
	resp, err := n.callers.Call(ctx, leader.address, nil, kind, body)
	if err != nil {
		return err
	}
	_, err = decodeResponse(resp)
	return err
}
