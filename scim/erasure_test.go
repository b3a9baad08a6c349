package scim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

func TestErasure_findsFailedRequestsWhateverTheCaseOfTheirUserName(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	fail := func(name string) {
		body := fmt.Sprintf(`{"schemas":[%q],"userName":%q,"active":[1]}`, userURN, name)
		if _, err := env.Create(t.Context(), env.actor, scim.Users, []byte(body), scim.Query{}); err == nil {
			t.Fatalf("%s was created", name)
		}
	}
	id := directory.ResourceID(env.create(t, scim.Users, userJSON("Örjan.Häger")))
	for _, name := range []string{"Örjan.Häger", "ÖRJAN.HÄGER", "örjan.hÄger", "Jürgen"} {
		fail(name)
	}
	env.readSyncLog(t)
	user, _ := env.currentOrganization().User(id)
	if rows := slices.Collect(env.currentOrganization().SyncFailuresOf(user)); len(rows) != 3 {
		t.Errorf("the user's export has %d failed requests, want 3", len(rows))
	}
	env.deleteUser(t, string(id))
	env.ledger.MustApply(env.org, &command.EraseUser{ID: id})
	log := fmt.Sprintf("%+v", env.readSyncLog(t))
	if strings.Contains(strings.ToLower(log), "rjan") || !strings.Contains(log, "Name:Jürgen") {
		t.Errorf("after the erasure, the sync log is %s", log)
	}
}
