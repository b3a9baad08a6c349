package signin_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/test/product/regiontest"
)

func TestProductLogin_resumesTheApplicationsRequest(t *testing.T) {
	env := newProductEnv(t)
	b := env.NewBrowser()
	query := env.start(b, env.AuthorizePath("login_hint", annEmail))
	if len(query) != 3 || query.Get("from") != "domicile" || query.Get("iss") != env.Server.URL+"/oidc" || len(query.Get("challenge")) > 1000 {
		t.Errorf("the product got %v, want only its own parameter, iss and challenge", query)
	}
	seq, loggedIn := env.LedgerSeq(), env.Ledger.Now().Add(-3*time.Hour).Unix()
	vouched := env.decode(env.call(env.key, http.MethodPost, env.userPath(env.ann)+"/vouch",
		api.Vouching{Challenge: query.Get("challenge"), AuthTime: loggedIn, Methods: []string{"pwd", "mfa"}}))
	if env.LedgerSeq() != seq {
		t.Error("the call wrote to the ledger")
	}
	env.ActiveNode.Store(1)
	_, token := env.RedeemCode(env.AppCallbackParams(env.FollowLocalRedirects(b, env.Get(b, vouched["url"].(string)))).Get("code"))
	payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	var claims map[string]any
	_ = json.Unmarshal(payload, &claims)
	if claims["sub"] != string(env.ann) || claims["auth_time"] != float64(loggedIn) || fmt.Sprint(claims["amr"]) != "[pwd mfa]" ||
		claims["connection"] != nil || claims["email_verified"] != false {
		t.Errorf("claims %s", payload)
	}
	row := env.operate(http.MethodGet, env.orgPath()+"/sign-ins", nil)["sign_ins"].([]any)[0].(map[string]any)
	if row["way"] != "product" || row["user"] != string(env.ann) || row["outcome"] != "signed_in" {
		t.Errorf("the sign-in log has %v", row)
	}
	regiontest.WantTexts(t, env.Get(env.OpenAsOperator(), "/console/acme/sign-ins").Body, "signed in at the product’s login page")

	// The session is new, but the login is not.
	if again := env.start(b, env.AuthorizePath("max_age", "600")); again.Get("max_age") != "600" || again.Get("organization") != "acme" {
		t.Errorf("the product got %v", again)
	}
}

func TestProductLogin_demandsARecentLoginIfTheApplicationDoes(t *testing.T) {
	env := newProductEnv(t)
	for name, value := range map[string]string{"prompt": "login", "max_age": "300"} {
		b := env.NewBrowser()
		query := env.start(b, env.AuthorizePath(name, value))
		if query.Get(name) != value {
			t.Errorf("the product got %v, want %s", query, name)
		}
		old := api.Vouching{Challenge: query.Get("challenge"), AuthTime: env.Ledger.Now().Add(-time.Hour).Unix()}
		env.wantProblem(env.call(env.key, http.MethodPost, env.userPath(env.ann)+"/vouch", old), http.StatusBadRequest, `"auth_time"`)
		vouched := env.decode(env.vouch(env.key, env.ann, old.Challenge))["url"].(string)
		if got := env.AppCallbackParams(env.FollowLocalRedirects(b, env.Get(b, vouched))); got.Get("code") == "" {
			t.Errorf("with %s, the application got %v", name, got)
		}
	}
}

func TestProductLogin_worksInSeveralTabs(t *testing.T) {
	env := newProductEnv(t)
	b := env.NewBrowser()
	tabs := []url.Values{env.start(b, env.AuthorizePath()), env.start(b, env.AuthorizePath())}
	for _, query := range tabs {
		vouched := env.decode(env.vouch(env.key, env.ann, query.Get("challenge")))["url"].(string)
		if got := env.AppCallbackParams(env.FollowLocalRedirects(b, env.Get(b, vouched))); got.Get("code") == "" {
			t.Errorf("the application got %v", got)
		}
	}
}

