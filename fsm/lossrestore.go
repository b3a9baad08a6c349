package fsm

import (
	"fmt"
	"maps"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file restores what people lost, and ends that again. A lost membership comes back as a restored membership, and a lost team or role as
// a grant. Neither changes what the identity provider has sent.

// restoreLoss skips deactivated and deleted people, and what the provider gave again. Restoring the same twice changes nothing.
func restoreLoss(tx *applying, o *state.Organization, p *command.RestoreLoss) (command.Result, *directory.Error) {
	loss, refusal := lossOf(o, p.Loss, p.Users)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if loss.Expired(tx.now) {
		return command.Result{}, noLoss(p.Loss)
	}
	places, given := restorable(o, loss, p)
	switch {
	case o.RestoredCount()+len(places) > directory.MaxRestored:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d restored memberships stand in an organization", directory.MaxRestored)
	case len(given) > 0 && o.GrantCount()+len(given) > directory.MaxGrants:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d memberships and roles are given by hand in an organization", directory.MaxGrants)
	}
	changed := false
	for _, place := range places {
		if _, free := o.Restorable(place); !free && tx.state.Level() >= command.SixthLevel {
			continue // this loop has restored it, or another group in the same place
		}
		changed = true
		tx.state.EndOverrides(o, place.User) // an override without effect must not come back with the membership
		o.Restore(loss.Seq, place.User, place.Group, tx.since())
	}
	for _, fact := range given {
		changed = tx.giveBack(o, loss, fact) || changed
	}
	if !changed {
		return command.Result{}, nil
	}
	o.ChangeLoss(loss.Seq, func(l *directory.Loss) { l.RestoredBy = tx.actor })
	tx.tell("loss.restored", fmt.Sprint(p.Loss), "")
	return tx.changed(loss.Begun), nil
}

// restorable finds what a command restores: memberships of groups, and teams and roles to give back as grants.
func restorable(o *state.Organization, loss *directory.Loss, p *command.RestoreLoss) (places, given []directory.Lost) {
	for _, id := range p.Users {
		user, ok := o.User(id)
		if !ok || !user.Active {
			continue
		}
		for fact := range o.LostBy(loss.Seq, user.Number) {
			taking, _ := o.Taking(loss.Seq, fact.Taking)
			if !p.Part.Has(loss, fact, taking) {
				continue
			}
			if fact.Group == directory.LostAccess {
				given = append(given, fact)
			} else if group, ok := o.Restorable(fact); ok && o.Rules().Provisions(user) {
				places = append(places, directory.Lost{User: fact.User, Group: group})
			}
		}
	}
	return places, given
}

// giveBack gives somebody a lost team or role as a grant, and reports whether it was missing and could be given.
func (tx *applying) giveBack(o *state.Organization, loss *directory.Loss, fact directory.Lost) bool {
	taking, ok := o.Taking(loss.Seq, fact.Taking)
	user, there := o.UserByNumber(fact.User)
	if !ok || !there || taking.Held(o.Access(user, tx.now)) {
		return false
	}
	if taking.Team == "" && tx.roleKnown("role", taking.Role) != nil {
		return false
	}
	if _, kept := o.KeptTeam(taking.Team); !kept && taking.Team != "" {
		if o.KeptTeamCount() >= directory.MaxTeams {
			return false
		}
		tx.keepTeam(o, taking.Team)
		if _, kept := o.KeptTeam(taking.Team); !kept {
			o.PutTeam(&directory.Team{
				ID: taking.Team, TeamFields: directory.TeamFields{Name: taking.TeamName}, NameKey: taking.TeamKey, Created: tx.now, Modified: tx.now, Version: tx.seq,
			})
		}
	}
	tx.state.PutGrant(o, &directory.Grant{
		User: fact.User, Team: taking.Team, Role: taking.Role, Converted: true, Created: tx.now, Actor: tx.actor, Loss: loss.Seq,
	})
	return true
}

func endRestored(tx *applying, o *state.Organization, p *command.EndRestored) (command.Result, *directory.Error) {
	loss, refusal := lossOf(o, p.Loss, p.Users)
	if refusal != nil {
		return command.Result{}, refusal
	}
	changed := false
	for _, id := range p.Users {
		number, ok := o.Number(id)
		if !ok {
			deleted, ok := o.DeletedUser(id)
			if !ok {
				continue
			}
			number = deleted.User.Number
		}
		changed = o.EndRestoredFrom(loss.Seq, number) || changed
		changed = tx.state.EndGiven(o, loss.Seq, number, func(*directory.Grant) bool { return true }) || changed
		tx.state.EndOverrides(o, number)
	}
	if !changed {
		return command.Result{}, nil
	}
	tx.tell("loss.restore_ended", fmt.Sprint(p.Loss), "")
	return tx.changed(loss.Begun), nil
}

// endGiven drops a grant that gave something back once a group gives the same, so that the access ends when the group takes it.
func (tx *applying) endGiven() {
	if o, ok := tx.state.Organization(tx.organizationID); !ok || !o.HasGiven() {
		return // as nearly always
	}
	for _, o := range tx.state.Changed() {
		for _, number := range slices.Sorted(maps.Keys(o.Changes().People)) {
			if user, ok := o.UserByNumber(number); ok {
				access := o.Access(user, tx.now)
				tx.state.EndGiven(o, 0, number, func(grant *directory.Grant) bool { return byGroup(&access, grant) })
			}
		}
	}
}

// byGroup reports whether a group gives somebody what a grant does, or more.
func byGroup(access *directory.Access, grant *directory.Grant) bool {
	gives := func(why directory.Reason) bool {
		return why.Kind == directory.ReasonGroup && (why.Role == grant.Role || grant.Role.Rank() > 0 && why.Role.Rank() > grant.Role.Rank())
	}
	if grant.Team == "" {
		return slices.ContainsFunc(access.Why, gives)
	}
	return slices.ContainsFunc(access.Teams, func(team directory.TeamAccess) bool {
		return team.ID == grant.Team && slices.ContainsFunc(team.Why, gives)
	})
}

func lossOf(o *state.Organization, seq uint64, users []directory.ResourceID) (*directory.Loss, *directory.Error) {
	if len(users) > directory.MaxLossBatch {
		return nil, directory.Errorf(directory.KindTooLarge, "users", "at most %d people at a time", directory.MaxLossBatch)
	}
	loss, ok := o.Loss(seq)
	if !ok {
		return nil, noLoss(seq)
	}
	return loss, nil
}

func noLoss(seq uint64) *directory.Error {
	return directory.Errorf(directory.KindNotFound, "", "there is no loss %d", seq)
}
