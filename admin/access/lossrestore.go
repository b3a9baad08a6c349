package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// RestoreLoss restores the access that users lost. Restored group memberships are stored separately from the identity
// provider's data. Teams and roles are restored as grants. Settled access is restored only for users whom the
// request names. The error is KindInvalid if the request names a user or group that the loss did not affect.
func (s *Service) RestoreLoss(ctx context.Context, call api.Call, in api.LossRestoration) (api.LossRestored, error) {
	o, loss, err := s.findLoss(ctx, call)
	if err != nil {
		return api.LossRestored{}, err
	}
	if loss.Expired(s.now()) {
		return api.LossRestored{}, directory.Errorf(directory.KindConflict, "",
			"cannot restore access that was lost more than 30 days ago")
	}
	part, err := parseLossSelector(o, loss, &in)
	if err != nil {
		return api.LossRestored{}, err
	}
	ids, leftOut, err := s.selectUsersToRestore(o, loss, in.Users, &part)
	if err != nil {
		return api.LossRestored{}, err
	}
	includeSettled := len(in.Users) > 0 && hasSettledAccess(o, loss, ids) // Only the level of v0.44 knows the field.
	var commands []command.Payload
	for batch := range slices.Chunk(ids, directory.MaxLossBatch) {
		commands = append(commands, &command.RestoreLoss{Loss: loss.Seq, Users: batch, Selector: part, IncludeSettled: includeSettled})
	}
	after, changed, err := s.runRestore(ctx, call, commands, in.DryRun)
	if err != nil {
		return api.LossRestored{}, err
	}
	if current, ok := after.Loss(loss.Seq); ok {
		loss = current
	}
	out := api.LossRestored{Loss: toAPILoss(after, loss), Skipped: leftOut, Users: []api.RestoredUser{}, DryRun: in.DryRun}
	if in.DryRun {
		out.RestoredUntil = nil // A dry run has the time of the latest write.
	}
	if changed {
		s.listRestoredUsers(&out, o, after, ids)
	}
	return out, nil
}

func hasSettledAccess(o *state.Organization, loss *directory.Loss, ids []directory.ResourceID) bool {
	for _, id := range ids {
		user, _ := o.User(id)
		for fact := range o.LossFactsOf(loss.Seq, user.Number) {
			if fact.Settled {
				return true
			}
		}
	}
	return false
}

// runRestore proposes the commands, or applies them to a copy. It returns the resulting organization, and whether they changed it.
func (s *Service) runRestore(
	ctx context.Context, call api.Call, commands []command.Payload, isDryRun bool,
) (after *state.Organization, changed bool, err error) {
	target := s.Ledger
	if isDryRun {
		sandbox, err := s.NewSandbox(ctx)
		if err != nil {
			return nil, false, err
		}
		target = sandbox.Ledger()
	}
	for _, c := range commands {
		result, err := target.Propose(ctx, call, c)
		if err != nil {
			return nil, false, err
		}
		changed = changed || result.Changed
	}
	after, err = target.Organization(ctx, call)
	return after, changed, err
}

// maxRestoredUsers limits the list in the response to a restore.
const maxRestoredUsers = 1000

// listRestoredUsers compares the users' access before and after a restore.
func (s *Service) listRestoredUsers(out *api.LossRestored, before, after *state.Organization, ids []directory.ResourceID) {
	countGroups := func(o *state.Organization, user *directory.User) int {
		return len(slices.Collect(o.MembershipsOf(user.Number)))
	}
	now := s.now()
	for _, id := range ids {
		user, ok := after.User(id)
		if !ok {
			continue
		}
		was, is := before.DeriveAccess(user, now), after.DeriveAccess(user, now)
		result := api.RestoredUser{ID: string(id), UserName: user.UserName, Role: string(is.Role), Roles: []string{}, Teams: []api.RestoredTeam{}}
		for _, role := range is.Roles {
			if !slices.Contains(was.Roles, role) {
				result.Roles = append(result.Roles, string(role))
			}
		}
		for _, team := range is.Teams {
			if !slices.ContainsFunc(was.Teams, func(old directory.TeamAccess) bool {
				return old.ID == team.ID && old.Role == team.Role && len(old.Reasons) == len(team.Reasons)
			}) {
				result.Teams = append(result.Teams, api.RestoredTeam{ID: string(team.ID), Name: team.Name, Role: string(team.Role)})
			}
		}
		if len(result.Teams)+len(result.Roles) == 0 && is.Role == was.Role && countGroups(before, user) == countGroups(after, user) {
			continue
		}
		if out.Changed++; len(out.Users) < maxRestoredUsers {
			out.Users = append(out.Users, result)
		}
	}
}

// selectUsersToRestore returns the users whose access can be restored, and the number of the others.
func (s *Service) selectUsersToRestore(
	o *state.Organization, loss *directory.Loss, named []string, part *directory.LossSelector,
) (ids []directory.ResourceID, leftOut int, err error) {
	wanted := make(map[string]bool, len(named))
	for _, id := range named {
		wanted[id] = true
	}
	for p := range s.iterateAffectedUsers(o, loss, 0) {
		id := string(p.user.ID)
		selected := slices.DeleteFunc(p.lost, func(fact directory.LossFact) bool {
			step, _ := o.LossStep(loss.Seq, fact.Step)
			return !part.Matches(loss, fact, step) || fact.Settled && len(named) == 0
		})
		switch {
		case len(named) > 0 && !wanted[id], len(selected) == 0:
		case p.deleted || !p.user.Active ||
			!o.Rules().SCIMGroupsApplyTo(p.user) && !slices.ContainsFunc(selected, directory.LossFact.IsTeamOrRole):
			leftOut++
		default:
			ids = append(ids, p.user.ID)
		}
		delete(wanted, id)
	}
	for _, id := range named {
		if wanted[id] {
			return nil, 0, directory.Errorf(directory.KindInvalid, "users",
				"user %q is not listed in this loss record", directory.Truncate(id, 128))
		}
	}
	return ids, leftOut, nil
}

