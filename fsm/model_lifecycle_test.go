package fsm

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// lifecycleModel models an organization's staged changes, sync log and deleted users.
type lifecycleModel struct {
	staged  map[directory.ChangeID]directory.StagedChange // the parts of each change, merged into one value
	deleted map[directory.ResourceID]modelDeletedUser
	sync    []directory.SyncRow // oldest first
	counts  directory.SyncCounts
}

type modelDeletedUser struct {
	directory.DeletedUser
	user directory.User
}

func newLifecycleModel() lifecycleModel {
	return lifecycleModel{
		staged: make(map[directory.ChangeID]directory.StagedChange), deleted: make(map[directory.ResourceID]modelDeletedUser),
	}
}

func (l *lifecycleModel) removeExpired(now directory.Time) {
	maps.DeleteFunc(l.staged, func(_ directory.ChangeID, c directory.StagedChange) bool { return c.Expires <= now })
	maps.DeleteFunc(l.deleted, func(_ directory.ResourceID, d modelDeletedUser) bool {
		return d.Expires != 0 && d.Expires <= now
	})
}

// applyAndLog applies a command and adds the resulting rows to the sync log.
func (m *model) applyAndLog(c command.Command) command.Result {
	before := m.syncRowFor(c)
	result := m.dispatch(c.Organization, c.Payload)
	o := m.orgs[c.Organization]
	if appended, ok := c.Payload.(*command.AppendSyncLog); ok {
		m.appendSyncRows(o, c.Actor, appended.Rows)
	}
	switch payload := c.Payload.(type) {
	case *command.DeleteUser:
		if deleted, ok := o.deleted[payload.ID]; ok {
			deleted.Actor = c.Actor
			o.deleted[payload.ID] = deleted
		}
	case *command.RestoreUser, *command.CreateUser, *command.ReplaceUser, *command.CreateGroup, *command.UpdateGroup,
		*command.ConvertUsers:
		before = m.syncRowFor(c)
	}
	if c.Note == nil || o == nil {
		return result
	}
	row := before
	row.Seq, row.At, row.Actor, row.Changed, row.SyncNote = m.seq, m.at, c.Actor, result.Changed, *c.Note
	if appended, ok := c.Payload.(*command.AppendSyncLog); ok {
		row.Ordinal = uint32(len(appended.Rows))
	}
	o.sync = append(o.sync, row)
	return result
}

// syncRowFor returns a sync log row for the resource that c affects. The row describes the resource's current state.
func (m *model) syncRowFor(c command.Command) (row directory.SyncRow) {
	o := m.orgs[c.Organization]
	if o == nil {
		return row
	}
	user := func(u directory.User, document string) directory.SyncRow {
		return directory.SyncRow{Resource: "User", ID: u.ID, Name: u.UserName, Document: document}
	}
	group := func(g directory.Group, document string) directory.SyncRow {
		return directory.SyncRow{Resource: "Group", ID: g.ID, Name: g.DisplayName, Document: document}
	}
	switch p := c.Payload.(type) {
	case *command.CreateUser:
		return user(o.users[p.ID], o.users[p.ID].Attributes.Text())
	case *command.ReplaceUser:
		return user(o.users[p.ID], o.users[p.ID].Attributes.Text())
	case *command.RestoreUser:
		return user(o.users[p.ID], o.users[p.ID].Attributes.Text())
	case *command.DeleteUser:
		return user(o.users[p.ID], "")
	case *command.EraseUser:
		return user(o.deleted[p.ID].user, "")
	case *command.ConvertUsers:
		if len(p.IDs) == 1 {
			return user(o.users[p.IDs[0]], "")
		}
		return directory.SyncRow{Resource: "User"}
	case *command.RenameUsers:
		return directory.SyncRow{Resource: "User"}
	case *command.CreateGroup:
		return group(o.groups[p.ID], o.groups[p.ID].Attributes)
	case *command.UpdateGroup:
		document := ""
		if p.Fields != nil {
			document = o.groups[p.ID].Attributes
		}
		return group(o.groups[p.ID], document)
	case *command.DeleteGroup:
		return group(o.groups[p.ID], "")
	}
	return row
}

