package oidc

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	maxDisplayName     = 200
	maxResolveAttempts = 3 // attempts to find or create a user, if concurrent sign-ins create the same one
)

// resolvedUser is the user of an identity, in the organization's current state.
type resolvedUser struct {
	user   *directory.User
	policy directory.SignInPolicy
	level  uint64 // of the ledger
}

// findOrCreateUser finds the user of an identity, or creates one if the organization allows just-in-time users.
func (s *Service) findOrCreateUser(ctx context.Context, connection *directory.Connection, id *identity) (resolvedUser, *Refusal) {
	for range maxResolveAttempts {
		// Confirmed, so that a person who was provisioned a moment ago on another node is known here.
		view, err := s.deps.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return resolvedUser{}, refuse(ReasonUnavailable, err)
		}
		o, ok := view.Organization(connection.Organization)
		if !ok {
			return resolvedUser{}, refuse(ReasonConnectionChanged, nil)
		}
		found := resolvedUser{policy: o.Record().SignIn, level: view.Level()}
		var refusal *Refusal
		found.user, refusal = s.findUser(ctx, o, connection, id)
		if refusal == nil {
			return found, s.deleteLinks(ctx, connection, conflictingLinks(o, connection, id, found.user))
		}
		if refusal.Reason != ReasonNotProvisioned || !connection.JustInTime {
			return resolvedUser{}, refusal
		}
		if o.Record().Suspended {
			return resolvedUser{}, refuse(ReasonSuspended, nil)
		}
		fields, refusal := jitUserFields(o, connection, id)
		if refusal != nil {
			return resolvedUser{}, refusal
		}
		found.user, err = s.createUser(ctx, connection, fields)
		switch directory.KindOf(err) {
		case 0:
			return found, nil
		case directory.KindConflict: // somebody was faster
		case directory.KindUnavailable, directory.KindExpired:
			return resolvedUser{}, refuse(ReasonUnavailable, err)
		default:
			return resolvedUser{}, refuse(ReasonInternal, err)
		}
	}
	return resolvedUser{}, refuse(ReasonNewcomerTaken, nil)
}

// findUser finds the user of an identity. The userinfo endpoint is asked only if the ID token's claims match no user, and if
// it does not respond, people who can be signed in without it still are.
func (s *Service) findUser(ctx context.Context, o *state.Organization, connection *directory.Connection, id *identity) (*directory.User, *Refusal) {
	user, refusal := matchUser(o, connection, id)
	if refusal == nil || refusal.Reason != ReasonNotProvisioned || id.userinfo == nil {
		return user, refusal
	}
	fetchRefusal := s.fetchUserinfo(ctx, id)
	if fetchRefusal != nil && (fetchRefusal.Reason == ReasonUserinfoSubject || !connection.JustInTime || id.email == "") {
		return nil, fetchRefusal
	}
	return matchUser(o, connection, id)
}

// deleteLinks deletes links that contradict the directory, and ends the sessions that were opened through them.
func (s *Service) deleteLinks(ctx context.Context, connection *directory.Connection, links []*directory.Link) *Refusal {
	for _, link := range links {
		_, err := propose(ctx, s.deps.Proposer, command.Command{
			Organization: connection.Organization, Actor: "connection:" + string(connection.ID),
			Payload: &command.DeleteLink{Connection: link.Connection, Issuer: link.Issuer, Subject: link.Subject},
		})
		if err != nil && directory.KindOf(err) != directory.KindNotFound { // somebody was faster
			return refuse(ledgerReason(err), err).withUser(link.User)
		}
	}
	return nil
}

