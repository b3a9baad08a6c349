package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/match"
)

// resolveHold answers one question. It is not retried after a conflict, because the owner has answered what they saw.
func (s *Service) resolveHold(ctx context.Context, call api.Call, in api.HoldAnswer) (api.HoldAnswered, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	q, err := findQuestion(view, o, call.ID)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	if in.Version != q.version {
		return api.HoldAnswered{}, changedError()
	}
	var answer command.Payload
	switch directory.HoldOutcome(in.Answer) {
	case directory.HoldSamePerson:
		answer, err = s.planSamePerson(view, o, call, q, &in)
	case directory.HoldDifferentPerson:
		answer, err = s.planDifferentPerson(view, o, call, q, &in)
	default:
		answer = planRefusal(q)
	}
	if err != nil {
		return api.HoldAnswered{}, err
	}
	var id *match.Identity
	if q.hold != nil {
		id = new(match.IdentityOf(&q.hold.HeldAccount))
	}
	return s.applyAnswer(ctx, call, view, answer, id, in.DryRun)
}

func changedError() error {
	return directory.Errorf(directory.KindConflict, "version", "the account or the user has changed; review them again before you answer")
}

func planRefusal(q question) command.Payload {
	if q.hold == nil {
		return &command.BlockUser{ID: q.user.ID, Blocked: true}
	}
	return &command.DeclineHold{ID: q.id, ExpectVersion: q.version, Refuse: true}
}

func (s *Service) planSamePerson(
	view *state.View, o *state.Organization, call api.Call, q question, in *api.HoldAnswer,
) (command.Payload, error) {
	if q.cause.IsAboutTwin() {
		return planSameTwin(q)
	}
	if q.cause == directory.HoldBlockedPerson { // The answer blocks the user, so it needs no reference.
		return &command.ConfirmUser{ID: q.user.ID, ExpectVersion: q.version}, nil
	}
	user, err := chooseUser(o, q, in.User)
	if err != nil {
		return nil, err
	}
	if in.UserVersion != 0 && in.UserVersion != user.Version {
		return nil, changedError()
	}
	if err := s.checkReference(o, user, q.reference(), in.Reference); err != nil {
		return nil, err
	}
	answer := newSamePersonCommand(view, o, q, user)
	if link, ok := answer.(*command.LinkAccount); ok && link.Release.User != "" {
		return answer, s.access.CheckNotLastOwner(o, call, link.Release.User)
	}
	return answer, nil
}

func newSamePersonCommand(view *state.View, o *state.Organization, q question, user *directory.User) command.Payload {
	if q.hold == nil {
		return &command.ConfirmUser{ID: user.ID, ExpectVersion: q.version}
	}
	if q.cause == directory.HoldGoogleAccount {
		return &command.AnswerGoogleQuestion{ID: q.id, ExpectVersion: q.version, User: user.ID, UserVersion: user.Version}
	}
	connection, _ := o.Connection(q.hold.Connection)
	link := match.LinkTo(view, connection, new(match.IdentityOf(&q.hold.HeldAccount)), user)
	link.HoldVersion = q.version
	if q.cause == directory.HoldDuplicate && user.ID != q.hold.Candidates[1] {
		duplicate, _ := o.User(q.hold.Candidates[1])
		link.Release = command.Release{User: duplicate.ID, Version: duplicate.Version}
	}
	return link
}

// chooseUser returns the user whom the answer "same person" means.
func chooseUser(o *state.Organization, q question, name string) (*directory.User, error) {
	if name == "" {
		if user := q.onlyCandidate(o); user != nil {
			return user, nil
		}
		return nil, directory.Errorf(directory.KindInvalid, "user", "choose the user whose account it is; restore a deleted user first")
	}
	user, err := findUserByIDOrName(o, "user", name)
	if err == nil && q.hold == nil && user != q.user {
		return nil, directory.Errorf(directory.KindInvalid, "user", "this question is about one user, so the answer cannot name another")
	}
	return user, err
}

