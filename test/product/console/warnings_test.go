package console_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/test/product/regiontest"
)

func TestUnblock_namesTheRoleThatWasAssignedDuringTheBlock(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	sam := f.ProvisionUser("sam")
	f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "POST", Path: f.Path + "/users/" + sam + "/block"})
	f.SubmitAsOwner("/people/"+sam, url.Values{"do": {"give"}, "role": {"administrator"}, "sure": {"true"}})
	regiontest.WantMainText(t, f.SubmitAsOwner("/people/"+sam, url.Values{"do": {"unblock"}}), "Their role will be Administrator.")
}

func TestTokenRevocation_warnsUntilAnotherTokenWasUsed(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	old, next := newSCIMSender(f, "Old"), newSCIMSender(f, "New")
	old.list(http.StatusOK)
	ask := func(token scimSender) regiontest.Reply {
		return f.SubmitAsOwner("/directory-sync", url.Values{"do": {"revoke-token"}, "id": {token.id}})
	}
	const warning = "No other token has been used yet."
	regiontest.WantMainText(t, ask(old), warning)
	regiontest.WantMainText(t, ask(next), "!"+warning)
	next.list(http.StatusOK)
	regiontest.WantMainText(t, ask(old), "!"+warning)
}

func TestNewKey_asksForAPermission(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	page := f.SubmitAsOwner("/keys", url.Values{"do": {"create"}, "name": {"Mirror"}, "rights": {"", ""}})
	regiontest.WantTexts(t, page.Body, "Choose at least one permission.")
}
