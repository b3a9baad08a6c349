package api_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestMoveConsent_requiresOwnerCredentials(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.Propose(&command.StepMove{
		To:          directory.MoveRequested,
		Destination: directory.Cluster{Region: directory.Region{ID: "eu", Name: "Europe"}, ID: "two"},
	})
	newKey := func(path string, by regiontest.AdminRequest) (regiontest.AdminRequest, string) {
		by.Method = "POST"
		by.Path = path
		by.Site = "same-origin"
		by.Body = `{"name":"x","rights":["keys:write","organizations:write"]}`
		created := env.MustDo(http.StatusCreated, by)
		return regiontest.AdminRequest{Token: "Bearer " + created["key"].(string)}, created["id"].(string)
	}
	consent := func(by regiontest.AdminRequest) int {
		by.Method = "POST"
		by.Path = f.Path + "/move/consent"
		by.Site = "same-origin"
		by.Body = `{"region":"eu"}`
		return env.Do(by).Status
	}
	keys, browser := f.Path+"/keys", regiontest.AdminRequest{LinkCookie: env.SignInAsOperator()}
	operatorKey, _ := newKey(keys, regiontest.AdminRequest{})
	operatorChildKey, _ := newKey(keys, operatorKey)
	browserKey, _ := newKey(keys, browser)
	regionKey, _ := newKey(keysPath, regiontest.AdminRequest{})
	regionChildKey, _ := newKey(keys, regionKey)
	link := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/setup-links", Body: `{"steps":["sign-in"]}`, Session: f.Owner, Site: "same-origin",
	})
	for name, by := range map[string]regiontest.AdminRequest{
		"the operator": {}, "the operator's browser": browser, "a key that the operator created": operatorKey,
		"a key created by that key":         operatorChildKey,
		"a key from the operator's browser": browserKey, "a key of the region": regionKey,
		"a key created by a key of the region": regionChildKey,
		"an owner's setup link": {LinkCookie: env.FollowLink("GET", regiontest.LinkPath(t, link),
			"/console/acme/setup")},
	} {
		if status := consent(by); status != http.StatusForbidden {
			t.Errorf("%s gets %d", name, status)
		}
	}

	ownerKey, first := newKey(keys, regiontest.AdminRequest{Session: f.Owner})
	ownerChildKey, second := newKey(keys, ownerKey)
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: keys + "/" + first + "?cascade=false"})
	if status := consent(ownerChildKey); status != http.StatusOK {
		t.Fatalf("a key that descends from an owner gets %d", status)
	}
	stored, _ := f.ReadView().Organization(f.ID)
	root, _ := stored.RootUser()
	row := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/audit?page_size=1"}).Body
	for _, want := range []string{
		"move.consented", `"key:` + second, "key_created_by", `"user:` + string(root.ID), `"kind":"user"`,
	} {
		if !strings.Contains(row, want) {
			t.Errorf("the audit row lacks %s: %s", want, row)
		}
	}
}
