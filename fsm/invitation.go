package fsm

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// findReplacedUsers returns the existing users that a new user would replace. A provisioned user replaces invited users
// who never signed in. An invited user can replace a deactivated provisioned user with the same name or primary address,
// but only with an owner's confirmation.
func (tx *txn) findReplacedUsers(o *state.Organization, c *command.CreateUser) ([]*directory.User, *directory.Error) {
	if tx.state.Level() < levels.V0_5 {
		return nil, nil
	}
	switch c.Source {
	case directory.SourceSCIM:
		addresses := c.Emails
		if tx.state.Level() >= levels.V0_41 {
			// An alias may be a shared mailbox, or the forwarded address of someone else.
			addresses = addresses[:min(len(addresses), 1)]
		}
		return findInvitedUsers(o, c.UserNameKey, addresses), nil
	case directory.SourceInvited:
		holder, replaces := o.UserByName(c.UserNameKey)
		replaces = replaces && holder.Source == directory.SourceSCIM && !holder.IsActiveAtSource()
		if action := tx.findRecentDeprovisioning(o, c.UserNameKey); !c.Confirmed && (replaces || action != "") {
			return nil, directory.Errorf(directory.KindConflict, "confirm",
				"the identity provider recently %s this user, so an owner must send and confirm the new invitation",
				cmp.Or(action, "deactivated"))
		}
		if !replaces && c.Confirmed && tx.state.Level() >= levels.V0_41 {
			holder, replaces = findLeaverByAddress(o, c.UserNameKey)
		}
		if replaces {
			return []*directory.User{holder}, nil
		}
	}
	return nil, nil
}

// findLeaverByAddress returns the newest deactivated provisioned user with a primary address. An alias or an unverified address
// may be someone else's. A command can delete only one user, because deleted users are stored by seq.
func findLeaverByAddress(o *state.Organization, address string) (leaver *directory.User, found bool) {
	for user := range o.UsersByEmail(address) {
		switch {
		case user.Email() != address || user.EmailUnverified:
		case user.IsActiveAtSource():
			return nil, false // The address is shared, and a leaver's record is what keeps them from signing in as this user.
		case user.Source == directory.SourceSCIM && (leaver == nil || user.Number > leaver.Number):
			leaver = user
		}
	}
	return leaver, leaver != nil
}

// findInvitedUsers returns the users who have a pending invitation and match the given name or any of the given email
// addresses. User names are compared after case folding. Each user is returned only once.
func findInvitedUsers(o *state.Organization, name string, addresses []string) []*directory.User {
	if state.Invitations.Count(o) == 0 {
		return nil
	}
	names := append([]string{name}, addresses...)
	slices.Sort(names)
	return slices.Collect(o.UsersWithPendingInvitation(slices.Compact(names)...))
}

// findRecentDeprovisioning returns "deactivated" or "deleted" if the identity provider recently deactivated or deleted a
// user with the given email address. Otherwise it returns "".
func (tx *txn) findRecentDeprovisioning(o *state.Organization, address string) string {
	since := tx.now - directory.ReinviteConfirmationPeriod
	for user := range o.UsersByEmail(address) {
		if user.Source == directory.SourceSCIM && !user.IsActiveAtSource() && user.Modified > since {
			return "deactivated"
		}
	}
	for deleted := range o.DeletedUsersByName(address) {
		if deleted.Deleted <= since {
			break
		}
		if u := deleted.User; u.Source == directory.SourceSCIM &&
			(u.UserNameKey == address || slices.Contains(u.Emails, address)) {
			return "deleted"
		}
	}
	return ""
}

// supersedeUser replaces an existing user with a new one, who inherits the grants from any pending invitation. The
// owner role is inherited only if the email address is in one of the organization's domains. Otherwise the identity
// provider could create an owner by claiming an email address in a domain that it is not trusted for.
func (tx *txn) supersedeUser(o *state.Organization, old, next *directory.User) {
	invitation, invited := o.Invitation(old.ID)
	if o.HasBlock(old.ID) {
		o.PutBlock(next)
		o.MoveBlockedPerson(old.ID, next.ID)
	}
	// Several leavers can share an address, so the address alone does not pass on a leaver's identity in applications.
	if invited || old.UserNameKey == next.UserNameKey {
		inheritReferenceID(o, old, next)
	}
	if !invited {
		tx.removeUser(o, old, false)
		return
	}
	_, domain, _ := strings.Cut(old.UserNameKey, "@")
	isStopped := o.IsInvitationStopped(old, tx.now)
	for _, grant := range slices.Collect(o.GrantsOf(old.Number)) {
		externalOwner := grant.Team == "" && grant.Role == directory.RoleOwner && !slices.Contains(o.Record().Domains, domain)
		if externalOwner || grant.Team == "" && isStopped || grant.Expired(tx.now) || invitation.Expired(tx.now) {
			continue
		}
		moved := *grant
		moved.User = next.Number
		if current, ok := o.Grant(&moved); !ok || current.Role.Rank() < moved.Role.Rank() {
			tx.state.PutGrant(o, &moved)
		}
	}
	tx.state.RemoveInvitedUser(o, old, next)
}

