package googlesync

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/google"
)

// step is one change. A step without a user or a group creates one. An update without an account corrects the externalId.
type step struct {
	kind    directory.GoogleChange
	id      string // Google's ID of the user or group
	user    *directory.User
	account *google.User
	group   *directory.Group
	name    string   // the group's name, or a user name that replaces the address for a moment
	members []string // Google's IDs of the users to add or remove
}

func (s *step) count() uint32 { return uint32(max(len(s.members), 1)) }

// plan is the result of a comparison.
type plan struct {
	marks []command.GoogleMark
	steps []step
	users map[string]*directory.User // by Google's ID

	corrections []step // see noteCorrection; a run applies them before it plans anything else

	id       string // empty unless changes wait for an owner
	waiting  directory.GoogleChanges
	findings *tally
}

// planner compares an organization with a reading. It has no side effects.
type planner struct {
	snapshot
	*reading
	plan
	now directory.Time

	ids        []string                        // the keys of accounts, sorted
	idOf       map[directory.ResourceID]string // the inverse of plan.users, and the duplicates that the plan deactivates
	duplicates map[string][]*directory.User    // further users with an account's ID
	undecided  []undecidedUser                 // see isUndecided
	contested  map[string]bool                 // the accounts of undecided users, which get no new user
	selected   map[string]bool                 // the members of the selected groups
	provided   map[string]bool                 // the accounts that have a managed user after the steps
	freed      map[directory.ResourceID]bool   // the users who give up their user name
	released   map[string]bool                 // the addresses that the ledger releases when the steps remove their users
}

func newPlanner(now snapshot, read *reading, at directory.Time) *planner {
	p := &planner{
		snapshot: now, reading: read, now: at, ids: slices.Sorted(maps.Keys(read.accounts)), selected: read.selectedAccounts(),
		idOf: map[directory.ResourceID]string{}, duplicates: map[string][]*directory.User{}, contested: map[string]bool{},
		provided: map[string]bool{}, freed: map[directory.ResourceID]bool{}, released: map[string]bool{}, plan: plan{findings: newTally()},
	}
	p.matchUsers()
	if p.sync.Started { // A first plan shows what follows the corrections.
		p.postponeColleagues()
	}
	return p
}

// planSuspensions returns the steps and marks that need only the list of users, even an incomplete one.
func (p *planner) planSuspensions() *plan {
	for _, id := range p.ids {
		if account, user := p.accounts[id], p.users[id]; user != nil && user.IsActiveAtSource() && !account.IsActive() {
			p.mark(id, false)
			p.steps = append(p.steps, p.deactivateDuplicates(directory.GoogleSuspendUser, id)...)
			p.steps = append(p.steps, step{kind: directory.GoogleSuspendUser, id: id, user: user, account: account})
		} else if user == nil || !user.IsActiveAtSource() {
			p.rememberExclusion(account)
		}
	}
	p.planUndecidedUsers()
	return &p.plan
}

// planAll returns the steps in an order in which each frees what the later ones need.
func (p *planner) planAll() *plan {
	p.planSuspensions()
	removals := slices.Concat(p.findUserRemovals(), p.findGroupRemovals())
	held, removals := p.hold(removals)
	p.wait(held)
	p.steps = append(p.steps, removals...)
	for _, s := range removals {
		if s.kind == directory.GoogleDeleteUser {
			p.freed[s.user.ID] = true
		}
		if s.kind == directory.GoogleDeleteUser || s.kind == directory.GoogleDeactivateUser {
			p.released[s.user.UserNameKey] = true
		}
	}
	p.planUsers()
	p.planGroups()
	p.findUnmatchedUsers()
	if !p.sync.Started {
		p.wait(p.steps)
		p.steps, p.marks = nil, slices.DeleteFunc(p.marks, func(m command.GoogleMark) bool { return !m.Excluded })
	}
	return &p.plan
}

// hold names the plan if anything waits for an owner, and separates the removals that wait. A first plan waits as a whole instead.
func (p *planner) hold(removals []step) (held, rest []step) {
	if !p.sync.Started {
		p.name(removals)
		return nil, removals
	}
	isTooMuch := p.isTooMuch(removals)
	for _, s := range removals {
		if isTooMuch || p.deselectsOwner(s) {
			held = append(held, s)
		} else {
			rest = append(rest, s)
		}
	}
	if len(held) == 0 || p.identify(held) == p.sync.Approved || p.identify(removals) == p.sync.Approved {
		return nil, removals
	}
	p.name(held)
	return held, rest
}

// name gives the plan the ID of the removals that wait, and reports whom they affect.
func (p *planner) name(removals []step) {
	p.id = p.identify(removals)
	for _, user := range p.putOwnersFirst(p.findLosingUsers(removals)) {
		p.findings.add(directory.FoundLosingAccess, string(user))
	}
}

