package guarantees

import "testing"

// An operator gives Dan's invited user the address of a new hire, whom SCIM then provisions. Random sequences rarely reach this case.
func TestTakeover_endsTheLinkOfAnotherAccount(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		domain := sc.people[3].mailbox.domain
		dan, hire := sc.newPerson(mailbox{sc.handles[6], domain}), sc.newPerson(mailbox{sc.handles[7], domain})
		user := sc.linkByName(dan, (*person).staffNumber)
		sc.mustRun(do.UpdateUser.Spec, object{"email": hire.email()}, user)
		sc.mustRun(do.AllowTakeover.Spec, object{})
		sc.isTakeoverAllowed = true
		if sc.provision(hire); sc.succeeded["link ended by a takeover"] != 1 {
			t.Error("SCIM did not take over the user, or the link remains")
		}
	})
}
