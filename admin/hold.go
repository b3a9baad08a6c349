package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/oidc/match"
	"domicile/service/disclosure"
	"domicile/service/paging"
)

// question is a held sign-in, an unconfirmed user or a twin. Owners see and answer all alike.
type question struct {
	id      string
	version uint64
	cause   directory.HoldCause
	first   directory.Time

	hold    *directory.Hold // nil for a question about a user
	user    *directory.User // that user
	absence *directory.Absence
	twins   []directory.ResourceID // the SCIM users who may be the same person
}

func newHoldQuestion(hold *directory.Hold) question {
	return question{id: hold.ID, version: hold.Version, cause: hold.Cause, first: hold.First, hold: hold}
}

func newUserQuestion(o *state.Organization, user *directory.User) question {
	if o.QuestionAbout(user) == directory.HoldTwinOfLeaver {
		return newLeaversTwinQuestion(o, user)
	}
	absence, _ := o.Absence(user.ID)
	return question{
		id: string(user.ID), version: user.Version, cause: absence.Cause(), first: absence.Asked,
		user: user, absence: absence,
	}
}

// position orders questions by age.
func (q question) position() string { return fmt.Sprintf("%020d %s", q.first, q.id) }

func (q question) reference() string {
	if q.hold == nil {
		return match.UserReference(q.user)
	}
	return match.AccountReference(&q.hold.HeldAccount)
}

// candidates returns the existing users whose account it may be. A duplicate is not among them.
func (q question) candidates(o *state.Organization) (users []*directory.User) {
	if q.cause == directory.HoldBlockedPerson || q.cause.IsAboutTwin() {
		return nil // The answer "same person" gives nobody a user.
	}
	if q.hold == nil {
		return []*directory.User{q.user}
	}
	ids := q.hold.Candidates
	if q.cause == directory.HoldDuplicate {
		ids = ids[:1]
	}
	for _, id := range ids {
		if user, ok := o.User(id); ok {
			users = append(users, user)
		}
	}
	return users
}

// onlyCandidate returns the user whom the answer "same person" means without naming one, or nil. A deleted candidate counts, because
// the account may well be that leaver's.
func (q question) onlyCandidate(o *state.Organization) *directory.User {
	users := q.candidates(o)
	if len(users) != 1 || (q.hold != nil && q.cause != directory.HoldDuplicate && len(q.hold.Candidates) != 1) {
		return nil
	}
	return users[0]
}

// listQuestions returns the open questions, oldest first. With a user's ID, it returns only those that have the user as a candidate.
func listQuestions(view *state.View, o *state.Organization, only directory.ResourceID) []question {
	return sortQuestions(slices.Concat(
		selectOpenHolds(view, o, func(hold *directory.Hold) bool { return only == "" || slices.Contains(hold.Candidates, only) }),
		selectUserQuestions(o, func(user *directory.User) bool { return only == "" || user.ID == only })))
}

// selectOpenHolds tests each hold before it runs the rules, which take much longer.
func selectOpenHolds(view *state.View, o *state.Organization, isWanted func(*directory.Hold) bool) (open []question) {
	for hold := range o.Holds() {
		if isWanted(hold) && match.IsOpen(view, o, hold) {
			open = append(open, newHoldQuestion(hold))
		}
	}
	return open
}

func selectUserQuestions(o *state.Organization, isWanted func(*directory.User) bool) (open []question) {
	for user := range o.UnconfirmedUsers() {
		if isWanted(user) {
			open = append(open, newUserQuestion(o, user))
		}
	}
	return open
}

// findQuestionByReference returns the oldest open question with a normalized reference.
func findQuestionByReference(view *state.View, o *state.Organization, reference string) (question, bool) {
	if len(reference) != match.ReferenceLength {
		return question{}, false
	}
	shown := match.FormatReference(reference)
	found := slices.Concat(
		selectOpenHolds(view, o, func(hold *directory.Hold) bool { return match.AccountReference(&hold.HeldAccount) == shown }),
		selectUserQuestions(o, func(user *directory.User) bool { return match.UserReference(user) == shown }))
	if len(found) == 0 {
		return question{}, false
	}
	return sortQuestions(found)[0], true
}

func sortQuestions(all []question) []question {
	slices.SortFunc(all, func(a, b question) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.id, b.id)) })
	return all
}

