package identity_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// groupOrg is an organization whose connection can use either protocol, and reads groups from sign-ins.
type groupOrg struct {
	*regiontest.SAMLOrg
	oidc     *regiontest.Tenant
	protocol string
	claim    string // the name under which the identity provider sends groups
}

func newGroupOrg(t *testing.T, protocol string) *groupOrg {
	t.Helper()
	o := &groupOrg{
		SAMLOrg: (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme"), protocol: protocol,
		claim: "groups",
	}
	o.SeedConnection()
	o.Connect("")
	o.oidc = &regiontest.Tenant{Env: o.Env, ID: o.ID, Slug: o.Slug, Connection: directory.ConnectionID(o.Connection.ID)}
	o.oidc.StartProvider()
	o.configure(withGroups)
	return o
}

func forBothProtocols(t *testing.T, test func(*testing.T, *groupOrg)) {
	t.Parallel()
	for _, protocol := range []string{"saml", "oidc"} {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			test(t, newGroupOrg(t, protocol))
		})
	}
}

// configure replaces the connection with one for o.protocol.
func (o *groupOrg) configure(settings string) {
	o.T.Helper()
	if o.protocol == "saml" {
		o.Connect(settings)
		return
	}
	body := fmt.Sprintf(`{"issuer":%q,"client_id":"client-acme","client_secret":"client secret of acme","just_in_time":true,%s}`,
		o.oidc.Provider.Issuer(), settings)
	id := o.Connection.ID
	o.Connection = api.Connection{}
	o.Call("PUT", "/connections/"+id, body, &o.Connection)
}

// signIn signs a person in, and returns their user's ID. Without groups, the identity provider omits the claim.
func (o *groupOrg) signIn(name string, groups ...string) string {
	o.T.Helper()
	if o.protocol == "oidc" {
		claims := map[string]any{}
		if groups != nil {
			claims[o.claim] = groups
		}
		return o.signInWithClaims(name, claims)
	}
	o.Respond(func(r *samltest.Response) {
		if r.NameID = name + "@acme.example"; groups != nil {
			r.Attributes = []samltest.Attribute{{Name: o.claim, Values: groups}}
		}
	})
	return o.MustSignIn()
}

func (o *groupOrg) signInWithClaims(name string, claims map[string]any) string {
	o.T.Helper()
	o.oidc.Provider.RemoveUser(name)
	o.oidc.AddIdPUser(name, name+"@acme.example", claims)
	if _, _, err := o.NewBrowser().SignIn(o.T.Context(), o.Connection.InitiateURI, name+"@acme.example",
		regiontest.Password); err != nil {
		o.T.Fatal(err)
	}
	row := o.LastSignIn()
	if row.Session == "" {
		o.T.Fatalf("the sign-in was refused: %+v", row)
	}
	return row.User
}

// wantProblem checks the connection's problem as "reason cause", and all emails about groups so far.
func (o *groupOrg) wantProblem(want string, emails ...string) {
	o.T.Helper()
	var connection api.Connection
	o.Call("GET", "/connections/"+o.Connection.ID, "", &connection)
	got := ""
	if p := connection.GroupProblem; p != nil {
		got = strings.TrimSpace(p.Reason + " " + p.Cause)
	}
	var sent []string
	for m := range o.Ledger.FSM.View().Messages() {
		if name, ok := strings.CutPrefix(m.Detail, directory.DetailGroupsPrefix); ok {
			sent = append(sent, name)
		}
	}
	if got != want || !slices.Equal(sent, emails) {
		o.T.Errorf("the connection shows %q after the emails %q, want %q and %q", got, sent, want, emails)
	}
}

func (o *groupOrg) access(user string) (access api.UserAccess) {
	o.T.Helper()
	o.Call("GET", "/users/"+user+"/access", "", &access)
	return access
}

func (o *groupOrg) mapGroups(rules string) {
	o.T.Helper()
	mapGroups(o.SAMLOrg, rules)
}

func mapGroups(o *regiontest.SAMLOrg, rules string) {
	o.T.Helper()
	request := func(preview string) regiontest.AdminRequest {
		return regiontest.AdminRequest{
			Method: "PUT", Path: o.Path + "/access", Body: `{"mode":"auto","preview":"` + preview + `","auto":{` + rules + `}}`,
		}
	}
	preview := o.MustDo(http.StatusConflict, request(""))["access_preview"].(map[string]any)
	o.MustDo(http.StatusOK, request(preview["preview"].(string)))
}

