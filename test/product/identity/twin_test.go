package identity_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func (w *workforce) twins() []api.Hold {
	var list api.Holds
	w.Call("GET", "/held-sign-ins?cause=twin", "", &list)
	return list.Holds
}

// deprovisionSparingTwins leaves a leaver's twins active, as a removal before the upgrade does. The rules for sign-ins then decide.
func (w *workforce) deprovisionSparingTwins(id string) {
	for _, hold := range w.twins() {
		w.answer(hold, api.HoldAnswer{Answer: "different_person"})
	}
	w.deprovision(id)
}

// addTwins gives Max a user of his own, and a SCIM user that shares only his account's ID with it.
func (w *workforce) addTwins() (twin, provisioned string, account idpAccount) {
	account = idpAccount{id: "0f6c1d52-7b1e-4c0a-9d57", email: "max@acme.example"}
	twin = w.wantNewUser(account)
	w.makeOwner(w.provision("olga@acme.example", "", "olga@acme.example"))
	return twin, w.provision("e77@acme.example", account.id, "e77@acme.example"), account
}

func TestTwin_byTheAccountsIDIsListedAndStops(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		twin, provisioned, _ := w.addTwins()
		if got := w.twins(); len(got) != 1 || got[0].ID != twin || got[0].Candidates[0].User != provisioned || len(w.holds()) != 0 {
			t.Fatalf("the twins are %+v, and the held sign-ins %+v", got, w.holds())
		}
		w.deprovision(provisioned)
		if got := w.holds(); w.user(twin).Active || len(got) != 1 || got[0].Cause != "twin_of_leaver" || len(w.twins()) != 0 {
			t.Fatalf("the twin is active, or the held sign-ins are %+v", got)
		}
		if got := w.answer(w.holds()[0], api.HoldAnswer{Answer: "different_person"}); !got.SignsIn || !w.user(twin).Active {
			t.Errorf("the answer gave %+v", got)
		}
	})
}

func TestTwin_whomAnOwnerRefusesIsListedAgainOnceUnblocked(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	twin, _, _ := w.addTwins()
	if w.answer(w.twins()[0], api.HoldAnswer{Answer: "refuse"}); w.user(twin).Active || len(w.twins()) != 0 {
		t.Errorf("the twin is active, or still listed: %+v", w.twins())
	}
	if w.Call("POST", "/users/"+twin+"/unblock", "", nil); len(w.twins()) != 1 {
		t.Error("the twin is not listed")
	}
}

func TestTwin_byTheAccountsSecondIDStops(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	w.useSAML(`"saml":{"attributes":{"id":"uid"}}`)
	account := idpAccount{id: "0f6c1d52-7b1e-4c0a-9d57", email: "max@acme.example", extra: map[string]string{"uid": "77"}}
	twin := w.wantNewUser(account)
	provisioned := w.provision("e77@acme.example", account.id, "e77@acme.example")
	if got := w.twins(); len(got) != 1 {
		t.Errorf("the twins are %+v", got)
	}
	if w.deprovision(provisioned); w.user(twin).Active {
		t.Error("the twin is active")
	}
}

func TestTwin_ownerAnswersInTheConsoleAheadOfADeparture(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	twin, provisioned, _ := w.addTwins()
	console, page := regiontest.OpenSAMLConsole(w.SAMLOrg), "/held-sign-ins/"+twin
	console.Want("", "1 user may be the same person as a user from directory sync.", "max@acme.example")
	console.Want("/held-sign-ins?cause=twin", "One person with two users", "e77@acme.example")
	console.Want(page, "User from directory sync", "and then delete the second user")
	w.WantProblem(w.answerRequest(w.twins()[0], api.HoldAnswer{Answer: "same_person"}), http.StatusConflict, "answer")
	prompt := console.FillIn(page, "different-person").Body
	if regiontest.WantTexts(t, prompt, "You cannot take this answer back."); strings.Contains(prompt, "from now on") {
		t.Error("the confirmation says that the account can sign in from now on, but this answer does not change sign-ins")
	}
	console.FillIn(page, "different-person", "sure", "true")
	if w.deprovision(provisioned); !w.user(twin).Active || len(w.twins()) != 0 {
		t.Error("the answer did not exempt the twin")
	}
}

func TestTwin_ownerAnswersInTheConsoleThatThePersonHasLeft(t *testing.T) {
	t.Parallel()
	w, account := newWorkforce(t, true), idpAccount{nameID: "e1001", email: "max@acme.example"}
	twin := w.wantNewUser(account)
	w.deprovision(w.provision("e77@acme.example", "", account.email))
	w.want(directory.HoldTwinOfLeaver, account)
	console, page := regiontest.OpenSAMLConsole(w.SAMLOrg), "/held-sign-ins/"+twin
	console.Want("/people/"+twin, "Second user of someone who has left")
	regiontest.WantTexts(t, console.FillIn(page, "same-person").Body, "Deactivate max@acme.example?")
	console.FillIn(page, "same-person", "sure", "true")
	if w.user(twin).IsActiveAtSource() || len(w.holds()) != 0 {
		t.Errorf("the twin is not deactivated, or questions remain: %+v", w.holds())
	}
}

func TestTwin_questionShowsTheRoleThatAnAnswerBringsBack(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	twin, provisioned, _ := w.addTwins()
	w.makeOwner(twin)
	if w.deprovision(provisioned); w.user(twin).Active || w.holds()[0].TwinRole != "owner" {
		t.Errorf("the twin is active, or the questions are %+v", w.holds())
	}
	regiontest.OpenSAMLConsole(w.SAMLOrg).Want("/held-sign-ins/"+twin, "Owner")
}

func TestTwin_stopsAfterASignInHasMovedTheAccount(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	twin, provisioned, account := w.addTwins()
	w.want(provisioned, account)
	if got := w.twins(); len(got) != 1 || got[0].ID != twin {
		t.Errorf("the twins are %+v", got)
	}
	if w.deprovision(provisioned); w.user(twin).Active {
		t.Error("the twin is active, and so are their API keys")
	}
}

func TestTwin_stopsWhenTheOtherUserIsBlocked(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		twin, provisioned, _ := w.addTwins()
		w.Call("POST", "/users/"+provisioned+"/block", "", nil)
		if got := w.holds(); w.user(twin).Active || len(got) != 1 || got[0].Cause != "twin_of_leaver" {
			t.Fatalf("the twin is active, or the held sign-ins are %+v", got)
		}
		if w.Call("POST", "/users/"+provisioned+"/unblock", "", nil); !w.user(twin).Active || len(w.holds()) != 0 {
			t.Errorf("the twin is inactive, or questions remain: %+v", w.holds())
		}
	})
}
