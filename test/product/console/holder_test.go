package console_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// holderEnv is an organization whose owner Ann has created the key "Payroll".
type holderEnv struct {
	*regiontest.OrgFixture
	t          *testing.T
	ann        string // path of her user
	keyID, key string
}

const payrollKey = `{"name":"Payroll","rights":["people:write","teams:write","owners:write","keys:write","directory-sync:write","organizations:write"]}`

func newHolderEnv(t *testing.T, env *regiontest.AdminEnv) *holderEnv {
	h := &holderEnv{OrgFixture: env.NewOrgFixture("acme"), t: t}
	h.ann = "/users/" + h.Params["user"]
	h.asOperator("PUT", h.ann+"/roles/owner", `{}`)
	created := h.asAnn("/keys", payrollKey)
	h.keyID, h.key = created["id"].(string), created["key"].(string)
	return h
}

func (h *holderEnv) asOperator(method, path, body string) regiontest.Reply {
	h.t.Helper()
	reply := h.Env.Do(regiontest.AdminRequest{Method: method, Path: h.Path + path, Body: body})
	if reply.Status/100 != 2 {
		h.t.Fatalf("%s %s: %d %s", method, path, reply.Status, reply.Body)
	}
	return reply
}

func (h *holderEnv) asAnn(path, body string) map[string]any {
	h.t.Helper()
	return h.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: h.Path + path, Body: body, Session: h.Member})
}

func (h *holderEnv) withKey(key string, status int, method, path, body string) map[string]any {
	h.t.Helper()
	return h.Env.MustDo(status, regiontest.AdminRequest{Method: method, Path: h.Path + path, Body: body, Token: "Bearer " + key})
}

func (h *holderEnv) wantKey(key string, status int) {
	h.t.Helper()
	h.withKey(key, status, "GET", "/users", "")
}

// wantAcceptable checks both what the API says about an invitation and whether the ledger opens a session for it.
func (h *holderEnv) wantAcceptable(user map[string]any, want bool) {
	h.t.Helper()
	id := user["id"].(string)
	shown := regiontest.FetchJSON[api.User](h.Env, regiontest.AdminRequest{Method: "GET", Path: h.Path + "/users/" + id})
	result, _ := fsm.DryRun(h.ReadView(), command.Command{Organization: h.ID, Payload: &command.OpenLocalSession{
		ID: "session", Hash: directory.Hash{1}, Challenge: directory.Hash{2}, ChallengeExpiry: directory.Time(h.Env.Ledger.Now().Add(time.Minute).UnixMicro()),
		Email: shown.UserName, User: directory.ResourceID(id), Lifetime: 60_000_000,
	}})
	if shown.Invitation.Stopped == want || (result.Error == nil) != want {
		h.t.Errorf("%s: stopped is %t, and the sign-in gets %v", shown.UserName, shown.Invitation.Stopped, result.Error)
	}
}

type request struct{ method, path, body string }

// send sends a request about Ann as the operator.
func (h *holderEnv) send(r request) {
	h.t.Helper()
	h.asOperator(r.method, strings.Replace(r.path, "ANN", h.Params["user"], 1), r.body)
}

var departures = map[string]struct{ leave, back request }{
	"block":        {request{"POST", "/users/ANN/block", ""}, request{"POST", "/users/ANN/unblock", ""}},
	"deactivation": {request{"PATCH", "/users/ANN", `{"active":false}`}, request{"PATCH", "/users/ANN", `{"active":true}`}},
	"deletion":     {request{"DELETE", "/users/ANN", ""}, request{"POST", "/deleted-users/ANN/restore", ""}},
	"demotion":     {request{"PUT", "/users/ANN/roles/administrator", `{}`}, request{"PUT", "/users/ANN/roles/owner", `{}`}},
}