// overrideAnn signs Ann in as a member of Admins, overrides her role in its team, and returns her ID. Her group gives the other role.
func (o *groupOrg) overrideAnn(role, more string) string {
	o.T.Helper()
	ann := o.signIn("ann", "Admins")
	if role == "member" {
		o.mapGroups(`"team_role":"administrator"`)
	}
	o.Call("PUT", "/teams/"+o.access(ann).Teams[0].ID+"/members/"+ann, `{"role":"`+role+`","override":true`+more+`}`, nil)
	return ann
}

// wantRoleAfterSignIn signs Ann in as a member of Admins, and checks her role in its team.
func (o *groupOrg) wantRoleAfterSignIn(want string) {
	o.T.Helper()
	if teams := o.access(o.signIn("ann", "Admins")).Teams; len(teams) != 1 || teams[0].Role != want {
		o.T.Errorf("teams = %+v, want the role %s", teams, want)
	}
	o.State()
}

func TestSignInGroups_absentClaimEndsMemberships(t *testing.T) {
	forBothProtocols(t, func(t *testing.T, o *groupOrg) {
		ann := o.signIn("ann", "Admins")
		o.mapGroups(`"roles":[{"group":"Admins","role":"administrator"}]`)
		if role := o.access(ann).Role; role != "administrator" {
			t.Fatalf("role = %q", role)
		}
		revokes := false
		o.Ledger.SetBeforeApplyHook(func(c command.Command) error {
			if c.Payload.Kind() == command.KindOpenSession {
				revokes = c.RevokesAccess()
			}
			return nil
		})
		o.signIn("ann")
		if role := o.access(ann).Role; role != "member" || !revokes {
			t.Errorf("role = %q, and the sign-in waited for all nodes: %t", role, revokes)
		}
		wantTeams(o.SAMLOrg, ann)
		for _, groups := range [][]string{nil, {}} {
			if o.signIn("ann", groups...); revokes {
				t.Errorf("groups %#v: a sign-in that changed nothing waited for all nodes", groups)
			}
		}
		o.wantProblem("")
	})
}

func TestSignInGroups_ownerCanKeepGroupsIfTheClaimIsAbsent(t *testing.T) {
	forBothProtocols(t, func(t *testing.T, o *groupOrg) {
		o.configure(`"groups":{"claim":"groups","keep_if_absent":true,"separator":";"}`)
		o.configure(withGroups) // a client that does not know the settings leaves them
		ann := o.signIn("ann", "Admins;IT")
		advance(o.SAMLOrg, 40*time.Minute)
		o.signIn("ann")
		wantTeams(o.SAMLOrg, ann, "Admins", "IT")
		o.wantProblem("missing", "missing")
		advance(o.SAMLOrg, 21*time.Minute) // the sign-in confirmed nothing
		wantTeams(o.SAMLOrg, ann)

		o.signIn("ann", "Admins")
		o.configure(`"groups":{"claim":"groups","keep_if_absent":false}`)
		o.signIn("ann")
		wantTeams(o.SAMLOrg, ann)
		o.wantProblem("", "missing")
	})
}

// claimSequence is a claim that has its first value in the ID token, and its second in the UserInfo response.
type claimSequence struct {
	values [2]any
	sent   atomic.Int32
}

func (c *claimSequence) MarshalJSON() ([]byte, error) {
	return json.Marshal(c.values[min(c.sent.Add(1)-1, 1)])
}

