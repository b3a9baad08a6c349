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

// Remove permanently removes a node, identified by its name or Member.ID, from the cluster. The ledger records the
// given actor as the requester. The node's name stays blocked until command.AllowNode is applied. After that, a node
// can join under the same name, but only with an empty data directory.
//
// Remove fails with KindConflict if the remaining voters could not form a working majority, and with KindNotFound if
// the node does not exist.
func (n *Node) Remove(ctx context.Context, id, actor string) error {
	var w wire.Writer
	w.Text(id)
	w.Text(actor)
	local := func(ctx context.Context) error { return n.members.remove(ctx, id, actor) }
	maybeDone, err := n.runOnLeader(ctx, local, callRemove, w.Bytes())
	if maybeDone && directory.KindOf(err) == directory.KindNotFound {
		return nil // An earlier attempt succeeded, but its response was lost.
	}
	if err != nil {
		return fmt.Errorf("remove member: %w", err)
	}
	return nil
}

// WriteBackup writes an encrypted copy of view to w. It can be called on any node.
func (n *Node) WriteBackup(w io.Writer, view *state.View) error {
	// Clone the keyring, because it may be reloaded during the write. The backup's label must name the key that was
	// used to encrypt it.
	if err := storage.WriteBackup(w, view, n.config.Keyring.Clone(), n.identity); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if n.divergence.isExcluded() { // The node was excluded while the backup was being written.
		return newUnavailableError(nil, "%s", errExcluded)
	}
	return nil
}

// runOnLeader runs an operation on the leader. If this node is the leader, it runs the operation locally. Otherwise it
// sends a call of the given kind to the leader. It retries across leader changes for up to configChangeTimeout. The
// maybeDone result is true if the response to any attempt was lost.
func (n *Node) runOnLeader(
	ctx context.Context, local func(context.Context) error, kind peer.Kind, body []byte,
) (maybeDone bool, err error) {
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
			return maybeDone, newUnavailableError(errors.Join(waitErr, err), "timed out waiting for the region's leader")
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
