package signin_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc"
	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

const annsAddress = "ann@acme.example"

// holdEnv is an organization in which Ann has signed in, and a second account has since got her address.
type holdEnv struct {
	*regiontest.Env
	*regiontest.Tenant
	ann    directory.ResourceID
	writes atomic.Int64 // number of HoldSignIn commands
}

func newHoldEnv(t *testing.T) *holdEnv {
	t.Helper()
	e := regiontest.NewEnv(t, false)
	env := &holdEnv{Env: e, Tenant: e.AddTenant("acme", "acme.example")}
	env.ann = env.AddProvisionedUser("sub-ann", annsAddress)
	signInWithNewBrowser(env.Tenant, annsAddress)
	env.Provider.RemoveUser("sub-ann")
	env.AddIdPUser("sub-andre", annsAddress, nil)
	e.Ledger.SetAfterApplyHook(func(c command.Command) error {
		if c.Payload.Kind() == command.KindHoldSignIn {
			env.writes.Add(1)
		}
		return nil
	})
	return env
}

func (env *holdEnv) state() *state.Organization {
	o, _ := env.Ledger.FSM.View().Organization(env.ID)
	return o
}

// wantRefusal lets the account with Ann's address sign in, and returns the page.
func (env *holdEnv) wantRefusal(want oidc.Reason) regiontest.Reply {
	env.T.Helper()
	b := env.NewBrowser()
	page := env.SignIn(b, annsAddress)
	env.WantRefusal(b, page, want)
	return page
}

func (env *holdEnv) onlyHold() api.Hold {
	env.T.Helper()
	holds := regiontest.MustRunAsOwner(env.Tenant, api.Do.ListHolds, api.HoldQuery{}, "").Holds
	if len(holds) != 1 {
		env.T.Fatalf("the held sign-ins are %+v, want one", holds)
	}
	return holds[0]
}

func (env *holdEnv) answer(answer string) {
	env.T.Helper()
	hold := env.onlyHold()
	regiontest.MustRunAsOwner(env.Tenant, api.Do.ResolveHold, api.HoldAnswer{Answer: answer, Version: hold.Version}, hold.ID)
}

// wantLogged checks the reason and the rule of the newest entry in the sign-in log, and returns it.
func (env *holdEnv) wantLogged(reason, rule string) api.SignInRow {
	env.T.Helper()
	for _, node := range env.Nodes {
		node.Services().SignIn.Flush(env.T.Context())
	}
	row := regiontest.MustRunAsOwner(env.Tenant, api.Do.ListSignIns, api.SignInQuery{}, "").Rows[0]
	if row.Reason != reason || row.Exact != reason || row.Rule != rule {
		env.T.Errorf("the sign-in log has %+v, want %q and the rule %q", row, reason, rule)
	}
	return row
}

func TestHeldSignIn_showsAReferenceButNoCandidate(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	env.wantLogged("", "names")
	page := env.wantRefusal(oidc.ReasonHeld)
	reference := env.onlyHold().Reference
	regiontest.WantTexts(t, page.Body, "An administrator must confirm your account", reference, "Try again", "!"+string(env.ann), "!Person")
	// For an owner's user, the reference must come from the person.
	if row := env.wantLogged("held", "held"); row.Reference == reference || strings.Contains(env.Logs.String(), reference) {
		t.Error("a log has the reference")
	}
	b := env.NewBrowser()
	german := env.Env.Do(b, http.MethodGet, env.ObtainCallbackURL(b, annsAddress, "/"), nil, "Accept-Language", "de")
	regiontest.WantTexts(t, german.Body, "Ein Administrator muss Ihr Konto bestätigen", reference)
	env.wantLogged("held", "held")

	env.answer("same_person")
	authURL, _ := env.StartSignIn(b, url.Values{"connection": regiontest.ExtractHiddenFields(page.Body)["connection"][:1]})
	if env.CompleteSignIn(b, authURL, annsAddress); env.SessionUserID(b) != env.ann {
		t.Errorf("after the answer, trying again ends as %q", env.SessionUserID(b))
	}
	env.wantLogged("", "known_account")
}

func TestHeldSignIn_isWrittenAgainOnlyAfterAnHourOrAChange(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	attempt := func(wantWrites int64) api.Hold {
		t.Helper()
		if env.wantRefusal(oidc.ReasonHeld); env.writes.Load() != wantWrites {
			t.Errorf("the hold was written %d times, want %d", env.writes.Load(), wantWrites)
		}
		return env.onlyHold()
	}
	first := attempt(1)
	attempt(1)
	env.Ledger.Advance(time.Hour)
	if later := attempt(2); later.Version != first.Version || !later.Last.After(first.Last) {
		t.Errorf("a later attempt has changed %+v to %+v", first, later)
	}
	env.Provider.RemoveUser("sub-andre")
	env.AddIdPUser("sub-andre", annsAddress, map[string]any{"name": "Andre Novak"})
	if changed := attempt(3); changed.Version == first.Version {
		t.Error("an answer about the old values would still count")
	}
}