func findUserByIDOrName(o *state.Organization, field, name string) (*directory.User, error) {
	if user, ok := o.User(directory.ResourceID(name)); ok {
		return user, nil
	}
	if user, ok := o.UserByName(directory.Fold(name)); ok {
		return user, nil
	}
	if _, deleted := o.DeletedUser(directory.ResourceID(name)); deleted {
		return nil, directory.Errorf(directory.KindConflict, field, "this user is deleted; restore the user first")
	}
	return nil, directory.Errorf(directory.KindInvalid, field, "user %q not found", name)
}

// checkReference makes whoever gives an account an owner's access talk to the person first. The ledger checks the permission.
func (s *Service) checkReference(o *state.Organization, user *directory.User, want, given string) error {
	switch {
	case given == "" && s.accessIfActive(o, user).Role == directory.RoleOwner:
		return directory.Errorf(directory.KindInvalid, "reference", "this user is an owner; ask the person for the reference that they see")
	case given != "" && normalizeReference(given) != normalizeReference(want):
		return directory.Errorf(directory.KindInvalid, "reference", "this reference does not belong to the account")
	}
	return nil
}

// referenceReplacer also replaces the letters that people confuse with digits. A reference has none of them.
var referenceReplacer = strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1")

func normalizeReference(text string) string { return referenceReplacer.Replace(strings.ToUpper(text)) }

// findReusedUser returns the candidate whom SCIM has given a held account's ID, or nil. If the account is another person's, then
// so is the SCIM record.
func findReusedUser(o *state.Organization, hold *directory.Hold) *directory.User {
	connection, _ := o.Connection(hold.Connection)
	user := match.UserWithID(o, connection, new(match.IdentityOf(&hold.HeldAccount)))
	if hold.Cause != directory.HoldNewAccount || user == nil || user.ID != hold.Candidates[0] {
		return nil
	}
	return user
}

// planNewUser returns the command that creates a user for a held account, or nil if the account cannot have a new one.
func planNewUser(view *state.View, o *state.Organization, hold *directory.Hold) *command.LinkAccount {
	if hold.Cause == directory.HoldDuplicate {
		return nil // The account has a user of its own.
	}
	// Only the identity provider can free the address of an active user whom it manages. It then provisions the newcomer too.
	if holder := findHolder(o, hold.Account.Email); holder != nil && o.IsActiveAtProvider(holder) {
		return nil
	}
	connection, _ := o.Connection(hold.Connection)
	link, _ := match.LinkToNewUser(view, connection, new(match.IdentityOf(&hold.HeldAccount)))
	return link
}

func (s *Service) planDifferentPerson(
	view *state.View, o *state.Organization, call api.Call, q question, in *api.HoldAnswer,
) (command.Payload, error) {
	if q.cause.IsAboutTwin() {
		return &command.ConfirmUser{ID: q.user.ID, ExpectVersion: q.user.Version, NotTwinOf: q.twins}, nil
	}
	if q.cause == directory.HoldBlockedPerson {
		return &command.ConfirmUser{ID: q.user.ID, ExpectVersion: q.version, NotBlocked: true}, nil
	}
	if q.hold == nil {
		return s.planSplit(o, q.user, in.KeepGroups)
	}
	if user := findReusedUser(o, q.hold); user != nil {
		if in.HolderEmail != "" {
			return nil, directory.Errorf(directory.KindInvalid, "holder_email", "this answer deletes the former user, so it takes no address")
		}
		if in.UserVersion != 0 && in.UserVersion != user.Version {
			return nil, changedError()
		}
		split, err := s.planSplit(o, user, in.KeepGroups)
		return split, cmp.Or(err, s.access.CheckNotLastOwner(o, call, user.ID))
	}
	holder := findHolder(o, q.hold.Account.Email)
	if q.cause == directory.HoldGoogleAccount {
		if holder != nil && (!slices.Contains(q.hold.Candidates, holder.ID) || o.IsActiveAtProvider(holder)) {
			holder = nil // That user is another account's, and the runs rename or remove them.
		}
		release, err := s.planRelease(o, call, holder, in)
		return &command.AnswerGoogleQuestion{ID: q.id, ExpectVersion: q.version, Release: release}, err
	}
	link := planNewUser(view, o, q.hold)
	if link == nil {
		return &command.DeclineHold{ID: q.id, ExpectVersion: q.version}, nil
	}
	release, err := s.planRelease(o, call, holder, in)
	link.User, link.HoldVersion, link.Release = directory.ResourceID(s.deps.NewID()), q.version, release
	return link, err
}

