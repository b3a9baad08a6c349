package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// A creator is a caller who runs operations in an organization, and is then removed.
type creator struct {
	*holderEnv
	auth      regiontest.AdminRequest
	caller    api.Caller // what the manual says about its rights
	id        string     // the ID of its key or link
	operation api.Spec
	status    int
}

var pathParameter = regexp.MustCompile(`:\w+`)

// create runs the current operation, with the given IDs after the organization's.
func (c *creator) create(body string, ids ...string) (created map[string]any) {
	request := c.auth
	request.Method, request.Body, request.ContentType = c.operation.Method, body, "application/json"
	request.Path = pathParameter.ReplaceAllStringFunc(strings.Replace(c.operation.Path, api.OrganizationsPath+"/:id", c.Path, 1), func(string) string {
		id := ids[0]
		ids = ids[1:]
		return id
	})
	reply := c.Env.Do(request)
	if c.status = reply.Status; c.status/100 != 2 && !c.wasRefused() {
		c.t.Fatalf("%s: %d %s", c.operation.ID, c.status, reply.Body)
	}
	_ = json.Unmarshal([]byte(reply.Body), &created)
	return created
}

// wasRefused includes the status 401, which a session gets from the region's operations.
func (c *creator) wasRefused() bool {
	return c.status == http.StatusForbidden || c.status == http.StatusUnauthorized
}

func (c *creator) keyWorks(key map[string]any) func() bool {
	return func() bool {
		return c.Env.Do(regiontest.AdminRequest{Method: "GET", Path: c.Path + "/users", Token: fmt.Sprint("Bearer ", key["key"])}).Status == http.StatusOK
	}
}

func (c *creator) linkOpens(link map[string]any) func() bool {
	return func() bool {
		return c.Env.Do(regiontest.AdminRequest{Method: "GET", Path: regiontest.LinkPath(c.t, link), Token: "-", NoRedirect: true}).Status < http.StatusBadRequest
	}
}

func (c *creator) canAccept(user any) func() bool {
	return func() bool {
		isStopped := regiontest.FetchJSON[api.User](c.Env, regiontest.AdminRequest{Method: "GET", Path: fmt.Sprint(c.Path, "/users/", user)}).Invitation.Stopped
		c.wantAcceptable(map[string]any{"id": user}, !isStopped)
		return !isStopped
	}
}

// isUnlisted checks the organization's overview, or another page.
func (c *creator) isUnlisted(name, page string) func() bool {
	if page == "" {
		page = "/console/" + c.Slug
	}
	return func() bool {
		overview := c.Env.Do(regiontest.AdminRequest{Method: "GET", Path: page, LinkCookie: c.Env.SignInAsOperator(), NoRedirect: true})
		return overview.Status == http.StatusOK && !strings.Contains(overview.Body, "“"+name+"” comes from")
	}
}

func permissionsExcept(subjects ...string) []string {
	return slices.DeleteFunc(slices.Clone(api.Permissions), func(p string) bool { return slices.Contains(subjects, strings.Split(p, ":")[0]) })
}

var organizationPermissions = permissionsExcept("region", "backups", "nodes", "applications", "apis", "console-links", "vouching")

// useKey makes the caller a new key of the current one.
func (c *creator) useKey(operation api.Spec, caller api.Caller) {
	fields := map[string]any{"name": "Creator", "rights": caller.Permissions}
	if c.id == "" { // The keys that it creates expire with it.
		fields["expires_at"] = c.Env.Ledger.Now().Add(13 * time.Hour)
	}
	body, _ := json.Marshal(fields)
	c.operation = operation
	key := c.create(string(body))
	c.id, c.caller, c.auth = key["id"].(string), caller, regiontest.AdminRequest{Token: "Bearer " + key["key"].(string)}
}

func asAnn(c *creator) {
	c.caller, c.auth = api.Caller{Authority: api.Owner}, regiontest.AdminRequest{Session: c.Member}
}

func asAdministrator(c *creator) {
	c.asOperator("PUT", c.ann+"/roles/administrator", `{}`)
	c.caller, c.auth = api.Caller{Authority: api.Administrator}, regiontest.AdminRequest{Session: c.Member}
}

func asRootUser(c *creator) {
	c.caller, c.auth = api.Caller{Authority: api.Owner}, regiontest.AdminRequest{Session: c.Owner}
}

func asOrganizationKey(c *creator) {
	c.useKey(api.Do.CreateOrganizationKey.Spec, api.Caller{Authority: api.Owner, Permissions: organizationPermissions})
}

func asRegionKey(c *creator) {
	c.useKey(api.Do.CreateKey.Spec, api.Caller{Authority: api.Operator, Permissions: api.Permissions})
}

