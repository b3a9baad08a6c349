package console_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// askWithoutWriting returns the confirmation page that submit leads to, and checks that its preview has changed nothing.
func askWithoutWriting(env *regiontest.AdminEnv, submit func() regiontest.Reply) regiontest.Reply {
	env.T.Helper()
	before := env.LedgerSeq()
	question := submit()
	if env.LedgerSeq() != before {
		env.T.Errorf("asking for confirmation changed the ledger:\n%s", regiontest.MainText(question))
	}
	return question
}

func askOperator(env *regiontest.AdminEnv, path, form string) regiontest.Reply {
	env.T.Helper()
	operator := env.SignInAsOperator()
	return askWithoutWriting(env, func() regiontest.Reply { return env.PostFormWithLinkCookie("/region"+path, operator, form) })
}

func askOwner(f *regiontest.OrgFixture, path string, form url.Values) regiontest.Reply {
	f.Env.T.Helper()
	return askWithoutWriting(f.Env, func() regiontest.Reply { return f.SubmitAsOwner(path, form) })
}

func TestPlanConfirmations_countOrganizationsThatUseTheFeature(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	acme, globex := env.NewOrgFixture("acme"), env.NewOrgFixture("globex")
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"unused","name":"Unused","scim":"off"}`,
	})
	acme.ProvisionUser("sam")
	regiontest.WantMainText(t, askOperator(env, "/plans", "do=create&name=Free&sign_in=false&scim=false"),
		"2 organizations will lose single sign-on (active users: 5).", "2 organizations will lose directory sync")

	operator := env.SignInAsOperator()
	env.PostFormWithLinkCookie("/region/plans", operator, "do=create&name=Pro&sign_in=true&scim=true")
	env.PostFormWithLinkCookie("/region/plans", operator, "do=create&name=Sync&sign_in=false&scim=true")
	regiontest.WantMainText(t, askOperator(env, "/plans", "do=save&name=Sync&sign_in=false&scim=false"), "No one is currently affected.")
	assign := "do=plan&plan=Sync&id=" + string(globex.ID)
	regiontest.WantMainText(t, askOperator(env, "/organizations", assign),
		"1 organization will lose single sign-on (active users: 2).", "!will lose directory sync")
	env.PostFormWithLinkCookie("/region/organizations", operator, assign, "sure=true")
	regiontest.WantMainText(t, askOperator(env, "/plans", "do=default&name=Sync"),
		"1 organization will lose single sign-on (active users: 3).")
}

func TestTeamConfirmations_countEachUserOnce(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	ann, bob := f.Params["user"], f.CreateResource("/users", `{"email":"bob@acme.example"}`)
	payments, legal := f.Params["team"], f.CreateResource("/teams", `{"name":"Legal"}`)
	for _, member := range [][2]string{{payments, ann}, {payments, bob}, {legal, ann}} {
		f.SubmitAsOwner("/teams/"+member[0], url.Values{"do": {"add"}, "user": {member[1]}})
	}
	regiontest.WantMainText(t, askOwner(f, "/teams", url.Values{"do": {"delete"}, "ids": {payments, legal}}),
		"Delete 2 teams?", "2 users will lose a team or a role.")
	regiontest.WantMainText(t, askOwner(f, "/teams/"+payments, url.Values{"do": {"remove-selected"}, "ids": {bob}}),
		"1 user will lose a team or a role.")

	page := f.OpenPage("/teams/" + legal)
	regiontest.WantTexts(t, page.Body, `class="danger" name="do" value="delete">Delete team`)
	question := askOwner(f, "/teams/"+legal, regiontest.DefaultFormValues(t, page, "delete"))
	regiontest.WantMainText(t, question, "Delete the team “Legal”?", "1 user will lose a team or a role.")
	regiontest.WantMainText(t, f.SubmitAsOwner("/teams/"+legal, regiontest.DefaultFormValues(t, question, "delete")),
		"Payments", "!Legal")
}

func TestRestoredAccessConfirmation_countsUsersWhoLoseIt(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	group := f.MustSendSCIM("POST", "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Sales",`+
		`"members":[{"value":"`+f.ProvisionUser("sam")+`"},{"value":"`+f.ProvisionUser("sue")+`"}]}`)["id"].(string)
	f.MustSendSCIM("PUT", "/Groups/"+group, `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Sales"}`)
	losses := regiontest.FetchJSON[api.Losses](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/losses"})
	path := "/restore/" + losses.Losses[0].ID
	f.SubmitAsOwner(path, url.Values{"do": {"restore-all"}, "sure": {"true"}})
	regiontest.WantTexts(t, f.OpenPage(path).Body, `class="danger" name="do" value="end">Remove restored access`)
	question := askOwner(f, path, url.Values{"do": {"end"}})
	regiontest.WantMainText(t, question, "2 users will lose a team or a role.")
	regiontest.WantMainText(t, f.SubmitAsOwner(path, regiontest.DefaultFormValues(t, question, "end")), "!Remove restored access")
}

func TestApplicationAndAPIConfirmations_countOrganizationsThatCanUseThem(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	acme, _ := env.NewOrgFixture("acme"), env.NewOrgFixture("globex")
	create := func(path, body string) string {
		return env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: "/api/v1" + path, Body: body})["id"].(string)
	}
	const redirect = `"redirect_uris":["https://shop.example/callback"]`
	open := create("/applications", `{"name":"Shop",`+redirect+`}`)
	limited := create("/applications", `{"name":"Beta",`+redirect+`,"organizations":["`+string(acme.ID)+`"]}`)
	machinesOnly, _ := acme.ReadView().APIByIdentifier("https://api.acme.example")
	const one, both = "1 organization will lose access (active users: 2).", "2 organizations will lose access (active users: 4)."
	for path, want := range map[string]string{
		"/applications/" + open:            both,
		"/applications/" + limited:         one,
		"/apis/" + string(machinesOnly.ID): one,
		"/apis/" + create("/apis", `{"name":"Orders","identifier":"https://orders.example","applications":["`+open+`"]}`): both,
	} {
		regiontest.WantTexts(t, getAsOperator(env, "/region"+path), `class="danger" type="submit">Delete`)
		regiontest.WantMainText(t, askOperator(env, path, "do=delete"), want)
	}
}

func TestConnectionConfirmation_showsBreakGlassAccountTheNumberButNoNames(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	f.ProvisionUser("sam")
	form := url.Values{"do": {"disable"}, "connection": {f.Params["connection"]}}
	regiontest.WantMainText(t, askOwner(f, "/sign-in", form), "1 user could no longer sign in.", "sam")
	regiontest.WantMainText(t, askWithoutWriting(f.Env, func() regiontest.Reply { return submitAs(f, f.BreakGlass, "/sign-in", form) }),
		"1 user could no longer sign in.", "!sam")
}
