package scim_test

import (
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/scim"
	"domicile/scim/synclog"
)

func TestAuthenticate(t *testing.T) {
	env := newTestEnv(t)
	other, otherToken := env.createOrganization(t, directory.ProfileStrict)
	otherRegion, _ := seal.MintToken("dom_eu_")
	unknownRegion, _ := seal.MintToken("dom_moon_")
	unknown, _ := seal.MintToken("dom_us_")
	expiring, hash := seal.MintToken("dom_us_")
	env.ledger.MustApply(env.org, &command.CreateToken{Tokens: []command.NewToken{{
		ID: "expiring", Hash: directory.Hash(hash), Name: "n", Hint: "h",
		Expires: directory.Time(time.Now().Add(time.Hour).UnixMicro()),
	}}})
	access, accessHash := seal.MintToken("dom_us_")
	refresh, refreshHash := seal.MintToken("dom_us_")
	env.ledger.MustApply(env.org, &command.CreateSCIMClient{ID: "client", Name: "Okta"})
	env.ledger.MustApply(env.org, &command.CreateToken{Tokens: []command.NewToken{
		{ID: "access", Hash: directory.Hash(accessHash), Kind: directory.TokenAccess, Client: "client"},
		{ID: "refresh", Hash: directory.Hash(refreshHash), Kind: directory.TokenRefresh, Client: "client"},
	}})

	for _, header := range []string{
		"Bearer " + access.Reveal(), "Bearer " + env.token, "bearer  " + env.token + " ",
		"Bearer " + expiring.Reveal(),
		"Bearer Bearer " + env.token, "Bearer bearer: <" + env.token + ">", `Bearer "` + env.token + `"`,
	} {
		actor, err := env.Authenticate(t.Context(), env.org, scim.Caller{Authorization: header})
		if err != nil || actor.Organization != env.org || actor.Profile != directory.ProfileInterop || actor.Token == "" {
			t.Errorf("%.10s…: %+v, %v", header, actor, err)
		}
	}
	if actor, err := env.Authenticate(t.Context(), other, bearerCaller(otherToken)); err != nil ||
		actor.Profile != directory.ProfileStrict {
		t.Errorf("the other organization: %+v, %v", actor, err)
	}

	env.ledger.Advance(time.Hour + time.Second)
	var genericDetail string
	for name, c := range map[string]struct {
		org        directory.OrganizationID
		header     string
		wantDetail string // expected substring of the error detail; empty means the generic message
	}{
		"no header":             {env.org, "", "Authorization"},
		"basic":                 {env.org, "Basic dGVzdDp0ZXN0", "Authorization"},
		"empty":                 {env.org, "Bearer ", "Authorization"},
		"nonsense":              {env.org, "Bearer nonsense", ""},
		"never issued":          {env.org, "Bearer " + unknown.Reveal(), ""},
		"another organization":  {env.org, "Bearer " + otherToken, ""},
		"unknown organization":  {"nowhere", "Bearer " + env.token, ""},
		"expired":               {env.org, "Bearer " + expiring.Reveal(), ""},
		"refresh token":         {env.org, "Bearer " + refresh.Reveal(), ""},
		"unknown region":        {env.org, "Bearer " + unknownRegion.Reveal(), ""},
		"another region":        {env.org, "Bearer " + otherRegion.Reveal(), "https://eu.example.com/scim/v2/"},
		"another region's name": {env.org, "Bearer " + otherRegion.Reveal(), "European Union"},
	} {
		actor, err := env.Authenticate(t.Context(), c.org, scim.Caller{Authorization: c.header})
		scimErr := scim.ToError(err)
		if err == nil || actor != (scim.Actor{}) || scimErr.Status != 401 || !strings.HasPrefix(scimErr.Challenge, "Bearer") {
			t.Errorf("%s: %+v, %+v", name, actor, scimErr)
			continue
		}
		if c.wantDetail != "" {
			if !strings.Contains(scimErr.Detail, c.wantDetail) {
				t.Errorf("%s: the detail is %q", name, scimErr.Detail)
			}
			continue
		}
		if genericDetail == "" {
			genericDetail = scimErr.Detail
		}
		if scimErr.Detail != genericDetail {
			t.Errorf("%s: the detail reveals the cause: %q", name, scimErr.Detail)
		}
	}

	env.ledger.SetUnavailable(true)
	if _, err := env.Authenticate(t.Context(), env.org, bearerCaller(env.token)); scim.ToError(err).Status != 503 {
		t.Errorf("a node that is cut off returned %v, want 503 so that identity providers keep retrying", err)
	}
}