// jitUserFields returns the user to create for an unknown identity. The provider must vouch for the e-mail address, and the address
// must be in a domain of the organization that belongs to the connection. It must not be the root user's or an emergency
// address. If the identity's id, name or address belongs to an existing or deleted user, no user is created: somebody whose
// access was removed does not get it back by signing in.
func jitUserFields(o *state.Organization, connection *directory.Connection, id *identity) (command.UserFields, *Refusal) {
	org := o.Record()
	address := strings.TrimSpace(id.email)
	keys := []string{directory.Fold(address)}
	for _, name := range id.usernames {
		keys = append(keys, directory.Fold(name))
	}
	for _, key := range keys {
		if org.AccountKind(key) != directory.AccountNone {
			return command.UserFields{}, refuse(ReasonNewcomerReserved, nil)
		}
	}
	if reason := checkEmailTrusted(o, connection, id); reason != "" {
		return command.UserFields{}, refuse(reason, nil)
	}
	if reason, user := findConflictingUser(o, id.external, keys); reason != "" {
		return command.UserFields{}, refuse(reason, nil).withUser(user)
	}
	person := directory.Person{
		UserName: id.userName(address), ExternalID: id.external, DisplayName: sanitizeDisplayName(id.name), Email: address,
	}
	if len(person.ExternalID) > maxSubject {
		person.ExternalID = ""
	}
	return command.UserFields{
		Active: true, UserName: person.UserName, UserNameKey: directory.Fold(person.UserName), ExternalID: person.ExternalID,
		DisplayName: cmp.Or(person.DisplayName, person.UserName), Emails: keys[:1], Attributes: person.Document(),
	}, nil
}

// checkEmailTrusted returns the reason why the provider does not vouch for an identity's address; empty if it does.
func checkEmailTrusted(o *state.Organization, connection *directory.Connection, id *identity) Reason {
	switch {
	case !o.IsAuthoritative(connection, emailDomain(strings.TrimSpace(id.email))):
		return ReasonNewcomerDomain
	case !id.emailVerified:
		return ReasonNewcomerEmail
	default:
		return ""
	}
}

// userName is the name that the provider prefers, or the verified address if that name looks like another address.
func (id *identity) userName(address string) string {
	if len(id.usernames) == 0 {
		return address
	}
	name := id.usernames[0]
	if len(name) > maxHint || strings.ContainsFunc(name, isInvalidInUserName) || strings.Contains(name, "@") {
		return address
	}
	return name
}

func isInvalidInUserName(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }

// sanitizeDisplayName keeps what a page can show of a name.
func sanitizeDisplayName(name string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return -1
	}, name)
	return directory.Truncate(strings.TrimSpace(visible), maxDisplayName)
}

// findConflictingUser looks for an existing or deleted user with this external id or one of these names and addresses, all folded. It returns the
// reason to refuse a new user, and the match; empty if there is none.
func findConflictingUser(o *state.Organization, external string, keys []string) (Reason, directory.ResourceID) {
	var live []*directory.User
	if external != "" {
		live = slices.AppendSeq(live, o.UsersByExternalID(external))
	}
	for _, key := range keys {
		if user, ok := o.UserByName(key); ok {
			live = append(live, user)
		}
		live = slices.AppendSeq(live, o.UsersByEmail(key))
	}
	if i := slices.IndexFunc(live, func(u *directory.User) bool { return !u.Active }); i >= 0 {
		return ReasonInactive, live[i].ID
	}
	if len(live) > 0 {
		return ReasonNewcomerTaken, live[0].ID
	}
	for deleted := range o.DeletedUsers() {
		u := deleted.User
		if external != "" && u.ExternalID == external || slices.Contains(keys, u.UserNameKey) ||
			slices.ContainsFunc(u.Emails, func(address string) bool { return slices.Contains(keys, address) }) {
			return ReasonInactive, u.ID
		}
	}
	return "", ""
}

// createUser makes a newcomer, and returns the record.
func (s *Service) createUser(ctx context.Context, connection *directory.Connection, fields command.UserFields) (*directory.User, error) {
	id := directory.ResourceID(seal.NewID())
	result, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: connection.Organization, Actor: "connection:" + string(connection.ID),
		Payload: &command.CreateUser{ID: id, Source: directory.SourceJIT, UserFields: fields},
	})
	if err != nil {
		return nil, err
	}
	s.deps.Metrics.created.Inc()
	return &directory.User{
		ID: id, Source: directory.SourceJIT, Active: true, UserName: fields.UserName, UserNameKey: fields.UserNameKey,
		ExternalID: fields.ExternalID, DisplayName: fields.DisplayName, Emails: fields.Emails, Attributes: directory.Pack(fields.Attributes),
		Created: result.Created, Modified: result.Modified, Version: result.Version,
	}, nil
}
