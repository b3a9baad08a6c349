package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// checkLinkable rejects a link that contradicts an existing one. It disregards the links with the given subjects, which the
// command is about to end.
func checkLinkable(o *state.Organization, p *directory.Link, ending ...string) *directory.Error {
	link, linked := o.Link(p.Connection, p.Issuer, p.Subject)
	if linked && link.User == p.User {
		return nil
	}
	if linked && !slices.Contains(ending, p.Subject) {
		return directory.Errorf(directory.KindConflict, "subject", "the identity is already linked to another user")
	}
	if other, ok := o.LinkOf(p.User, p.Connection); ok && !slices.Contains(ending, other.Subject) {
		return directory.Errorf(directory.KindConflict, "user",
			"the user is already linked to another identity at this identity provider")
	}
	return nil
}

// createLink stores a link unless it exists, and reports whether it did. The account's retired links are dropped, because the
// new link now says whose account it is.
func (tx *txn) createLink(o *state.Organization, link directory.Link) bool {
	if _, linked := o.Link(link.Connection, link.Issuer, link.Subject); linked {
		return false
	}
	link.Created = tx.now
	for _, id := range []directory.AccountID{{Source: link.Account.Source, Subject: link.Subject}, link.Account.Other} {
		for _, retired := range o.RetiredLinksBySubject(link.Issuer, id.Subject) {
			switch {
			case retired.User == link.User:
				link.Unverified = link.Unverified || retired.Unverified
			case !retired.HasID(id):
				continue // another attribute can have the same value for someone else
			}
			state.RetiredLinks.Delete(o, retired)
		}
	}
	state.Links.Put(o, &link)
	if user, ok := o.User(link.User); ok && user.Is(directory.Blocked) {
		tx.state.RememberBlockedPerson(o, user)
	}
	return true
}

// checkSignInLink validates what a sign-in does to links and to its user. If the service decided on outdated data, the refusal
// has the field "connection", which makes the service decide again.
func (tx *txn) checkSignInLink(
	o *state.Organization, connection *directory.Connection, user *directory.User, cmd *command.OpenSession,
) *directory.Error {
	update := &cmd.Link
	isOutdated := update.UserVersion != 0 && update.UserVersion != user.Version ||
		update.Profile != nil && !tx.canFollow(o, user, update.Profile)
	if isOutdated {
		return directory.Errorf(directory.KindForbidden, "connection", "the connection changed during the sign-in")
	}
	_, linked := o.Link(cmd.Connection, cmd.Issuer, cmd.Subject)
	continued, continues := o.Link(cmd.Connection, cmd.Issuer, update.Continues)
	isNewAccount := !linked && !continues
	if isNewAccount && tx.reliesOnEndedLink(o, cmd) {
		return directory.Errorf(directory.KindForbidden, "connection", "the connection changed during the sign-in")
	}
	takesUserOfOtherConnection := tx.state.Level() >= levels.V0_41 && isNewAccount && o.BelongsToOtherConnection(user, connection)
	continuesLinkOfOtherUser := continues && continued.User != user.ID
	if takesUserOfOtherConnection || continuesLinkOfOtherUser {
		return directory.Errorf(directory.KindConflict, "subject", "the identity is already linked to another user")
	}
	return checkLinkable(o, newSignInLink(cmd), append(slices.Clip(update.Retires), update.Continues)...)
}

func newSignInLink(cmd *command.OpenSession) *directory.Link {
	return &directory.Link{
		Connection: cmd.Connection, Issuer: cmd.Issuer, Subject: cmd.Subject, User: cmd.User,
		Evidence: cmd.Link.Evidence, Account: cmd.Link.Account,
	}
}

// applySignInLink creates or updates the link of a sign-in, and reports whether the link is new.
func (tx *txn) applySignInLink(o *state.Organization, cmd *command.OpenSession) bool {
	for _, subject := range cmd.Link.Retires {
		// A concurrent sign-in of the same account may have replaced the link already.
		link, ok := o.Link(cmd.Connection, cmd.Issuer, subject)
		if ok && (link.User != cmd.User || link.Subject != cmd.Subject) {
			tx.endLink(o, link, directory.RetiredByMatch, link.User == cmd.User)
		}
	}
	link, linked := o.Link(cmd.Connection, cmd.Issuer, cmd.Subject)
	if !linked && cmd.Link.Continues != "" {
		link, linked = state.Links.Delete(o, &directory.Link{
			Connection: cmd.Connection, Issuer: cmd.Issuer, Subject: cmd.Link.Continues,
		})
	}
	if !linked {
		return tx.createLink(o, *newSignInLink(cmd))
	}
	if cmd.Link.Account.Recorded || link.Subject != cmd.Subject {
		next := *link
		next.Subject, next.Account = cmd.Subject, cmd.Link.Account
		if tx.state.Level() >= levels.V0_42 && cmd.Link.Evidence == directory.EvidenceExternalID {
			next.Evidence = cmd.Link.Evidence
		}
		state.Links.Put(o, &next)
	}
	return false
}

