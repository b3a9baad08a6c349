package console_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func (h *holderEnv) wantListed(name string, want bool) {
	h.t.Helper()
	if got := strings.Contains(h.OpenPage("").Body, "“"+name+"” comes from"); got != want {
		h.t.Errorf("%s is listed: %t", name, got)
	}
}

func TestHolder_reactivationBySCIMRevivesNothingUntilASignIn(t *testing.T) {
	for name, revive := range map[string]func(*holderEnv){
		"sign-in":  func(h *holderEnv) { h.SignInWithAlgorithm("") },
		"adoption": func(h *holderEnv) { h.asOperator("POST", "/keys/"+h.keyID+"/adopt", `{"keep_secret":true}`) },
	} {
		t.Run(name, func(t *testing.T) {
			h := newHolderEnv(t, regiontest.NewAdminEnv(t))
			token := h.asAnn("/scim-tokens", `{"name":"Okta"}`)["token"].(string)
			invited := h.asAnn("/users", `{"email":"ann@home.example","role":"owner"}`)
			h.Propose(&command.ConvertUsers{IDs: []directory.ResourceID{directory.ResourceID(h.Params["user"])}, To: directory.SourceSCIM})
			for _, active := range []string{"true", "false", "true"} {
				h.wantKey(h.key, map[bool]int{true: http.StatusOK, false: http.StatusUnauthorized}[h.isAnnActive()])
				h.Env.MustDo(http.StatusOK, regiontest.AdminRequest{
					Method: "PATCH", Path: "/scim/v2/" + string(h.ID) + "/Users/" + h.Params["user"], Token: "Bearer " + token,
					Body: `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"active","value":` + active + `}]}`,
				})
			}
			if !h.isAnnActive() {
				t.Fatal("the reactivation was held")
			}
			h.wantKey(h.key, http.StatusUnauthorized)
			h.wantAcceptable(invited, false)
			h.wantListed("Okta", true)
			regiontest.WantTexts(t, h.OpenPage("").Body, "“Payroll” has stopped", "after their next sign-in")

			revive(h)
			h.wantKey(h.key, http.StatusOK)
			h.wantAcceptable(invited, name == "sign-in")
			h.wantListed("Okta", name != "sign-in")
		})
	}
}

func (h *holderEnv) isAnnActive() bool {
	return regiontest.FetchJSON[api.User](h.Env, regiontest.AdminRequest{Method: "GET", Path: h.Path + h.ann}).Active
}

func TestRootUser_keysStayStoppedAfterANewAddressUnlessAdopted(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	create := func(session string) (id, secret string) {
		key := h.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: h.Path + "/keys", Body: payrollKey, Session: session})
		return key["id"].(string), key["key"].(string)
	}
	id, old := create(h.Owner)
	h.asOperator("PATCH", "", `{"root":{"email":"next@acme.example"}}`)
	h.asOperator("PATCH", "", `{"root":{"email":"root@acme.example"}}`)
	h.Owner, _ = h.OpenLocalSession("root@acme.example", "")
	_, fresh := create(h.Owner)
	h.wantKey(old, http.StatusUnauthorized)
	h.wantKey(fresh, http.StatusOK)
	h.wantKey(h.key, http.StatusOK)
	h.SubmitAsOwner("/keys", url.Values{"do": {"adopt"}, "id": {id}, "sure": {"true"}, "secret": {"keep"}})
	h.wantKey(old, http.StatusOK)
}

func TestSetupLink_servesOneSetupOrOneRotation(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	open := func() (wantToken func(status int)) {
		link := h.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: h.Path + "/setup-links", Body: `{"steps":["directory-sync"]}`})
		cookie := h.Env.FollowLink("POST", regiontest.LinkPath(t, link), "/console/acme/setup")
		return func(status int) {
			t.Helper()
			h.Env.MustDo(status, regiontest.AdminRequest{Method: "POST", Path: h.Path + "/scim-tokens", Body: `{"name":"x"}`, LinkCookie: cookie})
		}
	}
	setup, unused := open(), open()
	setup(http.StatusCreated)
	setup(http.StatusCreated) // The first token may be lost.
	h.ProvisionUser("bob@acme.example")
	setup(http.StatusForbidden)
	unused(http.StatusForbidden)

	rotation := open()
	rotation(http.StatusCreated)
	rotation(http.StatusForbidden)

	overtaken := open()
	h.asOperator("POST", "/scim-clients/"+h.Params["client"]+"/rotate-secret", "")
	overtaken(http.StatusForbidden)
}

