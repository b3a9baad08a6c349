package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file limits a setup link to one setup, or one rotation, of directory sync. Its holder has no account, so nothing reports their
// departure, and a SCIM credential would outlast the link.

// checkSetupLinkUnspent refuses a SCIM credential to a link that is older than the organization's newest one. The link may try again
// until the first user arrives.
func (tx *txn) checkSetupLinkUnspent(o *state.Organization) *directory.Error {
	if link, ok := tx.state.KeyByActor(tx.organizationID, tx.actor); ok && link.IsSpent && o.UserCount(directory.SourceSCIM) > 0 {
		return directory.Errorf(directory.KindForbidden, "",
			"directory sync is already set up, so this link cannot create another SCIM token; ask for a new setup link")
	}
	return nil
}

// noteNewCredential records that the organization has a new bearer token, OAuth client or client secret.
func (tx *txn) noteNewCredential(o *state.Organization) {
	tx.state.PutSyncContact(o, o.SyncContact().WithNewCredential(tx.now))
	tx.spendSetupLinks(o, func(*directory.Key) bool { return true })
}

func (tx *txn) spendSetupLinks(o *state.Organization, isOlder func(link *directory.Key) bool) {
	if tx.state.Level() < levels.V0_44 {
		return
	}
	for _, link := range slices.Collect(tx.state.KeysOf(o.Record().ID)) {
		if next := *link; link.Kind == directory.KeySetupLink && !link.IsSpent && isOlder(link) {
			next.IsSpent = true
			state.Keys.Put(tx.state, &next)
		}
	}
}

// spendEarlierSetupLinks applies the rule to the links from before v0.44. The time of a client's last rotation is not stored.
func (tx *txn) spendEarlierSetupLinks(o *state.Organization) {
	newest := o.SyncContact().AwaitedSince
	for token := range o.TokensOf(directory.TokenBearer, "") {
		newest = max(newest, token.Created)
	}
	for client := range o.SCIMClients() {
		newest = max(newest, client.Created)
	}
	for retired := range o.RetiredCredentials() {
		if retired.Kind != directory.CredentialRefreshToken {
			newest = max(newest, retired.Created)
		}
	}
	if sync, ok := o.GoogleSync(); ok {
		newest = max(newest, sync.Created)
	}
	tx.spendSetupLinks(o, func(link *directory.Key) bool { return link.Created <= newest })
}