// findQuestion finds a question by its ID, or by the reference that the person sees. By ID, it also finds
// the question about a user who is deactivated or blocked, and so is not listed.
func findQuestion(view *state.View, o *state.Organization, id string) (question, error) {
	if hold, ok := o.Hold(id); ok && match.IsOpen(view, o, hold) {
		return newHoldQuestion(hold), nil
	}
	if user, ok := o.User(directory.ResourceID(id)); ok {
		if user.Is(directory.Unconfirmed) {
			return newUserQuestion(o, user), nil
		}
		if q, ok := findTwinQuestion(view, o, user); ok {
			return q, nil
		}
	}
	if q, ok := findQuestionByReference(view, o, normalizeReference(id)); ok {
		return q, nil
	}
	return question{}, directory.Errorf(directory.KindNotFound, "", "held sign-in %q not found; it may have been answered, or have expired", id)
}

func (s *Service) listHolds(ctx context.Context, call api.Call, in api.HoldQuery) (api.Holds, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Holds{}, err
	}
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Holds{}, err
	}
	var all []question
	if candidate := directory.ResourceID(in.Candidate); in.Cause == directory.HoldTwin.String() {
		all = listTwinQuestions(view, o, candidate)
	} else {
		all = listQuestions(view, o, candidate)
	}
	selected := collections.Filter(slices.Values(all), func(q question) bool {
		return (in.Cause == "" || q.cause.String() == in.Cause) && (after == "" || q.position() > after)
	})
	page, next := paging.TakePage(selected, size, question.position)
	return api.Holds{
		Holds: collections.Map(page, func(q question) api.Hold { return s.toAPIHold(call, view, o, q) }), NextPage: next,
		Total: len(all), Count: countByCause(all), Full: o.HoldCount() >= directory.MaxHolds,
	}, nil
}

func countByCause(all []question) (counts []api.HoldsByCause) {
	for _, q := range all {
		i := slices.IndexFunc(counts, func(c api.HoldsByCause) bool { return c.Cause == q.cause.String() })
		if i < 0 {
			i, counts = len(counts), append(counts, api.HoldsByCause{Cause: q.cause.String()})
		}
		counts[i].Count++
	}
	return counts
}

func (s *Service) getHold(ctx context.Context, call api.Call, _ api.None) (api.Hold, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Hold{}, err
	}
	q, err := findQuestion(view, o, call.ID)
	if err != nil {
		return api.Hold{}, err
	}
	return s.toAPIHold(call, view, o, q), nil
}

var holdCauseTexts = map[directory.HoldCause]string{
	directory.HoldNewAccount:        "The user has or had another account at this identity provider.",
	directory.HoldOtherConnection:   "The user has an account at another connection.",
	directory.HoldChangedNames:      "The account is linked by a name, and its names or the user's have changed.",
	directory.HoldConflictingNames:  "The account's names and IDs do not point to exactly one user.",
	directory.HoldLeaver:            "The account has the ID or a name of a user who was deactivated or deleted.",
	directory.HoldOutsideDomains:    "The account's address is outside the organization's verified domains.",
	directory.HoldDuplicate:         "Directory sync has given a user the name of the just-in-time user who has this account.",
	directory.HoldChangedExternalID: "The user has another external ID than when they were deactivated.",
	directory.HoldGoogleAccount:     "The Google Workspace sync has found an account that may be this user's.",
	directory.HoldBlockedPerson:     "The new user has the account or the primary address of a person whom an owner has blocked.",
	directory.HoldErasedAccount:     "The account belonged to a user who was erased.",
	directory.HoldTwin:              "The user has an address or the account ID of a user whom the identity provider manages.",
	directory.HoldTwinOfLeaver:      "The user has an address or the account ID of a user who was removed by the identity provider, or blocked.",
}