func TestProductLogin_sendsSingleSignOnUsersOnToTheirProvider(t *testing.T) {
	env := newProductEnv(t)
	for _, name := range []url.Values{{"login_hint": {" Rosa@Acme.example"}}, {"organization": {"acme"}}} {
		b := env.NewBrowser()
		name.Set("challenge", env.start(b, env.AuthorizePath()).Get("challenge"))
		provider := env.Get(b, "/login?"+name.Encode()).Header.Get("Location")
		done := env.Get(b, env.AuthenticateAtIdP(b, provider, regiontest.AppUserEmail))
		if env.AppCallbackParams(env.FollowLocalRedirects(b, done)).Get("code") == "" || env.SessionUserID(b) != env.AppUserID {
			t.Errorf("%v did not sign Rosa in to the application", name)
		}
	}
	b := env.NewBrowser()
	unknown := env.Get(b, "/login?"+url.Values{"challenge": {env.newChallenge(b)}, "login_hint": {annEmail}}.Encode())
	env.wantProblem(unknown, http.StatusNotFound, "If you are a guest")
}

func TestProductLogin_isNotNeededAtAnOrganizationsSignInPage(t *testing.T) {
	env := newProductEnv(t)
	b := env.NewBrowser()
	if page := env.Get(b, "/login/acme"); page.Status != http.StatusOK {
		t.Errorf("the page answered %d", page.Status)
	}
	env.Tenant.SignInViaOrgLink(b, regiontest.AppUserEmail)
	env.WantSignedIn(b, true)
}

func TestProductLogin_endsRedirectLoops(t *testing.T) {
	env := newProductEnv(t)
	t.Run("the product returns the query", func(*testing.T) {
		b := env.NewBrowser()
		env.wantRefused(b, "/login?"+env.start(b, "/login/local?organization=acme").Encode(), "product_loop")
	})
	t.Run("the product starts another sign-in", func(*testing.T) {
		b := env.NewBrowser()
		for range 3 {
			env.start(b, env.AuthorizePath())
		}
		env.wantRefused(b, env.Get(b, env.AuthorizePath()).Header.Get("Location"), "product_loop")
		env.newChallenge(b) // The user can try again.
	})
	t.Run("completed and slow sign-ins are no loop", func(*testing.T) {
		b := env.NewBrowser()
		for range 5 {
			env.Get(b, env.vouchedURL(b, env.ann))
		}
		for range 5 {
			env.newChallenge(b)
			env.Ledger.Advance(11 * time.Second)
		}
	})
}

func TestProductLogin_rejectsUnusableSettings(t *testing.T) {
	env := newProductEnv(t)
	for _, page := range []string{
		"http://product.example/login", "javascript:alert(1)", "https://user@product.example/", "https://product.example/" + strings.Repeat("a", 2000),
		env.Origin() + "/login", env.Origin() + "/login/local?x=1",
	} {
		reply := env.call(regiontest.OperatorToken, http.MethodPut, "/settings", map[string]any{"product_login_url": page})
		env.wantProblem(reply, http.StatusBadRequest, "product_login_url")
	}
	if got := env.operate(http.MethodPut, "/settings", map[string]any{"event_days": 3})["product_login_url"]; got != productPage {
		t.Errorf("after a change of another setting, the URL is %q", got)
	}
}

func TestVouch_rejectsInvalidRequests(t *testing.T) {
	env := newProductEnv(t)
	challenge, now := env.newChallenge(env.NewBrowser()), env.Ledger.Now()
	for _, c := range []struct {
		field string
		body  map[string]any
	}{
		{"challenge", map[string]any{"auth_time": now.Unix()}},
		{"challenge", map[string]any{"challenge": challenge[:len(challenge)-4], "auth_time": now.Unix()}},
		{"challenge", map[string]any{"challenge": strings.Repeat("a", 2001), "auth_time": now.Unix()}},
		{"auth_time", map[string]any{"challenge": challenge}},
		{"auth_time", map[string]any{"challenge": challenge, "auth_time": now.UnixMilli()}},
		{"auth_time", map[string]any{"challenge": challenge, "auth_time": now.Add(time.Hour).Unix()}},
		{"amr", map[string]any{"challenge": challenge, "auth_time": now.Unix(), "amr": strings.Split("a b c d e f g h i j k", " ")}},
	} {
		env.wantProblem(env.call(env.key, http.MethodPost, env.userPath(env.ann)+"/vouch", c.body), http.StatusBadRequest, c.field)
	}
	env.wantProblem(env.vouch(env.key, "nobody", challenge), http.StatusNotFound, "not found")
	env.Ledger.Advance(time.Hour)
	env.wantProblem(env.vouch(env.key, env.ann, challenge), http.StatusBadRequest, "expired")
	env.setLoginURL("")
	env.wantProblem(env.vouch(env.key, env.ann, challenge), http.StatusConflict, "product_login_url")
}