func asSetupLink(c *creator) {
	c.operation = api.Do.CreateSetupLink.Spec
	link := c.create(`{"steps":["sign-in","domains","directory-sync"]}`)
	c.id, c.caller = link["id"].(string), api.Caller{Authority: api.Owner, Permissions: []string{"sign-in:set-up", "domains:set-up", "directory-sync:set-up"}}
	c.auth = regiontest.AdminRequest{LinkCookie: c.Env.FollowLink("POST", regiontest.LinkPath(c.t, link), "/console/acme/setup")}
}

func asConsoleLink(c *creator) {
	c.operation, c.caller = api.Do.CreateConsoleLink.Spec, api.Caller{Authority: api.Operator, Permissions: permissionsExcept("console-links")}
	body, _ := json.Marshal(map[string]any{"name": "sam", "permissions": c.caller.Permissions})
	c.auth = regiontest.AdminRequest{LinkCookie: c.Env.FollowLink("POST", regiontest.LinkPath(c.t, c.create(string(body))), "/region")}
}

// remove returns a removal by the operator. ORG stands for the organization's path, and ID for the first of the callers.
func remove(method, path, body string) func(c *creator, id string) {
	return func(c *creator, id string) {
		path := strings.NewReplacer("ORG", c.Path, "REGION", api.Base, "ANN", c.Params["user"], "ID", id).Replace(path)
		if reply := c.Env.Do(regiontest.AdminRequest{Method: method, Path: path, Body: body}); reply.Status/100 != 2 {
			c.t.Fatalf("%s %s: %d %s", method, path, reply.Status, reply.Body)
		}
	}
}

func revokeWithoutAnswer(scope string) func(c *creator, id string) {
	return func(c *creator, id string) {
		path := strings.NewReplacer("ORG", c.Path, "REGION", api.Base).Replace(scope) + "/keys/" + id
		c.Env.MustDo(http.StatusConflict, regiontest.AdminRequest{Method: "DELETE", Path: path})
	}
}

func expire(c *creator, _ string) { c.Env.Ledger.Advance(14 * time.Hour) }

func TestCreations_stopOrAreListedWhenTheirCreatorLeaves(t *testing.T) {
	type outcome int
	const (
		ends outcome = iota
		stays
		onlyKeysEnd
		onlyKeysStay
	)
	type callers = []func(*creator)
	annLeaves := remove("PATCH", "ORG/users/ANN", `{"active":false}`)
	ran := make(map[string]bool)
	for name, test := range map[string]struct {
		callers // each is created by the one before, and the last runs the operations
		remove  func(c *creator, id string)
		outcome
	}{
		"an owner leaves":                                    {callers{asAnn}, annLeaves, ends},
		"the holder of a key leaves":                         {callers{asAnn, asOrganizationKey}, annLeaves, ends},
		"the holder of a setup link leaves":                  {callers{asAnn, asSetupLink}, annLeaves, ends},
		"the root user is replaced":                          {callers{asRootUser}, remove("PATCH", "ORG", `{"root":{"email":"next@acme.example"}}`), ends},
		"a key's root user is replaced":                      {callers{asRootUser, asOrganizationKey}, remove("PATCH", "ORG", `{"root":{"email":"next@acme.example"}}`), ends},
		"an organization's key is revoked":                   {callers{asOrganizationKey}, remove("DELETE", "ORG/keys/ID?cascade=true", ""), ends},
		"a region's key is revoked":                          {callers{asRegionKey}, remove("DELETE", "REGION/keys/ID?cascade=true", ""), ends},
		"the creator of a key is revoked":                    {callers{asRegionKey, asOrganizationKey}, remove("DELETE", "REGION/keys/ID?cascade=true", ""), ends},
		"the creator of a link is revoked":                   {callers{asRegionKey, asSetupLink}, remove("DELETE", "REGION/keys/ID?cascade=true", ""), ends},
		"an organization's key is revoked without an answer": {callers{asOrganizationKey}, revokeWithoutAnswer("ORG"), onlyKeysStay},
		"a region's key is revoked without an answer":        {callers{asRegionKey}, revokeWithoutAnswer("REGION"), onlyKeysStay},
		"an administrator leaves":                            {callers{asAdministrator}, annLeaves, ends},
		"a console link is replaced":                         {callers{asConsoleLink}, remove("DELETE", "REGION/console-links?name=sam&cascade=false", ""), stays},
		"a console link is revoked":                          {callers{asConsoleLink}, remove("DELETE", "REGION/console-links?name=sam", ""), ends},
		"an organization's key is replaced":                  {callers{asOrganizationKey}, remove("DELETE", "ORG/keys/ID?cascade=false", ""), stays},
		"a region's key is replaced":                         {callers{asRegionKey}, remove("DELETE", "REGION/keys/ID?cascade=false", ""), stays},
		"a setup link is revoked":                            {callers{asSetupLink}, remove("DELETE", "ORG/setup-links/ID", ""), stays},
		"an organization's key expires":                      {callers{asOrganizationKey}, expire, onlyKeysEnd},
		"a region's key expires":                             {callers{asRegionKey}, expire, onlyKeysEnd},
		"a console link expires":                             {callers{asConsoleLink}, expire, onlyKeysEnd},
		"the creator of a setup link expires":                {callers{asRegionKey, asSetupLink}, expire, onlyKeysEnd},
	} {
		t.Run(name, func(t *testing.T) {
			c, first := &creator{holderEnv: newHolderEnv(t, regiontest.NewAdminEnv(t))}, ""
			for i, become := range test.callers {
				if become(c); i == 0 {
					first = c.id
				}
			}
			checks := make(map[int]func() bool)
			for i, creation := range creations {
				c.operation = creation.operation
				// Only a person adopts a key, and only an owner changes another administrator's address.
				may := c.operation.Allows(c.caller) && (c.operation.ID != api.Do.AdoptOrganizationKey.Spec.ID || c.auth.Session != "") &&
					(c.operation.ID != api.Do.UpdateUser.Spec.ID || c.caller.Authority != api.Administrator)
				if check := creation.run(c); may == c.wasRefused() {
					t.Fatalf("%s: %d", c.operation.ID, c.status)
				} else if may {
					if checks[i], ran[c.operation.ID] = check, true; !check() {
						t.Errorf("the result of %s has ended too early", c.operation.ID)
					}
				}
			}
			test.remove(c, first)
			for i, isUntouched := range checks {
				isConsoleLink := creations[i].operation.ID == api.Do.CreateConsoleLink.Spec.ID // It never outlasts its key.
				if want := test.outcome == stays && !isConsoleLink || test.outcome == onlyKeysEnd && !creations[i].isKey ||
					test.outcome == onlyKeysStay && creations[i].isKey && !isConsoleLink; isUntouched() != want {
					t.Errorf("the result of %s is untouched: %t, want %t", creations[i].operation.ID, !want, want)
				}
			}
		})
	}
	for _, creation := range creations {
		if !ran[creation.operation.ID] {
			t.Errorf("no caller has run %s", creation.operation.ID)
		}
	}
}

