package fsm

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// changeGrants checks everything before it writes anything. What a person gets by a group stays what it is.
func changeGrants(tx *applying, o *state.Organization, p *command.ChangeGrants) (command.Result, *directory.Error) {
	if len(p.Drop)+len(p.Put) > directory.MaxGrantsBatch {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d changes at a time", directory.MaxGrantsBatch)
	}
	drop, refusal := tx.grants(o, p.Drop, false)
	if refusal != nil {
		return command.Result{}, refusal
	}
	put, refusal := tx.grants(o, p.Put, true)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := roomForGrants(o, put); refusal != nil {
		return command.Result{}, refusal
	}
	changed := false
	for _, grant := range drop {
		changed = tx.take(o, grant) || changed
	}
	tx.endOverrides(o, drop, put) // before something is given, so that it wakes none that has no source any more
	for _, grant := range put {
		changed = tx.give(o, grant) || changed
	}
	tx.endOverrides(o, drop)
	if !changed {
		return command.Result{}, nil
	}
	tx.tellGrants(p)
	return tx.changed(tx.now), nil
}

// tellGrants says what the first person of a change was given or not any more, and how many others there are.
func (tx *applying) tellGrants(p *command.ChangeGrants) {
	const shown = 2
	all := slices.Concat(p.Put, p.Drop)
	var words []string
	for i, grant := range all {
		if grant.User != all[0].User || len(words) == shown {
			words = append(words, fmt.Sprintf("and %d more", len(all)-i))
			break
		}
		word := "+" + string(grant.Role)
		if i >= len(p.Put) {
			word = "-" + string(grant.Role)
		}
		if grant.Team != "" {
			word += " of team " + string(grant.Team)
		}
		words = append(words, word)
	}
	tx.tell("access.changed", string(all[0].User), strings.Join(words, ", "))
}

func roomForGrants(o *state.Organization, put []*directory.Grant) *directory.Error {
	if o.GrantCount()+len(put) > directory.MaxGrants {
		return directory.Errorf(directory.KindTooLarge, "",
			"at most %d memberships and roles are given by hand in an organization", directory.MaxGrants)
	}
	var keep []directory.TeamID
	for _, grant := range put {
		if _, kept := o.KeptTeam(grant.Team); !kept && grant.Team != "" && !grant.Override {
			keep = append(keep, grant.Team)
		}
	}
	slices.Sort(keep)
	if o.KeptTeamCount()+len(slices.Compact(keep)) > directory.MaxTeams {
		return directory.Errorf(directory.KindTooLarge, "", "at most %d teams of an organization have members by hand", directory.MaxTeams)
	}
	return nil
}

// take takes away what is about the same as a grant, and has its role where it names one; also what stands for groups.
func (tx *applying) take(o *state.Organization, grant *directory.Grant) bool {
	taken := false
	for _, converted := range []bool{false, true} {
		about := *grant
		about.Converted = converted
		if old, had := o.Grant(&about); had && (grant.Role == "" || grant.Role == old.Role) {
			tx.state.DropGrant(o, old)
			taken = true
		}
	}
	return taken
}

// give gives a person something instead of all that is about the same.
func (tx *applying) give(o *state.Organization, grant *directory.Grant) bool {
	converted := *grant
	converted.Converted = true
	stands, had := o.Grant(&converted)
	if old, had := o.Grant(grant); had && stands == nil && old.Role == grant.Role && old.Expires == grant.Expires {
		return false
	}
	if grant.Team != "" && !grant.Override {
		tx.keepTeam(o, grant.Team)
	}
	tx.state.PutGrant(o, grant)
	if had {
		tx.state.DropGrant(o, stands)
	}
	return true
}

func (tx *applying) endOverrides(o *state.Organization, of ...[]*directory.Grant) {
	for _, grant := range slices.Concat(of...) {
		tx.state.EndOverrides(o, grant.User)
	}
}

// grants finds whom and what a command means. Those to give must be possible.
func (tx *applying) grants(o *state.Organization, list []command.Grant, give bool) ([]*directory.Grant, *directory.Error) {
	grants := make([]*directory.Grant, 0, len(list))
	for _, g := range list {
		user, ok := o.User(g.User)
		if !ok {
			return nil, directory.Errorf(directory.KindNotFound, "", "there is no user %q", g.User)
		}
		grant := tx.grant(user.Number, &g)
		grants = append(grants, grant)
		if !give {
			continue
		}
		if refusal := tx.mayBeGiven(o, user, grant); refusal != nil {
			return nil, refusal
		}
	}
	return grants, nil
}

func (tx *applying) grant(user directory.Number, g *command.Grant) *directory.Grant {
	return &directory.Grant{
		User: user, Team: g.Team, Override: g.Override, Role: g.Role, Expires: g.Expires, Created: tx.now, Actor: tx.actor,
	}
}