func (p *planner) wait(steps []step) {
	for _, s := range steps {
		switch p.waiting[s.kind] += s.count(); s.kind {
		case directory.GoogleSuspendUser:
			p.findings.add(directory.FoundSuspended, string(s.user.ID))
		case directory.GoogleReactivateUser:
			p.findings.add(directory.FoundReturning, string(s.user.ID))
		case directory.GoogleDeleteGroup:
			if p.deselected.unreadable[s.id] {
				p.findings.add(directory.FoundUnreadableGroup, s.id)
			}
		}
	}
}

// mark makes the ledger remember that an account or group is managed, unless it already does.
func (p *planner) mark(id string, selected bool) {
	record := p.o.GoogleAccount(id)
	if !record.Managed || selected && !record.Selected || p.absent[id] != (record.AbsentSince != 0) {
		p.marks = append(p.marks, command.GoogleMark{Key: record.Key, Selected: selected, Absent: p.absent[id]})
	}
}

// findLosingUsers returns the active users from whom the removals take something, sorted.
func (p *planner) findLosingUsers(removals []step) []directory.ResourceID {
	losing := make(map[directory.ResourceID]bool)
	add := func(user *directory.User) {
		if user.IsActiveAtSource() {
			losing[user.ID] = true
		}
	}
	for _, s := range removals {
		switch {
		case s.user != nil:
			add(s.user)
		case s.kind == directory.GoogleDeleteGroup:
			for number := range p.o.MembersOf(s.group.Number) {
				if user, ok := p.o.UserByNumber(number); ok {
					add(user)
				}
			}
		}
		for _, id := range s.members {
			add(p.users[id])
		}
	}
	return slices.Sorted(maps.Keys(losing))
}

// isTooMuch also counts the users in doubt. Otherwise, a large removal could pass in several small runs.
func (p *planner) isTooMuch(removals []step) bool {
	guard := p.o.Rules().Settings().Guard
	if guard.Percent == 100 {
		guard = directory.DefaultGuard
	}
	active := 0
	for _, user := range p.users {
		if user.IsActiveAtSource() {
			active++
		}
	}
	return len(removals) > 0 && guard.IsExceeded(len(p.findLosingUsers(removals))+len(p.doubted), active)
}

// deselectsOwner reports whether a step deactivates an owner whose account is active, or deletes a deselected group that may give an
// owner the role. No one might be left to undo that.
func (p *planner) deselectsOwner(s step) bool {
	if s.kind == directory.GoogleDeleteGroup {
		return p.o.Rules().Settings().OwnerByGroup && slices.ContainsFunc(p.findLosingUsers([]step{s}), func(user directory.ResourceID) bool {
			return !p.hasLeft(p.idOf[user], s.id) && p.remainsOwner(user)
		})
	}
	return s.kind == directory.GoogleDeactivateUser && p.remainsOwner(s.user.ID)
}

// remainsOwner ignores the accounts and memberships that Google has ended, because their removal does not wait.
func (p *planner) remainsOwner(id directory.ResourceID) bool {
	user, ok := p.o.User(id)
	return ok && !p.absent[p.idOf[id]] && slices.ContainsFunc(p.o.DeriveAccess(user, p.now).Reasons, func(reason directory.Reason) bool {
		m := reason.Membership
		return reason.Role == directory.RoleOwner && (m.Group == nil || m.Restored != 0 || !p.hasLeft(p.idOf[id], m.Group.ExternalID))
	})
}

func (p *planner) isOwner(id directory.ResourceID) bool {
	user, ok := p.o.User(id)
	return ok && p.o.DeriveAccess(user, p.now).Role == directory.RoleOwner
}

// putOwnersFirst makes sure that a report lists the owners, although it lists only some of the users.
func (p *planner) putOwnersFirst(users []directory.ResourceID) []directory.ResourceID {
	var owners, others []directory.ResourceID
	for _, id := range users {
		if p.isOwner(id) {
			owners = append(owners, id)
		} else {
			others = append(others, id)
		}
	}
	return append(owners, others...)
}

// identify returns the ID of a plan. It covers only the settings and the removals, so that an approval outlasts other changes at Google.
func (p *planner) identify(removals []step) string {
	hash := sha256.New()
	fmt.Fprintf(hash, "%q %t %q\n", p.sync.Customer, p.sync.Everybody, p.sync.Groups)
	for _, s := range removals {
		fmt.Fprintf(hash, "%d %q %q\n", s.kind, s.id, s.members)
	}
	return hex.EncodeToString(hash.Sum(nil)[:6])
}
