package fsm

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// yielding returns who makes way for a new user: to one of the identity provider's, people who were invited and never came; to somebody who
// is invited although the provider deactivated them, which an owner has to confirm, that earlier self.
func (tx *applying) yielding(o *state.Organization, p *command.CreateUser) ([]*directory.User, *directory.Error) {
	if tx.state.Level() < command.FourthLevel {
		return nil, nil
	}
	switch p.Source {
	case directory.SourceSCIM:
		return invitedAs(o, p.UserNameKey, p.Emails), nil
	case directory.SourceInvited:
		holder, held := o.UserByName(p.UserNameKey)
		held = held && holder.Source == directory.SourceSCIM && !holder.Active
		if what := tx.endedByProvider(o, p.UserNameKey); !p.Confirmed && (held || what != "") {
			return nil, directory.Errorf(directory.KindConflict, "confirm",
				"the identity provider %s this person recently: only an owner may invite them again, and must confirm it", cmp.Or(what, "deactivated"))
		}
		if held {
			return []*directory.User{holder}, nil
		}
	}
	return nil, nil
}

// invitedAs collects the people with an open invitation who have a folded user name or one of the addresses as theirs, each once.
func invitedAs(o *state.Organization, name string, addresses []string) []*directory.User {
	if state.Invitations.Count(o) == 0 {
		return nil
	}
	names := append([]string{name}, addresses...)
	slices.Sort(names)
	return slices.Collect(o.Invited(slices.Compact(names)...))
}

// endedByProvider says what the identity provider did lately to somebody with an address; empty: nothing.
func (tx *applying) endedByProvider(o *state.Organization, address string) string {
	since := tx.now - directory.ReturnLife
	for user := range o.UsersByEmail(address) {
		if user.Source == directory.SourceSCIM && !user.Active && user.Modified > since {
			return "deactivated"
		}
	}
	for deleted := range o.DeletedUsers() {
		if deleted.Deleted <= since {
			break
		}
		if u := deleted.User; u.Source == directory.SourceSCIM && (u.UserNameKey == address || slices.Contains(u.Emails, address)) {
			return "deleted"
		}
	}
	return ""
}

// yield removes somebody for a new user, who gets what an open invitation gave. The provider is trusted only for the organization's own domains:
// another address may belong to somebody else, who must not become an owner this way.
func (tx *applying) yield(o *state.Organization, old, next *directory.User) {
	inherit(o, old, next)
	invitation, invited := o.Invitation(old.ID)
	if !invited {
		tx.remove(o, old, false)
		return
	}
	_, domain, _ := strings.Cut(old.UserNameKey, "@")
	for _, grant := range slices.Collect(o.GrantsOf(old.Number)) {
		foreign := grant.Team == "" && grant.Role == directory.RoleOwner && !slices.Contains(o.Record().Domains, domain)
		if foreign || grant.Expired(tx.now) || invitation.Expired(tx.now) {
			continue
		}
		moved := *grant
		moved.User = next.Number
		if present, had := o.Grant(&moved); !had || present.Role.Rank() < moved.Role.Rank() {
			tx.state.PutGrant(o, &moved)
		}
	}
	tx.state.RemoveInvited(o, old, next)
}

// endInvitations ends those of a person whom the identity provider ended.
func (tx *applying) endInvitations(o *state.Organization, ended *directory.User) {
	if ended.Source != directory.SourceSCIM {
		return
	}
	for _, user := range invitedAs(o, ended.UserNameKey, ended.Emails) {
		tx.state.RemoveInvited(o, user, nil)
	}
}

// invite opens the invitation of a new user.
func (tx *applying) invite(o *state.Organization, user *directory.User, expires directory.Time) {
	if user.Source != directory.SourceInvited || tx.state.Level() < command.FourthLevel {
		return
	}
	state.Invitations.Put(o, &directory.Invitation{
		Organization: tx.organizationID, User: directory.ResourceID(strings.Clone(string(user.ID))), Sent: tx.now, Expires: expires, Actor: tx.actor,
	})
}

// invitedTo finds the teams and roles that an invited person gets.
func (tx *applying) invitedTo(o *state.Organization, p *command.Invitation) ([]*directory.Grant, *directory.Error) {
	switch {
	case p.Expires != 0 && p.Expires <= tx.now:
		return nil, ended()
	case len(p.Grants) > directory.MaxGrantsBatch:
		return nil, directory.Errorf(directory.KindTooLarge, "teams", "at most %d memberships and roles at a time", directory.MaxGrantsBatch)
	}
	grants := make([]*directory.Grant, len(p.Grants))
	for i, g := range p.Grants {
		grants[i] = tx.grant(0, &g)
		if refusal := tx.mayBeGiven(o, new(directory.User), grants[i]); refusal != nil {
			return nil, refusal
		}
	}
	return grants, roomForGrants(o, grants)
}

func sendInvitation(tx *applying, o *state.Organization, p *command.SendInvitation) (command.Result, *directory.Error) {
	user, ok := o.User(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no user %q", p.ID)
	}
	present, open := o.Invitation(p.ID)
	switch {
	case !open:
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "user %s has no open invitation: they came, or were not invited", p.ID)
	case p.Expires != 0 && p.Expires <= tx.now:
		return command.Result{}, ended()
	case p.ExpectSent != 0 && p.ExpectSent != present.Sent:
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the link was mailed again meanwhile")
	}
	next := *present
	next.Sent = tx.now
	if p.Expires != 0 {
		next.Expires = p.Expires
	}
	state.Invitations.Put(o, &next)
	tx.signInOf = user
	tx.message(directory.Message{Kind: directory.MessageSetup, Subject: user.UserNameKey})
	tx.tellByHand("user.invited_again", string(p.ID), "")
	return tx.changed(user.Created), nil
}

func ended() *directory.Error {
	return directory.Errorf(directory.KindInvalid, "expires_at", "this date is in the past: choose a later one")
}