func TestHolder_keysLinksAndInvitationsWorkOnlyWhileTheyAreAnOwner(t *testing.T) {
	for name, d := range departures {
		t.Run(name, func(t *testing.T) {
			h := newHolderEnv(t, regiontest.NewAdminEnv(t))
			child := h.withKey(h.key, http.StatusCreated, "POST", "/keys", `{"name":"Child","rights":["people:write"]}`)["key"].(string)
			link := regiontest.LinkPath(t, h.withKey(h.key, http.StatusCreated, "POST", "/setup-links", `{"steps":["directory-sync"]}`))
			cookie := h.Env.FollowLink("POST", link, "/console/acme/setup")
			owner := h.asAnn("/users", `{"email":"ann@home.example","role":"owner"}`)
			member := h.asAnn("/users", `{"email":"cy@acme.example"}`)
			token := h.asAnn("/scim-tokens", `{"name":"Okta"}`)["token"].(string)
			check := func(works bool) {
				t.Helper()
				status := map[bool]int{true: http.StatusOK, false: http.StatusUnauthorized}[works]
				h.wantKey(h.key, status)
				h.wantKey(child, status)
				if got := h.Env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/setup", LinkCookie: cookie, NoRedirect: true}); (got.Status == http.StatusOK) != works {
					t.Errorf("the browser that opened the link gets %d", got.Status)
				}
				if got := h.Env.Do(regiontest.AdminRequest{Method: "GET", Path: link}); (got.Status == http.StatusOK) != works {
					t.Errorf("the link gets %d", got.Status)
				}
				h.wantAcceptable(owner, works)
				h.wantAcceptable(member, true)
				h.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/scim/v2/" + string(h.ID) + "/Users", Token: "Bearer " + token})
				overview := h.OpenPage("").Body
				for _, text := range []string{"“Payroll” has stopped", "“Child” has stopped", "invitation of ann@home.example",
					"The setup link", "The SCIM credential “Okta”"} {
					if strings.Contains(overview, text) == works {
						t.Errorf("works: %t, but the overview disagrees about %s", works, text)
					}
				}
			}
			check(true)
			h.send(d.leave)
			check(false)
			h.send(d.back)
			check(true)
		})
	}
}

func TestHolder_confirmationsNameTheKeysThatStop(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	id := h.Params["user"]
	for _, c := range []struct{ page, do, role string }{
		{"/people/" + id, "block", ""}, {"/people/" + id, "delete", ""}, {"/people/" + id, "deactivate", ""},
		{"/people/" + id, "take", "owner"}, {"/people/" + id, "give", "administrator"},
		{"/people", "block", ""}, {"/people", "delete", ""}, {"/people", "deactivate", ""},
	} {
		page := h.SubmitAsOwner(c.page, url.Values{"do": {c.do}, "role": {c.role}, "ids": {id}})
		regiontest.WantTexts(t, page.Body, "will stop working: Payroll.")
		h.wantKey(h.key, http.StatusOK)
	}
}

func TestHolder_mappingPreviewNamesTheKeysThatStop(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	h.Propose(&command.PutAccess{Settings: directory.AccessSettings{Auto: directory.AccessRules{DefaultRole: directory.RoleOwner}}})
	h.asOperator("DELETE", h.ann+"/roles/owner", "")
	h.wantKey(h.key, http.StatusOK)
	regiontest.WantTexts(t, h.asOperator("POST", "/access/preview", `{"mode":"auto"}`).Body, "will stop working: Payroll.")
}

func TestAdoption_givesTheKeyANewHolderAndSecret(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	child := h.withKey(h.key, http.StatusCreated, "POST", "/keys", `{"name":"Child","rights":["people:write"]}`)["key"].(string)
	invited := h.withKey(h.key, http.StatusCreated, "POST", "/users", `{"email":"ann@home.example","role":"owner"}`)
	h.asOperator("POST", h.ann+"/block", "")

	question := h.SubmitAsOwner("/keys", url.Values{"do": {"adopt"}, "id": {h.keyID}, "name": {"Payroll"}})
	regiontest.WantTexts(t, question.Body, "including its former holder")
	secret := regexp.MustCompile(`dom_us_key_[\w-]+`).FindString(h.SubmitAsOwner("/keys", regiontest.DefaultFormValues(t, question, "adopt")).Body)
	h.wantKey(secret, http.StatusOK)
	h.wantKey(h.key, http.StatusUnauthorized)
	// What the leaver did with the key stays hers.
	h.wantKey(child, http.StatusUnauthorized)
	h.wantAcceptable(invited, false)
	h.wantKey(h.withKey(secret, http.StatusCreated, "POST", "/keys", `{"name":"New","rights":["people:read"]}`)["key"].(string), http.StatusOK)
	regiontest.WantTexts(t, regiontest.MainText(h.OpenPage("/audit")), "adopted the key")
}

func TestAdoption_canKeepTheSecret(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	h.asOperator("DELETE", h.ann, "")
	adopted := regiontest.FetchJSON[api.AdoptedKey](h.Env,
		regiontest.AdminRequest{Method: "POST", Path: h.Path + "/keys/" + h.keyID + "/adopt", Body: `{"keep_secret":true}`})
	if adopted.Secret != "" || len(adopted.Warnings) != 1 || adopted.Holder != "operator" || adopted.Status != "active" {
		t.Errorf("adopted %+v", adopted)
	}
	h.wantKey(h.key, http.StatusOK)
}

