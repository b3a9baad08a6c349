package googlesync

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// undecidedUser is a managed user whom no run gives to the account of either its externalId or its link.
type undecidedUser struct {
	user     *directory.User
	linkedID string
}

// isUndecided reports whether an owner must choose between a user's externalId and link. The link
// wins if it shows that the user was restored after a deletion, or if the user has the address of that account,
// and nobody has kept the account out.
func (p *planner) isUndecided(user *directory.User, linkedID string) bool {
	switch {
	case linkedID == user.ExternalID || !p.isManaged(user):
		return false
	case p.o.IsGoogleTakeoverBarred(user):
		return true
	case !user.IsActiveAtSource() || p.absent[linkedID]:
		return false
	}
	wasDeleted := slices.ContainsFunc(p.o.RetiredLinksOf(user.ID), func(retired *directory.RetiredLink) bool {
		return retired.Subject == linkedID && retired.Cause == directory.RetiredWithUser
	})
	return !wasDeleted && (!hasAddressOf(user, p.accounts[linkedID]) || p.o.GoogleAccount(linkedID).Excluded)
}

// planUndecidedUsers applies the suspension or deletion of either account. Its mark keeps later changes at Google from deciding.
func (p *planner) planUndecidedUsers() {
	hasEnded := func(id string) bool { return p.absent[id] || p.accounts[id] != nil && !p.accounts[id].IsActive() }
	for _, u := range p.undecided {
		p.findings.add(directory.FoundConflict, string(u.user.ID))
		if record := p.o.GoogleAccount(directory.GoogleTakeover(u.user)); !record.Excluded && p.accounts[u.linkedID] != nil {
			p.marks = append(p.marks, command.GoogleMark{Key: record.Key, Excluded: true})
		}
		if u.user.IsActiveAtSource() && (hasEnded(u.user.ExternalID) || hasEnded(u.linkedID)) {
			p.steps = append(p.steps, step{kind: directory.GoogleSuspendUser, id: u.user.ExternalID, user: u.user})
		}
	}
}
