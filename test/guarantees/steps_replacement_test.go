package guarantees

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"domicile/internal/api"
)

// replaceProviderInTask starts the task, switches the connection, and lets SCIM claim a user before the leftovers are reviewed.
func (sc *stepContext) replaceProviderInTask() {
	connection := sc.pickConnection()
	if connection == nil {
		return
	}
	sc.newSubstep().runOperation(do.StartReplacement.Spec, object{"connection": connection.id(), "provider": "entra"})
	sc.newSubstep().replaceProvider(connection)
	if !sc.newSubstep().runOperation(do.StartHandover.Spec, object{"keep_credentials": true}).isSuccess() {
		return
	}
	sc.newSubstep().removeClaimedUser()
	sc.newSubstep().moveLeftoverMappings()
	sc.newSubstep().removeLeftover()
	if sc.randomBool(50) {
		sc.runOperation(do.EndReplacement.Spec, nil)
	}
}

func (sc *stepContext) pickLeftover(kind string) object {
	return sc.pickFromList(operationPath(do.ListLeftovers.Spec, sc.id)+"?kind="+kind, "leftovers")
}

// removeClaimedUser checks that a user cannot be removed once the identity provider has looked them up.
func (sc *stepContext) removeClaimedUser() {
	id := sc.pickLeftover(api.LeftoverUser).id()
	if id == "" {
		return
	}
	idp := sc.findOrCreateCredential("IdP", (*stepContext).createToken)
	if idp == nil || !sc.send(sc.region, idp, http.MethodGet, sc.scimPath("/Users/"+sc.scimIDOf(id)), nil).isSuccess() {
		return
	}
	if sc.newSubstep().runOperation(do.RemoveLeftover.Spec, nil, id).isSuccess() {
		sc.fail(noLockOut, "a claimed user was removed", "%s", id)
	}
}

// removeLeftover checks that a removal deletes no user but the named one.
func (sc *stepContext) removeLeftover() {
	id := sc.pickLeftover(pick(sc, api.LeftoverUser, api.LeftoverDeactivatedUser, api.LeftoverGroup, api.LeftoverMembership)).id()
	sc.actor = sc.chooseActor(do.RemoveLeftover.Spec)
	before := sc.now
	removed := sc.runOperation(do.RemoveLeftover.Spec, nil, id).isSuccess()
	if _, member, isMembership := strings.Cut(id, ":"); removed && isMembership && sc.now.findResource("user", member) == nil {
		sc.fail(noLockOut, "the removal of a membership deleted its user", "%s", id)
	}
	if removed && before.findResource("user", id) != nil && sc.now.findResource("user", id) != nil {
		sc.fail(revocations, "a removed user still exists", "%s", id)
	}
}

// moveLeftoverMappings maps a leftover group to a role, and moves that mapping to a new group.
func (sc *stepContext) moveLeftoverMappings() {
	old := sc.pickLeftover(api.LeftoverGroup).id()
	if old == "" {
		return
	}
	sc.newSubstep().withActor(operator).previewAndPutMappings(object{
		"mode": "auto", "auto": object{"roles": []object{{"group": old, "role": "administrator"}}},
	})
	sc.unique++
	successor := fmt.Sprint("Successor ", sc.unique)
	sc.newSubstep().callSCIM(http.MethodPost, "Groups", "", newEmptyGroup(successor))
	sc.runOperation(do.MoveLeftoverMappings.Spec, object{"group": successor}, old)
}

// replacementSteps lists the steps of the task that replaces an identity provider.
var replacementSteps = []stepKind{
	{2, (*stepContext).replaceProviderInTask},
	{1, (*stepContext).removeLeftover},
}

func TestReplacement_keepsTheGuarantees(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		for range 8 {
			sc.newSubstep().provision(sc.pickPerson())
			sc.newSubstep().callSCIM(http.MethodPost, "Groups", "", newEmptyGroup(fmt.Sprint("Old ", sc.rng.Uint64())))
			sc.newSubstep().replaceProviderInTask()
		}
		for _, row := range []api.Spec{do.RemoveLeftover.Spec, do.MoveLeftoverMappings.Spec, do.EndReplacement.Spec} {
			if sc.succeeded[row.ID] == 0 {
				t.Errorf("%s never succeeded", row.ID)
			}
		}
	})
}

func newEmptyGroup(name string) object {
	return object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": name}
}
