package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file records who answers for keys and invitations. Package state derives from that whether they work.

// awaitSignIn keeps what a returning user holds stopped if the identity provider has brought them back.
func (tx *txn) awaitSignIn(o *state.Organization, user directory.ResourceID) {
	if tx.isFromProvider() && tx.state.Level() >= levels.V0_44 {
		o.AwaitSignIn(user)
	}
}

// disownRootUser stops what the root user holds for good.
func (tx *txn) disownRootUser(o *state.Organization) {
	if tx.state.Level() >= levels.V0_44 {
		tx.state.DisownRootUser(o)
	}
}

// isLeaversKey reports whether the command's actor is a key whose holder is not an active owner.
func (tx *txn) isLeaversKey() bool {
	key, ok := tx.state.KeyByActor(tx.organizationID, tx.actor)
	return ok && tx.state.KeyStatus(key, tx.now) != directory.KeyActive
}

// createsWayIn reports whether a command would give its actor access that outlasts the actor's own.
func (tx *txn) createsWayIn(p command.Payload) bool {
	switch p := p.(type) {
	case *command.CreateKey, *command.CreateToken, *command.CreateSCIMClient, *command.RotateSCIMSecret, *command.CreateMachineClient,
		*command.ClearBreakGlassMark:
		return true
	case *command.UpdateOrganization:
		o, ok := tx.state.Organization(tx.organizationID)
		return ok && slices.ContainsFunc(p.BreakGlass, func(address string) bool { return !slices.Contains(o.Record().BreakGlass, address) })
	}
	return false
}

func leaversKeyError() *directory.Error {
	return directory.Errorf(directory.KindForbidden, "",
		"this API key belongs to someone who is no longer an active owner, so it cannot create credentials, links or owners until it is adopted")
}

func adoptKey(tx *txn, o *state.Organization, a *command.AdoptKey) (command.Result, *directory.Error) {
	key, ok := tx.state.Key(tx.organizationID, a.ID)
	_, hashTaken := tx.state.KeyByHash(a.Hash)
	isUser := func(actor string) bool { return directory.ParseActor(actor).Kind == directory.ActorUser }
	switch {
	case tx.actor != directory.ActorOperator && !isUser(tx.actor), o.HasLostRole(tx.actor, directory.RoleOwner, tx.now):
		return command.Result{}, directory.Errorf(directory.KindForbidden, "",
			"only an owner who is signed in to the console, or the operator, can adopt an API key")
	case !ok || key.Expired(tx.now) || key.Kind != directory.KeyAPI:
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "key %q not found", a.ID)
	case hashTaken:
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "the key already exists")
	case tx.state.HolderOf(key) == directory.ActorOperator && isUser(tx.actor) && a.Hash == directory.Hash{}:
		// The operator, who knows the secret, could otherwise consent to a move in the owner's name.
		return command.Result{}, directory.Errorf(directory.KindConflict, "keep_secret",
			"this key is the operator's, so it needs a new secret when an owner adopts it")
	}
	next := *key
	next.GraceEnds, next.Announced = 0, directory.KeyActive
	next.Creators = []string{tx.actor} // Revoking the keys that created it must not take it along.
	detail := "secret kept"
	if a.Hash != (directory.Hash{}) {
		next.Hash, next.Hint, detail = a.Hash, a.Hint, "new secret"
	}
	state.Keys.Put(tx.state, &next)
	tx.audit("key.adopted", string(a.ID), key.Name, directory.AuditChange{Field: "secret", New: detail})
	return tx.resultForChange(key.Created), nil
}

func announceKeys(tx *txn, _ *command.AnnounceKeys) (command.Result, *directory.Error) {
	return command.Result{Changed: tx.announceKeyStatuses(tx.organizationID, "")}, nil
}

// announceKeyStatuses queues one email if any of an organization's keys has newly stopped, and reports whether a status has changed.
func (tx *txn) announceKeyStatuses(organization directory.OrganizationID, detail string) (changed bool) {
	isWorse := false
	for _, key := range slices.Collect(tx.state.KeysOf(organization)) {
		if !tx.state.IsKeyStatusUnannounced(key, tx.now) {
			continue
		}
		next := *key
		if next.Announced = tx.state.KeyStatus(key, tx.now); next.Announced == directory.KeyActive {
			next.GraceEnds = 0 // The holder is back, so their next departure is an ordinary one.
		}
		state.Keys.Put(tx.state, &next)
		changed, isWorse = true, isWorse || next.Announced > key.Announced
	}
	if isWorse {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageKeys, Organization: organization, Detail: detail})
	}
	return changed
}

// beginKeyGracePeriods gives owners time to adopt the API keys of those who left before the upgrade. It does not run for an
// organization that arrives later, because a move would then revive stopped keys.
func (tx *txn) beginKeyGracePeriods() {
	for _, o := range slices.Collect(tx.state.Organizations()) {
		for _, key := range tx.state.InactiveKeys(o.Record().ID, tx.now) {
			isBlocked := o.HasBlock(directory.ResourceID(directory.ParseActor(tx.state.HolderOf(key)).ID))
			if key.Kind == directory.KeyAPI && !isBlocked {
				next := *key
				next.GraceEnds = tx.now + directory.KeyGracePeriod
				state.Keys.Put(tx.state, &next)
			}
		}
		tx.announceKeyStatuses(o.Record().ID, directory.DetailUpgrade)
	}
}

// adoptInvitation makes the actor the sender of a user's pending invitation, and reports whether that has changed it.
func (tx *txn) adoptInvitation(o *state.Organization, user directory.ResourceID) bool {
	invitation, pending := o.Invitation(user)
	if !pending || tx.state.Level() < levels.V0_43 {
		return false
	}
	next := *invitation
	next.Actor, next.Sender = tx.actor, tx.author(levels.V0_43)
	state.Invitations.Put(o, &next)
	return next != *invitation
}

// disownInvitations is what v0.43 does instead of revokeAuthors. It stops the invitations that one of the organization's keys has sent.
func (tx *txn) disownInvitations(key *directory.Key) {
	o, ok := tx.state.Organization(key.Organization)
	if !ok || tx.state.Level() != levels.V0_43 {
		return
	}
	for _, invitation := range slices.Collect(o.PendingInvitations()) {
		if invitation.Actor == directory.ActorKeyPrefix+string(key.ID) {
			next := *invitation
			next.Sender.Creator = next.Actor
			writable, _ := tx.writableOrganization()
			state.Invitations.Put(writable, &next)
		}
	}
}

// recordInvitationSenders completes the invitations from before v0.43. Whoever has given the user their role counts as the sender.
func (tx *txn) recordInvitationSenders(o *state.Organization) {
	for _, invitation := range slices.Collect(o.PendingInvitations()) {
		user := o.UserIncludingDeleted(invitation.User)
		if user == nil || invitation.Sender != (directory.Author{}) {
			continue
		}
		next, role := *invitation, o.DeriveAccess(user, tx.now).Role
		for _, grant := range manualRoles(o, user) {
			if grant.Role == role {
				next.Actor = grant.Actor
			}
		}
		next.Sender.Creator = tx.state.PersonBehind(o.Record().ID, next.Actor)
		writable, _ := tx.state.WritableOrganization(o.Record().ID)
		state.Invitations.Put(writable, &next)
	}
}
