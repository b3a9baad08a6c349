package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func createGroup(tx *txn, o *state.Organization, p *command.CreateGroup) (command.Result, *directory.Error) {
	if !p.Source.Valid() || p.Source == directory.SourceJIT {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "source", "there is no source %d", p.Source)
	}
	if o.IDInUse(p.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "id %s is taken", p.ID)
	}
	if _, replaced := o.GroupByOrigin(p.ID); replaced {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "another group has the place of group %s", p.ID)
	}
	if refusal := checkGroupNameAvailable(tx, o, &p.GroupFields, p.ID); refusal != nil {
		return command.Result{}, refusal
	}
	change, refusal := resolveMemberChange(o, p.Members, nil, p.Staged)
	if refusal != nil {
		return command.Result{}, refusal
	}
	group := newGroupRecord(tx, p.ID, &p.GroupFields)
	group.Source, group.Number, group.Created = p.Source, o.NextNumber(), tx.now
	tx.succeedFormerGroup(o, group)
	o.PutGroup(nil, group)
	tx.syncTeamName(o, group)
	for _, member := range change.add {
		tx.addMember(o, group.Number, member)
	}
	tx.dropStagedChange(o, change.staged)
	tx.subject = groupSubject(group)
	return tx.changedResult(tx.now), nil
}

func updateGroup(tx *txn, o *state.Organization, p *command.UpdateGroup) (command.Result, *directory.Error) {
	if p.Mode > command.MembersReplace {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "members", "members mode %d is unknown", p.Mode)
	}
	old, ok := o.Group(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no group %q", p.ID)
	}
	if refusal := checkVersion(p.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	next := *old
	if p.Fields != nil {
		if refusal := checkGroupNameAvailable(tx, o, p.Fields, p.ID); refusal != nil {
			return command.Result{}, refusal
		}
		next = *newGroupRecord(tx, p.ID, p.Fields)
		next.Source, next.Number, next.Created, next.Former = old.Source, old.Number, old.Created, old.Former
	}
	change, refusal := resolveMemberChange(o, p.Add, p.Remove, p.Staged)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if _, containsItself := slices.BinarySearch(change.add, old.Number); containsItself {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "members", "a group cannot be its own member")
	}
	changed := tx.changeMembers(o, old.Number, p.Mode, change)
	tx.dropStagedChange(o, change.staged)
	tx.subject = groupSubject(&next)
	if p.Fields == nil {
		tx.subject = tx.subject.withoutDocument()
	}
	if !changed && sameGroup(old, &next) {
		return command.Result{Version: old.Version, Created: old.Created, Modified: old.Modified}, nil
	}
	next.Modified, next.Version = tx.now, tx.seq
	tx.cause = groupUpdateCause(o.Rules(), old, &next)
	o.PutGroup(old, &next)
	tx.syncTeamName(o, &next)
	return tx.changedResult(old.Created), nil
}

// groupUpdateCause says why people lose something by an update of their group.
func groupUpdateCause(rules *directory.Rules, old, next *directory.Group) directory.LossStep {
	cause := directory.LossStep{Cause: directory.LossLeft, Group: old.Number, GroupName: old.DisplayName}
	if rules.HasAutoTeam(old) && !rules.HasAutoTeam(next) {
		cause.Cause, cause.NewGroupName, cause.Filter = directory.LossRenamed, next.DisplayName, rules.Settings().Auto.FilterSummary()
	}
	return cause
}

// changeMembers applies the membership part of an update and reports whether anything came of it. A member that is both
// removed and added stays as it was.
func (tx *txn) changeMembers(o *state.Organization, group directory.Number, mode command.MembersMode, change memberChange) bool {
	remove := change.remove
	switch mode {
	case command.MembersDelta:
	case command.MembersReplace:
		remove = slices.Collect(o.MembersOf(group))
	default:
		return false
	}
	var removed []directory.Number
	for _, member := range remove {
		if _, stays := slices.BinarySearch(change.add, member); !stays {
			if o.RemoveMember(group, member) {
				tx.state.DropStaleOverrides(o, member)
				removed = append(removed, member)
			}
		}
	}
	tx.recordMembershipLoss(o, group, removed)
	changed := len(removed) > 0
	for _, member := range change.add {
		changed = tx.addMember(o, group, member) || changed
	}
	return changed
}

// addMember is state's. An override that has no source now must not wake with the new one.
func (tx *txn) addMember(o *state.Organization, group, member directory.Number) bool {
	if o.HasOverrides() && !o.IsMember(group, member) {
		tx.state.DropStaleOverrides(o, member)
	}
	return o.AddMember(group, member, tx.membershipStart())
}

func deleteGroup(tx *txn, o *state.Organization, p *command.DeleteGroup) (command.Result, *directory.Error) {
	group, ok := o.Group(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no group %q", p.ID)
	}
	if refusal := checkVersion(p.ExpectVersion, group.Version); refusal != nil {
		return command.Result{}, refusal
	}
	tx.cause = directory.LossStep{Cause: directory.LossGroupDeleted, Group: group.Number, GroupName: group.DisplayName}
	touchGroupsOf(tx, o, group.Number)
	if current, ok := o.Group(p.ID); ok {
		tx.syncTeamName(o, current)
		o.ReleaseTeam(current.Team)
		members := slices.Collect(o.MembersOf(current.Number))
		o.DeleteGroup(current)
		tx.recordFormerGroup(o, current, members)
		tx.recordMembershipLoss(o, current.Number, members)
	}
	tx.subject = groupSubject(group).withoutDocument()
	tx.auditManual("group.deleted", string(p.ID), group.DisplayName)
	return tx.changedResult(group.Created), nil
}