func TestHeldSignIn_concurrentAttemptsAskOneQuestion(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	pages := make([]regiontest.Reply, 6)
	var attempts []func()
	for i := range pages {
		b := env.NewBrowser()
		callback := env.ObtainCallbackURL(b, annsAddress, "/")
		attempts = append(attempts, func() { pages[i] = env.Get(b, callback) })
	}
	var group sync.WaitGroup
	for _, attempt := range attempts {
		group.Go(attempt)
	}
	group.Wait()
	hold := env.onlyHold()
	for _, page := range pages {
		regiontest.WantTexts(t, page.Body, hold.Reference)
	}
	env.answer("refuse")
	var got []api.EventHold
	for _, event := range regiontest.MustRunAsOwner(env.Tenant, api.Do.ListEvents, api.EventQuery{Size: 200}, "").Events {
		if strings.HasPrefix(event.Type, "held_sign_in.") {
			got = append(got, *event.Hold)
		}
	}
	if want := []api.EventHold{{ID: hold.ID, Cause: "new_account"}, {ID: hold.ID, Outcome: "refuse"}}; !regiontest.EqualJSON(got, want) {
		t.Errorf("the events are %+v, want %+v", got, want)
	}
}

func TestHeldSignIn_isAPlainRefusalAtTheLimit(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	env.wantRefusal(oidc.ReasonHeld)
	connection, _ := env.state().Connection(env.Connection)
	env.Ledger.MustApplyMany(env.ID, directory.MaxHolds-1, func(i int) command.Payload {
		return &command.HoldSignIn{
			HeldAccount:       directory.HeldAccount{Connection: connection.ID, Issuer: connection.Issuer, Subject: fmt.Sprint("other-", i)},
			ConnectionVersion: connection.Version, Cause: directory.HoldNewAccount, Candidates: []directory.ResourceID{env.ann},
		}
	})
	env.Ledger.Advance(time.Hour)
	env.wantRefusal(oidc.ReasonHeld) // An account that is waiting already keeps its place.
	env.Provider.RemoveUser("sub-andre")
	env.AddIdPUser("sub-third", annsAddress, nil)
	env.wantRefusal(oidc.ReasonLinkConflict)
	env.wantLogged("link_conflict", "limits")
}

func TestHeldSignIn_isAPlainRefusalIfAValueIsTooLongToStore(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	env.Provider.RemoveUser("sub-andre")
	env.AddIdPUser("sub-andre", annsAddress, map[string]any{"preferred_username": strings.Repeat("a", directory.MaxHeldText+1)})
	if env.wantRefusal(oidc.ReasonLinkConflict); env.writes.Load() != 0 {
		t.Error("a hold was written")
	}
}

func TestHeldSignIn_promisesNoAnswerIfTheQuestionWasNotStored(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	env.Ledger.SetBeforeApplyHook(func(command.Command) error { return directory.Unavailable(time.Second, nil, "no leader") })
	env.wantRefusal(oidc.ReasonUnavailable)
}

func TestHeldSignIn_staysAnsweredWhileTheAccountKeepsTrying(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	env.wantRefusal(oidc.ReasonHeld)
	env.answer("different_person") // The connection creates no users.
	for range 3 {
		env.Ledger.Advance(20 * 24 * time.Hour)
		env.wantRefusal(oidc.ReasonNotProvisioned)
	}
	env.wantLogged("not_provisioned", "limits")
}

func TestRefusedAccount_isLoggedAsInactive(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	env.wantRefusal(oidc.ReasonHeld)
	env.answer("refuse")
	regiontest.WantTexts(t, env.wantRefusal(oidc.ReasonAccountRefused).Body, "You don’t have access")
	env.wantLogged("account_refused", "limits")
}

func TestUnconfirmedUser_isHeldWithTheUsersReference(t *testing.T) {
	t.Parallel()
	env := newHoldEnv(t)
	for i, externalID := range []string{"sub-ann", "sub-andre"} {
		fields := regiontest.NewUserFields(annsAddress, i == 1, annsAddress)
		fields.ExternalID = externalID
		env.Propose(&command.ReplaceUser{ID: env.ann, UserFields: fields})
	}
	regiontest.WantTexts(t, env.wantRefusal(oidc.ReasonHeld).Body, env.onlyHold().Reference)
	if env.wantLogged("held", "held"); env.writes.Load() != 0 {
		t.Error("a second question was written")
	}
}