func TestRevocation_reachesWhatAKeyCreatedThroughAKeyThatIsGone(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	child := h.withKey(h.key, http.StatusCreated, "POST", "/keys", payrollKey)
	invited := h.withKey(child["key"].(string), http.StatusCreated, "POST", "/users", `{"email":"x@home.example","role":"owner"}`)
	h.withKey(h.key, http.StatusNoContent, "DELETE", "/keys/"+child["id"].(string)+"?cascade=false", "")
	h.asOperator("DELETE", "/keys/"+h.keyID+"?cascade=false", "")
	h.Env.MustDo(http.StatusNotFound, regiontest.AdminRequest{Method: "DELETE", Path: h.Path + "/keys/" + h.keyID})
	h.wantAcceptable(invited, true)
	h.asOperator("DELETE", "/keys/"+h.keyID+"?cascade=true", "")
	h.wantAcceptable(invited, false)
}

func TestRevocation_thatAsksAboutDescendantsStopsOnlyTheKeysOwnInvitations(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	child := h.withKey(h.key, http.StatusCreated, "POST", "/keys", payrollKey)["key"].(string)
	own := h.withKey(h.key, http.StatusCreated, "POST", "/users", `{"email":"a@home.example","role":"owner"}`)
	ofChild := h.withKey(child, http.StatusCreated, "POST", "/users", `{"email":"b@home.example","role":"owner"}`)
	h.Env.MustDo(http.StatusConflict, regiontest.AdminRequest{Method: "DELETE", Path: h.Path + "/keys/" + h.keyID})
	h.wantKey(h.key, http.StatusUnauthorized)
	h.wantAcceptable(own, false)
	h.wantAcceptable(ofChild, true)
}

func TestOverview_listsALeaversWebhookUntilAPersonRotatesItsSecret(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	webhook := "/webhooks/" + h.asAnn("/webhooks", `{"name":"Hook","url":"https://home.example/"}`)["id"].(string)
	h.asOperator("POST", h.ann+"/block", "")
	key := strings.TrimPrefix(h.Env.CreateAPIKeyAuthHeader(`"rights":["events:write"]`), "Bearer ")
	h.withKey(key, http.StatusOK, "POST", webhook+"/rotate-secret", "")
	h.asOperator("POST", webhook+"/finish-rotation", "")
	h.asOperator("PATCH", webhook, `{"paused":true}`)
	h.wantListed("Hook", true)
	h.asOperator("POST", webhook+"/rotate-secret", "")
	h.wantListed("Hook", false)
}

func TestApplication_isListedWhileARevokedKeysSecretOrURLRemains(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	send := func(token, method, path, body string) api.Application {
		t.Helper()
		var reply api.Application
		got := env.Do(regiontest.AdminRequest{Method: method, Path: api.Base + path, Body: body, Token: token})
		if _ = json.Unmarshal([]byte(got.Body), &reply); got.Status/100 != 2 {
			t.Fatalf("%s %s: %d %s", method, path, got.Status, got.Body)
		}
		return reply
	}
	key := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/keys", Body: `{"name":"x","rights":["applications:write"]}`})
	thief := "Bearer " + key["key"].(string)
	created := "/applications/" + send(thief, "POST", "/applications", `{"name":"New","redirect_uris":["https://app.example/"]}`).ID
	edited := "/applications/" + send("", "POST", "/applications", `{"name":"Old","redirect_uris":["https://app.example/"]}`).ID
	send(thief, "PUT", edited, `{"redirect_uris":["https://app.example/","https://thief.example/"]}`)
	send("", "PUT", edited, `{"redirect_uris":["https://app.example/","https://thief.example/","https://app.example/2"]}`)
	send("", "DELETE", "/keys/"+key["id"].(string), "")
	for _, step := range []struct {
		application, method, action, body string
		isListed                          bool
	}{
		{created, "POST", "/rotate-secret", "", true}, {created, "POST", "/finish-rotation", "", false},
		{edited, "PUT", "", `{"redirect_uris":["https://thief.example/","https://app.example/3"]}`, true},
		{edited, "PUT", "", `{"redirect_uris":["https://app.example/4"]}`, false},
	} {
		send("", step.method, step.application+step.action, step.body)
		if got := send("", "GET", step.application, "").CreatorLeft; got != step.isListed {
			t.Errorf("after %s%s, the application is listed: %t", step.action, step.body, got)
		}
	}
}