func (m *model) appendSyncRows(o *modelOrg, actor string, rows []directory.SyncRow) {
	for i, row := range rows {
		row.Seq, row.Ordinal, row.At = m.seq, uint32(i), min(row.At, m.at)
		if row.Actor == "" {
			row.Actor = actor
		}
		if row.Status >= 400 {
			o.counts.Failures++
			o.counts.LastFailure = max(o.counts.LastFailure, row.At)
		}
		o.sync = append(o.sync, row)
	}
}

func (m *model) applyLifecycleCommand(o *modelOrg, payload command.Payload) command.Result {
	switch p := payload.(type) {
	case *command.StageMembers:
		return m.stageMembers(o, p)
	case *command.AppendSyncLog:
		if len(p.Rows) == 0 {
			return command.Result{}
		}
		return m.changedResult(m.at)
	case *command.MarkNotified:
		rejectIf(p.Failures > o.counts.Failures, directory.KindInvalid)
		if p.Failures <= o.counts.Notified {
			return command.Result{}
		}
		o.counts.Notified, o.counts.NotifiedAt = p.Failures, m.at
		return m.changedResult(m.at)
	case *command.RestoreUser:
		return m.restoreUser(o, p.ID)
	case *command.EraseUser:
		deleted, ok := o.deleted[p.ID]
		rejectIf(!ok, directory.KindNotFound)
		delete(o.deleted, p.ID)
		return m.changedResult(deleted.user.Created)
	case *command.ConvertUsers:
		return m.convertUsers(o, p)
	}
	return m.renameUsers(o)
}

func (m *model) stageMembers(o *modelOrg, s *command.StageMembers) command.Result {
	rejectIf(s.Change == directory.ChangeID{}, directory.KindInvalid)
	change := o.staged[s.Change]
	part := directory.StagedPart{}
	if len(change.Parts) > 0 {
		part = change.Parts[0]
	}
	for _, id := range s.Add {
		rejectIf(!o.hasUserOrGroup(id), directory.KindInvalid)
		part.Add = append(part.Add, o.numberForID(id))
	}
	for _, id := range s.Remove {
		if o.hasUserOrGroup(id) {
			part.Remove = append(part.Remove, o.numberForID(id))
		}
	}
	change.Parts = []directory.StagedPart{part}
	change.Expires = m.at + 120_000_000
	o.staged[s.Change] = change
	return m.changedResult(m.at)
}

func (o *modelOrg) numberForID(id directory.ResourceID) directory.Number {
	if u, ok := o.users[id]; ok {
		return u.Number
	}
	return o.groups[id].Number
}

// stagedIDs returns the IDs of the staged members that still exist. It rejects the command if the change is unknown.
func (o *modelOrg) stagedIDs(change directory.ChangeID) (add, remove []directory.ResourceID) {
	if change == (directory.ChangeID{}) {
		return nil, nil
	}
	staged, ok := o.staged[change]
	rejectIf(!ok, directory.KindStale)
	return o.idsForNumbers(staged.Parts[0].Add), o.idsForNumbers(staged.Parts[0].Remove)
}

