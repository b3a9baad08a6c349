package fsm

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// The code in this file deals with the end of restored access: it reminds the owners, and extends the access or makes it manual.

func remindOfRestoredAccess(tx *txn, o *state.Organization, _ *command.RemindRestored) (command.Result, *directory.Error) {
	due := o.DueRestoredEnds(tx.now)
	if len(due) == 0 {
		return command.Result{}, nil
	}
	for _, seq := range slices.Sorted(maps.Keys(due)) {
		o.UpdateLoss(seq, func(l *directory.Loss) { l.RemindedUntil = tx.now + directory.RestoredReminderSpan })
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageRestoredAccess, Subject: fmt.Sprint(seq), Detail: due[seq].UTC().Format(time.RFC3339),
		})
	}
	return tx.resultForChange(tx.now), nil
}

func keepRestoredAccess(tx *txn, o *state.Organization, k *command.KeepRestored) (command.Result, *directory.Error) {
	loss, refusal := findLoss(o, k.Loss, k.Users)
	if refusal != nil {
		return command.Result{}, refusal
	}
	var users []*directory.User
	for _, id := range slices.Compact(slices.Sorted(slices.Values(k.Users))) {
		if user, ok := o.User(id); ok && user.Active && !findRestoredItems(o, loss, user).isEmpty() {
			users = append(users, user)
		}
	}
	if len(users) == 0 {
		return command.Result{}, nil
	}
	if !k.Manual {
		for _, user := range users {
			tx.extendRestoredAccess(o, loss, user)
		}
	} else if refusal := tx.makeRestoredAccessManual(o, loss, users); refusal != nil {
		return command.Result{}, refusal
	}
	return tx.resultForChange(loss.Begun), nil
}

func (tx *txn) extendRestoredAccess(o *state.Organization, loss *directory.Loss, user *directory.User) {
	for _, m := range slices.Collect(o.MembershipsOf(user.Number)) {
		if m.Restored == loss.Seq && m.Term != nil {
			term := *m.Term
			term.Expires = tx.restoredExpiry()
			o.PutRestoredTerm(term)
		}
	}
	for _, old := range slices.Collect(o.GrantsOf(user.Number)) {
		if old.Loss == loss.Seq {
			grant := *old
			grant.Expires = tx.restoredExpiry()
			tx.state.PutGrant(o, &grant)
		}
	}
	tx.auditRestored("user.restored_access_extended", loss, findRestoredItems(o, loss, user))
}

// makeRestoredAccessManual assigns the teams and roles that the restored access provides. Overrides stay, so no role changes.
func (tx *txn) makeRestoredAccessManual(o *state.Organization, loss *directory.Loss, users []*directory.User) *directory.Error {
	if loss.Restored > 0 && o.Rules().Settings().Waiting {
		return directory.Errorf(directory.KindConflict, "", "the group mappings are on hold, so restored groups provide no teams or roles to assign")
	}
	grants := make([][]*directory.Grant, len(users))
	for i, user := range users {
		for _, restored := range slices.Concat(tx.grantsFromGroups(o, user), slices.Collect(o.GrantsOf(user.Number))) {
			if restored.Loss == loss.Seq && !restored.Expired(tx.now) {
				grants[i] = append(grants[i], tx.newGrant(user.Number, &command.Grant{Team: restored.Team, Role: restored.Role}))
			}
		}
	}
	if refusal := checkGrantLimits(o, slices.Concat(grants...)); refusal != nil {
		return refusal
	}
	for i, user := range users {
		items := findRestoredItems(o, loss, user)
		for _, grant := range grants[i] {
			tx.addPermanentGrant(o, user, grant)
		}
		tx.settleMembershipsRestoredFrom(o, loss, user.Number)
		o.RemoveMembershipsRestoredFrom(loss.Seq, user.Number)
		tx.state.DropRestoredGrants(o, loss.Seq, user.Number, func(*directory.Grant) bool { return true })
		items.expires = 0
		tx.auditRestored("user.restored_access_made_manual", loss, items)
	}
	return nil
}

// addPermanentGrant stores a grant without lowering a role. If a manual grant of a higher role will expire, the new grant is stored
// beside it.
func (tx *txn) addPermanentGrant(o *state.Organization, user *directory.User, grant *directory.Grant) {
	for _, old := range findGrantsLike(o, grant) {
		switch {
		case old.Role.Rank() >= grant.Role.Rank() && old.Expires == 0:
			return
		case old.Role.Rank() > grant.Role.Rank() && !old.Converted:
			grant.Converted = true
		}
	}
	if grant.Team != "" {
		tx.ensureTeamStored(o, grant.Team)
	} else if grant.Role.Rank() >= directory.RoleAdministrator.Rank() {
		tx.adoptInvitation(o, user.ID) // Whoever gives a role answers for it, as in changeGrants.
	}
	tx.state.PutGrant(o, grant)
}