// newLocalProductEnv returns a region in which passkeys work, and whose product login is still off.
func newLocalProductEnv(t *testing.T) (*regiontest.LocalEnv, *productEnv) {
	env := regiontest.NewLocalEnv(t)
	return env, &productEnv{AppEnv: &regiontest.AppEnv{Env: env.Env, Tenant: env.Tenant}, t: t}
}

func TestProductLogin_replacesCodesAndPasskeysOfInvitedUsers(t *testing.T) {
	const invited = regiontest.InvitedEmail
	env, product := newLocalProductEnv(t)
	key := env.NewAuthenticator()
	enroll(env, invited, key)
	link, waiting := env.SendEnrollmentLink(invited), env.NewBrowser()
	env.Post(waiting, "/login/local/mail", url.Values{"email": {invited}})
	code := env.ExtractFromEmail(invited, regiontest.EmailCodePattern)
	product.turnOn()

	wantPage(env, env.Post(waiting, "/login/local/code", url.Values{"code": {code}}), http.StatusForbidden, "not signed in")
	wantPage(env, signInWithPasskey(env, waiting, "/login/emergency", key), http.StatusForbidden, "not signed in")
	wantPage(env, env.GetPage(waiting, link), http.StatusNotFound, "no longer valid")
	wantSignedOut(env, waiting)
	env.Post(waiting, "/login/local/mail", url.Values{"email": {invited}})
	product.wantProblem(product.call(regiontest.OperatorToken, http.MethodPost, product.orgPath()+"/setup-mails", api.SetupMail{Email: invited}),
		http.StatusBadRequest, "product's login page")
	if emails := env.TakeEmails(); len(emails) > 0 {
		t.Errorf("got emails %v", emails)
	}

	b := env.NewBrowser()
	env.Get(b, product.vouchedURL(b, product.ann))
	if page := env.GetPage(b, "/account"); page.Status != http.StatusOK || strings.Contains(page.Body, "/account/keys") {
		t.Errorf("the account page offers passkeys: %d", page.Status)
	}
	wantPage(env, env.GetPage(b, "/account/keys"), http.StatusForbidden, "No passkeys to manage")

	product.setLoginURL("")
	wantRedirect(env, signInWithPasskey(env, waiting, "/login/local", key), "/")
}

func TestProductLogin_invitationLeadsToTheProduct(t *testing.T) {
	env, product := newLocalProductEnv(t)
	product.turnOn()
	product.operate(http.MethodPost, product.orgPath()+"/setup-mails", api.SetupMail{Email: annEmail})
	emails := env.TakeEmails()
	if len(emails) != 1 {
		t.Fatalf("got emails %v", emails)
	}
	if query := product.start(env.NewBrowser(), emails[0].Button.URL); query.Get("organization") != "acme" || query.Has("login_hint") {
		t.Errorf("the product got %v", query)
	}
}

func TestProductLogin_leavesTheRootUsersSignInAlone(t *testing.T) {
	env, product := newLocalProductEnv(t)
	product.turnOn()
	key, b := env.NewAuthenticator(), env.NewBrowser()
	enroll(env, regiontest.RootEmail, key)
	const again = "/login/emergency?return_to=%2Faccount%2Fkeys"
	wantRedirect(env, env.GetPage(b, "/account/keys"), again)
	wantRedirect(env, signInAsRoot(env, b, again, key), "/account/keys")
	wantPage(env, env.GetPage(b, "/account/keys"), http.StatusOK, "10 left")
}

func TestProductLogin_worksAtOnceAfterSessionsAreEnded(t *testing.T) {
	env := newProductEnv(t)
	b := env.NewBrowser()
	for range 2 {
		env.operate(http.MethodDelete, env.userPath(env.ann)+"/sessions", nil)
		env.Get(b, env.vouchedURL(b, env.ann))
		env.WantSignedIn(b, true)
	}
}

