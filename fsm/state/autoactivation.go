package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// MarkNeverConnected records that a new organization has never had a connection. Its first connection removes the mark.
func (o *Organization) MarkNeverConnected() { o.neverConnected = true }

// forgetNeverConnected removes the mark from all organizations. A restored region does not know which of them were
// connected after the backup was taken.
func (s *State) forgetNeverConnected() {
	for _, o := range slices.Collect(s.Organizations()) {
		if o.neverConnected {
			writable, _ := s.WritableOrganization(o.record.ID)
			writable.neverConnected = false
		}
	}
}

// ReviewReason returns why a pending connection request cannot be activated automatically. If it returns
// ReviewNotNeeded, the request is activated once it is submitted and tested, and its domains are verified.
func (t *tables) ReviewReason(o *Organization, request *directory.ConnectionRequest) directory.ReviewReason {
	settings := t.Settings()
	plan := settings.EffectivePlan(o.record.Plan)
	choices := request.MergeWith(directory.CurrentChoices(nil, o.record))
	switch {
	case !settings.AutoActivate:
		return directory.ReviewSettingOff
	case !o.neverConnected || t.quiet != 0:
		return directory.ReviewNotFirst
	case o.record.Suspended:
		return directory.ReviewSuspended
	case len(choices.BreakGlass) > 0 || len(o.record.BreakGlass) > 0:
		return directory.ReviewBreakGlass
	case choices.UsesSharedRedirectWithoutIssuerCheck():
		return directory.ReviewSharedCallback
	case choices.AssertionIssuer != "":
		return directory.ReviewAssertionIssuer
	case len(choices.Domains) == 0:
		return directory.ReviewNoDomains
	case !plan.SignIn || choices.DirectorySync && !plan.SCIM:
		return directory.ReviewPlan
	case o.hasReviewedRequest():
		return directory.ReviewStarted
	case t.hasLostAccess(o, request.Author):
		return directory.ReviewRevoked
	case o.isActiveOwner(request.Author, t.at):
		return directory.ReviewNotNeeded
	case o.canProviderSignInOwner(t.at):
		return directory.ReviewOwners
	case o.hasNonRootUser(o.isEstablishedUser):
		return directory.ReviewUsers
	}
	return directory.ReviewNotNeeded
}

// hasReviewedRequest reports whether the operator has returned or approved any of the organization's requests. All requests
// count, because the holder of a setup link could otherwise replace a returned request with an identical one.
func (o *Organization) hasReviewedRequest() bool {
	for request := range o.ConnectionRequests() {
		if request.Reviewer != "" {
			return true
		}
	}
	return false
}

// hasLostAccess reports whether an actor is a user who is no longer an active owner, or a key or setup link that no longer works.
func (t *tables) hasLostAccess(o *Organization, actor string) bool {
	if key, ok := t.KeyByActor(o.record.ID, actor); ok {
		return key.Expired(t.at) || t.KeyStatus(key, t.at) != directory.KeyActive
	}
	return directory.ParseActor(actor).Kind == directory.ActorKey ||
		t.level >= levels.V0_43 && o.HasLostRole(actor, directory.RoleOwner, t.at)
}

// isActiveOwner reports whether an actor is an active user with the owner role.
func (o *Organization) isActiveOwner(actor string, now directory.Time) bool {
	user, ok := o.UserByActor(actor)
	return ok && user.Active && o.OwnerStatus(user.ID, now).Owner
}

// canProviderSignInOwner reports whether whoever controls a new identity provider might sign in as an owner. An identity
// provider can claim to be an existing user, and decides who the new users and the members of groups are.
func (o *Organization) canProviderSignInOwner(now directory.Time) bool {
	return o.Rules().Settings().OwnerByGroup || o.Rules().DefaultRole() == directory.RoleOwner ||
		o.hasNonRootUser(func(user *directory.User) bool { return o.OwnerStatus(user.ID, now).Owner })
}

// isEstablishedUser reports whether signing in as the user could give more access than signing in as a new user. That is
// true for everyone except an invited user who has never signed in, and has no role, team or reference ID.
//
// The user's domain does not matter, because SCIM can replace an invited user of any domain, and a provisioned user is
// matched by external ID.
func (o *Organization) isEstablishedUser(user *directory.User) bool {
	for range o.GrantsOf(user.Number) {
		return true
	}
	_, pending := o.Invitation(user.ID)
	return !pending || o.ReferenceID(directory.ReferenceUser, string(user.ID)) != ""
}

// hasNonRootUser reports whether any user matches. Deleted users count, because they can be restored. The root user does not
// count, because it never signs in through an identity provider.
func (o *Organization) hasNonRootUser(match func(*directory.User) bool) bool {
	for user := range o.AllUsers() {
		if user.Source != directory.SourceRoot && match(user) {
			return true
		}
	}
	for deleted := range o.DeletedUsers() {
		if match(deleted.User) {
			return true
		}
	}
	return false
}