// TestAuthenticate_explainsWhySCIMIsUnavailable checks that only a caller with a valid token learns why SCIM is
// unavailable for the organization.
func TestAuthenticate_explainsWhySCIMIsUnavailable(t *testing.T) {
	env := newTestEnv(t)
	env.ledger.MustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{
		Plans: []directory.Plan{{Name: "free", SignIn: true}, {Name: "pro", SignIn: true, SCIM: true}}, DefaultPlan: "pro",
	}})
	for _, c := range []struct {
		change func(*command.OrganizationFields)
		status int
		retry  int
		detail string
	}{
		{func(*command.OrganizationFields) {}, 0, 0, ""},
		{func(f *command.OrganizationFields) { f.Plan = "free" }, 403, 0, `"free" plan`},
		{func(f *command.OrganizationFields) { f.SCIMPaused = true }, 503, 300, "paused"},
		{func(f *command.OrganizationFields) { f.SCIM, f.SCIMPaused = directory.SCIMOff, true }, 404, 0, "status: off"},
		{func(f *command.OrganizationFields) { f.SCIM = directory.SCIMRequested }, 404, 0, "status: requested"},
		{func(f *command.OrganizationFields) { f.SCIM = directory.SCIMApproved }, 404, 0, "status: approved"},
	} {
		org, token := env.createOrganizationWith(t, func(f *command.OrganizationFields) {
			f.Profile = directory.ProfileStrict
			c.change(f)
		})
		_, err := env.Authenticate(t.Context(), org, bearerCaller(token))
		if c.status == 0 {
			if err != nil {
				t.Error(err)
			}
			continue
		}
		scimErr := requireSCIMError(t, err, c.status, "")
		if scimErr.RetryAfter != c.retry || !strings.Contains(scimErr.Detail, c.detail) {
			t.Errorf("%+v", scimErr)
		}
		if _, err := env.Authenticate(t.Context(), org, bearerCaller(env.token)); scim.ToError(err).Status != 401 {
			t.Errorf("another organization's token got %v, want 401", err)
		}
	}
}

// Authenticate records the time and IP address of each successful use of a token. It takes the client name from the
// User-Agent header.
func TestAuthenticate_recordsTokenUse(t *testing.T) {
	env := newTestEnv(t)
	env.Recorder = synclog.NewRecorder(env.ledger, env.Now, nil)
	for _, c := range []struct{ agent, client string }{
		{"Okta SCIM Client 1.0.0", "Okta SCIM Client 1.0.0"},
		{"python-requests/2.31 (Linux; x64)", "python-requests/2.31"},
		{"", ""},
		{"bad\xff", ""},
		{strings.Repeat("x", 200), strings.Repeat("x", 80)},
	} {
		actor, err := env.Authenticate(t.Context(), env.org, scim.Caller{
			Authorization: "Bearer " + env.token, UserAgent: c.agent, RequestID: "r1", IP: "192.0.2.7",
		})
		if err != nil || actor.Client != c.client || actor.RequestID != "r1" {
			t.Errorf("%q gives %+v, %v", c.agent, actor, err)
		}
	}
	_, _ = env.Authenticate(t.Context(), env.org, scim.Caller{Authorization: "Bearer nonsense", IP: "192.0.2.8"})
	env.Recorder.Flush(t.Context())
	token, _ := env.currentOrganization().Token(env.actor.Token)
	if token.LastIP != "192.0.2.7" || token.LastUsed == 0 {
		t.Errorf("the token was used at %d from %q", token.LastUsed, token.LastIP)
	}
}
