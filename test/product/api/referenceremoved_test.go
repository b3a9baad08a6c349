package api_test

import (
	"net/http"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

const patsInvitation = `{"email":"pat@home.example","reference_id":"4711","no_email":true}`

func TestInvitation_ofARemovedUsersReferenceIDNeedsConfirmation(t *testing.T) {
	for _, isBlocked := range []bool{false, true} {
		env := newFollowerEnv(t)
		f := env.NewOrgFixture("acme")
		users := f.Path + "/users"
		pat := env.MustDo(http.StatusCreated, creation(users, patsInvitation))["id"].(string)
		if isBlocked {
			env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "POST", Path: users + "/" + pat + "/block"})
		}
		env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: users + "/" + pat})
		renamed := creation(users, `{"email":"pat@else.example","reference_id":"4711"}`)
		for _, again := range []regiontest.AdminRequest{creation(users, patsInvitation), renamed} {
			wantConflict(t, env.Do(again), "confirm", conflictWith("user_removed", f.ID, pat))
		}
		confirmed := creation(users, `{"email":"pat@else.example","reference_id":"4711","confirm":true}`)
		successor := env.MustDo(http.StatusCreated, confirmed)["id"].(string)
		wantConflict(t, env.Do(creation(users, patsInvitation)), "reference_id", conflictWith("user_reference_id_taken", f.ID, successor))
	}
}

func TestInvitation_ofAnErasedLeaversReferenceIDNeedsConfirmationFor400Days(t *testing.T) {
	env := newFollowerEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("globex")
	pat := f.ProvisionUser("pat@acme.example")
	env.Do(regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/reference-ids", Body: `{"users":[{"id":"` + pat + `","reference_id":"4711"}]}`,
	})
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: "/scim/v2/" + string(f.ID) + "/Users/" + pat, Token: f.Params["bearer"],
	})
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/deleted-users/" + pat})
	passDays := func(days time.Duration) {
		env.Ledger.Advance(days * 24 * time.Hour)
		env.MustDo(http.StatusCreated, creation(f.Path+"/teams", `{"name":"`+days.String()+`"}`)) // Records expire with a write.
	}
	passDays(399)
	wantConflict(t, env.Do(creation(f.Path+"/users", patsInvitation)), "confirm", api.Conflict{Code: "user_removed"})
	env.MustDo(http.StatusCreated, creation(other.Path+"/users", patsInvitation))
	passDays(2)
	env.MustDo(http.StatusCreated, creation(f.Path+"/users", patsInvitation))
}