func TestBlock_appliesToAJustInTimeUserWithTheSameID(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, false)
	env := &holdEnv{Env: e, Tenant: e.AddTenant("acme", "acme.example")}
	env.Settings.JustInTime = true
	env.PutConnection(true)
	env.AddIdPUser("sub-ann", annsAddress, nil)
	first := env.SessionUserID(signInWithNewBrowser(env.Tenant, annsAddress))
	env.wantLogged("", "newcomer")
	env.Propose(&command.BlockUser{ID: first, Blocked: true})
	env.Propose(&command.DeleteUser{ID: first})
	env.Propose(&command.EraseUser{ID: first})

	env.wantRefusal(oidc.ReasonBlocked)
	second := env.wantLogged("blocked", "limits").User
	env.wantRefusal(oidc.ReasonBlocked)
	env.Propose(&command.BlockUser{ID: directory.ResourceID(second)})
	if got := env.SessionUserID(signInWithNewBrowser(env.Tenant, annsAddress)); string(got) != second {
		t.Errorf("after the block was lifted, the account signs in as %q, want %q", got, second)
	}
}

func TestBlock_endsAccessToApplications(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	accessToken, _ := env.RedeemCode(env.ObtainCode(b))
	code := env.ObtainCode(b)
	userinfo := func() int {
		return env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+accessToken).Status
	}
	if userinfo() != http.StatusOK {
		t.Fatal("the access token does not work before the block")
	}
	env.Propose(&command.BlockUser{ID: env.SessionUserID(b), Blocked: true})
	if env.WantSignedIn(b, false); userinfo() != http.StatusUnauthorized {
		t.Error("the access token still works")
	}
	regiontest.WantJSONError(t, env.SendBackendRequest(http.MethodPost, apps.PathToken, regiontest.TokenRequestForm(code)),
		http.StatusBadRequest, "invalid_grant")
	env.WantRefusal(b, env.SignIn(b, regiontest.AppUserEmail), oidc.ReasonBlocked)
}

func TestBlock_letsTheIdentityProviderFindTheUser(t *testing.T) {
	t.Parallel()
	e, acme := newLogoutEnv(t)
	acme.Propose(&command.BlockUser{ID: e.SessionUserID(signInWithNewBrowser(acme, "alice@acme.example")), Blocked: true})
	if got := sendLogoutToken(acme, newLogoutToken(acme, "sub-alice", "")); got.Status != http.StatusOK {
		t.Errorf("back-channel logout: %d %s", got.Status, got.Body)
	}
	for _, subject := range []string{`{"format":"opaque","id":"sub-alice"}`, `{"format":"email","email":"alice@acme.example"}`} {
		status, err := acme.Provider.Revoke(t.Context(), "client-acme", acme.ConnectionURL("/revoke/"), subject)
		if err != nil || status != http.StatusNoContent {
			t.Errorf("revoking %s: %d, %v", subject, status, err)
		}
	}
}

func TestBlock_stopsSignInWithoutAnIdentityProvider(t *testing.T) {
	t.Parallel()
	env := regiontest.NewLocalEnv(t)
	o, _ := env.Ledger.FSM.View().Organization(env.ID)
	guest, _ := o.UserByName(regiontest.InvitedEmail)
	requestCode := url.Values{"email": {regiontest.InvitedEmail}, "organization": {"acme"}}
	b := env.NewBrowser()
	env.Post(b, "/login/local/mail", requestCode)
	code := env.ExtractFromEmail(regiontest.InvitedEmail, regiontest.EmailCodePattern)
	env.Propose(&command.BlockUser{ID: guest.ID, Blocked: true})
	env.Post(b, "/login/local/code", url.Values{"code": {code}})
	wantSignedOut(env, b)
	if env.Post(b, "/login/local/mail", requestCode); len(env.TakeEmails()) > 0 {
		t.Error("a blocked user gets a code")
	}

	env.Propose(&command.BlockUser{ID: guest.ID})
	key := env.NewAuthenticator()
	enroll(env, regiontest.InvitedEmail, key)
	env.Propose(&command.BlockUser{ID: guest.ID, Blocked: true})
	signInWithPasskey(env, b, "/login/local", key)
	wantSignedOut(env, b)
	env.Propose(&command.BlockUser{ID: guest.ID})
	if signInWithPasskey(env, b, "/login/local", key); storedSession(env, b) == nil {
		t.Error("the passkey does not work after the block was lifted")
	}
}
