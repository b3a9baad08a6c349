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
	maxResolveAttempts = 4 // maximum attempts if links are outdated, or concurrent sign-ins race to create the same user
)

// resolvedUser holds the user that an identity belongs to, along with the organization's current sign-in policy.
type resolvedUser struct {
	user   *directory.User
	policy directory.SignInPolicy
	level  uint64    // current ledger level
	groups groupList // the update of the user's groups to send to the ledger
}

// findOrCreateUser returns the user that an identity belongs to. If no user matches and the connection allows
// just-in-time provisioning, it creates one.
func (s *Service) findOrCreateUser(
	ctx context.Context, connection *directory.Connection, id *identity,
) (resolvedUser, *Refusal) {
	for range maxResolveAttempts {
		// Use a confirmed view to see users that were just provisioned through another node.
		view, err := s.deps.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return resolvedUser{}, newRefusal(ReasonUnavailable, err)
		}
		o, ok := view.Organization(connection.Organization)
		if !ok {
			return resolvedUser{}, newRefusal(ReasonConnectionChanged, nil)
		}
		keepLinkInOtherCase(o, connection, id)
		if outdated := findOutdatedLinks(o, connection, id); len(outdated) > 0 {
			if refusal := s.deleteLinks(ctx, connection, outdated); refusal != nil {
				return resolvedUser{}, refusal
			}
			continue
		}
		keepLinkByNameID(o, connection, id)
		found := resolvedUser{policy: o.Record().SignIn, level: view.Level()}
		var refusal *Refusal
		found.user, refusal = s.findUser(ctx, o, connection, id)
		if refusal == nil {
			found.groups = id.groups.compareWith(o, connection.ID, found.user)
			if refusal := found.groups.checkLimit(); refusal != nil {
				return resolvedUser{}, refusal.withUser(found.user.ID)
			}
			return found, s.deleteLinks(ctx, connection, findConflictingLinks(o, connection, id, found.user))
		}
		if refusal.Reason != ReasonNotProvisioned || !connection.JustInTime {
			return resolvedUser{}, refusal
		}
		if o.Record().Suspended {
			return resolvedUser{}, newRefusal(ReasonSuspended, nil)
		}
		fields, refusal := buildJITUserFields(o, connection, id)
		if refusal = cmp.Or(refusal, id.groups.checkLimit()); refusal != nil {
			return resolvedUser{}, refusal
		}
		found.user, err = s.createUser(ctx, connection, fields)
		switch directory.KindOf(err) {
		case 0:
			found.groups = id.groups.compareWith(o, connection.ID, found.user)
			return found, nil
		case directory.KindConflict: // a concurrent request created the user, so retry
		case directory.KindUnavailable, directory.KindExpired:
			return resolvedUser{}, newRefusal(ReasonUnavailable, err)
		default:
			return resolvedUser{}, newRefusal(ReasonInternal, err)
		}
	}
	return resolvedUser{}, newRefusal(ReasonNewcomerTaken, nil)
}

// findUser returns the user that an identity belongs to. It calls the UserInfo endpoint only if the ID token's claims
// match no user. If that call fails, the sign-in can still continue with just-in-time provisioning, provided that the
// ID token has an email address.
func (s *Service) findUser(
	ctx context.Context, o *state.Organization, connection *directory.Connection, id *identity,
) (*directory.User, *Refusal) {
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

// deleteLinks deletes identity links that contradict the current user records. Deleting a link also ends the sessions
// that were opened through it.
func (s *Service) deleteLinks(ctx context.Context, connection *directory.Connection, links []*directory.Link) *Refusal {
	for _, link := range links {
		_, err := propose(ctx, s.deps.Proposer, command.Command{
			Organization: connection.Organization, Actor: "connection:" + string(connection.ID),
			Payload: &command.DeleteLink{Connection: link.Connection, Issuer: link.Issuer, Subject: link.Subject},
		})
		if err != nil && directory.KindOf(err) != directory.KindNotFound {
			// KindNotFound is ignored, because it means that the link was deleted concurrently.
			return newRefusal(ledgerErrorReason(err), err).withUser(link.User)
		}
	}
	return nil
}

// buildJITUserFields returns the fields for creating a user just in time from an unknown identity.
//
// The email address must be verified, and the connection must be authoritative for its domain. The address must not be
// the root user's email address or a break-glass address. The external ID, username and email address must not belong
// to an existing or deleted user. Otherwise, a user could regain revoked access by signing in.
func buildJITUserFields(o *state.Organization, connection *directory.Connection, id *identity) (command.UserFields, *Refusal) {
	org := o.Record()
	address := strings.TrimSpace(id.email)
	keys := []string{directory.Fold(address)}
	for _, name := range id.usernames {
		keys = append(keys, directory.Fold(name))
	}
	for _, key := range keys {
		if org.AccountKind(key) != directory.AccountNone {
			return command.UserFields{}, newRefusal(ReasonNewcomerReserved, nil)
		}
	}
	if reason := checkEmailTrusted(o, connection, id); reason != "" {
		return command.UserFields{}, newRefusal(reason, nil)
	}
	if reason, user := findConflictingUser(o, id.external, keys); reason != "" {
		return command.UserFields{}, newRefusal(reason, nil).withUser(user)
	}
	person := directory.Person{
		UserName:    id.chooseUserName(address),
		ExternalID:  id.external,
		DisplayName: sanitizeDisplayName(id.name),
		Email:       address,
	}
	if len(person.ExternalID) > maxSubject {
		person.ExternalID = ""
	}
	return command.UserFields{
		Active: true, UserName: person.UserName, UserNameKey: directory.Fold(person.UserName), ExternalID: person.ExternalID,
		DisplayName: cmp.Or(person.DisplayName, person.UserName), Emails: keys[:1], Attributes: person.Document(),
	}, nil
}

// checkEmailTrusted returns the reason why the identity's email address cannot be trusted, or "" if it can.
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

// chooseUserName returns the identity's preferred username. It falls back to the verified email address if the username is
// missing, is invalid, or looks like an email address. A SAML NameID is never used, because it is often a random ID.
func (id *identity) chooseUserName(address string) string {
	if len(id.usernames) == 0 || id.nameSubject != "" {
		return address
	}
	name := id.usernames[0]
	if len(name) > maxHint || strings.ContainsFunc(name, isInvalidInUserName) || strings.Contains(name, "@") {
		return address
	}
	return name
}

func isInvalidInUserName(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }

// sanitizeDisplayName removes unprintable characters from name and truncates it to maxDisplayName.
func sanitizeDisplayName(name string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return -1
	}, name)
	return directory.Truncate(strings.TrimSpace(visible), maxDisplayName)
}

// findConflictingUser looks for an existing or deleted user who has the given external ID, or whose username or email
// address is one of the given keys. The keys must be case-folded. It returns a refusal reason and the ID of the
// conflicting user. Both are empty if there is no conflict.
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

// createUser creates a just-in-time user and returns its record.
func (s *Service) createUser(
	ctx context.Context, connection *directory.Connection, fields command.UserFields,
) (*directory.User, error) {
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
		ID:          id,
		Source:      directory.SourceJIT,
		Active:      true,
		UserName:    fields.UserName,
		UserNameKey: fields.UserNameKey,
		ExternalID:  fields.ExternalID,
		DisplayName: fields.DisplayName,
		Emails:      fields.Emails,
		Attributes:  directory.PackDocument(fields.Attributes),
		Created:     result.Created,
		Modified:    result.Modified,
		Version:     result.Version,
	}, nil
}