// planRelease frees the address of a holder, who may be nil, in the way that the answer has chosen.
func (s *Service) planRelease(o *state.Organization, call api.Call, holder *directory.User, in *api.HoldAnswer) (command.Release, error) {
	if holder == nil {
		return command.Release{}, nil
	}
	release := command.Release{User: holder.ID, Version: holder.Version}
	if in.DeleteHolder == (in.HolderEmail != "") {
		return release, directory.Errorf(directory.KindConflict, "holder_email",
			"%s has this address; either give that user another address, or delete that user", holder.UserName)
	}
	if in.DeleteHolder {
		return release, s.access.CheckNotLastOwner(o, call, holder.ID)
	}
	change, err := s.buildUserChange(o, call, holder, &api.UserChange{DisplayName: holder.DisplayName, Email: in.HolderEmail})
	if move, ok := change.(*command.MoveUser); ok {
		release.To = &move.UserFields
	} else if err == nil {
		err = directory.Errorf(directory.KindInvalid, "holder_email", "this email address is already in use in the organization")
	}
	return release, err
}

// findHolder returns a user whose user name or primary address is a case-folded address, or nil.
func findHolder(o *state.Organization, address string) *directory.User {
	if user, ok := o.UserByName(address); ok {
		return user
	}
	for user := range o.UsersByEmail(address) {
		if user.HasEmailAddress(address) {
			return user
		}
	}
	return nil
}

// applyAnswer runs an answer on a copy of the view, and then proposes it. The identity is nil if the answer concerns no account.
func (s *Service) applyAnswer(
	ctx context.Context, call api.Call, view *state.View, answer command.Payload, id *match.Identity, dryRun bool,
) (api.HoldAnswered, error) {
	out, err := s.previewAnswer(call, view, answer, id)
	if out.DryRun = dryRun; err == nil && !dryRun {
		_, err = s.Propose(ctx, call, answer)
	}
	if directory.KindOf(err) == directory.KindStale {
		err = changedError()
	}
	return out, err
}

func (s *Service) previewAnswer(call api.Call, view *state.View, answer command.Payload, id *match.Identity) (api.HoldAnswered, error) {
	next, err := s.Preview(view, call, answer)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	before, _ := view.Organization(directory.OrganizationID(call.Organization))
	after, _ := next.Organization(before.Record().ID)
	switch answer := answer.(type) {
	case *command.ConfirmUser:
		return describeConfirmation(before, after, answer), nil
	case *command.LinkAccount:
		return describeLink(before, next, after, answer, id)
	case *command.AnswerGoogleQuestion:
		return describeGoogleAnswer(before, next, after, answer, id), nil
	}
	return api.HoldAnswered{}, nil
}

func describeConfirmation(before, after *state.Organization, c *command.ConfirmUser) api.HoldAnswered {
	user, _ := after.User(cmp.Or(c.NewID, c.ID))
	out := api.HoldAnswered{User: string(user.ID), UserName: user.UserName, SignsIn: user.Active}
	if c.NewID != "" {
		out.Created, out.Deleted, out.PrivilegedGroups = true, string(c.ID), listPrivilegedGroups(before, after, c)
		for link := range before.LinksOf(c.ID) {
			out.Unlinked = append(out.Unlinked, toAPILinkedAccount(before, link))
		}
	}
	return out
}