func TestSignInGroups_areKeptOnlyIfUnknown(t *testing.T) {
	t.Parallel()
	type claims = map[string]any
	inTurn := func(token, userinfo any) claims {
		return claims{"groups": &claimSequence{values: [2]any{token, userinfo}}}
	}
	kept, none, object := []string{"Admins"}, []string{}, claims{"name": "IT"}
	for name, c := range map[string]struct {
		claims        claims
		userinfoFails bool
		want          []string
		problem       string
	}{
		"null":                        {claims: claims{"groups": nil}},
		"empty string":                {claims: claims{"groups": ""}},
		"no overage":                  {claims: claims{"hasgroups": false}},
		"only in userinfo":            {claims: inTurn(nil, "IT"), want: []string{"IT"}},
		"empty, but not in userinfo":  {claims: inTurn(none, "IT"), want: []string{"IT"}},
		"empty, and userinfo fails":   {claims: claims{"groups": none}, userinfoFails: true},
		"absent, and userinfo fails":  {userinfoFails: true, want: kept, problem: "missing userinfo_failed"},
		"unreadable in the ID token":  {claims: inTurn(object, nil), want: kept, problem: "missing unreadable"},
		"unreadable in userinfo":      {claims: inTurn(nil, []any{object}), want: kept, problem: "missing unreadable"},
		"boolean":                     {claims: claims{"groups": true}, want: kept, problem: "missing unreadable"},
		"overage":                     {claims: claims{"hasgroups": true}, want: kept, problem: "overage"},
		"overage beside an empty one": {claims: claims{"groups": none, "hasgroups": true}, want: kept, problem: "overage"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newGroupOrg(t, "oidc")
			o.signIn("ann", "Admins")
			if c.userinfoFails {
				o.oidc.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoFails}})
			}
			wantTeams(o.SAMLOrg, o.signInWithClaims("ann", c.claims), c.want...)
			words := strings.Fields(c.problem)
			o.wantProblem(c.problem, words[max(len(words)-1, 0):]...)
		})
	}
}

func TestSignInGroups_ownerIsToldUntilTheClaimHasArrived(t *testing.T) {
	forBothProtocols(t, func(t *testing.T, o *groupOrg) {
		o.signIn("ann")
		o.signIn("bob")
		o.wantProblem("missing never_sent", "never_sent")
		o.signIn("bob", []string{}...)
		o.signIn("ann")
		o.wantProblem("", "never_sent")

		o.configure(`"groups":{"claim":"memberOf"}`)
		o.signIn("ann", "Admins")
		o.wantProblem("missing never_sent", "never_sent", "never_sent")
	})
}

func TestSignInGroups_ownerIsToldIfTheClaimStopsForManyUsers(t *testing.T) {
	forBothProtocols(t, func(t *testing.T, o *groupOrg) {
		o.configure(`"groups":{"claim":"groups"}`)
		for i := range 13 {
			o.signIn(fmt.Sprint("user", i), "Sales")
		}
		for range 4 { // one user who comes and goes is not many
			o.signIn("user0", "Sales")
			o.signIn("user0")
		}
		o.signIn("user1")
		o.signIn("user2")
		o.wantProblem("") // three of thirteen
		advance(o.SAMLOrg, 8*24*time.Hour)
		o.signIn("user3")
		o.signIn("user4")
		o.wantProblem("") // the first three were too long ago
		o.reloadFromSnapshot()
		o.signIn("user5")
		o.wantProblem("missing stopped", "stopped")
		for i := 6; i < 13; i++ {
			o.signIn(fmt.Sprint("user", i))
		}
		o.wantProblem("missing stopped", "stopped")
		regiontest.OpenSAMLConsole(o.SAMLOrg).Want("/sign-in", "has stopped sending the group claim")
	})
}

func TestSignInGroups_areSplitOnlyAtTheConnectionsSeparator(t *testing.T) {
	forBothProtocols(t, func(t *testing.T, o *groupOrg) {
		const dn = "CN=Sales,OU=Groups,DC=example"
		for _, name := range []string{dn, `cn=Sales\, EMEA, ou=Groups, dc=example`} {
			wantTeams(o.SAMLOrg, o.signIn("ann", name), name)
		}
		wantTeams(o.SAMLOrg, o.signIn("ann", "IT", "Sales, EMEA"), "IT", "Sales, EMEA")
		o.wantProblem("")
		wantTeams(o.SAMLOrg, o.signIn("ann", "Sales,Admins"), "Sales,Admins")
		wantTeams(o.SAMLOrg, o.signIn("ann", "Sales;Admins"), "Sales;Admins")
		o.wantProblem("separator", "joined")

		o.configure(`"groups":{"claim":"groups","separator":","}`)
		wantTeams(o.SAMLOrg, o.signIn("ann", "Sales, Admins,,Sales"), "Admins", "Sales")
		wantTeams(o.SAMLOrg, o.signIn("ann", dn), dn)
		o.configure(`"groups":{"claim":"groups","separator":";"}`)
		wantTeams(o.SAMLOrg, o.signIn("ann", dn+"; IT"), dn, "IT")
		o.wantProblem("", "joined")

		o.configure(`"groups":{"claim":"groups","separator":""}`)
		wantTeams(o.SAMLOrg, o.signIn("ann", dn+";"+dn), dn+";"+dn)
		o.wantProblem("separator", "joined", "joined")
	})
}