// succeedFormerGroup puts a group in the place of the one that the identity provider deleted and makes again.
func (tx *txn) succeedFormerGroup(o *state.Organization, group *directory.Group) {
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

// recordFormerGroup keeps the place of a deleted group for one that comes again.
func (tx *txn) recordFormerGroup(o *state.Organization, group *directory.Group, members []directory.Number) {
	for _, member := range members {
		tx.state.DropStaleOverrides(o, member)
	}
	if group.Source == directory.SourceSCIM && tx.state.Level() >= command.FourthLevel {
		former := directory.FormerGroup{Group: *group, Deleted: tx.now, InUse: o.HasRestoredMembers(group.Number)}
		former.Group.Attributes, former.Group.Modified, former.Group.Version = "", 0, 0
		o.PutFormerGroup(&former, tx.now, func(old *directory.FormerGroup) bool { // its name is asked for
			return tx.state.Level() >= command.SixthLevel && old.Successor == 0 && o.Rules().Settings().ReferencesGroup(old.Group.Origin())
		})
	}
}

// membershipStart is when a membership that begins now began, for those who ask why.
func (tx *txn) membershipStart() uint32 {
	if tx.state.Level() < command.FourthLevel {
		return 0
	}
	return uint32(tx.now / 1_000_000) //nolint:gosec // until 2106
}

// touchGroup gives a group a new version without changing its fields.
func touchGroup(tx *txn, o *state.Organization, group *directory.Group) {
	next := *group
	next.Modified, next.Version = tx.now, tx.seq
	o.PutGroup(group, &next)
}

// memberChange is what a command does to the members of a group: add holds each number once and in order.
type memberChange struct {
	add, remove []directory.Number
	staged      *directory.StagedChange // used up by it; may be nil
}

// resolveMemberChange finds the numbers that a command names itself and in its staged change. An unknown id to add is a refusal that
// names it; what was staged and is gone since is left out.
func resolveMemberChange(o *state.Organization, add, remove []directory.ResourceID, staged directory.ChangeID) (memberChange, *directory.Error) {
	numbers, refusal := memberNumbers(o, add)
	if refusal != nil {
		return memberChange{}, refusal
	}
	change := memberChange{add: numbers, remove: knownNumbers(o, remove)}
	if staged == (directory.ChangeID{}) {
		return change, nil
	}
	var ok bool
	if change.staged, ok = o.StagedChange(staged); !ok {
		return memberChange{}, directory.Errorf(directory.KindStale, "members", "the change was not sent, or is too old; send it again")
	}
	for _, part := range change.staged.Parts {
		change.remove = append(change.remove, part.Remove...)
		change.add = append(change.add, part.Add...)
	}
	slices.Sort(change.add)
	change.add = o.FilterExisting(slices.Compact(change.add))
	return change, nil
}

// knownNumbers finds the numbers of those ids that there are.
func knownNumbers(o *state.Organization, ids []directory.ResourceID) []directory.Number {
	numbers, _ := o.Numbers(ids)
	return numbers
}

// memberNumbers finds the numbers of members by id, each once and in order; an unknown id is a refusal that names it.
func memberNumbers(o *state.Organization, ids []directory.ResourceID) ([]directory.Number, *directory.Error) {
	numbers, unknown := o.Numbers(ids)
	if len(unknown) > 0 {
		return nil, directory.Errorf(directory.KindInvalid, "members", "there is no user or group %q in this organization", unknown[0])
	}
	slices.Sort(numbers)
	return slices.Compact(numbers), nil
}

// checkGroupNameAvailable refuses a name that another group has. From the third level on two groups may share one if they are told
// apart by externalId.
func checkGroupNameAvailable(tx *txn, o *state.Organization, f *command.GroupFields, id directory.ResourceID) *directory.Error {
	for holder := range o.GroupsByName(f.DisplayNameKey) {
		if holder.ID == id || tx.state.Level() >= command.ThirdLevel && holder.HasDifferentExternalID(f.ExternalID) {
			continue
		}
		return directory.Errorf(directory.KindConflict, "displayName", "displayName %q is taken by group %s", f.DisplayName, holder.ID)
	}
	return nil
}

// newGroupRecord copies the texts, because those of the command share memory with its list of members, which may be long.
func newGroupRecord(tx *txn, id directory.ResourceID, f *command.GroupFields) *directory.Group {
	return &directory.Group{
		ID:          directory.ResourceID(strings.Clone(string(id))),
		DisplayName: strings.Clone(f.DisplayName), DisplayNameKey: strings.Clone(f.DisplayNameKey),
		ExternalID: strings.Clone(f.ExternalID), Attributes: strings.Clone(f.Attributes),
		Modified: tx.now, Version: tx.seq,
	}
}

func sameGroup(a, b *directory.Group) bool {
	return a.DisplayName == b.DisplayName && a.DisplayNameKey == b.DisplayNameKey && a.ExternalID == b.ExternalID &&
		a.Attributes == b.Attributes
}
