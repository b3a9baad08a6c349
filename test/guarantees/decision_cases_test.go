package guarantees

import (
	"net/http"
	"testing"
)

// Hal is in IT, which grants the role administrator. SCIM deactivates him, and reuses his record without changing a group.
func TestReusedRecord_passesOnNoPrivilegedGroupUnasked(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		mapping := scimMapping{(*person).email, (*person).accountID}
		hal := sc.newPerson(mailbox{sc.handles[6], sc.domains()[0]})
		sc.next.about = hal
		sc.callSCIM(http.MethodPost, "Users", "", hal.scimResource(mapping, 0))
		user := sc.pickUserOf(hal)
		sc.newSubstep().callSCIM(http.MethodPost, "Groups", "", newGroup("IT", []object{{"value": user.id()}}))
		group := sc.pickResource("group", fieldIs("display_name", "IT"))
		sc.newSubstep().withActor(operator).previewAndPutMappings(object{
			"mode": "auto", "auto": object{"roles": []object{{"group": group.id(), "role": "administrator"}}},
		})
		if role := sc.now.findUser(user.id())["role"]; role != "administrator" {
			t.Fatalf("Hal has the role %v", role)
		}
		sc.newSubstep().deactivate(user)
		hal.employed = false
		hire := sc.newPerson(hal.mailbox)
		s := sc.newSubstep().withExplicitChoices(user.id())
		s.next.successor = hire
		s.callSCIM(http.MethodPut, "Users", user.id(), hire.scimResource(mapping, 0))
		sc.newSubstep().withActor(operator).answerTruthfully(user.id())
		if role := sc.pickUserOf(hire)["role"]; role != "member" {
			t.Errorf("the new hire has the role %v", role)
		}
	})
}