// cancelInvitations removes the pending invitations at the user name of a SCIM user who has lost access, and at the given addresses.
func (tx *txn) cancelInvitations(o *state.Organization, leaver *directory.User, addresses []string) {
	if leaver.Source != directory.SourceSCIM {
		return
	}
	name, isV0_44 := leaver.UserNameKey, tx.state.Level() >= levels.V0_44
	if isV0_44 {
		name = directory.TrimSpace(name)
	}
	for _, user := range findInvitedUsers(o, name, addresses) {
		if isV0_44 && (user.UserNameKey == name || user.UserNameKey == leaver.Email()) { // An alias may be a colleague's address.
			tx.state.RememberReferenceID(o, user)
		}
		tx.state.RemoveInvitedUser(o, user, nil)
	}
}

// createInvitation stores a new user's invitation. It does nothing unless the user was invited.
func (tx *txn) createInvitation(o *state.Organization, user *directory.User, p *command.Invitation) {
	if user.Source != directory.SourceInvited || tx.state.Level() < levels.V0_5 {
		return
	}
	state.Invitations.Put(o, &directory.Invitation{
		Organization: tx.organizationID,
		User:         directory.ResourceID(strings.Clone(string(user.ID))),
		Sent:         tx.now,
		Expires:      p.Expires,
		Actor:        tx.actor,
		Sender:       tx.author(levels.V0_43),
		ReturnURL:    strings.Clone(p.ReturnURL),
		NoEmail:      p.NoEmail,
	})
}

// checkInvitationOptions validates the return URL and the reference ID of a new user. The reference ID must not belong
// to another user, unless the new user replaces that user.
func checkInvitationOptions(o *state.Organization, p *command.Invitation, replaced []*directory.User) *directory.Error {
	if len(p.ReturnURL) > directory.MaxInvitationReturnURL {
		return directory.Errorf(directory.KindInvalid, "return_url", "%s must be at most %d characters", "return_url",
			directory.MaxInvitationReturnURL)
	}
	if p.ReferenceID == "" {
		return nil
	}
	holder, taken := o.ResolveReferenceID(directory.ReferenceUser, p.ReferenceID)
	isHolder := func(u *directory.User) bool { return string(u.ID) == holder }
	if taken && o.HasUserOrTeam(directory.ReferenceUser, holder) && !slices.ContainsFunc(replaced, isHolder) {
		return directory.Errorf(directory.KindConflict, "reference_id", "%s %s already has the reference ID %q",
			directory.ReferenceUser, holder, p.ReferenceID)
	}
	return asRefusal(directory.ValidateReferenceID(p.ReferenceID))
}

// resolveInvitationGrants validates an invitation and returns the team memberships and roles that it grants.
func (tx *txn) resolveInvitationGrants(o *state.Organization, p *command.Invitation) ([]*directory.Grant, *directory.Error) {
	switch {
	case p.Expires != 0 && p.Expires <= tx.now:
		return nil, expiryInPastError()
	case len(p.Grants) > directory.MaxGrantsBatch:
		return nil, directory.Errorf(directory.KindTooLarge, "teams",
			"an invitation can include at most %d team memberships and roles", directory.MaxGrantsBatch)
	}
	grants := make([]*directory.Grant, len(p.Grants))
	for i, g := range p.Grants {
		grants[i] = tx.newGrant(0, &g)
		if refusal := tx.validateGrant(o, new(directory.User), grants[i]); refusal != nil {
			return nil, refusal
		}
	}
	return grants, checkGrantLimits(o, grants)
}

func sendInvitation(tx *txn, o *state.Organization, s *command.SendInvitation) (command.Result, *directory.Error) {
	user, ok := o.User(s.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", s.ID)
	}
	current, pending := o.Invitation(s.ID)
	switch {
	case !pending:
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"user %s has already accepted the invitation or was never invited", s.ID)
	case s.Expires != 0 && s.Expires <= tx.now:
		return command.Result{}, expiryInPastError()
	case s.ExpectSent != 0 && s.ExpectSent != current.Sent:
		return command.Result{}, directory.Errorf(directory.KindStale, "", "a newer invitation link has already been sent")
	}
	next := *current
	next.Sent, next.NoEmail = tx.now, false
	if s.Expires != 0 {
		next.Expires = s.Expires
	}
	state.Invitations.Put(o, &next)
	tx.adoptInvitation(o, user.ID)
	tx.signInUser = user
	tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: user.UserNameKey})
	tx.auditManual("user.invited_again", string(s.ID), "")
	return tx.resultForChange(user.Created), nil
}

func expiryInPastError() *directory.Error {
	return directory.Errorf(directory.KindInvalid, "expires_at", "the expiration date must be in the future")
}