func TestAdoption_isRefused(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	regionKey := h.Env.MustDo(http.StatusCreated,
		regiontest.AdminRequest{Method: "POST", Path: "/api/v1/keys", Body: `{"name":"x","rights":["keys:write"]}`})
	link := h.asAnn("/setup-links", `{"steps":["domains"]}`)["id"].(string)
	for name, c := range map[string]struct {
		token, session, id, body string
		status                   int
	}{
		"to the key itself":            {"Bearer " + h.key, "", h.keyID, `{}`, http.StatusForbidden},
		"to a key of the region":       {"Bearer " + regionKey["key"].(string), "", h.keyID, `{}`, http.StatusForbidden},
		"to a break-glass account":     {"", h.BreakGlass, h.keyID, `{}`, http.StatusForbidden},
		"for a setup link":             {"", h.Owner, link, `{}`, http.StatusNotFound},
		"for a key of the region":      {"", h.Owner, regionKey["id"].(string), `{}`, http.StatusNotFound},
		"with the operator's secret":   {"", h.Owner, h.Params["key"], `{"keep_secret":true}`, http.StatusConflict},
		"with a value of a wrong type": {"", h.Owner, h.keyID, `{"keep_secret":"yes"}`, http.StatusBadRequest},
	} {
		got := h.Env.Do(regiontest.AdminRequest{
			Method: "POST", Path: h.Path + "/keys/" + c.id + "/adopt", Body: c.body, Token: c.token, Session: c.session,
		})
		if got.Status != c.status {
			t.Errorf("%s: %d %s", name, got.Status, got.Body)
		}
	}
	h.wantKey(h.key, http.StatusOK)
}

func TestInvitation_belongsToWhoeverLastVouchedForIt(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	promoted := h.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: h.Path + "/users", Body: `{"email":"a@home.example"}`})
	h.withKey(h.key, http.StatusOK, "PUT", "/users/"+promoted["id"].(string)+"/roles/owner", `{}`)
	redirected := h.Env.MustDo(http.StatusCreated,
		regiontest.AdminRequest{Method: "POST", Path: h.Path + "/users", Body: `{"email":"b@acme.example","role":"owner"}`})
	h.withKey(h.key, http.StatusOK, "PATCH", "/users/"+redirected["id"].(string), `{"email":"b@home.example"}`)
	administrator := h.asAnn("/users", `{"email":"c@acme.example","role":"administrator","no_email":true}`)

	h.asOperator("PUT", h.ann+"/roles/administrator", `{}`)
	h.wantAcceptable(promoted, false)
	h.wantAcceptable(redirected, false)
	h.wantAcceptable(administrator, true)

	h.asOperator("POST", h.ann+"/block", "")
	h.wantAcceptable(administrator, false)
	h.asOperator("POST", "/users/"+administrator["id"].(string)+"/invitation", `{}`)
	h.wantAcceptable(administrator, true)
}

func TestInvitation_stopsWhenItsKeyIsRevoked(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	invited := h.withKey(h.key, http.StatusCreated, "POST", "/users", `{"email":"x@home.example","role":"owner"}`)
	h.asOperator("DELETE", "/keys/"+h.keyID, "")
	h.wantAcceptable(invited, false)
}

func TestInvitation_thatHasStoppedPassesNoRoleToSCIM(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	h.asAnn("/users", `{"email":"bob@acme.example","role":"owner"}`)
	converted := h.asAnn("/users", `{"email":"cy@acme.example","role":"owner"}`)["id"].(string)
	h.asOperator("POST", h.ann+"/block", "")
	h.Propose(&command.ConvertUsers{IDs: []directory.ResourceID{directory.ResourceID(converted)}, To: directory.SourceSCIM})
	for _, id := range []string{converted, h.ProvisionUser("bob@acme.example")} {
		if access := regiontest.FetchJSON[api.UserAccess](h.Env,
			regiontest.AdminRequest{Method: "GET", Path: h.Path + "/users/" + id + "/access"}); access.Role != "member" {
			t.Errorf("user %s is %s", id, access.Role)
		}
	}
}

func TestInvitation_isNotRevivedByARestore(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	h.Env.EnableBackups()
	invited := h.asAnn("/users", `{"email":"ann@home.example","role":"owner"}`)
	role := "/users/" + invited["id"].(string) + "/roles/owner"
	h.asOperator("POST", h.ann+"/block", "")
	backup := regiontest.ParseBackupName(t, h.Env.Do(regiontest.AdminRequest{Method: "POST", Path: "/api/v1/backups"}))
	h.asOperator("DELETE", role, "")
	h.asOperator("POST", "/recovery", `{"backup":"`+backup+`"}`)
	h.wantAcceptable(invited, false)
	h.asOperator("PUT", role, `{}`)
	h.wantAcceptable(invited, true)
}

