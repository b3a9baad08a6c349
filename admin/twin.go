package admin

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// This file has the questions about twins; see state.Organization.TwinsOf.

func newLeaversTwinQuestion(o *state.Organization, user *directory.User) question {
	q := question{id: string(user.ID), version: user.Version, cause: directory.HoldTwinOfLeaver, first: o.TwinAskedAt(user.ID), user: user}
	for _, row := range o.TwinQuestionsAbout(user.ID) {
		q.twins = append(q.twins, row.Provisioned)
	}
	return q
}

// findTwinQuestion returns the question about a twin who still has access. An unconfirmed user has a more urgent one under the same ID.
func findTwinQuestion(view *state.View, o *state.Organization, user *directory.User) (question, bool) {
	if user.Is(directory.Unconfirmed | directory.Blocked) {
		return question{}, false
	}
	q := question{id: string(user.ID), version: user.Version, cause: directory.HoldTwin, first: user.Created, user: user}
	for _, provisioned := range o.ProvisionedTwinsOf(user, view.Level()) {
		q.twins = append(q.twins, provisioned.ID)
		q.version, q.first = max(q.version, provisioned.Version), max(q.first, provisioned.Created)
	}
	return q, len(q.twins) > 0
}

// listTwinQuestions is like listQuestions, but for the twins who still have access. Nobody waits for these answers, and finding them
// visits many users, so they have a list of their own.
func listTwinQuestions(view *state.View, o *state.Organization, only directory.ResourceID) (all []question) {
	var users []*directory.User
	if only == "" {
		users = o.Twins(view.Level())
	} else if user, ok := o.User(only); ok {
		users = append(o.TwinsOf(user, view.Level()), user)
	}
	for _, user := range users {
		if q, ok := findTwinQuestion(view, o, user); ok {
			all = append(all, q)
		}
	}
	return sortQuestions(all)
}

// listProvisionedTwins returns the SCIM users whom a question compares its user with. Erased users are left out.
func (s *Service) listProvisionedTwins(o *state.Organization, q question) (people []api.HoldCandidate) {
	for _, id := range q.twins {
		if user := o.UserIncludingDeleted(id); user != nil && len(people) < directory.MaxHoldCandidates {
			people = append(people, s.toAPICandidate(o, user, new(directory.HeldAccount)))
		}
	}
	return people
}

// planSameTwin deactivates a leaver's twin, which needs no reference. Before a departure, that would lock an employee out.
func planSameTwin(q question) (command.Payload, error) {
	if q.cause == directory.HoldTwin {
		return nil, directory.Errorf(directory.KindConflict, "answer",
			"move this user's account and roles to the user whom the identity provider manages, and then delete this user")
	}
	return &command.ConfirmUser{ID: q.user.ID, ExpectVersion: q.version}, nil
}

// findTwinsAccount returns the subject of an account that signs in as a twin, or "". It may be all that the two users share.
func findTwinsAccount(o *state.Organization, q question) string {
	for link := range o.LinksOf(q.user.ID) {
		return link.Subject
	}
	return ""
}
