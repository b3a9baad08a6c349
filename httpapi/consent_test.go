package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestConsent_needsAnOwnerOrAnOwnersKey(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	e.propose(&command.StepMove{To: directory.MoveRequested, Destination: directory.Cluster{Region: directory.Region{ID: "eu", Name: "Europe"}, ID: "two"}})
	newKey := func(path string, by ask) (ask, string) {
		by.method, by.path, by.site = "POST", path, "same-origin"
		by.body = `{"name":"x","rights":["keys:write","organizations:write"]}`
		made := o.must(http.StatusCreated, by)
		return ask{token: "Bearer " + made["key"].(string)}, made["id"].(string)
	}
	consent := func(by ask) int {
		by.method, by.path, by.site, by.body = "POST", e.path+"/move/consent", "same-origin", `{"region":"eu"}`
		return o.do(by).status
	}
	keys, browser := e.path+"/keys", ask{visit: o.operator()}
	ofOperator, _ := newKey(keys, ask{})
	ofItsKey, _ := newKey(keys, ofOperator)
	ofBrowser, _ := newKey(keys, browser)
	ofRegion, _ := newKey(keysPath, ask{})
	ofRegionsKey, _ := newKey(keys, ofRegion)
	link := o.must(http.StatusCreated, ask{method: "POST", path: e.path + "/setup-links", body: `{"steps":["sign-in"]}`, session: e.owner, site: "same-origin"})
	for name, by := range map[string]ask{
		"the operator": {}, "the operator's browser": browser, "a key that the operator created": ofOperator, "a key of that key": ofItsKey,
		"a key from the operator's browser": ofBrowser, "a key of the region": ofRegion, "a key that it created": ofRegionsKey,
		"an owner's setup link": {visit: o.follow("GET", pathOf(t, link), "/console/acme/sign-in")},
	} {
		if status := consent(by); status != http.StatusForbidden {
			t.Errorf("%s gets %d", name, status)
		}
	}

	ofOwner, first := newKey(keys, ask{session: e.owner})
	ofOwnersKey, second := newKey(keys, ofOwner)
	o.must(http.StatusNoContent, ask{method: "DELETE", path: keys + "/" + first})
	if status := consent(ofOwnersKey); status != http.StatusOK {
		t.Fatalf("a key that descends from an owner gets %d", status)
	}
	stored, _ := e.view().Organization(e.id)
	root, _ := stored.RootUser()
	row := o.do(ask{method: "GET", path: e.path + "/audit?page_size=1"}).body
	for _, want := range []string{"move.consented", `"key:` + second, "key_created_by", `"user:` + string(root.ID), `"kind":"user"`} {
		if !strings.Contains(row, want) {
			t.Errorf("the audit row lacks %s: %s", want, row)
		}
	}
}
