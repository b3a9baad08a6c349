package access

import (
	"cmp"
	"context"
	"slices"

	"domicile/admin/ledger"
	"domicile/admin/paging"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
)

// PreviewSettings tells what other rules would change, and changes nothing. Errors: KindInvalid with the field, KindForbidden for more than
// the caller has, KindNotFound.
func (s *Service) PreviewSettings(ctx context.Context, at api.At, in api.AccessTrial) (api.AccessPreview, error) {
	at.Rights = nil // A key that may only read sees what teams:write would do.
	c, err := s.chosenAccess(ctx, at, &in.AccessFields, in.Convert)
	if err != nil {
		return api.AccessPreview{}, err
	}
	return s.preview(at, c, in.Paging)
}

// preview makes the change on a copy of the view, and compares.
func (s *Service) preview(at api.At, c *choice, page api.Paging) (api.AccessPreview, error) {
	size, after, err := paging.Parse(page)
	if err != nil {
		return api.AccessPreview{}, err
	}
	ask := Ask{Size: size, Now: s.now()}
	if after != "" {
		source, number, ok := directory.ParsePair(after)
		if !ok {
			return api.AccessPreview{}, paging.InvalidToken()
		}
		ask.Source, ask.Number = directory.Source(min(source, 255)), directory.Number(number)
	}
	then, err := s.after(at, c)
	if err != nil {
		return api.AccessPreview{}, err
	}
	shown := showDifference(c.o, then.Rules(), Compare(c.o, then, ask), ask.Now)
	shown.Collisions = collisions(c.o, c.change.Convert)
	return shown, nil
}

// after returns the organization as it would be after the change.
func (s *Service) after(at api.At, c *choice) (*state.Organization, error) {
	if c.changesNothing() {
		return c.o, nil
	}
	view, err := s.Preview(c.view, at, c.change)
	if err != nil {
		return nil, err
	}
	return ledger.FindOrganization(view, at)
}

// syncing is how long after a change of the identity provider's more are likely.
const syncing = directory.Time(60 * 1_000_000)

// maxShownTeams bounds the teams in a preview.
const maxShownTeams = 1000

func showDifference(o *state.Organization, next *directory.Rules, d Difference, now directory.Time) api.AccessPreview {
	shown := api.AccessPreview{
		Digest: d.Digest, People: d.People, Gain: d.Gain, Lose: d.Lose, WarningMessages: warnings(o, next, &d, now),
		Teams: collections.Map(d.Teams[:min(len(d.Teams), maxShownTeams)], func(t TeamDifference) api.TeamChange {
			change := api.TeamChange{ID: string(t.ID), Name: t.Name, Gain: t.Gain, Lose: t.Lose}
			switch {
			case t.New:
				change.What = "new"
			case t.Gone:
				change.What = "gone"
			}
			return change
		}),
		Roles: collections.Map(d.Roles, func(r RoleDifference) api.RoleChange {
			return api.RoleChange{Role: string(r.Role), Gain: r.Gain, Lose: r.Lose}
		}),
	}
	for _, warning := range shown.WarningMessages {
		shown.Warnings = append(shown.Warnings, warning.String())
	}
	telling := tell(o)
	for i := range d.Page {
		p := &d.Page[i]
		shown.Page = append(shown.Page, api.PersonChange{
			ID: string(p.User.ID), UserName: p.User.UserName, Before: telling.access(&p.Before), After: telling.access(&p.After),
		})
	}
	if d.More {
		last := d.Page[len(d.Page)-1].User
		shown.NextPage = paging.NextAfter(directory.Pair(uint64(last.Source), uint32(last.Number)))
	}
	return shown
}

// collisions lists people by hand whom the identity provider wanted to create, the last refused first, as far as the sync log has it.
func collisions(o *state.Organization, converted []directory.ResourceID) []api.Collision {
	var found []api.Collision
	seen := make(map[directory.Number]bool)
	for row := range o.SyncLog() {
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

// warnings tells what a person should know before putting rules in force.
func warnings(o *state.Organization, next *directory.Rules, d *Difference, now directory.Time) []message.Message {
	const many = 10 // percent
	var all []message.Message
	warn := func(format string, args ...any) { all = append(all, message.New(format, args...)) }
	if d.Lose*100 > d.People*many {
		warn("%d of %d people lose access", d.Lose, d.People)
	}
	lost := func(r RoleDifference) bool { return r.Role == directory.RoleOwner && r.Lose > 0 }
	if d.Owners <= 1 && slices.ContainsFunc(d.Roles, lost) {
		warn("%d of the organization's owners are left", d.Owners)
	}
	if last, ok := o.LastSync(); ok && now-last < syncing {
		warn("the identity provider is sending changes just now: the numbers may be others in a moment")
	}
	in := next.Settings().InForce()
	mapped := make([]directory.ResourceID, 0, len(in.Roles)+len(in.Teams))
	for _, m := range in.Roles {
		mapped = append(mapped, m.Group)
	}
	for _, m := range in.Teams {
		mapped = append(mapped, m.Group)
	}
	slices.Sort(mapped)
	names := groupNames{o: o}
	var gone, back, empty, nested []string
	for _, origin := range slices.Compact(mapped) {
		group, _ := o.GroupByOrigin(origin)
		switch ruled := names.of(origin); {
		case ruled.Now != "":
			back = append(back, ruled.name)
		case ruled.Gone:
			gone = append(gone, cmp.Or(ruled.name, string(origin)))
		case o.MembersUpTo(group.Number, 1) == 0:
			empty = append(empty, group.DisplayName)
		case holdsGroups(o, group):
			nested = append(nested, group.DisplayName)
		}
	}
	const named = 5 // groups with the same fault; of 500 nobody reads the names
	for _, fault := range []struct {
		groups []string
		format string
	}{
		{gone, "group %q was deleted: its mapping has no effect until the identity provider creates it again"},
		{empty, "group %q is empty"},
		{back, "group %q was deleted, and a new group has the same name: use the new one in the mappings"},
		{nested, "group %q contains other groups, whose members are not included"},
	} {
		slices.Sort(fault.groups)
		for _, group := range fault.groups[:min(len(fault.groups), named)] {
			warn(fault.format, group)
		}
		if more := len(fault.groups) - named; more > 0 {
			warn("the same is true of %d other groups", more)
		}
	}
	return all
}

func holdsGroups(o *state.Organization, group *directory.Group) bool {
	for member := range o.MembersOf(group.Number) {
		if _, ok := o.GroupByNumber(member); ok {
			return true
		}
	}
	return false
}
