package signin_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/internal/api"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

func (env *productEnv) backUp(t *testing.T) string {
	(&regiontest.AdminEnv{Env: env.Env}).EnableBackups()
	defer env.Ledger.Advance(time.Second) // Backup names have a resolution of one second.
	return regiontest.ParseBackupName(t, env.call(regiontest.OperatorToken, http.MethodPost, "/backups", nil))
}

func (env *productEnv) restore(backup string) {
	env.t.Helper()
	env.operate(http.MethodPost, env.orgPath()+"/recovery", map[string]any{"backup": backup})
}

func (env *productEnv) signInAnn() *oidctest.Browser {
	env.t.Helper()
	b := env.NewBrowser()
	env.Get(b, env.vouchedURL(b, env.ann))
	env.WantSignedIn(b, true)
	return b
}

func (env *productEnv) wantNoVouching(status int, text string) {
	env.t.Helper()
	env.wantProblem(env.vouch(env.key, env.ann, env.newChallenge(env.NewBrowser())), status, text)
}

func (env *productEnv) importAnn(roles ...string) api.ImportOutcome {
	env.t.Helper()
	reply := env.call(regiontest.OperatorToken, http.MethodPost, "/imports", map[string]any{
		"organization": map[string]any{"known_as": env.Tenant.Slug},
		"people": []api.ImportPerson{{
			ReferenceID: strings.ReplaceAll(annEmail, "@", "-"), Roles: roles,
			Resource: json.RawMessage(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"` + annEmail + `","active":true}`),
		}},
	})
	var out api.ImportOutcomes
	if err := json.Unmarshal([]byte(reply.Body), &out); err != nil || len(out.People) != 1 {
		env.t.Fatalf("%d %s", reply.Status, reply.Body)
	}
	return out.People[0]
}

func TestProductLogin_endsWhenARestoreOrAnImportMakesTheUserAnOwner(t *testing.T) {
	env := newProductEnv(t)
	role := env.userPath(env.ann) + "/roles/owner"
	env.operate(http.MethodPut, env.userPath(env.invite("bob@home.example", ""))+"/roles/owner", struct{}{})
	for _, promote := range []func(backup string){func(string) { env.importAnn("owner") }, env.restore} {
		backup := env.backUp(t)
		env.call(regiontest.OperatorToken, http.MethodDelete, role, nil)
		b := env.signInAnn()
		promote(backup)
		env.WantSignedIn(b, false)
		env.wantNoVouching(http.StatusForbidden, "owners:write")
	}
}

func TestProductLogin_getsNoErasedUserBack(t *testing.T) {
	env := newProductEnv(t)
	signedIn, waiting := env.signInAnn(), env.NewBrowser()
	backup := env.backUp(t)
	target := env.vouchedURL(waiting, env.ann)
	env.operate(http.MethodDelete, env.userPath(env.ann)+"?erase=true", nil)
	env.restore(backup)
	if outcome := env.importAnn(); outcome.Outcome != api.ImportRefused {
		t.Errorf("the import of the erased user: %+v", outcome)
	}
	env.Get(waiting, target)
	env.WantSignedIn(waiting, false)
	env.WantSignedIn(signedIn, false)
	env.wantNoVouching(http.StatusNotFound, "not found")
}

func TestProductLogin_waitsForTheOperatorAfterARestoreWithoutACopy(t *testing.T) {
	env := newProductEnv(t)
	b := env.signInAnn()
	backup := env.backUp(t)
	env.Ledger.MustApply(env.Tenant.ID, &command.DeleteOrganization{})
	env.restore(backup)
	env.WantSignedIn(b, false)
	env.wantNoVouching(http.StatusForbidden, "suspended")
}
