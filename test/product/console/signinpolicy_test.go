package console_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func (f *agentFixture) previewPolicy(trial string) api.SignInPreview {
	f.Env.T.Helper()
	return regiontest.FetchJSON[api.SignInPreview](f.Env, regiontest.AdminRequest{Method: "POST", Path: f.Path + "/sign-in-preview", Body: trial})
}

func TestRequireSSO_previewCountsTheSessionsAndAgentsThatThenEnd(t *testing.T) {
	f := newAgentFixture(t)
	if got := f.previewPolicy(`{"require_sso":true}`); got.Sessions != 1 || got.AgentsEnded != 2 || got.SessionsShortened != 0 ||
		len(got.People) != 1 || got.People[0].ID != f.Params["user"] {
		t.Errorf("%+v", got)
	}
	question := askOwner(f.OrgFixture, "/settings", url.Values{"do": {"save"}, "sign_in.require_sso": {"true"}})
	regiontest.WantMainText(t, question, "1 session would end immediately.", "2 agents will lose access.", "ann@acme.example")
	f.wantStatus(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/session", Session: f.Member})
	f.SubmitAsOwner("/settings", regiontest.DefaultFormValues(t, question, "save"))
	f.wantStatus(http.StatusUnauthorized, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/session", Session: f.Member})
	f.wantAgents("", f.ofOwner)
}

func TestSessionLifetime_previewCountsWhatEndsAndWhatGetsShorter(t *testing.T) {
	f := newAgentFixture(t)
	f.wantStatus(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"long_grants_without_sync":false}`})
	f.Env.Ledger.Advance(20 * time.Minute)
	f.Owner, _ = f.OpenLocalSession("root@acme.example", "")
	for trial, want := range map[string][4]int{
		`{"session_lifetime":900}`:                     {3, 1, 3, 0},
		`{"session_idle":900}`:                         {3, 1, 3, 0},
		`{"session_lifetime":1800}`:                    {0, 4, 0, 3},
		`{"session_lifetime":86400}`:                   {0, 0, 0, 0},
		`{"session_lifetime":1800,"require_sso":true}`: {1, 3, 2, 1},
	} {
		if p := f.previewPolicy(trial); [4]int{p.Sessions, p.SessionsShortened, p.AgentsEnded, p.AgentsShortened} != want {
			t.Errorf("%s: %+v, want %v", trial, p, want)
		}
	}
	for _, trial := range []string{`{"session_lifetime":59}`, `{"session_idle":-1}`, `{"session_idle":900,"suspended":true}`} {
		f.wantStatus(http.StatusBadRequest, regiontest.AdminRequest{Method: "POST", Path: f.Path + "/sign-in-preview", Body: trial})
	}

	ask := func(seconds string) regiontest.Reply {
		return askOwner(f.OrgFixture, "/settings", url.Values{"do": {"save"}, "sign_in.session_lifetime": {seconds}})
	}
	regiontest.WantMainText(t, ask("1800"), "4 sessions will end sooner.", "3 agents will lose access sooner.", "!No one is")
	question := ask("900")
	regiontest.WantMainText(t, question, "Shorten open sessions?", "3 sessions would end immediately.", "1 session will end sooner.")
	f.SubmitAsOwner("/settings", regiontest.DefaultFormValues(t, question, "save"))
	f.wantStatus(http.StatusUnauthorized, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/session", Session: f.Member})
	saved := f.SubmitAsOwner("/settings", url.Values{"do": {"save"}, "sign_in.session_lifetime": {"86400"}})
	regiontest.WantTexts(t, saved.Body, `<option value="86400" selected>`, "!Shorten open sessions?")
}
