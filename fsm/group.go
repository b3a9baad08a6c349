package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func createGroup(tx *txn, o *state.Organization, g *command.CreateGroup) (command.Result, *directory.Error) {
	if !g.Source.Valid() || g.Source == directory.SourceJIT {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "source", "invalid source %d", g.Source)
	}
	if o.IsIDInUse(g.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id",
			"ID %s is already used by another user or group", g.ID)
	}
	if _, replaced := o.GroupByOrigin(g.ID); replaced {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id",
			"group %s has been replaced by another group", g.ID)
	}
	if refusal := checkGroupNameAvailable(tx, o, &g.GroupFields, g.ID); refusal != nil {
		return command.Result{}, refusal
	}
	change, refusal := resolveMemberChange(o, g.Members, nil, g.Staged)
	if refusal != nil {
		return command.Result{}, refusal
	}
	group := newGroupRecord(tx, g.ID, &g.GroupFields)
	group.Source, group.Number, group.Created = g.Source, o.NextNumber(), tx.now
	tx.inheritFromDeletedGroup(o, group)
	o.PutGroup(nil, group)
	tx.syncTeamName(o, group)
	o.NoteJoiningMembers(group, change.add)
	if o.HasOverrides() || !o.TryAddFirstMembers(group.Number, change.add, tx.membershipStartTime()) {
		for _, member := range change.add {
			tx.addMember(o, group.Number, member)
		}
	}
	tx.dropStagedChange(o, change.staged)
	tx.subject, tx.addedMembers = groupSyncSubject(group), directory.NewSyncMembers(change.add)
	return tx.resultForChange(tx.now), nil
}

func updateGroup(tx *txn, o *state.Organization, g *command.UpdateGroup) (command.Result, *directory.Error) {
	if g.Mode > command.MembersReplace {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "members", "unknown member update mode %d", g.Mode)
	}
	old, ok := o.Group(g.ID)
	if !ok || old.IsFromSignIn() {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "group %q not found", g.ID)
	}
	if refusal := checkVersion(g.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	next := *old
	if g.Fields != nil {
		if refusal := checkGroupNameAvailable(tx, o, g.Fields, g.ID); refusal != nil {
			return command.Result{}, refusal
		}
		next = *newGroupRecord(tx, g.ID, g.Fields)
		next.Source = old.Source
		next.Number = old.Number
		next.Created = old.Created
		next.Former = old.Former
	}
	change, refusal := resolveMemberChange(o, g.Add, g.Remove, g.Staged)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if _, containsItself := slices.BinarySearch(change.add, old.Number); containsItself {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "members", "a group cannot be a member of itself")
	}
	tx.recordGroupIDChange(o, old, &next)
	o.NoteJoiningMembers(old, change.add)
	changed := tx.changeMembers(o, old.Number, g.Mode, change)
	tx.dropStagedChange(o, change.staged)
	tx.subject = groupSyncSubject(&next)
	if g.Fields == nil {
		tx.subject = tx.subject.withoutDocument()
	}
	if !changed && equalGroups(old, &next) {
		return command.Result{Version: old.Version, Created: old.Created, Modified: old.Modified}, nil
	}
	next.Modified, next.Version = tx.now, tx.seq
	tx.cause = lossCauseForGroupUpdate(o.Rules(), old, &next)
	o.PutGroup(old, &next)
	tx.syncTeamName(o, &next)
	return tx.resultForChange(old.Created), nil
}

// lossCauseForGroupUpdate returns the cause to record when users lose access because their group was updated.
func lossCauseForGroupUpdate(rules *directory.Rules, old, next *directory.Group) directory.LossStep {
	cause := directory.LossStep{Cause: directory.LossRemovedFromGroup, Group: old.Number, GroupName: old.DisplayName}
	if rules.HasAutoTeam(old) && !rules.HasAutoTeam(next) {
		cause.Cause, cause.NewGroupName, cause.Filter = directory.LossRenamed, next.DisplayName, rules.Settings().Auto.FilterSummary()
	}
	return cause
}

