package scim

import (
	"context"
	"slices"
	"sync"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/service/stall"
)

// This file keeps a write that has waited in a stalled node from undoing the writes that its client has sent since; see DESIGN.md.

const overtakenDetail = "the request may have waited while a server was paused, so it could undo a newer change; send it again if it is still current"

// ownWrites maps the ID of each resource that a bulk request has written to the version that it got. Without it, a bulk request
// would seem to be overtaken by its own operations.
type ownWrites = sync.Map

// findGuardedID returns the ID of the resource that a command writes, unless the command always applies.
func findGuardedID(p command.Payload) (directory.ResourceID, bool) {
	switch p := p.(type) {
	case *command.CreateUser:
		return p.ID, true
	case *command.ReplaceUser:
		return p.ID, true
	case *command.CreateGroup:
		return p.ID, true
	case *command.UpdateGroup:
		return p.ID, true
	}
	return "", false
}

// proposeUnlessOvertaken proposes a command, unless it could undo a newer one. The node can also stall while it looks for a leader,
// so the check is repeated before each retry.
func (r *request) proposeUnlessOvertaken(ctx context.Context, c command.Command) (command.Result, error) {
	id, isGuarded := findGuardedID(c.Payload)
	if !isGuarded {
		return r.Proposer.Propose(ctx, c)
	}
	payload := c.Payload
	c.BeforeRetry = func(ctx context.Context) error { return r.checkNotOvertaken(ctx, payload) }
	if err := c.BeforeRetry(ctx); err != nil {
		return command.Result{}, err
	}
	result, err := r.Proposer.Propose(ctx, c)
	if err == nil && r.ownWrites != nil {
		r.ownWrites.Store(id, result.Version)
	}
	return result, err
}

func (r *request) checkNotOvertaken(ctx context.Context, p command.Payload) error {
	wait, hasWaited := r.arrival.Waited()
	if !hasWaited || r.deactivatesWith(p) {
		return nil
	}
	v, err := r.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	o, ok := v.Organization(r.Organization)
	if ok && (changesSince{wait.Since, v, o, r.ownWrites}).overtake(p) {
		return &Error{Status: statusUnavailable, Detail: overtakenDetail, RetryAfter: ceilSeconds(wait.RetryAfter)}
	}
	return nil
}

// deactivatesWith is false for a write that only leaves an inactive user inactive without saying so.
func (r *request) deactivatesWith(p command.Payload) bool {
	replace, ok := p.(*command.ReplaceUser)
	return ok && !replace.Active && r.asksForDeactivation()
}

// changesSince finds what other requests have changed in an organization since a stall began.
type changesSince struct {
	stall.Position
	view *state.View
	o    *state.Organization
	own  *ownWrites // nil outside a bulk request
}

// overtake reports whether the changes may include one that the command would undo.
func (c changesSince) overtake(p command.Payload) bool {
	switch p := p.(type) {
	case *command.CreateUser:
		return c.includeUserNamed(&p.UserFields)
	case *command.ReplaceUser:
		if deleted, ok := c.o.DeletedUser(p.ID); ok {
			return deleted.Seq > c.Seq
		}
		user, ok := c.o.User(p.ID)
		// Deactivating an inactive user changes nothing, so no version shows whether that has overtaken a reactivation.
		return ok && (c.includeUser(user) || p.Active && !user.IsActiveAtSource())
	case *command.CreateGroup:
		return c.includeGroupNamed(&p.GroupFields)
	case *command.UpdateGroup:
		group, ok := c.o.Group(p.ID)
		return ok && c.includeGroup(group)
	}
	return false
}

func (c changesSince) includeUser(u *directory.User) bool   { return c.include(u.ID, u.Version) }
func (c changesSince) includeGroup(g *directory.Group) bool { return c.include(g.ID, g.Version) }

func (c changesSince) include(id directory.ResourceID, version uint64) bool {
	if c.own != nil {
		if own, ok := c.own.Load(id); ok && own == version {
			return false
		}
	}
	return version > c.Seq
}

// includeUserNamed reports whether a user with the same user name, primary address or external ID was changed, deleted or erased.
func (c changesSince) includeUserNamed(f *command.UserFields) bool {
	names := append([]string{f.UserNameKey}, f.Emails[:min(len(f.Emails), 1)]...)
	var users []*directory.User
	for _, name := range names {
		if c.includeDeletionOf(name) || c.view.IsNameErasedSince(c.o, name, c.Time+1) {
			return true
		}
		if user, ok := c.o.UserByName(name); ok {
			users = append(users, user)
		}
		users = slices.AppendSeq(users, c.o.UsersByEmail(name))
	}
	if f.ExternalID != "" {
		if c.includeDeletionOf(f.ExternalID) {
			return true
		}
		users = slices.AppendSeq(users, c.o.UsersByExternalID(f.ExternalID))
	}
	return slices.ContainsFunc(users, c.includeUser)
}

func (c changesSince) includeDeletionOf(name string) bool {
	for latest := range c.o.DeletedUsersByName(name) {
		return latest.Seq > c.Seq
	}
	return false
}

// includeGroupNamed reports whether a group with the same name or external ID was deleted, or one with that external ID was changed.
// The ledger itself refuses the name of an existing group.
func (c changesSince) includeGroupNamed(f *command.GroupFields) bool {
	for former := range c.o.FormerGroups() {
		isSame := former.Group.DisplayNameKey == f.DisplayNameKey || f.ExternalID != "" && former.Group.ExternalID == f.ExternalID
		if isSame && former.Deleted > c.Time {
			return true
		}
	}
	return f.ExternalID != "" && slices.ContainsFunc(slices.Collect(c.o.GroupsByExternalID(f.ExternalID)), c.includeGroup)
}
