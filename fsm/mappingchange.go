package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// mappingEffects holds what follows from a change of the group mappings.
type mappingEffects struct {
	accessEffects
	rules  *directory.Rules // after the change
	grants *state.DroppedGrants
}

// prepareMappingChange runs the real handler on a fork. It converts no users, because a conversion stores the command's seq and time.
func prepareMappingChange(tx *txn, payload command.Payload) any {
	p := *payload.(*command.PutAccess)
	p.Convert = nil
	source, ok := tx.findPreparableOrganization()
	if !ok || len(p.MoveTeams) > 0 { // A move needs its members' access for the feed.
		return nil
	}
	o, _ := tx.writableOrganization()
	if _, refusal := putAccess(tx, o, &p); refusal != nil {
		return nil
	}
	effects := tx.collectAccessEffects(source, o, &p)
	return &mappingEffects{effects, o.Rules(), state.FindDroppedGrants(source, o)}
}

// replaceMappings activates new group mappings. With a usable preparation, it derives access only for the users whom the command
// converts, and for those who have changed since. The preparation supplies the effects on all others.
//
// Those others are not listed as changed, so withOwnerProtection compares only the mappings for them. That is enough, because
// mappings with the same owner groups and default role make the same users owners.
func (tx *txn) replaceMappings(o *state.Organization, p *command.PutAccess, next *directory.AccessSettings) {
	previous := o.Rules().Settings().Manual.Teams
	tx.storeMappedTeams(o, next.Manual.Teams)
	effects, isPrepared := tx.findMappingEffects(o)
	if !isPrepared {
		if tx.state.Level() >= levels.V0_19 {
			o.SaveFormerGroupTeamsForFeed()
		}
		if tx.state.Level() >= levels.V0_43 {
			o.PutAccessForAffected(next, p.MoveTeams)
		} else {
			o.PutAccess(next)
		}
		tx.dropUnmappedTeamRecords(o, previous)
		return
	}
	diff := o.DiffAccess(effects.source, effects.rules)
	converted, _ := o.ResolveIDsToNumbers(p.Convert)
	diff.Add(converted, effects.teams)
	o.PutPreparedAccess(next, diff)
	tx.dropUnmappedTeamRecords(o, previous)
	o.DropPreparedGrants(effects.grants, diff)
	tx.useAccessEffects(o, &effects.accessEffects, diff)
}

// findMappingEffects returns the command's preparation, or false if there is no usable one.
func (tx *txn) findMappingEffects(o *state.Organization) (*mappingEffects, bool) {
	effects, ok := tx.prepared.(*mappingEffects)
	active, deactivated := o.UserCountsByStatus() // Without users, the unprepared path may not trim the feed.
	if !ok || active+deactivated == 0 {
		return nil, false
	}
	return effects, effects.appliesTo(tx, o)
}
