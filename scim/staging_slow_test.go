//go:build slow

package scim_test

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

// If a staged change expires before it is applied, the engine stages it again. If the change keeps expiring, no group
// is created.
func TestStaging_retriesExpiredChange(t *testing.T) {
	env := newTestEnv(t)
	users := env.seedUsers(t, largeChange)
	dropStaged := func(times int) {
		env.ledger.SetBeforeApplyHook(func(c command.Command) error {
			create, ok := c.Payload.(*command.CreateGroup)
			if !ok || times == 0 {
				return nil
			}
			times--
			env.ledger.MustApply(env.org, &command.UpdateGroup{
				ID: directory.ResourceID(env.groupID(t, "other")), Mode: command.MembersDelta, Staged: create.Staged,
			})
			return nil
		})
	}
	env.create(t, scim.Groups, groupJSON("other"))
	dropStaged(1)
	id := env.create(t, scim.Groups, groupJSON("g", users...))
	if n := len(env.memberIDs(t, id)); n != largeChange {
		t.Errorf("%d members", n)
	}
	dropStaged(100)
	_, err := env.Create(t.Context(), env.actor, scim.Groups, []byte(groupJSON("h", users...)), scim.Query{})
	requireSCIMError(t, err, 503, "")
	for range env.currentOrganization().GroupsByName("h") {
		t.Error("a partially created group exists")
	}
}
