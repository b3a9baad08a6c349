package apps_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

// A request that finds nothing left to revoke may be a retry of one that is still waiting for a partitioned node.
func TestRetry_ofDeletionWaitsForAllNodes(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	assertWaits := func(name string, send func()) {
		t.Helper()
		send()
		if send(); env.Ledger.AwaitedSeq() != env.Ledger.FSM.View().Seq() {
			t.Errorf("%s: waited for seq %d, want %d", name, env.Ledger.AwaitedSeq(), env.Ledger.FSM.View().Seq())
		}
	}
	_, other := f.OpenLocalSession("root@acme.example", "")
	assertWaits("own session", func() {
		env.Do(regiontest.AdminRequest{
			Method: "DELETE", Path: "/api/v1/session/sessions/" + other, Session: f.Owner, Site: "same-origin",
		})
	})
	assertWaits("sign-out", func() {
		env.Do(regiontest.AdminRequest{
			Method: "POST", Path: "/logout", Session: f.Member, Site: "same-origin", ContentType: regiontest.FormType,
		})
	})
	for _, path := range []string{"/sessions/" + f.Params["session"], "/users/" + f.Params["user"]} {
		assertWaits(path, func() { env.Do(regiontest.AdminRequest{Method: "DELETE", Path: f.Path + path}) })
	}
}

func TestRevoke_ofEndedSessionWaitsForAllNodes(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	access, _ := env.RedeemCode(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)))
	deactivateAppUser(env)
	a := env.SendBackendRequest(http.MethodPost, apps.PathRevoke,
		url.Values{"client_id": {"shop"}, "client_secret": {regiontest.ShopSecret}, "token": {access}})
	if a.Status != http.StatusOK || env.Ledger.AwaitedSeq() != env.Ledger.FSM.View().Seq() {
		t.Errorf("%d after waiting for seq %d, want %d", a.Status, env.Ledger.AwaitedSeq(), env.Ledger.FSM.View().Seq())
	}
}