func TestAdoption_takesTheKeyOutOfItsCreatorsCascade(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	child := h.withKey(h.key, http.StatusCreated, "POST", "/keys", `{"name":"Child","rights":["people:write"]}`)
	h.asOperator("POST", "/keys/"+child["id"].(string)+"/adopt", `{"keep_secret":true}`)
	h.asOperator("DELETE", "/keys/"+h.keyID+"?cascade=true", "")
	h.wantKey(child["key"].(string), http.StatusOK)
}

func TestOverview_asksForRotationUntilALeaversSecretEnds(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnv(t))
	client := "/scim-clients/" + h.asAnn("/scim-clients", `{"name":"Entra"}`)["id"].(string)
	h.asOperator("POST", h.ann+"/block", "")
	for _, step := range []struct {
		operation api.Spec
		isAsked   bool
	}{{api.Do.RotateScimClientSecret.Spec, true}, {api.Do.FinishScimClientRotation.Spec, false}} {
		_, action, _ := strings.Cut(step.operation.Path, ":client")
		h.asOperator(step.operation.Method, client+action, "")
		if strings.Contains(h.OpenPage("").Body, "The SCIM credential “Entra”") != step.isAsked {
			t.Errorf("after %s, the overview asks: %t", step.operation.ID, !step.isAsked)
		}
	}
}

func TestUpgrade_givesKeysOfEarlierLeaversThirtyDays(t *testing.T) {
	newUpgraded := func(leave request) (h *holderEnv, link string, invited map[string]any) {
		h = newHolderEnv(t, regiontest.NewAdminEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, levels.V0_42)))
		link = regiontest.LinkPath(t, h.asAnn("/setup-links", `{"steps":["domains"]}`))
		invited = h.withKey(h.key, http.StatusCreated, "POST", "/users", `{"email":"ann@home.example","role":"owner"}`)
		h.send(leave)
		h.wantKey(h.key, http.StatusOK) // Before the upgrade, a key outlasts its holder.
		h.Env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.V0_43})
		return h, link, invited
	}
	h, _, _ := newUpgraded(departures["block"].leave)
	h.wantKey(h.key, http.StatusUnauthorized)

	h, link, invited := newUpgraded(departures["deactivation"].leave)
	h.wantAcceptable(invited, false)
	if got := h.Env.Do(regiontest.AdminRequest{Method: "GET", Path: link}); got.Status == http.StatusOK {
		t.Error("a leaver's setup link works")
	}
	regiontest.WantTexts(t, h.OpenPage("").Body, "“Payroll” will stop on")
	h.withKey(h.key, http.StatusCreated, "POST", "/users", `{"email":"cy@acme.example"}`)
	for _, r := range []request{
		{"POST", "/keys", `{"name":"x","rights":["people:write"]}`}, {"POST", "/setup-links", `{"steps":["directory-sync"]}`},
		{"POST", "/scim-tokens", `{"name":"x"}`}, {"PATCH", "", `{"break_glass":["x@acme.example"]}`},
		{"POST", "/users", `{"email":"x@home.example","role":"owner"}`}, {"PATCH", h.ann, `{"active":true}`},
	} {
		h.withKey(h.key, http.StatusForbidden, r.method, r.path, r.body)
	}
	h.asOperator("POST", h.ann+"/block", "")
	h.wantKey(h.key, http.StatusUnauthorized)
	h.asOperator("POST", h.ann+"/unblock", "")
	h.Env.Ledger.Advance(30*24*time.Hour - time.Minute)
	h.wantKey(h.key, http.StatusOK)
	h.Env.Ledger.Advance(time.Minute)
	h.wantKey(h.key, http.StatusUnauthorized)
}

func TestUpgrade_letsNoLeaversKeyClearABreakGlassMark(t *testing.T) {
	h := newHolderEnv(t, regiontest.NewAdminEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, levels.V0_42)))
	address := regiontest.FetchJSON[api.User](h.Env, regiontest.AdminRequest{Method: "GET", Path: h.Path + h.ann}).UserName
	h.asOperator("PATCH", "", `{"break_glass":["`+address+`"]}`)
	h.send(departures["deactivation"].leave)
	h.Env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.V0_43})
	h.withKey(h.key, http.StatusForbidden, "POST", "/break-glass-accounts/clear-mark", `{"email":"`+address+`"}`)
}
