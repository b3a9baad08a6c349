package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
	"domicile/service/paging"
)

// PreviewGroupMappings reports how new group mappings would change users' access. It does not apply the mappings. The error
// is KindForbidden if the caller is not allowed to make the change.
func (s *Service) PreviewGroupMappings(ctx context.Context, call api.Call, in api.AccessTrial) (api.AccessPreview, error) {
	call.Permissions = nil // Let a read-only API key preview changes that would require teams:write.
	c, err := s.parseMappingChange(ctx, call, &in.AccessFields, in.Convert, in.KeepTeams)
	if err != nil {
		return api.AccessPreview{}, err
	}
	return s.previewChange(call, c, in.Paging)
}

// previewChange applies the change to a copy of the view and compares the result with the original.
func (s *Service) previewChange(call api.Call, c *mappingChange, page api.Paging) (api.AccessPreview, error) {
	size, after, err := paging.Parse(page)
	if err != nil {
		return api.AccessPreview{}, err
	}
	opts := CompareOptions{Size: size, Now: s.now()}
	if after != "" {
		source, number, ok := directory.ParsePair(after)
		if !ok {
			return api.AccessPreview{}, paging.InvalidTokenError()
		}
		opts.Source, opts.Number = directory.Source(min(source, 255)), directory.Number(number)
	}
	view, err := s.applyToCopy(call, c)
	if err != nil {
		return api.AccessPreview{}, err
	}
	changed, _ := view.Organization(c.o.Record().ID)
	out := toAPIPreview(c.o, changed, Compare(c.o, changed, opts), opts.Now)
	// Only people see the names, because an API key may preview mappings without the permission to list keys.
	keys := FindStoppedKeys(c.view, view, c.o.Record().ID, opts.Now)
	if len(keys) > 0 && call.Authority.AtLeast(api.Owner) && directory.ParseActor(call.Actor).Kind != directory.ActorKey {
		out.WarningMessages = append(out.WarningMessages, message.New(StoppedKeysWarning, strings.Join(keys, ", ")))
	}
	for _, warning := range out.WarningMessages {
		out.Warnings = append(out.Warnings, warning.String())
	}
	out.Collisions = findNameCollisions(c.o, c.change.Convert)
	if c.change.KeepTeams {
		out.Kept = collections.Count(collections.Filter(c.o.EffectiveGroupsStartingAt(""), c.o.Rules().HasAutoTeam))
	}
	return out, nil
}

// applyToCopy returns the view as it would be after the change.
func (s *Service) applyToCopy(call api.Call, c *mappingChange) (*state.View, error) {
	if c.isNoop() {
		return c.view, nil
	}
	return s.Preview(c.view, call, c.change)
}

// StoppedKeysWarning is the format of a warning that takes the result of FindStoppedKeys.
const StoppedKeysWarning = "These API keys and setup links will stop working: %s. An owner can adopt the keys."

// FindStoppedKeys returns the names of an organization's API keys and setup links that a change stops.
func FindStoppedKeys(before, after *state.View, organization directory.OrganizationID, now directory.Time) (names []string) {
	for _, key := range after.InactiveKeys(organization, now) {
		if after.KeyStatus(key, now) > before.KeyStatus(key, now) {
			names = append(names, key.Name)
		}
	}
	slices.Sort(names)
	return names
}

// syncWindow is how long a sync is considered to be running after the identity provider's last change.
const syncWindow = directory.Time(60 * 1_000_000)

// maxPreviewTeams limits the number of teams in a preview.
const maxPreviewTeams = 1000

func toAPIPreview(o, changed *state.Organization, d Difference, now directory.Time) api.AccessPreview {
	out := api.AccessPreview{
		Digest:          d.Digest,
		People:          d.People,
		Gain:            d.Gain,
		Lose:            d.Lose,
		WarningMessages: collectPreviewWarnings(o, changed, &d, now),
		Teams: collections.Map(d.Teams[:min(len(d.Teams), maxPreviewTeams)], func(t TeamDifference) api.TeamChange {
			change := api.TeamChange{ID: string(t.ID), Name: t.Name, Gain: t.Gain, Lose: t.Lose}
			switch {
			case t.New:
				change.Change = "new"
			case t.Removed:
				change.Change = "gone"
			}
			return change
		}),
		Roles: collections.Map(d.Roles, func(r RoleDifference) api.RoleChange {
			return api.RoleChange{Role: string(r.Role), Gain: r.Gain, Lose: r.Lose}
		}),
	}
	renderer := newAccessRenderer(o)
	for i := range d.Page {
		p := &d.Page[i]
		out.Page = append(out.Page, api.PersonChange{
			ID:       string(p.User.ID),
			UserName: p.User.UserName,
			Before:   renderer.toAPIAccess(&p.Before),
			After:    renderer.toAPIAccess(&p.After),
		})
	}
	if d.More {
		last := d.Page[len(d.Page)-1].User
		out.NextPage = paging.NextPageAfter(directory.FormatPair(uint64(last.Source), uint32(last.Number)))
	}
	return out
}

