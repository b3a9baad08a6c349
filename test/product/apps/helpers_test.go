package apps_test

import (
	"domicile/fsm/command"
	"domicile/test/product/regiontest"
)

// deactivateAppUser deactivates the test user, as SCIM does when an employee leaves.
func deactivateAppUser(env *regiontest.AppEnv) {
	env.Env.T.Helper()
	o, _ := env.Ledger.FSM.View().Organization(env.Tenant.ID)
	user, _ := o.User(env.AppUserID)
	env.Propose(&command.ReplaceUser{
		ID: env.AppUserID, ExpectVersion: user.Version,
		UserFields: regiontest.NewUserFields(regiontest.AppUserEmail, false, regiontest.AppUserEmail),
	})
}