// describeLink fails if the link would not decide the account's next sign-in, so that an owner's answer is never in vain.
func describeLink(
	before *state.Organization, next *state.View, after *state.Organization, c *command.LinkAccount, id *match.Identity,
) (api.HoldAnswered, error) {
	user, _ := after.User(c.User)
	connection, _ := after.Connection(c.Connection)
	result := match.Decide(next, connection, id)
	out := api.HoldAnswered{User: string(user.ID), UserName: user.UserName, Created: c.Create, SignsIn: result.Refusal == 0}
	switch {
	case result.Refusal == match.RefusedAccount:
		return out, directory.Errorf(directory.KindConflict, "", "an owner has refused this account; allow it first")
	case result.Refusal == match.Declined:
		return out, directory.Errorf(directory.KindConflict, "", "an owner has said that this account is a different person; allow it first")
	case result.User != nil && result.User.ID != user.ID:
		return out, directory.Errorf(directory.KindConflict, "user",
			"the identity provider says that this account belongs to %s; choose that user, or correct their external ID there",
			result.User.UserName)
	case user.Active && !out.SignsIn:
		return out, directory.Errorf(directory.KindConflict, "user",
			"directory sync manages this user for another account, so this account could not sign in")
	}
	out.SignsIn = out.SignsIn && after.CanAcceptInvitation(user, next.Timestamp())
	out.Renamed, out.Deleted = describeRelease(c.Release)
	users := append(findUsersOfAccount(before, connection.Issuer, append([]string{c.Subject}, c.Retires...)...), c.User)
	out.Unlinked = listEndedLinks(before, after, users)
	return out, nil
}

// findUsersOfAccount returns the users to whom an account is linked, at any connection and under any of its subjects.
func findUsersOfAccount(o *state.Organization, issuer string, subjects ...string) (users []directory.ResourceID) {
	for connection := range o.Connections() {
		for _, subject := range subjects {
			if link, ok := o.Link(connection.ID, issuer, subject); ok {
				users = append(users, link.User)
			}
		}
	}
	return users
}

// listEndedLinks returns the links that the given users lose.
func listEndedLinks(before, after *state.Organization, users []directory.ResourceID) (ended []api.Link) {
	for _, user := range slices.Compact(slices.Sorted(slices.Values(users))) {
		for link := range before.LinksOf(user) {
			if kept, ok := after.Link(link.Connection, link.Issuer, link.Subject); !ok || kept.User != user {
				ended = append(ended, toAPILinkedAccount(before, link))
			}
		}
	}
	return ended
}

func describeRelease(r command.Release) (renamed, deleted string) {
	if r.To != nil {
		return string(r.User), ""
	}
	return "", string(r.User)
}

// describeGoogleAnswer names no user for the answer "different person", because only the next run creates one.
func describeGoogleAnswer(
	before *state.Organization, next *state.View, after *state.Organization, a *command.AnswerGoogleQuestion, id *match.Identity,
) (out api.HoldAnswered) {
	hold, _ := before.Hold(a.ID)
	out.Renamed, out.Deleted = describeRelease(a.Release)
	if user, ok := after.User(a.User); ok {
		connection, _ := after.Connection(hold.Connection)
		out.User, out.UserName, out.SignsIn = string(user.ID), user.UserName, match.Decide(next, connection, id).Refusal == 0
		out.SignsIn = out.SignsIn && after.CanAcceptInvitation(user, next.Timestamp())
	}
	users := append(findUsersOfAccount(before, directory.GoogleIssuer, hold.Subject), a.User)
	out.Unlinked = listEndedLinks(before, after, append(users, hold.Candidates...))
	return out
}