func (s *Service) toAPIHold(call api.Call, view *state.View, o *state.Organization, q question) api.Hold {
	out := api.Hold{
		ID: q.id, Version: q.version, Cause: q.cause.String(), Detail: holdCauseTexts[q.cause], First: q.first.UTC(), Last: q.first.UTC(),
	}
	if q.hold == nil {
		out.Candidates, out.SplitsUser = s.listFormerPeople(o, q), q.cause == directory.HoldChangedExternalID
		out.CreatesUser = out.SplitsUser
		out.Account = api.HeldAccount{
			ExternalID: q.user.ExternalID, UserNames: []string{q.user.UserName}, Email: q.user.Email(), EmailVerified: true,
			Name: q.user.DisplayName,
		}
		if q.cause.IsAboutTwin() {
			out.Account.Subject, out.TwinRole = findTwinsAccount(o, q), string(s.accessIfActive(o, q.user).Role)
		}
	} else {
		a := &q.hold.HeldAccount
		out.Last, out.Expires = q.hold.Last.UTC(), new((q.hold.Last + directory.HoldRetention).UTC())
		out.Account = api.HeldAccount{
			Connection: string(a.Connection), Issuer: a.Issuer, Subject: a.Subject, IDSource: a.Account.Source, ExternalID: a.ExternalID,
			UserNames: a.UserNames, Email: a.Address, EmailVerified: a.EmailVerified, Name: a.Account.Name,
		}
		if disclosure.HidesReceivedValues(call.Caller) { // The sign-in log has the address too.
			out.Account = api.HeldAccount{Connection: string(a.Connection), Email: a.Address, EmailVerified: a.EmailVerified}
		}
		for _, id := range q.hold.Candidates {
			out.Candidates = append(out.Candidates, s.toAPICandidate(o, o.UserIncludingDeleted(id), a))
		}
		out.SplitsUser = findReusedUser(o, q.hold) != nil
		out.CreatesUser = out.SplitsUser || q.cause == directory.HoldGoogleAccount || planNewUser(view, o, q.hold) != nil
	}
	if !slices.ContainsFunc(out.Candidates, func(c api.HoldCandidate) bool { return c.Role == string(directory.RoleOwner) }) {
		out.Reference = q.reference()
	}
	return out
}

// listFormerPeople returns who a user may be: the person whom the record described, a blocked person, or a SCIM user.
func (s *Service) listFormerPeople(o *state.Organization, q question) (people []api.HoldCandidate) {
	if q.cause.IsAboutTwin() {
		return s.listProvisionedTwins(o, q)
	}
	if q.cause == directory.HoldChangedExternalID {
		candidate, former := s.toAPICandidate(o, q.user, new(directory.HeldAccount)), q.absence.Former
		candidate.UserName, candidate.DisplayName = former.UserName, former.DisplayName
		candidate.Emails, candidate.ExternalID = former.Emails, former.ExternalID
		return []api.HoldCandidate{candidate}
	}
	for _, id := range q.absence.Blocked {
		if user := o.UserIncludingDeleted(id); user != nil && o.HasBlock(id) && len(people) < directory.MaxHoldCandidates {
			people = append(people, s.toAPICandidate(o, user, new(directory.HeldAccount)))
		}
	}
	return people
}

const maxCandidateTeams = 20

func (s *Service) toAPICandidate(o *state.Organization, user *directory.User, account *directory.HeldAccount) api.HoldCandidate {
	derived := s.accessIfActive(o, user)
	_, exists := o.User(user.ID)
	out := api.HoldCandidate{
		User: string(user.ID), Version: user.Version, UserName: user.UserName, DisplayName: user.DisplayName, Emails: user.Emails,
		ExternalID: user.ExternalID, Source: access.SourceNames[user.Source], State: "active", Role: string(derived.Role),
		Roles:      collections.Map(derived.Roles, func(role directory.RoleID) string { return string(role) }),
		Teams:      teamNames(derived.Teams[:min(len(derived.Teams), maxCandidateTeams)]),
		HasAddress: exists && user.HasEmailAddress(account.Account.Email),
		Blocked:    o.HasBlock(user.ID),
	}
	switch {
	case !exists:
		out.State = "deleted"
	case user.Is(directory.Blocked):
		out.State = "blocked"
	case !user.Active:
		out.State = "inactive"
	}
	for link := range o.LinksOf(user.ID) {
		if out.Link == nil || link.Connection == account.Connection {
			out.Link = new(toAPILinkedAccount(o, link))
		}
	}
	return out
}

func teamNames(teams []directory.TeamAccess) []string {
	return collections.Map(teams, func(team directory.TeamAccess) string { return team.Name })
}

// accessIfActive returns the access that an answer would give to a person.
func (s *Service) accessIfActive(o *state.Organization, user *directory.User) directory.Access {
	active := *user
	active.SetStatus(true, 0)
	return o.DeriveAccess(&active, directory.Time(s.deps.Now().UnixMicro()))
}