// endLink retires a link, and ends its user's sessions at the connection. The user also leaves the connection's groups, unless
// keepGroups is set because another link takes over.
func (tx *txn) endLink(o *state.Organization, link *directory.Link, cause directory.RetirementCause, keepGroups bool) {
	tx.state.RetireLink(o, link, cause)
	user, ok := o.User(link.User)
	if !ok {
		return
	}
	if !keepGroups {
		tx.state.LeaveSignInGroups(o, link.Connection, user.Number)
	}
	tx.state.DeleteSessionsOf(o, user.Number, func(s *directory.Session) bool { return s.Connection == link.Connection })
}

// canFollow reports whether a user can take the name and address that a sign-in reports.
func (tx *txn) canFollow(o *state.Organization, user *directory.User, profile *command.UserFields) bool {
	next := newUserRecord(tx, user.ID, profile)
	keepsAddresses := next.UserNameKey == user.UserNameKey && slices.Equal(next.Emails, user.Emails)
	mayChange := user.Source == directory.SourceJIT ||
		user.Source == directory.SourceInvited && keepsAddresses && tx.state.Level() >= levels.V0_43
	if !mayChange || user.EmailUnverified || !next.Active || checkUserNameAvailable(o, profile, user.ID) != nil {
		return false
	}
	if next.Email() == user.Email() {
		return true
	}
	for other := range o.UsersByEmail(next.Email()) {
		if other.ID != user.ID {
			return false
		}
	}
	return o.Record().AccountKind(next.Email()) == directory.AccountNone
}

// followProvider gives a user the names and address that a sign-in reports, and returns the new record.
func (tx *txn) followProvider(o *state.Organization, old *directory.User, profile *command.UserFields) *directory.User {
	next := newUserRecord(tx, old.ID, profile)
	next.Source, next.Number, next.Created = old.Source, old.Number, old.Created
	tx.restrict(o, old, next)
	o.PutUser(old, next)
	tx.releaseFormerNames(o, old)
	changes := auditDiff(tx, old, next, userAuditValues)
	if len(changes) == 0 && tx.state.Level() >= levels.V0_43 {
		return next // The audit log does not record attributes, such as the given name.
	}
	tx.audit("user.changed", string(old.ID), "at a sign-in", changes...)
	// The same sign-in may write a second row, for the signing algorithm.
	tx.flushAuditRow()
	return next
}

func deleteAccountLink(tx *txn, o *state.Organization, d *command.DeleteLink) (command.Result, *directory.Error) {
	switch {
	case d.All && d.User != "":
		return deleteLinksOfUser(tx, o, d.User)
	case d.All:
		return resetLinks(tx, o, d)
	}
	link, ok := o.Link(d.Connection, d.Issuer, d.Subject)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "the identity is not linked to any user")
	}
	if user, ok := o.User(link.User); ok {
		tx.unlink(o, user, func(l *directory.Link) bool { return l == link }, anyLink)
	}
	tx.audit("link.deleted", string(d.Connection), "")
	return tx.resultForChange(link.Created), nil
}

func anyLink(*directory.Link) bool { return true }

func deleteLinksOfUser(tx *txn, o *state.Organization, id directory.ResourceID) (command.Result, *directory.Error) {
	user, ok := o.User(id)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", id)
	}
	var connections []string
	for link := range o.LinksOf(user.ID) {
		connections = append(connections, string(link.Connection))
	}
	for _, retired := range o.RetiredLinksOf(user.ID) {
		connections = append(connections, string(retired.Connection))
	}
	if !tx.unlink(o, user, anyLink, anyLink) {
		return command.Result{}, nil
	}
	tx.audit("link.deleted", connections[0], "")
	return tx.resultForChange(tx.now), nil
}

// unlink ends the selected links of a user, and contradicts the selected retired links. It reports whether any were selected.
func (tx *txn) unlink(o *state.Organization, user *directory.User, current, retired func(*directory.Link) bool) (changed bool) {
	if link, binding := o.GoogleLinkOf(user.ID), o.GoogleAccountOf(user); link != nil && link.Subject == binding && current(link) {
		o.UnbindGoogleUser(user.ID) // The binding may rest on this link alone.
	}
	for _, r := range o.RetiredLinksOf(user.ID) {
		changed = retired(&r.Link) && o.ContradictRetiredLink(r, directory.RetiredByCaller) || changed
	}
	for _, link := range slices.Collect(o.LinksOf(user.ID)) {
		if current(link) {
			tx.endLink(o, link, directory.RetiredByCaller, false)
			changed = true
		}
	}
	if changed {
		tx.noteSignInUser(o, user)
	}
	return changed
}

// noteSignInUser records that a user's account is being changed. The protection of owners looks at one user, so an owner takes
// precedence.
func (tx *txn) noteSignInUser(o *state.Organization, user *directory.User) {
	if tx.signInUser == nil || o.OwnerStatus(user.ID, tx.now).Owner {
		tx.signInUser = user
	}
}
