package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"domicile/internal/api"
	"domicile/internal/seal"
)

const (
	// keyringInterval is how often the keyring file is read.
	keyringInterval = 2 * time.Second
	// maxKeyringInterval caps the backoff after a keyring is rejected. The backoff is needed because each attempt may
	// query every node and read the backups.
	maxKeyringInterval = time.Minute
)

// keyringReloader passes reload requests to watchKeyring, and makes the last reload error available to the rest of the
// node.
type keyringReloader struct {
	requests chan struct{} // buffered, with capacity 1
	lastErr  atomic.Value  // string; the error of the last reload, or "" if it succeeded
}

func newKeyringReloader() *keyringReloader { return &keyringReloader{requests: make(chan struct{}, 1)} }

// requestReload triggers a keyring reload and returns immediately. A key management service may take minutes to
// respond, which must not delay the reload of other settings.
func (r *keyringReloader) requestReload() {
	select {
	case r.requests <- struct{}{}:
	default:
	}
}

// lastError returns the reason why the last reload of the keyring failed, or "" if it succeeded.
func (r *keyringReloader) lastError() string {
	msg, _ := r.lastErr.Load().(string)
	return msg
}

// watchKeyring reloads the keyring until ctx is canceled. It polls keyring_file, but runs keyring_command only on
// request, because each run may cost money or need a fresh credential. It retries the command only if the region was
// not yet ready to switch to the new keyring.
func (n *node) watchKeyring(ctx context.Context) {
	reloads, fromFile := n.keys.reloads, len(n.cfg.KeyringCommand) == 0
	interval, retrying := keyringInterval, false
	for {
		var due <-chan time.Time
		if fromFile || retrying {
			due = time.After(interval)
		}
		requested := false
		select {
		case <-ctx.Done():
			return
		case <-reloads.requests:
			requested, interval = true, keyringInterval
		case <-due:
		}
		next, err := loadKeyring(ctx, n.cfg)
		changed := err == nil && !next.Equal(n.keys.keyring)
		if changed {
			err = n.replaceKeyring(ctx, next)
		}
		if ctx.Err() != nil {
			return
		}
		if retrying = changed && err != nil; retrying {
			interval = min(2*interval, maxKeyringInterval)
		} else {
			interval = keyringInterval
		}
		n.recordKeyringReload(err, changed || requested && !fromFile, requested)
	}
}

// recordKeyringReload records the result of a reload. It logs each error when it first occurs, and again after each explicit
// reload request.
func (n *node) recordKeyringReload(err error, loaded, requested bool) {
	reloads, ring := n.keys.reloads, n.keys.keyring
	previous := reloads.lastError()
	if err != nil {
		reloads.lastErr.Store(err.Error())
		if requested || err.Error() != previous {
			n.logger.Error("rejected the new keyring and kept the previous one", "error", err)
		}
		return
	}
	reloads.lastErr.Store("")
	if loaded || previous != "" {
		n.logger.Info("loaded the keyring", "active", ring.ActiveID(), "keys", ring.IDs())
	}
}

// replaceKeyring switches the node to a new keyring, unless that could leave this node or its peers unable to decrypt
// data. Adding keys is always safe.
func (n *node) replaceKeyring(ctx context.Context, next *seal.Keyring) error {
	ring, nextIDs := n.keys.keyring, next.IDs()
	dropped := slices.DeleteFunc(ring.IDs(), func(id string) bool { return slices.Contains(nextIDs, id) })
	activates := next.ActiveID() != ring.ActiveID()
	if activates || len(dropped) > 0 {
		// Use the same residency report as "pki rotate-keyring --status", so that the node and that command always
		// agree.
		operator := api.Call{Caller: api.Caller{Authority: api.Operator}}
		region, err := api.Run(ctx, n.services.Console, api.Do.GetResidency, operator, api.None{})
		if err != nil {
			return fmt.Errorf("cannot check which keys the region needs: %w", err)
		}
		err = checkRemovedKeys(region.Keyring, dropped)
		if err == nil && activates {
			err = checkCanActivateKey(region.Nodes, n.keys.credentials.Identity().Node, next.ActiveID())
		}
		if err != nil {
			return err
		}
	}
	ring.Replace(next)
	// Save the outbound call counts now, so that they are encrypted with the new key. The old key might be removed
	// before the next periodic save, which can be minutes away.
	if err := n.saveEgressCounts(); err != nil {
		n.logger.Warn("failed to save outbound call counts", "error", err)
	}
	return nil
}

// checkRemovedKeys returns an error if a key that was removed from the keyring may still be needed.
func checkRemovedKeys(usage api.Keyring, dropped []string) error {
	for _, key := range usage.Keys {
		if key.Unused || !slices.Contains(dropped, key.ID) {
			continue
		}
		var reasons []string
		if len(key.Active) > 0 {
			reasons = append(reasons, "active on "+strings.Join(key.Active, ", "))
		}
		if key.Secrets > 0 {
			reasons = append(reasons, fmt.Sprint("stored secrets: ", key.Secrets))
		}
		if key.Backups > 0 {
			reasons = append(reasons, fmt.Sprint("scheduled backups: ", key.Backups))
		}
		if len(usage.Unknown) > 0 {
			reasons = append(reasons, "may be needed by "+strings.Join(usage.Unknown, ", "))
		}
		return fmt.Errorf("the new keyring is missing key %s, which is still needed (%s). Add the key back, or run 'domicile pki rotate-keyring --status' for details",
			key.ID, strings.Join(reasons, "; "))
	}
	return nil
}

// checkCanActivateKey returns an error if another node might lack the given key, because that node could not decrypt
// this node's data.
//
// A key that is already active on a peer is always accepted. Rejecting it would protect nothing, and could keep this
// node from decrypting the peer's data.
func checkCanActivateKey(nodes []api.NodeReport, self, key string) error {
	var lacking, unreachable []string
	for _, node := range nodes {
		switch {
		case node.Node == self:
		case node.ActiveKey == key:
			return nil
		case node.Problem != "":
			unreachable = append(unreachable, node.Node)
		case !slices.Contains(node.Keys, key):
			lacking = append(lacking, node.Node)
		}
	}
	if len(lacking) > 0 {
		return fmt.Errorf("cannot activate key %s because it is missing on %s. First add the key to every node's keyring, with the old key still active",
			key, strings.Join(lacking, ", "))
	}
	if len(unreachable) > 0 {
		return fmt.Errorf("cannot activate key %s because some nodes did not report their keys (%s). Start, upgrade or remove those nodes",
			key, strings.Join(unreachable, ", "))
	}
	return nil
}
