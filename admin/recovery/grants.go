package recovery

import (
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// restoreGrants restores manual team memberships and role assignments. It never lowers a role or makes an assignment
// expire sooner. Each grant has its own step, so that one failure does not block the other grants.
func (p *planner) restoreGrants() {
	for old := range p.then.AllUsers() {
		for grant := range p.then.GrantsOf(old.Number) {
			user, exists := p.now.User(old.ID)
			if !exists || grant.Converted || grant.Expired(p.now.region.Timestamp()) {
				continue
			}
			// The user may now have a converted grant, which preserves access that used to come from a group. The old
			// grant would replace the converted one, so restore it only if it has a higher role.
			if converted, ok := p.findGrant(p.now, user, grant, true); ok && converted.Role.Rank() >= grant.Role.Rank() {
				continue
			}
			if current, ok := p.findGrant(p.now, user, grant, false); !ok {
				p.putGrant(changeRestore, user, grant, !grant.Override)
			} else if grantExceeds(grant, current) {
				p.putGrant(changeRevert, user, grant, true)
			}
		}
	}
}

// removeGrants removes the grants that were assigned since the backup. Role overrides are removed first, because
// removing a team membership can also end its override.
func (p *planner) removeGrants() {
	for user := range p.now.AllUsers() {
		for _, grant := range slices.Backward(slices.Collect(p.now.GrantsOf(user.Number))) {
			current, ok := p.findGrant(p.now, user, grant, false)
			if !ok || grant.Converted {
				continue
			}
			if old, ok := p.findGrantInBackup(user, current); !ok {
				drop := &command.ChangeGrants{Drop: []command.Grant{toCommandGrant(user, current)}}
				p.applyStep(newGrantStep(changeRemove, p.now, user, current, drop))
			} else if old.Role != current.Role || old.Expires != current.Expires {
				p.putGrant(changeRevert, user, old, grantExceeds(old, current))
			}
		}
	}
}

// findGrantInBackup returns the grant in the backup that corresponds to one of a user's current grants.
func (p *planner) findGrantInBackup(user *directory.User, current *directory.Grant) (*directory.Grant, bool) {
	old, _ := p.findUserInBackup(user.ID)
	if old == nil {
		return nil, false
	}
	if grant, ok := p.findGrant(p.then, old, current, false); ok {
		return grant, true
	}
	// Fall back to a converted grant (see directory.Grant), which the current grant may have replaced. Ignore grants
	// that were restored from a loss, because they are temporary and must not become permanent.
	grant, ok := p.findGrant(p.then, old, current, true)
	_, stays := p.findGrant(p.now, user, current, true)
	mayBeReplaced := ok && !stays && old.Source == user.Source
	return grant, mayBeReplaced && grant.Loss == 0 && grant.Role.Rank() <= current.Role.Rank()
}

// findGrant returns the user's unexpired grant with the same target as the given grant.
func (p *planner) findGrant(org orgView, user *directory.User, like *directory.Grant, converted bool) (*directory.Grant, bool) {
	grant, ok := org.Grant(&directory.Grant{
		User: user.Number, Team: like.Team, Override: like.Override, Role: like.Role, Converted: converted,
	})
	return grant, ok && !grant.Expired(p.now.region.Timestamp())
}

// grantExceeds reports whether the first grant gives a higher role than the second, or gives the same role for longer.
// Both grants must have the same target.
func grantExceeds(a, b *directory.Grant) bool {
	if a.Role != b.Role {
		return a.Role.Rank() > b.Role.Rank()
	}
	return b.Expires != 0 && (a.Expires == 0 || a.Expires > b.Expires)
}

func (p *planner) putGrant(change string, user *directory.User, grant *directory.Grant, widens bool) {
	put := []command.Grant{toCommandGrant(user, grant)}
	// A manual role ends a restriction that it contradicts. That is a step of its own, so the command repeats it.
	override, ok := p.findGrant(p.now, user, &directory.Grant{Team: grant.Team, Override: true}, false)
	if ok && override.IsRestriction() && !grant.Override && p.now.region.Level() >= levels.V0_44 {
		put = append(put, toCommandGrant(user, override))
	}
	s := newGrantStep(change, p.then, user, grant, &command.ChangeGrants{Put: put, KeepSenders: p.hasSender(user)})
	s.WidensAccess = widens
	p.applyStep(s)
}

// hasSender reports whether somebody answers for a user's pending invitation. That is never so below the level of v0.43.
func (p *planner) hasSender(user *directory.User) bool {
	invitation, pending := p.now.Invitation(user.ID)
	return pending && invitation.Sender != directory.Author{}
}

func toCommandGrant(user *directory.User, g *directory.Grant) command.Grant {
	return command.Grant{User: user.ID, Team: g.Team, Override: g.Override, Role: g.Role, Expires: g.Expires}
}

// newGrantStep returns a step for a grant. The step's name includes the team name, which is looked up in the given
// view.
func newGrantStep(change string, source orgView, user *directory.User, grant *directory.Grant, payload command.Payload) step {
	name, field := user.UserName+": "+string(grant.Role), "role"
	if grant.Team != "" {
		name, field = name+" of "+source.TeamName(grant.Team), "team_role"
	}
	s := newStep(change, user.ID, name, payload)
	s.widens = newAccessGainCheck(user.ID)
	return s.withFields(func(org orgView) []fieldValue {
		g := orZero(org.Grant(&directory.Grant{
			User: user.Number, Team: grant.Team, Override: grant.Override, Role: grant.Role,
		}))
		expires := ""
		if g.Expires != 0 {
			expires = g.Expires.UTC().Format(time.RFC3339)
		}
		return []fieldValue{visibleField(field, string(g.Role)), visibleField("expires_at", expires)}
	})
}