// changeMembers applies the membership changes in a group update, and reports whether anything changed. If the update
// both removes and adds a member, the existing membership is kept.
func (tx *txn) changeMembers(
	o *state.Organization, group directory.Number, mode command.MembersMode, change memberChange,
) bool {
	remove := change.remove
	switch mode {
	case command.MembersDelta:
	case command.MembersReplace:
		remove = slices.Collect(o.MembersOf(group))
	default:
		return false
	}
	var removed, wereRestored []directory.Number
	for _, member := range remove {
		if _, stays := slices.BinarySearch(change.add, member); !stays {
			if !o.RemoveMember(group, member) {
				if !tx.endRestoredMembership(o, group, member) {
					continue
				}
				wereRestored = append(wereRestored, member)
			}
			tx.state.DropStaleOverrides(o, member)
			removed = append(removed, member)
		}
	}
	tx.recordMembershipLoss(o, group, removed)
	for _, member := range wereRestored {
		tx.settleMembership(o, member, group)
	}
	added := make([]directory.Number, 0, len(change.add))
	for _, member := range change.add {
		if tx.addMember(o, group, member) {
			added = append(added, member)
		}
	}
	tx.addedMembers, tx.removedMembers = directory.NewSyncMembers(added), directory.NewSyncMembers(removed)
	return len(added)+len(removed) > 0
}

// endRestoredMembership ends a restored membership whose user a request has named for removal. A list of members never leads here,
// because the identity provider does not know restored members and so omits them.
func (tx *txn) endRestoredMembership(o *state.Organization, group, user directory.Number) bool {
	return tx.state.Level() >= levels.V0_43 && o.IsRestoredMember(group, user) && o.RemoveRestoredMembership(user, group)
}

// addMember adds a member to a group and reports whether the membership is new. It first deletes the member's inactive
// team role overrides, which the new membership would otherwise reactivate.
func (tx *txn) addMember(o *state.Organization, group, member directory.Number) bool {
	if o.HasOverrides() && !o.IsMember(group, member) {
		tx.state.DropStaleOverrides(o, member)
	}
	return o.AddMember(group, member, tx.membershipStartTime())
}

func deleteGroup(tx *txn, o *state.Organization, d *command.DeleteGroup) (command.Result, *directory.Error) {
	group, ok := o.Group(d.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "group %q not found", d.ID)
	}
	if refusal := checkVersion(d.ExpectVersion, group.Version); refusal != nil {
		return command.Result{}, refusal
	}
	tx.cause = directory.LossStep{Cause: directory.LossGroupDeleted, Group: group.Number, GroupName: group.DisplayName}
	touchParentGroups(tx, o, group.Number)
	if current, ok := o.Group(d.ID); ok {
		tx.syncTeamName(o, current)
		o.DeleteTeamIfUnused(current.Team)
		tx.removeGroup(o, current)
	}
	tx.subject = groupSyncSubject(group).withoutDocument()
	tx.auditManual("group.deleted", string(d.ID), group.DisplayName)
	return tx.resultForChange(group.Created), nil
}

// inheritFromDeletedGroup lets a group take over from a deleted group with the same external ID. This preserves the
// group mappings when the identity provider deletes and recreates a group.
func (tx *txn) inheritFromDeletedGroup(o *state.Organization, group *directory.Group) {
	if group.Source != directory.SourceSCIM || group.ExternalID == "" {
		return
	}
	former, ok := o.FormerGroup(group.ExternalID, tx.now)
	if !ok {
		return
	}
	if holder, taken := o.GroupByOrigin(former.Group.Origin()); !taken || holder.Number == former.Group.Number {
		group.Former = former.Group.Origin()
		o.SetSuccessor(former, group.Number)
	}
}

// recordFormerGroup remembers a deleted group, so that a recreated group can inherit its mappings. It also deletes the
// members' inactive team role overrides.
func (tx *txn) recordFormerGroup(o *state.Organization, group *directory.Group, members []directory.Number) {
	for _, member := range members {
		tx.state.DropStaleOverrides(o, member)
	}
	if group.Source == directory.SourceSCIM && tx.state.Level() >= levels.V0_5 {
		former := directory.FormerGroup{Group: *group, Deleted: tx.now, InUse: o.HasRestoredMembers(group.Number)}
		former.Group.Attributes = ""
		former.Group.Modified = 0
		former.Group.Version = 0
		o.PutFormerGroup(&former, tx.now, func(old *directory.FormerGroup) bool {
			// Keep a deleted group as long as the group mappings need to display its name.
			return tx.state.Level() >= levels.V0_11 && old.Successor == 0 &&
				o.Rules().Settings().ReferencesGroup(old.Group.Origin())
		})
	}
}