// The ledger refuses any change of an owner unless the caller may change owners, and TestOwners_onlyAuthorizedCallersCanChangeOwners
// tries that for every operation. So a few requests suffice here.
func TestPermissions_changeOwnersOnlyIfTheirNameSaysSo(t *testing.T) {
	byDesign := []string{"owners:write", "region:write", "organizations:write", "sign-in:write", "directory-sync:write"}
	others := slices.DeleteFunc(slices.Clone(api.Permissions), func(p string) bool { return slices.Contains(byDesign, p) })
	c := &creator{holderEnv: newHolderEnv(t, regiontest.NewAdminEnv(t))}
	c.useKey(api.Do.CreateKey.Spec, api.Caller{Authority: api.Operator, Permissions: others})
	if c.caller.CanChangeOwners() {
		t.Error("the permissions imply owners:write")
	}
	ann, member := c.Params["user"], c.CreateResource("/users", `{"email":"member@acme.example"}`)
	for _, request := range []struct {
		operation api.Spec
		body      string
		ids       []string
	}{
		{api.Do.InviteUser.Spec, `{"email":"x@home.example","role":"owner"}`, nil}, {api.Do.GiveRole.Spec, `{}`, []string{member, "owner"}},
		{api.Do.GiveRole.Spec, `{}`, []string{ann, "administrator"}}, {api.Do.BlockUser.Spec, "", []string{ann}}, {api.Do.DeleteUser.Spec, "", []string{ann}},
		{api.Do.UpdateUser.Spec, `{"email":"x@home.example"}`, []string{ann}},
		{api.Do.PutAccess.Spec, `{"mode":"auto","auto":{"default_role":"owner"}}`, nil},
		{api.Do.CreateSetupLink.Spec, `{"steps":["sign-in"]}`, nil}, {api.Do.CreateSetupLink.Spec, `{"steps":["directory-sync"]}`, nil},
	} {
		c.operation = request.operation
		if c.create(request.body, request.ids...); c.status != http.StatusForbidden {
			t.Errorf("%s with %s: %d", request.operation.ID, request.body, c.status)
		}
	}
	for _, permission := range byDesign {
		for operation, body := range map[*api.Spec]string{
			&api.Do.CreateKey.Spec: `{"name":"x","rights":["%s"]}`, &api.Do.CreateConsoleLink.Spec: `{"name":"x","permissions":["%s"]}`,
		} {
			c.operation = *operation
			if c.create(fmt.Sprintf(body, permission)); c.status != http.StatusForbidden {
				t.Errorf("%s passes on %s", operation.ID, permission)
			}
		}
	}
}
