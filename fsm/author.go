package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file records the authors of what outlasts its creator's request: invitations, secrets and receivers of data.

// author returns the author of what the command creates, for a record that has had one since the given level.
func (tx *txn) author(since uint64) directory.Author {
	if tx.state.Level() < since {
		return directory.Author{}
	}
	author := tx.state.AuthorOf(tx.organizationID, tx.actor)
	if tx.state.Level() < levels.V0_44 {
		author.Keys = ""
	}
	return author
}

// A receiverChange says what a command does to the URLs of a webhook or an application.
type receiverChange int

const (
	sameReceivers   receiverChange = iota
	editedReceivers                // some of the earlier ones remain
	newReceivers
)

// nextAuthors returns the authors of a webhook, an application or an API after a change. If a person replaces the secret that the overview
// asks about, that answers for the receivers too. A key's rotation does not, because nobody has looked.
func (tx *txn) nextAuthors(old directory.Authors, receivers receiverChange, hasNewSecret, isRotating bool) directory.Authors {
	next, caller := old, tx.author(levels.V0_44)
	switch isAnswer := hasNewSecret && caller.Keys == "" && tx.state.HasCreatorLeft(tx.organizationID, old, tx.now); {
	case isAnswer, receivers == newReceivers:
		next.Receiver = caller
	case receivers == editedReceivers:
		next.Receiver = old.Receiver.Join(caller)
	}
	if hasNewSecret {
		next.Secret, next.Previous = caller, old.Secret
	}
	if !isRotating {
		next.Previous = directory.Author{}
	}
	return next
}

// compareReceivers takes the lists of URLs before and after a change.
func compareReceivers(old, next []string) receiverChange {
	switch {
	case slices.Equal(old, next):
		return sameReceivers
	case slices.ContainsFunc(next, func(url string) bool { return slices.Contains(old, url) }):
		return editedReceivers
	}
	return newReceivers
}

// revokeAuthors stops the invitations of a key that no longer exists, and lists its other work. It reports whether there was any.
func (tx *txn) revokeAuthors(id directory.KeyID) bool {
	revoked := directory.ActorKeyPrefix + string(id)
	isRevoked := func(actor string) bool { return actor == revoked }
	changed := tx.state.RevokeAuthors(tx.organizationID, isRevoked)
	if tx.organizationID == "" {
		for _, o := range slices.Collect(tx.state.Organizations()) {
			changed = tx.state.RevokeAuthors(o.Record().ID, isRevoked) || changed
		}
	}
	return changed
}

// recordAuthors completes the records from before v0.44 that name their creator's actor.
func (tx *txn) recordAuthors(o *state.Organization) {
	id := o.Record().ID
	writable := func() *state.Organization {
		w, _ := tx.state.WritableOrganization(id)
		return w
	}
	for _, invitation := range slices.Collect(o.PendingInvitations()) {
		if keys := tx.earlierAuthor(id, invitation.Actor).Keys; keys != "" && invitation.Sender.Keys == "" {
			next := *invitation
			next.Sender.Keys = keys
			state.Invitations.Put(writable(), &next)
		}
	}
	for _, client := range slices.Collect(o.MachineClients()) {
		if next := *client; client.Author == (directory.Author{}) {
			next.Author = tx.earlierAuthor(id, client.Actor)
			state.MachineClients.Put(writable(), &next)
		}
	}
	tx.recordWebhookAuthors(id)
}

func (tx *txn) recordWebhookAuthors(organization directory.OrganizationID) {
	for _, webhook := range slices.Collect(tx.state.WebhooksOf(organization)) {
		if next := *webhook; webhook.Authors == (directory.Authors{}) {
			author := tx.earlierAuthor(organization, webhook.Actor)
			next.Authors = directory.Authors{Receiver: author, Secret: author}
			state.Webhooks.Put(tx.state, &next)
		}
	}
}

// earlierAuthor does not count a missing key as revoked, because it may only have expired.
func (tx *txn) earlierAuthor(organization directory.OrganizationID, actor string) directory.Author {
	author := tx.state.AuthorOf(organization, actor)
	if author.IsRevoked() {
		author.Creator = ""
	}
	return author
}
