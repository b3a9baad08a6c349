package admin

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/match"
)

const (
	maxListedAnswers   = 1000
	maxParallelAnswers = 64 // The leader batches them into few log entries.
)

// bulkAnswer is one question of a HoldsAnswer. It has either a command or a reason to skip it.
type bulkAnswer struct {
	question
	command command.Payload
	skipped string
}

// resolveHolds says "same person" to every question with one cause that needs no closer look. Each answer is a command of its own,
// so a request that was interrupted can be repeated.
func (s *Service) resolveHolds(ctx context.Context, call api.Call, in api.HoldsAnswer) (api.HoldsAnswered, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.HoldsAnswered{}, err
	}
	out := api.HoldsAnswered{DryRun: in.DryRun, Version: in.Version}
	switch {
	case in.DryRun:
		out.Version = view.Seq()
	case in.Version == 0:
		return out, directory.Errorf(directory.KindInvalid, "version", "start with a dry run, and pass its version")
	}
	answers := s.planBulkAnswers(view, o, call, in.Cause, out.Version)
	if !in.DryRun {
		if err := s.proposeBulkAnswers(ctx, call, answers); err != nil {
			return out, err
		}
	}
	for _, a := range answers {
		if a.skipped == "" {
			if out.Count++; out.Count <= maxListedAnswers {
				out.Answered = append(out.Answered, s.toAPIHold(call, view, o, a.question))
			}
		} else if out.SkippedCount++; out.SkippedCount <= maxListedAnswers {
			out.Skipped = append(out.Skipped, api.SkippedHold{Hold: s.toAPIHold(call, view, o, a.question), Reason: a.skipped})
		}
	}
	return out, nil
}

// planBulkAnswers skips what the owner cannot have seen in the preview with the given version.
func (s *Service) planBulkAnswers(
	view *state.View, o *state.Organization, call api.Call, cause string, version uint64,
) (answers []bulkAnswer) {
	all := listQuestions(view, o, "")
	claims := make(map[directory.ResourceID]int)
	for _, q := range all {
		for _, user := range q.candidates(o) {
			claims[user.ID]++
		}
	}
	isPrivileged := func(user *directory.User) bool {
		return s.accessIfActive(o, user).Role.Rank() >= directory.RoleAdministrator.Rank()
	}
	for _, q := range slices.DeleteFunc(all, func(q question) bool { return q.cause.String() != cause }) {
		a := bulkAnswer{question: q}
		switch user := q.onlyCandidate(o); {
		case user == nil || !user.IsActiveAtSource():
			a.skipped = "not_one_candidate"
		case isPrivileged(user), q.cause == directory.HoldDuplicate && isPrivileged(o.UserIncludingDeleted(q.hold.Candidates[1])):
			a.skipped = "privileged"
		case claims[user.ID] > 1:
			a.skipped = "contested"
		case max(q.version, user.Version) > version:
			a.skipped = "changed"
		default:
			a.command = newSamePersonCommand(view, o, q, user)
			if q.hold == nil {
				break
			}
			if _, err := s.previewAnswer(call, view, a.command, new(match.IdentityOf(&q.hold.HeldAccount))); err != nil {
				a.skipped = "rejected"
			}
		}
		answers = append(answers, a)
	}
	return answers
}

// proposeBulkAnswers always protects owners, because a user can become one during the request.
func (s *Service) proposeBulkAnswers(ctx context.Context, call api.Call, answers []bulkAnswer) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxParallelAnswers)
	for i := range answers {
		if a := &answers[i]; a.skipped == "" {
			group.Go(func() error {
				result, err := s.Proposer.Propose(ctx, command.Command{
					Organization: directory.OrganizationID(call.Organization), Actor: call.Actor, Address: call.Address,
					ProtectOwners: true, Payload: a.command,
				})
				if result.Error != nil {
					a.skipped = "changed"
				}
				return err
			})
		}
	}
	return group.Wait()
}