func TestSignInGroups_separatorMustBePunctuation(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, withGroups)
	for _, separator := range []string{"comma", " ", ", "} {
		o.WantProblem(regiontest.AdminRequest{
			Method: "POST", Path: o.Path + "/connection-requests",
			Body: `{"connection":"` + o.Connection.ID + `","groups":{"separator":"` + separator + `"}}`,
		}, http.StatusBadRequest, "groups.separator")
	}
}

func TestSignInGroups_fromOneLoginAreTrimmed(t *testing.T) {
	t.Parallel()
	o := (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme")
	o.IdP.Change(func(s *samltest.Settings) { s.EntityID = "https://app.onelogin.com/saml/metadata/1" })
	o.SeedConnection()
	o.Connect(withGroups)
	wantTeams(o, signInWithGroups(o, "Sales; Admins ;"), "Admins", "Sales")
}

func TestSignInGroups_followAPathUnlessAClaimHasThatName(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "oidc")
	for _, c := range []struct{ name, claims, want string }{
		{"realm_access.roles", `{"realm_access":{"roles":["Admins"]}}`, "Admins"},
		{"realm_access.roles", `{"realm_access":["IT"]}`, "Admins"}, // unreadable
		{"realm_access.roles", `{"realm_access":{"roles":["Admins"]},"realm_access.roles":["IT"]}`, "IT"},
		{"realm_access.roles", `{"realm_access":{"Roles":["Admins"]}}`, ""},
		{"resource_access.app.example.roles", `{"resource_access":{"app":{},"app.example":{"roles":"Sales"}}}`, "Sales"},
		{"https://acme.example/claims.groups", `{"https://acme.example/claims":{"groups":["IT"]}}`, "IT"},
		{"https://acme.example/claims.groups", `{}`, ""},
	} {
		var claims map[string]any
		if err := json.Unmarshal([]byte(c.claims), &claims); err != nil {
			t.Fatal(err)
		}
		o.configure(`"groups":{"claim":"` + c.name + `"}`)
		wantTeams(o.SAMLOrg, o.signInWithClaims("ann", claims), strings.Fields(c.want)...)
	}
}

func TestOverride_survivesChangesOfTheConnection(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*groupOrg){
		"switch to SAML": func(o *groupOrg) {
			o.protocol = "saml"
			o.configure(withGroups)
		},
		"renamed claim": func(o *groupOrg) {
			o.claim = "memberOf"
			o.configure(`"groups":{"claim":"memberOf"}`)
		},
		"claim turned off and on": func(o *groupOrg) {
			o.configure(`"groups":{"claim":""}`)
			o.signIn("ann")
			o.configure(withGroups)
		},
		"misspelled claim": func(o *groupOrg) {
			o.configure(`"groups":{"claim":"gruops"}`)
			wantTeams(o.SAMLOrg, o.signIn("ann", "Admins"))
			o.configure(withGroups)
		},
		"scopes that stop the claim": func(o *groupOrg) {
			o.configure(withGroups + `,"scopes":["phone"]`)
			wantTeams(o.SAMLOrg, o.signIn("ann"))
		},
	} {
		for _, role := range []string{"member", "administrator"} {
			t.Run(name+"/"+role, func(t *testing.T) {
				t.Parallel()
				o := newGroupOrg(t, "oidc")
				o.overrideAnn(role, "")
				change(o)
				o.reloadFromSnapshot()
				o.wantRoleAfterSignIn(role)
			})
		}
	}
}