// parseLossSelector converts a request's filters, such as groups and a time range, to a selector for the access to restore.
func parseLossSelector(
	o *state.Organization, loss *directory.Loss, in *api.LossRestoration,
) (part directory.LossSelector, err error) {
	part.From, part.Until = toLedgerTime(in.Since), toLedgerTime(in.Until)
	if in.Until != nil {
		part.Until = max(part.Until, 1)
	}
	for i, name := range in.Groups {
		found := findLossGroups(o, loss, strings.TrimSpace(name))
		if len(found) == 0 {
			return part, directory.Errorf(directory.KindInvalid, fmt.Sprintf("groups.%d", i),
				"no user lost access through group %q in this loss record", directory.Truncate(name, 128))
		}
		part.Groups = append(part.Groups, found...)
	}
	slices.Sort(part.Groups)
	part.Groups = slices.Compact(part.Groups)
	return part, nil
}

// findLossGroups returns the groups in a loss that match the given name. A group matches by its ID, its current name,
// or the name that it had at the time of the loss.
func findLossGroups(o *state.Organization, loss *directory.Loss, name string) (found []directory.Number) {
	key, checked := directory.Fold(name), make(map[directory.Number]bool)
	check := func(number directory.Number, oldName string) {
		group, ok := o.ResolveGroup(number)
		hadName := oldName != "" && directory.Fold(oldName) == key
		hasNameOrID := ok && (group.DisplayNameKey == key || string(group.ID) == name)
		if hadName || hasNameOrID {
			found = append(found, number)
		}
		checked[number] = true
	}
	for step := range o.LossSteps(loss.Seq) {
		if step.Group != 0 {
			check(step.Group, step.GroupName)
		}
	}
	for fact := range o.LossFacts(loss.Seq, 0) {
		if fact.IsMembership() && !checked[fact.Group] {
			check(fact.Group, "")
		}
	}
	return found
}

// RevokeRestoredAccess removes the access that was restored from a loss.
func (s *Service) RevokeRestoredAccess(ctx context.Context, call api.Call, in api.RestorationEnd) (api.None, error) {
	o, loss, err := s.findLoss(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	var ids []directory.ResourceID
	for fact := range iterateRestoredAccess(o, loss, 0) {
		p, ok := findAffectedUser(o, fact.User)
		if ok && (in.User == "" || in.User == string(p.user.ID)) && !slices.Contains(ids[max(0, len(ids)-1):], p.user.ID) {
			// The records are sorted by user, so comparing with the last ID in the list is enough to avoid duplicates.
			ids = append(ids, p.user.ID)
		}
	}
	if in.User != "" && len(ids) == 0 {
		return api.None{}, ledger.NotFoundError("restored membership of user", in.User)
	}
	for batch := range slices.Chunk(ids, directory.MaxLossBatch) {
		if _, err := s.Propose(ctx, call, &command.EndRestored{Loss: loss.Seq, Users: batch}); err != nil {
			return api.None{}, err
		}
	}
	return api.None{}, nil
}

// ExtendRestoredAccess lets restored access last for its whole lifetime again.
func (s *Service) ExtendRestoredAccess(ctx context.Context, call api.Call, in api.RestoredUsers) (api.RestorationKept, error) {
	return s.keepRestoredAccess(ctx, call, in.Users, false)
}

// MakeRestoredAccessManual replaces restored access with manual grants.
func (s *Service) MakeRestoredAccessManual(ctx context.Context, call api.Call, in api.RestoredUsers) (api.RestorationKept, error) {
	return s.keepRestoredAccess(ctx, call, in.Users, true)
}

func (s *Service) keepRestoredAccess(ctx context.Context, call api.Call, named []string, manual bool) (out api.RestorationKept, err error) {
	o, loss, err := s.findLoss(ctx, call)
	if err != nil {
		return out, err
	}
	wanted := make(map[string]bool, len(named))
	for _, id := range named {
		if wanted[id] = true; o.UserIncludingDeleted(directory.ResourceID(id)) == nil {
			return out, directory.Errorf(directory.KindInvalid, "users", "user %q not found", directory.Truncate(id, 128))
		}
	}
	var ids []directory.ResourceID
	for fact := range iterateRestoredAccess(o, loss, 0) {
		if user, ok := o.UserByNumber(fact.User); ok && user.Active && (len(named) == 0 || wanted[string(user.ID)]) {
			ids = append(ids, user.ID)
		}
	}
	for batch := range slices.Chunk(slices.Compact(ids), directory.MaxLossBatch) {
		result, err := s.Propose(ctx, call, &command.KeepRestored{Loss: loss.Seq, Users: batch, Manual: manual})
		if err != nil {
			return api.RestorationKept{}, err
		}
		if result.Changed {
			out.Changed += len(batch)
		}
	}
	return out, nil
}
