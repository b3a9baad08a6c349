package signin_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// startEmergencySignIn enters a recovery code of the break-glass account, and returns the browser.
func startEmergencySignIn(env *regiontest.LocalEnv, recovery string) *oidctest.Browser {
	b := env.NewBrowser()
	env.Post(b, "/login/emergency/recovery", url.Values{"email": {regiontest.BreakGlassEmail}, "recovery": {recovery}})
	return b
}

func takeEmergencyCode(env *regiontest.LocalEnv) url.Values {
	env.Env.T.Helper()
	return url.Values{"code": {env.ExtractFromEmail(regiontest.BreakGlassEmail, regiontest.EmailCodePattern)}}
}

func mustSignInInEmergency(env *regiontest.LocalEnv, recovery string) *oidctest.Browser {
	env.Env.T.Helper()
	b := startEmergencySignIn(env, recovery)
	env.Post(b, "/login/emergency/code", takeEmergencyCode(env))
	wantPage(env, env.GetPage(b, "/api/v1/session"), http.StatusOK, "break_glass")
	return b
}

func TestBreakGlass_leaverHasNoWayInUntilReactivated(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	ann := env.AddUser(directory.SourceSCIM, "ann", regiontest.BreakGlassEmail)
	setActive := func(active bool) {
		env.Propose(&command.ReplaceUser{ID: ann, UserFields: regiontest.NewUserFields("ann", active, regiontest.BreakGlassEmail)})
	}
	key := env.NewAuthenticator()
	codes := enroll(env, regiontest.BreakGlassEmail, key)
	signedIn, halfway := mustSignInInEmergency(env, codes[0]), startEmergencySignIn(env, codes[1])
	emailed, link := takeEmergencyCode(env), env.SendEnrollmentLink(regiontest.BreakGlassEmail)

	setActive(false)
	wantSignedOut(env, signedIn)
	env.Post(halfway, "/login/emergency/code", emailed)
	wantSignedOut(env, halfway)
	startEmergencySignIn(env, codes[2])
	if page := signInWithPasskey(env, env.NewBrowser(), "/login/emergency", key); page.Status != http.StatusForbidden {
		t.Errorf("the passkey: %d", page.Status)
	}
	_, err := env.Nodes[0].Services().Local.MailSetup(t.Context(), api.Call{Organization: string(env.ID)},
		api.SetupMail{Email: regiontest.BreakGlassEmail})
	if emails := env.TakeEmails(); len(emails) != 0 || directory.KindOf(err) != directory.KindInvalid {
		t.Errorf("emails %v, and a new link gives %v", emails, err)
	}

	setActive(true)
	mustSignInInEmergency(env, codes[2])
	wantSignedOut(env, signedIn)
	if page := env.GetPage(env.NewBrowser(), link); page.Status == http.StatusOK {
		t.Error("the enrollment link works again")
	}
}

func TestBreakGlass_lastResortSessionStopsOnceThereIsARootUser(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	codes := enroll(env, regiontest.BreakGlassEmail, env.NewAuthenticator())
	env.UpdateOrg(func(f *command.OrganizationFields) { f.RootEmail = "" })
	env.Propose(&command.DeleteUser{ID: env.AddUser(directory.SourceSCIM, "ann", regiontest.BreakGlassEmail)})
	b := mustSignInInEmergency(env, codes[0])
	env.UpdateOrg(func(f *command.OrganizationFields) { f.RootEmail = regiontest.RootEmail })
	if page := env.GetPage(b, "/api/v1/session"); page.Status != http.StatusUnauthorized {
		t.Errorf("the session gets %d", page.Status)
	}
}
