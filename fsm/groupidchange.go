package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// recordGroupIDChange remembers that a mapped group has another external ID. An ID that is removed first and set later counts too.
// Call it before the same command changes the members.
func (tx *txn) recordGroupIDChange(o *state.Organization, old, next *directory.Group) {
	if old.ExternalID == next.ExternalID || tx.state.Level() < levels.V0_43 {
		return
	}
	change := directory.GroupIDChange{Origin: old.Origin(), Former: old.ExternalID}
	if earlier, ok := o.GroupIDChange(old.Origin()); ok {
		change = *earlier
	} else if old.ExternalID == "" || !o.Rules().Mentions(old) && !o.Rules().Mentions(next) {
		return
	}
	if change.At == 0 && next.ExternalID == change.Former {
		o.DeleteGroupIDChange(change.Origin)
		return
	}
	if next.ExternalID != "" {
		change.At, change.Version = tx.now, tx.seq
		// A new identity provider gives every group another ID.
		_, isReplacing := o.Replacement()
		if tx.state.Level() >= levels.V0_44 && !isReplacing && !change.Withholds {
			change.Withholds, change.Earlier = true, o.CollectMembers(old.Number)
		}
	}
	o.PutGroupIDChange(&change)
}

func confirmGroupIDs(tx *txn, o *state.Organization, c *command.ConfirmGroupIDs) (command.Result, *directory.Error) {
	var changed []*directory.Group
	for _, id := range c.Groups {
		group, ok := o.Group(id)
		if !ok {
			return command.Result{}, directory.Errorf(directory.KindNotFound, "groups", "group %q not found", id)
		}
		change, ok := o.GroupIDChange(group.Origin())
		if ok && change.Version > c.Seen {
			return command.Result{}, directory.Errorf(directory.KindConflict, "version",
				"the external ID of group %q has changed again; review the group before you confirm it", group.DisplayName)
		}
		if ok && change.At != 0 {
			changed = append(changed, group)
		}
	}
	if len(changed) == 0 {
		return command.Result{}, nil
	}
	names := make([]string, len(changed))
	for i, group := range changed {
		change, _ := o.GroupIDChange(group.Origin())
		if o.ConfirmGroupID(group); change != nil && group.ExternalID == "" { // Its next ID may be another group's.
			o.PutGroupIDChange(&directory.GroupIDChange{Origin: change.Origin, Former: change.Former})
		}
		names[i] = group.DisplayName
	}
	tx.audit("group.ids_confirmed", "", "", diffValues(nil, []auditValue{listValue("groups", names)})...)
	return tx.resultForChange(tx.now), nil
}