func TestRevocation_reachesWhatAnAdoptedKeyCreatedBefore(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	child := h.withKey(h.key, http.StatusCreated, "POST", "/keys", payrollKey)
	before := h.withKey(child["key"].(string), http.StatusCreated, "POST", "/users", `{"email":"a@home.example","role":"owner"}`)
	h.asOperator("POST", "/keys/"+child["id"].(string)+"/adopt", `{"keep_secret":true}`)
	after := h.withKey(child["key"].(string), http.StatusCreated, "POST", "/users", `{"email":"b@home.example","role":"owner"}`)
	h.asOperator("DELETE", "/keys/"+h.keyID+"?cascade=true", "")
	h.wantAcceptable(before, false)
	h.wantAcceptable(after, true)
}

func TestRestore_keepsTheCreatorsOfWebhooksAndMachineClients(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	h.Env.EnableBackups()
	webhook := h.asAnn("/webhooks", `{"name":"Hook","url":"https://home.example/"}`)["id"].(string)
	key := h.asOperator("POST", "/keys", `{"name":"x","rights":["machine-clients:write"]}`)
	var created struct{ ID, Key string }
	_ = json.Unmarshal([]byte(key.Body), &created)
	client := h.withKey(created.Key, http.StatusCreated, "POST", "/machine-clients", `{"name":"Robot","api":"https://api.acme.example","scopes":["read"]}`)["id"].(string)
	h.asOperator("POST", h.ann+"/block", "")
	backup := regiontest.ParseBackupName(t, h.Env.Do(regiontest.AdminRequest{Method: "POST", Path: "/api/v1/backups"}))
	h.asOperator("DELETE", "/keys/"+created.ID, "")
	h.asOperator("DELETE", "/webhooks/"+webhook, "")
	h.asOperator("DELETE", "/machine-clients/"+client, "")
	h.asOperator("POST", "/recovery", `{"backup":"`+backup+`","also":["`+webhook+`","`+client+`"]}`)
	h.wantListed("Hook", true)
	h.wantListed("Robot", true)
}

func TestUpgrade_keepsWhatWorksAndFindsCreators(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, levels.V0_43)))
	regionKey := h.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/keys", Body: `{"name":"Old","rights":["people:write","teams:write","events:write"]}`,
	})
	key := regionKey["key"].(string)
	invited := h.withKey(key, http.StatusCreated, "POST", "/users", `{"email":"a@home.example","role":"owner"}`)
	h.withKey(key, http.StatusCreated, "POST", "/webhooks", `{"name":"Hook","url":"https://home.example/"}`)
	h.asAnn("/machine-clients", `{"name":"Robot","api":"https://api.acme.example","scopes":["read"]}`)
	cookie := h.Env.FollowLink("POST", regiontest.LinkPath(t, h.asAnn("/setup-links", `{"steps":["directory-sync"]}`)), "/console/acme/setup")
	newToken := regiontest.AdminRequest{Method: "POST", Path: h.Path + "/scim-tokens", Body: `{"name":"x"}`, LinkCookie: cookie}
	h.Env.MustDo(http.StatusCreated, newToken)
	h.ProvisionUser("bob@acme.example")
	h.Env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.V0_44})

	h.Env.MustDo(http.StatusForbidden, newToken)
	h.withKey(key, http.StatusCreated, "POST", "/users", `{"email":"b@home.example","role":"owner"}`)
	regiontest.WantTexts(t, h.Env.Do(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/keys"}).Body, `"events:write","owners:write"`)
	h.wantAcceptable(invited, true)
	h.wantListed("Hook", false)
	h.Env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: "/api/v1/keys/" + regionKey["id"].(string)})
	h.wantAcceptable(invited, false)
	h.wantListed("Hook", true)
	h.wantListed("Robot", false)
	h.asOperator("POST", h.ann+"/block", "")
	h.wantListed("Robot", true)
}