// membershipStartTime returns the start time of a new membership in Unix seconds, or 0 before v0.5. The time appears in
// explanations of a user's access.
func (tx *txn) membershipStartTime() uint32 {
	if tx.state.Level() < levels.V0_5 {
		return 0
	}
	return uint32(tx.now / 1_000_000) // a uint32 holds Unix seconds until the year 2106
}

// bumpGroupVersion gives a group a new version without changing its fields.
func bumpGroupVersion(tx *txn, o *state.Organization, group *directory.Group) {
	next := *group
	next.Modified, next.Version = tx.now, tx.seq
	o.PutGroup(group, &next)
}

// memberChange describes how a command changes the members of a group. The add field is sorted and has no duplicates.
type memberChange struct {
	add, remove []directory.Number
	staged      *directory.StagedChange // member changes staged by earlier commands, or nil
}

// resolveMemberChange looks up the members that a command lists, and merges them with any changes staged by earlier
// commands. Adding an unknown ID is an error. Staged members that have since been deleted are skipped.
func resolveMemberChange(
	o *state.Organization, add, remove []directory.ResourceID, staged directory.ChangeID,
) (memberChange, *directory.Error) {
	numbers, refusal := resolveMemberNumbers(o, add)
	if refusal != nil {
		return memberChange{}, refusal
	}
	change := memberChange{add: numbers, remove: lookupResourceNumbers(o, remove)}
	if staged == (directory.ChangeID{}) {
		return change, nil
	}
	var ok bool
	if change.staged, ok = o.StagedChange(staged); !ok {
		return memberChange{}, directory.Errorf(directory.KindStale, "members",
			"the staged membership change was not found or has expired; send the change again")
	}
	for _, part := range change.staged.Parts {
		change.remove = append(change.remove, part.Remove...)
		change.add = append(change.add, part.Add...)
	}
	slices.Sort(change.add)
	change.add = o.FilterExistingNumbers(slices.Compact(change.add))
	return change, nil
}

// lookupResourceNumbers maps resource IDs to their internal numbers, skipping IDs that do not exist.
func lookupResourceNumbers(o *state.Organization, ids []directory.ResourceID) []directory.Number {
	numbers, _ := o.ResolveIDsToNumbers(ids)
	return numbers
}

// resolveMemberNumbers maps resource IDs to their internal numbers, sorted and without duplicates. If an ID is unknown, the
// returned error includes that ID.
func resolveMemberNumbers(o *state.Organization, ids []directory.ResourceID) ([]directory.Number, *directory.Error) {
	numbers, unknown := o.ResolveIDsToNumbers(ids)
	if len(unknown) > 0 {
		return nil, directory.Errorf(directory.KindInvalid, "members",
			"user or group %q not found in this organization", unknown[0])
	}
	slices.Sort(numbers)
	return slices.Compact(numbers), nil
}

// checkGroupNameAvailable rejects a display name that another group already uses. From v0.5 on, two groups may share
// a name if they have different externalId values.
func checkGroupNameAvailable(tx *txn, o *state.Organization, f *command.GroupFields, id directory.ResourceID) *directory.Error {
	for holder := range o.SCIMGroupsByName(f.DisplayNameKey) {
		if holder.ID == id || tx.state.Level() >= levels.V0_5 && holder.HasDifferentExternalID(f.ExternalID) {
			continue
		}
		return directory.Errorf(directory.KindConflict, "displayName", "displayName %q is already used by group %s",
			f.DisplayName, holder.ID)
	}
	return nil
}

// newGroupRecord builds a group from the fields of a command. It clones the strings, which would otherwise keep the
// command's buffer alive. That buffer also holds the member list and may be large.
func newGroupRecord(tx *txn, id directory.ResourceID, f *command.GroupFields) *directory.Group {
	return &directory.Group{
		ID:          directory.ResourceID(strings.Clone(string(id))),
		DisplayName: strings.Clone(f.DisplayName), DisplayNameKey: strings.Clone(f.DisplayNameKey),
		ExternalID: strings.Clone(f.ExternalID), Attributes: strings.Clone(f.Attributes),
		Modified: tx.now, Version: tx.seq,
	}
}

func equalGroups(a, b *directory.Group) bool {
	return a.DisplayName == b.DisplayName && a.DisplayNameKey == b.DisplayNameKey && a.ExternalID == b.ExternalID &&
		a.Attributes == b.Attributes
}