func (tx *applying) mayBeGiven(o *state.Organization, user *directory.User, grant *directory.Grant) *directory.Error {
	if refusal := asRefusal(grant.Validate()); refusal != nil {
		return refusal
	}
	if grant.Expired(tx.now) {
		return ended()
	}
	if grant.Team == "" {
		return tx.roleKnown("role", grant.Role)
	}
	if _, made := madeByGroup(o, grant.Team); !made {
		if _, kept := o.KeptTeam(grant.Team); !kept {
			return directory.Errorf(directory.KindNotFound, "", "there is no team %q", grant.Team)
		}
	}
	if grant.Override && !o.HasPlace(user, grant.Team, tx.now) {
		return directory.Errorf(directory.KindConflict, "override", "user %s is not in team %s: there is no role to override", user.ID, grant.Team)
	}
	return nil
}

// putAccess changes no facts, so that putting the settings before it back restores everything: an override whose team the person is not in
// by the new ones has no effect until then, or until the person's memberships change.
func putAccess(tx *applying, o *state.Organization, p *command.PutAccess) (command.Result, *directory.Error) {
	old := o.Rules().Settings()
	if p.ExpectVersion != old.Version {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the settings are at version %d, not %d", old.Version, p.ExpectVersion)
	}
	if refusal := asRefusal(p.Settings.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.leadSomewhere(o, &p.Settings); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := convertible(o, p.Convert, directory.SourceSCIM); refusal != nil {
		return command.Result{}, refusal
	}
	before := accessValues(o)
	next := p.Settings
	next.Actor, next.Modified, next.Version = tx.actor, tx.now, tx.seq
	if tx.state.Level() >= command.TenthLevel {
		o.TouchTeamsOfFormerGroups()
	}
	o.PutAccess(&next)
	tx.convert(o, p.Convert, directory.SourceSCIM)
	var changes []directory.AuditChange
	if tx.byHand() {
		changes = differences(before, accessValues(o))
	}
	tx.tell("access.rules_changed", "", next.Mode.String(), changes...)
	return tx.changed(tx.now), nil
}

// leadSomewhere refuses mappings to roles and teams that there are not.
func (tx *applying) leadSomewhere(o *state.Organization, s *directory.AccessSettings) *directory.Error {
	for _, mapping := range slices.Concat(s.Auto.Roles, s.Manual.Roles) {
		if refusal := tx.roleKnown("roles", mapping.Role); refusal != nil {
			return refusal
		}
	}
	for _, mapping := range s.Manual.Teams {
		if _, ok := o.KeptTeam(mapping.Team); !ok {
			return directory.Errorf(directory.KindInvalid, "manual.teams", "there is no team %q that was made by hand", mapping.Team)
		}
	}
	return nil
}

// handOver turns what the groups of a provisioned person give into grants, because the provider will not speak for them any more. They stand
// beside what the person was given by hand. No bound stops them: all this was there before.
func (tx *applying) handOver(o *state.Organization, user *directory.User) {
	for _, grant := range tx.byGroups(o, user) {
		if old, had := o.Grant(grant); had && old.Role.Rank() >= grant.Role.Rank() {
			continue
		}
		if grant.Team != "" {
			tx.keepTeam(o, grant.Team)
		}
		tx.state.PutGrant(o, grant)
	}
}

// handBack ends what handOver gave a person, where groups give it again.
func (tx *applying) handBack(o *state.Organization, user *directory.User) {
	for _, grant := range tx.byGroups(o, user) {
		if old, had := o.Grant(grant); had {
			tx.state.DropGrant(o, old)
		}
	}
}

// byGroups returns, as grants, what groups give somebody while the provider speaks for them, active or not.
func (tx *applying) byGroups(o *state.Organization, user *directory.User) (grants []*directory.Grant) {
	provisioned := *user
	provisioned.Source, provisioned.Active = directory.SourceSCIM, true
	access := o.Access(&provisioned, tx.now)
	add := func(team directory.TeamID, why directory.Reason) {
		if why.Kind == directory.ReasonGroup && (team != "" || why.Role != directory.RoleMember) {
			grants = append(grants, &directory.Grant{
				User: user.Number, Team: team, Role: why.Role, Converted: true, Created: tx.now, Actor: tx.actor,
			})
		}
	}
	for _, why := range access.Why {
		add("", why)
	}
	for _, team := range access.Teams {
		for _, why := range team.Why {
			add(team.ID, why)
		}
	}
	return grants
}

// handOverConverted does for people who were taken from the identity provider before the fourth level what convertUsers does since.
func (tx *applying) handOverConverted() {
	for _, found := range slices.Collect(tx.state.Organizations()) {
		o, _ := tx.state.Write(found.Record().ID)
		o.RaiseAccess()
		for user := range o.AllUsers() {
			if user.Source != directory.SourceSCIM {
				tx.handOver(o, user)
			}
		}
		for deleted := range o.DeletedUsers() {
			if deleted.User.Source != directory.SourceSCIM {
				tx.handOverDeleted(o, deleted)
			}
		}
	}
}

// handOverDeleted gives a deleted person what their groups would give them if they were restored now.
func (tx *applying) handOverDeleted(o *state.Organization, deleted *directory.DeletedUser) {
	for _, group := range deleted.Groups {
		o.AddMember(group, deleted.User.Number, 0)
	}
	tx.handOver(o, deleted.User)
	for _, group := range deleted.Groups {
		o.RemoveMember(group, deleted.User.Number)
	}
}