func TestProductLogin_endsWhenSCIMTakesOverTheUser(t *testing.T) {
	env := newProductEnv(t)
	env.UpdateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	eve, open, pending := env.invite("eve@acme.example", ""), env.NewBrowser(), env.NewBrowser()
	env.Get(open, env.vouchedURL(open, eve))
	env.WantSignedIn(open, true)
	vouched := env.vouchedURL(pending, eve)

	created := env.decode(env.Send(http.MethodPost, "/scim/v2/"+string(env.Tenant.ID)+"/Users", "application/scim+json",
		`{"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": "eve@acme.example"}`,
		"Authorization", "Bearer "+env.CreateSCIMToken(env.Tenant.ID)))
	if created["id"] != string(eve) {
		t.Errorf("SCIM created %v, want it to take over %s", created, eve)
	}
	env.WantSignedIn(open, false)
	env.wantRefused(pending, vouched, "not_allowed")
	env.wantProblem(env.vouch(env.key, eve, env.newChallenge(pending)), http.StatusForbidden, "only for invited users")
}

func TestProductLogin_countsInvitedUsersFirst(t *testing.T) {
	env, product := newLocalProductEnv(t)
	enroll(env, regiontest.InvitedEmail, env.NewAuthenticator())
	enroll(env, regiontest.RootEmail, env.NewAuthenticator())
	env.AddUser(directory.SourceSCIM, "bob@acme.example")
	product.invite(annEmail, "")
	product.operate(http.MethodPost, product.userPath(product.invite("gone@home.example", ""))+"/block", nil)
	want := map[string]int{"invited_users": 2, "with_passkeys": 1, "organizations": 1}
	if got := product.operate(http.MethodGet, "/settings/product-login-preview", nil); !regiontest.EqualJSON(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestProductLogin_consoleAsksBeforeTurningItOn(t *testing.T) {
	env := newProductEnv(t)
	env.setLoginURL("")
	b, form := env.OpenAsOperator(), url.Values{"do": {"save"}, "product_login_url": {productPage}}
	isOn := func() bool { return env.Ledger.FSM.View().Settings().HasProductLogin() }
	regiontest.WantTexts(t, env.Do(b, http.MethodPost, "/region/settings", form).Body, "with a code or a passkey: 1")
	if isOn() {
		t.Error("the login is on before the operator has confirmed")
	}
	form.Set("sure", "true")
	if env.Do(b, http.MethodPost, "/region/settings", form); !isOn() {
		t.Error("the login is off after the operator has confirmed")
	}
}

func TestProductLogin_isEnforcedByTheLedger(t *testing.T) {
	env := newProductEnv(t)
	inAnHour := directory.Time(env.Ledger.Now().Add(time.Hour).UnixMicro())
	open := func(email string, user directory.ResourceID, vouched bool) *command.OpenLocalSession {
		return &command.OpenLocalSession{
			ID: directory.SessionID(seal.NewID()), Hash: seal.HashToken(seal.NewID()), Email: email, User: user, Vouched: vouched,
			Challenge: seal.HashToken(seal.NewID()), ChallengeExpiry: inAnHour, Lifetime: int64(directory.DefaultSessionLifetime),
		}
	}
	for name, p := range map[string]command.Payload{
		"code":            open(annEmail, env.ann, false),
		"enrollment link": &command.PutSetupLink{Email: annEmail, Handle: "handle", Hash: seal.HashToken("link"), Expires: inAnHour},
		"passkey":         &command.PutPasskey{Email: annEmail, Handle: "handle", Passkey: directory.Passkey{ID: "id", PublicKey: "key"}},
		"managed user":    open("", env.AppUserID, true),
		"owner":           open("", env.invite("boss@home.example", "owner"), true),
	} {
		_, err := env.Ledger.Propose(t.Context(), command.Command{Organization: env.Tenant.ID, Actor: "test", Payload: p})
		if directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}

	// Neither the root user's address nor an unverified address has any effect on a vouched session.
	fields := regiontest.NewUserFields("new@acme.example", true, "new@acme.example")
	env.Propose(&command.CreateUser{ID: "new", Source: directory.SourceInvited, UserFields: fields, EmailUnverified: true})
	cmd := open(env.StoredOrganization().RootEmail, "new", true)
	env.Propose(cmd)
	view := env.Ledger.FSM.View()
	session, _ := view.Session(cmd.Hash)
	o, _ := view.Organization(env.Tenant.ID)
	if user, _ := o.User(session.User); user.ID != "new" || !user.EmailUnverified {
		t.Errorf("the session belongs to %+v", user)
	}
}