func (o *modelOrg) idsForNumbers(numbers []directory.Number) (ids []directory.ResourceID) {
	for id, u := range o.users {
		if slices.Contains(numbers, u.Number) {
			ids = append(ids, id)
		}
	}
	for id, g := range o.groups {
		if slices.Contains(numbers, g.Number) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (o *modelOrg) isIDTaken(id directory.ResourceID) bool {
	_, deleted := o.deleted[id]
	return deleted || o.hasUserOrGroup(id)
}

// retainDeletedUser records a user who is about to be deleted, so that the user can be restored.
func (m *model) retainDeletedUser(o *modelOrg, u directory.User) {
	deleted := modelDeletedUser{user: u}
	deleted.Organization = o.record.ID
	deleted.Seq = m.seq
	deleted.Deleted = m.at
	if o.record.DeletePolicy == directory.PolicyDelete {
		deleted.Expires = m.at + 30*24*3600*1_000_000
	}
	for pair := range o.members {
		if pair.member == u.ID {
			deleted.Groups = append(deleted.Groups, o.groups[pair.group].Number)
		}
	}
	slices.Sort(deleted.Groups)
	o.deleted[u.ID] = deleted
}

func (m *model) restoreUser(o *modelOrg, id directory.ResourceID) command.Result {
	deleted, ok := o.deleted[id]
	rejectIf(!ok, directory.KindNotFound)
	u := deleted.user
	for _, other := range o.users {
		rejectIf(other.UserNameKey == u.UserNameKey, directory.KindConflict)
	}
	delete(o.deleted, id)
	u.Modified, u.Version = m.at, m.seq
	o.users[id] = u
	for _, group := range o.idsForNumbers(deleted.Groups) {
		g := o.groups[group]
		g.Modified, g.Version = m.at, m.seq
		o.groups[group] = g
		o.members[modelMember{group, id}] = true
	}
	return m.changedResult(u.Created)
}

func (m *model) convertUsers(o *modelOrg, c *command.ConvertUsers) command.Result {
	rejectIf(c.To != directory.SourceSCIM && c.To != directory.SourceInvited, directory.KindInvalid)
	for _, id := range c.IDs {
		u, ok := o.users[id]
		rejectIf(!ok || u.Source == directory.SourceRoot, directory.KindInvalid)
	}
	changed := false
	for _, id := range c.IDs {
		if u := o.users[id]; u.Source != c.To {
			u.Source = c.To
			u.Modified = m.at
			u.Version = m.seq
			o.users[id] = u
			m.touchParentGroups(o, id)
			changed = true
		}
	}
	if !changed {
		return command.Result{}
	}
	return m.changedResult(m.at)
}

func (m *model) touchParentGroups(o *modelOrg, member directory.ResourceID) {
	for pair := range o.members {
		if pair.member == member {
			g := o.groups[pair.group]
			g.Modified, g.Version = m.at, m.seq
			o.groups[pair.group] = g
		}
	}
}

func (m *model) renameUsers(o *modelOrg) command.Result {
	next, names := maps.Clone(o.users), make(map[string]int)
	for id, u := range next {
		if u.Source != directory.SourceRoot && len(u.Emails) > 0 && u.Emails[0] != u.UserNameKey {
			u.UserName, u.UserNameKey, u.Modified, u.Version = u.Emails[0], u.Emails[0], m.at, m.seq
			next[id] = u
		}
		names[u.UserNameKey]++
	}
	for _, n := range names {
		rejectIf(n > 1, directory.KindConflict)
	}
	if maps.EqualFunc(next, o.users, func(a, b directory.User) bool { return a.Version == b.Version }) {
		return command.Result{}
	}
	o.users = next
	return m.changedResult(m.at)
}

func (o *modelOrg) compareLifecycle(d *state.Organization) error {
	changes, numbers := d.CountStagedChanges()
	if changes != len(o.staged) {
		return fmt.Errorf("%d staged changes, the model has %d", changes, len(o.staged))
	}
	for id, want := range o.staged {
		got, ok := d.StagedChange(id)
		if !ok || got.Expires != want.Expires {
			return fmt.Errorf("staged change %x is %+v, the model has %+v", id, got, want)
		}
		numbers -= got.MemberCount()
	}
	if numbers != 0 {
		return fmt.Errorf("%d staged numbers too many", numbers)
	}
	deleted := make(map[directory.ResourceID]modelDeletedUser)
	for found := range d.DeletedUsers() {
		got := modelDeletedUser{DeletedUser: *found, user: *found.User}
		got.User = nil
		deleted[found.User.ID] = got
	}
	var rows []directory.SyncRow
	for row := range d.SyncLog() {
		rows = append(rows, *row)
	}
	slices.Reverse(rows)
	counts := o.counts
	counts.Rows = len(o.sync)
	for _, pair := range []struct{ got, want any }{{deleted, o.deleted}, {rows, o.sync}, {d.SyncCounts(), counts}} {
		if !reflect.DeepEqual(pair.got, pair.want) {
			return fmt.Errorf("got %+v, the model has %+v", pair.got, pair.want)
		}
	}
	return nil
}