func TestOverrideToAdministrator_endsWhenASignInOmitsTheGroupOrItExpires(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*groupOrg){
		"other groups": func(o *groupOrg) { o.signIn("ann", "Sales") },
		"empty claim":  func(o *groupOrg) { o.signIn("ann", []string{}...) },
		"absent claim that has arrived for another user": func(o *groupOrg) {
			o.signIn("bob", "Sales")
			o.signIn("ann")
		},
		"absent claim after her own sign-in": func(o *groupOrg) {
			o.wantRoleAfterSignIn("administrator")
			o.signIn("ann")
		},
		"expiry": func(o *groupOrg) { advance(o.SAMLOrg, 3*time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newGroupOrg(t, "saml")
			o.overrideAnn("administrator", `,"expires_at":"`+o.Ledger.Now().Add(2*time.Hour).Format(time.RFC3339)+`"`)
			o.claim = "memberOf"
			o.configure(`"groups":{"claim":"memberOf"}`)
			end(o)
			o.wantRoleAfterSignIn("member")
		})
	}
}

func TestOverride_outlastsUnconfirmedMembershipsOnlyIfItRestricts(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(o *groupOrg, ann string){
		"expiry": func(o *groupOrg, _ string) { advance(o.SAMLOrg, 2*time.Hour) },
		"unlink": func(o *groupOrg, ann string) { o.Call("DELETE", "/users/"+ann+"/links", "", nil) },
	} {
		for _, role := range []string{"member", "administrator"} {
			t.Run(name+"/"+role, func(t *testing.T) {
				t.Parallel()
				o := newGroupOrg(t, "saml")
				ann := o.overrideAnn(role, "")
				end(o, ann)
				wantTeams(o.SAMLOrg, ann)
				o.wantRoleAfterSignIn("member")
			})
		}
	}
}

func TestOverride_survivesAChangeWhileTheUserIsDeleted(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "saml")
	ann := o.overrideAnn("member", "")
	o.Call("DELETE", "/users/"+ann, "", nil)
	o.claim = "memberOf"
	o.configure(`"groups":{"claim":"memberOf"}`)
	o.Call("POST", "/deleted-users/"+ann+"/restore", "", nil)
	o.wantRoleAfterSignIn("member")
}

func TestOverride_isNotHeldIfNoSignInCanEndIt(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(o *groupOrg, ann string){
		"SCIM takes over": func(o *groupOrg, ann string) {
			o.Call("POST", "/users/convert", `{"to":"scim","ids":["`+ann+`"]}`, nil)
		},
		"connection deleted": func(o *groupOrg, _ string) { o.Call("DELETE", "/connections/"+o.Connection.ID, "", nil) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newGroupOrg(t, "saml")
			ann := o.overrideAnn("administrator", "")
			o.configure(`"groups":{"claim":"memberOf"}`)
			held := o.State().HasOverrides()
			if end(o, ann); !held || o.State().HasOverrides() {
				t.Errorf("held: %t, afterwards: %t", held, o.State().HasOverrides())
			}
		})
	}
}

func TestConsole_setsAndRemovesTheOptionsOfTheGroupClaim(t *testing.T) {
	t.Parallel()
	c := regiontest.OpenSAMLConsole(regiontest.NewSAMLOrg(t, withGroups))
	c.FillIn(c.EditPath(), "create", "groups.separator", ",", "groups.keep_if_absent", "true")
	c.ActivateRequest()
	c.Want("/advanced-sign-in", "Group separator", "Keep groups if the claim is absent")
	wantTeams(c.SAMLOrg, signInWithGroups(c.SAMLOrg, "Sales,IT"), "IT", "Sales")

	c.FillIn(c.EditPath(), "create", "groups.separator", "", "groups.keep_if_absent", "false")
	c.FillIn("/requests/"+c.PendingRequest().ID, "edit", "name", "Renamed")
	c.ActivateRequest()
	c.Want("/advanced-sign-in", "Renamed", "!Group separator", "!Keep groups if the claim is absent")

	c.Connect(`"groups":{"claim":"groups","separator":"::"}`) // the form does not offer this one, and must keep it
	c.FillIn(c.EditPath(), "create", "name", "Renamed again")
	c.ActivateRequest()
	wantTeams(c.SAMLOrg, signInWithGroups(c.SAMLOrg, "Sales::IT"), "IT", "Sales")
}

// reloadFromSnapshot restores the ledger from its own snapshot, as a new node would.
func (o *groupOrg) reloadFromSnapshot() {
	o.T.Helper()
	var snapshot bytes.Buffer
	if err := o.Ledger.FSM.View().WriteSnapshot(&snapshot); err != nil {
		o.T.Fatal(err)
	}
	if err := o.Ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
		o.T.Fatal(err)
	}
}
