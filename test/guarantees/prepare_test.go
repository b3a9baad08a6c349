package guarantees

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/fsmtest"
	"domicile/internal/seal"
)

// preparingLedger prepares commands before it applies them, as a cluster does for a large organization. The result must be
// the same as without preparation, even if other commands are applied in between.
type preparingLedger struct {
	*fsmtest.Ledger
	prepares  bool
	meanwhile func()                // runs once, between the preparation of new group mappings and their application
	watch     func(command.Command) // runs before each proposal, if set
}

var preparedKinds = map[command.Kind]bool{
	command.KindPutAccess: true, command.KindArrive: true, command.KindDeleteGroup: true, command.KindRemoveLeftover: true,
	command.KindUpdateOrganization: true, command.KindCheckDomain: true, command.KindAddSubdomains: true, command.KindDeleteDomain: true,
}

func (l *preparingLedger) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	reachCheckpoint(ctx, true)
	if l.watch != nil {
		l.watch(c)
	}
	if err := ctx.Err(); err != nil {
		return command.Result{}, err
	}
	if !preparedKinds[c.Payload.Kind()] || !l.prepares && l.meanwhile == nil {
		return l.Ledger.Propose(ctx, c)
	}
	if c.RequestID == (command.RequestID{}) {
		c.RequestID = seal.NewRequestID()
	}
	defer l.FSM.Prepare(&c)()
	if meanwhile := l.meanwhile; meanwhile != nil {
		l.meanwhile = nil
		meanwhile()
	}
	return l.Ledger.Propose(ctx, c)
}

// overtakePreparedMappings changes users or groups after new group mappings have been prepared. The events of the mappings
// must describe the state in which they are applied.
func (sc *stepContext) overtakePreparedMappings() {
	settings := sc.randomMappings()
	settings["preview"] = sc.withActor(operator).runPreview(do.PreviewAccess.Spec, settings).decodeJSON()["preview"]
	settings["confirm"] = "owner"
	sc.region.proposer.meanwhile = func() {
		s := sc.newSubstep()
		pick(sc, s.changeGroupMembers, s.signInWithGroups, func() { s.removeUser(s.pickUserOf(s.pickPerson())) })()
		sc.succeeded["change after a preparation"]++
	}
	sc.runOperation(do.PutAccess.Spec, settings)
	sc.region.proposer.meanwhile = nil
	sc.compareMirrors()
}