// findNameCollisions returns the invited and just-in-time users whose names caused a conflict during provisioning, most
// recent first. It finds only conflicts that are still in the sync log.
func findNameCollisions(o *state.Organization, converted []directory.ResourceID) []api.Collision {
	var found []api.Collision
	seen := make(map[directory.Number]bool)
	for row := range o.SyncFailures() {
		if row.Resource != "User" || row.ScimType != "uniqueness" || row.Name == "" {
			continue
		}
		user, ok := o.UserByName(directory.Fold(row.Name))
		if !ok || user.Source != directory.SourceInvited && user.Source != directory.SourceJIT || seen[user.Number] {
			continue
		}
		seen[user.Number] = true
		found = append(found, api.Collision{
			ID: string(user.ID), UserName: user.UserName, At: row.At.UTC(), Converted: slices.Contains(converted, user.ID),
		})
	}
	return found
}

// collectPreviewWarnings returns the warnings that an administrator should see before applying new group mappings.
func collectPreviewWarnings(o, changed *state.Organization, d *Difference, now directory.Time) []message.Message {
	const maxLossPercent = 10
	var all []message.Message
	warn := func(format string, args ...any) { all = append(all, message.New(format, args...)) }
	if d.Lose*100 > d.People*maxLossPercent {
		warn("%d of %d users would lose access", d.Lose, d.People)
	}
	losesOwner := func(r RoleDifference) bool { return r.Role == directory.RoleOwner && r.Lose > 0 }
	if slices.ContainsFunc(d.Roles, losesOwner) {
		if owners := collections.Count(changed.Owners(now)); owners <= 1 {
			warn("this change would reduce the number of owners to %d", owners)
		}
	}
	if last, ok := o.LastSyncTime(); ok && now-last < syncWindow {
		warn("the identity provider is still syncing, so these numbers may change")
	}
	active := changed.Rules().Settings().ActiveRules()
	mapped := make([]directory.ResourceID, 0, len(active.Roles)+len(active.Teams))
	for _, m := range active.Roles {
		mapped = append(mapped, m.Group)
	}
	for _, m := range active.Teams {
		mapped = append(mapped, m.Group)
	}
	slices.Sort(mapped)
	names, parents := groupNames{o: o}, findParentGroups(o)
	var deleted, recreated, empty, nested []string
	for _, origin := range slices.Compact(mapped) {
		group, _ := o.GroupByOrigin(origin)
		switch info := names.lookup(origin); {
		case info.ReplacementID != "":
			recreated = append(recreated, info.name)
		case info.GroupDeleted:
			deleted = append(deleted, cmp.Or(info.name, string(origin)))
		case o.CountMembersUpTo(group.Number, 1) == 0:
			empty = append(empty, group.DisplayName)
		case parents[group.Number]:
			nested = append(nested, group.DisplayName)
		}
	}
	const maxNamed = 5 // limits the groups listed for each problem, to keep the warnings readable
	for _, problem := range []struct {
		groups []string
		format string
	}{
		{deleted, "group %q was deleted; its mapping has no effect until the identity provider recreates the group"},
		{empty, "group %q is empty"},
		{recreated, "group %q was deleted, and a new group has the same name; update the mappings to use the new group"},
		{nested, "group %q contains other groups, whose members are not included"},
	} {
		slices.Sort(problem.groups)
		for _, group := range problem.groups[:min(len(problem.groups), maxNamed)] {
			warn(problem.format, group)
		}
		if more := len(problem.groups) - maxNamed; more > 0 {
			warn("the previous warning also applies to %d other groups", more)
		}
	}
	return all
}

// findParentGroups returns the groups that contain another group. It starts from the groups, which are fewer than their members.
func findParentGroups(o *state.Organization) map[directory.Number]bool {
	parents := make(map[directory.Number]bool)
	for group := range o.AllGroups() {
		if o.IsInAnyGroup(group.Number) {
			for parent := range o.GroupsOf(group.Number) {
				parents[parent] = true
			}
		}
	}
	return parents
}
