package httpapi_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
)

const withGroups = `"groups":{"claim":"groups","ttl":3600}`

// groupOverage is what Entra ID sends instead of too many groups.
var groupOverage = []samltest.Attribute{{Name: "http://schemas.microsoft.com/claims/groups.link", Values: []string{"src1"}}}

// signInWithGroups signs in ada with the given values of the attribute "groups", and returns her ID.
func (o *samlOrg) signInWithGroups(groups ...string) string {
	o.t.Helper()
	o.respond(func(r *samltest.Response) { r.Attributes = []samltest.Attribute{{Name: "groups", Values: groups}} })
	return o.mustSignIn()
}

func (o *samlOrg) wantTeams(user string, want ...string) {
	o.t.Helper()
	var access api.UserAccess
	o.call("GET", "/users/"+user+"/access", "", &access)
	var got []string
	for _, team := range access.Teams {
		got = append(got, team.Name)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		o.t.Errorf("teams = %q, want %q", got, want)
	}
	o.state() // checks the ledger
}

// advance moves the clock, and writes the entry that sweeps expired records.
func (o *samlOrg) advance(d time.Duration) {
	o.ledger.Clock.Advance(d)
	o.ledger.MustApply("", &command.AckMessages{})
}

func TestSignInGroups_followTheAttribute(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	ada := o.signInWithGroups("Sales", "IT", "Sales", "x;Admins")
	o.wantTeams(ada, "IT", "Sales", "x;Admins")
	o.signInWithGroups("sales", "IT")
	o.wantTeams(ada, "IT", "sales")
	o.signInWithGroups()
	o.wantTeams(ada)
	var groups api.Groups
	if o.call("GET", "/groups", "", &groups); groups.Total != 4 || groups.Groups[0].Connection != o.connection.ID {
		t.Errorf("groups = %+v, want four of the connection", groups)
	}
	events := o.do(adminRequest{method: "GET", path: o.path + "/events?page_size=200"}).body
	wantTexts(t, events, "group.created", "team.created", "team.member.added", "team.member.removed")
}

func TestSignInGroups_unchangedGroupsAddNoEntryAndNoEvent(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	o.signInWithGroups("Sales")
	events := func() string { return o.do(adminRequest{method: "GET", path: o.path + "/events?page_size=200"}).body }
	seq, before := o.ledger.FSM.View().Seq(), strings.Count(events(), `"type"`)
	o.signInWithGroups("Sales")
	if written, after := o.ledger.FSM.View().Seq()-seq, strings.Count(events(), `"type"`); written != 1 || after != before {
		t.Errorf("the sign-in wrote %d commands and %d events, want one and none", written, after-before)
	}
}

func TestSignInGroups_expireUnlessConfirmed(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	ada := o.signInWithGroups("Sales")
	o.advance(40 * time.Minute)
	o.signInWithGroups("Sales")
	o.advance(40 * time.Minute)
	o.wantTeams(ada, "Sales")

	o.respond(func(r *samltest.Response) { r.Attributes = groupOverage })
	o.mustSignIn() // unknown groups are neither removed nor confirmed
	o.wantTeams(ada, "Sales")
	o.advance(21 * time.Minute)
	o.wantTeams(ada)

	o.signInWithGroups("Sales")
	o.advance(10 * time.Minute)
	o.connect(`"groups":{"claim":"groups","ttl":300}`)
	o.advance(time.Second)
	o.wantTeams(ada)
}

func TestSignInGroups_ownerIsToldOnceAboutUnknownGroups(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"groups":{"claim":"groups","keep_if_absent":true}`)
	ada := o.signInWithGroups("Sales")
	for _, attributes := range [][]samltest.Attribute{nil, nil, groupOverage, groupOverage, nil} {
		o.respond(func(r *samltest.Response) { r.Attributes = attributes })
		o.mustSignIn()
	}
	o.wantTeams(ada, "Sales")
	var reported []string
	for m := range o.ledger.FSM.View().Messages() {
		if strings.HasPrefix(m.Detail, directory.DetailGroupsPrefix) {
			reported = append(reported, m.Detail)
		}
	}
	var connection api.Connection
	o.call("GET", "/connections/"+o.connection.ID, "", &connection)
	if !slices.Equal(reported, []string{"groups_missing", "groups_overage"}) || connection.GroupProblem.Reason != "overage" {
		t.Errorf("reported %q, and the connection has %+v", reported, connection.GroupProblem)
	}
}

func TestSignInGroups_tooManyAreRefusedBeforeUserIsCreated(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	var many []string
	for i := range directory.MaxGroupsPerSignIn + 1 {
		many = append(many, fmt.Sprint("group ", i))
	}
	o.respond(func(r *samltest.Response) { r.Attributes = []samltest.Attribute{{Name: "groups", Values: many}} })
	row := o.trySignIn()
	if row.Exact != "too_many_groups" || row.Expected != "500" || row.Received != "501" || o.state().UserCount(directory.SourceJIT) != 0 {
		t.Errorf("row = %+v", row)
	}
	o.signInWithGroups(many[1:]...)
}

func TestSignInGroups_scimAlwaysWins(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	ada := o.signInWithGroups("Sales")
	o.ledger.MustApply(o.id, &command.CreateGroup{
		ID: "scim-sales", Source: directory.SourceSCIM, Members: []directory.ResourceID{directory.ResourceID(ada)},
		GroupFields: command.GroupFields{DisplayName: "SALES", DisplayNameKey: "sales"},
	})
	o.wantTeams(ada, "Sales")
	o.call("POST", "/users/convert", `{"to":"scim","ids":["`+ada+`"]}`, nil)
	o.wantTeams(ada, "SALES")
	o.signInWithGroups("Sales", "IT")
	o.wantTeams(ada, "SALES")
}

func TestSignInGroups_grantRolesButNeverOwner(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	ada := o.signInWithGroups("IT")
	mapping := func(role, preview string) adminRequest {
		return adminRequest{
			method: "PUT", path: o.path + "/access",
			body: `{"mode":"auto","preview":"` + preview + `","owner_by_group":true,` +
				`"auto":{"roles":[{"group":"IT","role":"` + role + `"}]}}`,
		}
	}
	if got := o.do(mapping("owner", "")); got.status != http.StatusBadRequest || !strings.Contains(got.body, "cannot grant the owner role") {
		t.Errorf("mapping to owner: %d %s", got.status, got.body)
	}
	preview := o.mustDo(http.StatusConflict, mapping("administrator", ""))["access_preview"].(map[string]any)
	o.mustDo(http.StatusOK, mapping("administrator", preview["preview"].(string)))
	var access api.UserAccess
	if o.call("GET", "/users/"+ada+"/access", "", &access); access.Role != "administrator" {
		t.Errorf("role = %q", access.Role)
	}
}

func TestSignInGroups_endWithTheClaimButSurviveOldClients(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, withGroups)
	ada := o.signInWithGroups("Sales")
	o.connect(`"name":"Renamed"`)
	o.wantTeams(ada, "Sales")
	o.connect(`"groups":{"claim":""}`)
	o.wantTeams(ada)
	o.signInWithGroups("Sales")
	o.wantTeams(ada)
	o.call("DELETE", "/connections/"+o.connection.ID, "", nil)
	if n := o.state().GroupCount(directory.SourceJIT); n != 0 {
		t.Errorf("%d groups outlive their connection", n)
	}
}

func TestSignInGroups_onlyOwnersSetTheClaim(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	request := adminRequest{
		method: "POST", path: f.path + "/connection-requests", site: "same-origin", session: f.breakGlass,
		body: `{"connection":"` + f.params["connection"] + `",` + withGroups + `}`,
	}
	f.env.wantProblem(request, http.StatusForbidden, "groups.claim")
	request.session = f.owner
	f.env.mustDo(http.StatusCreated, request)
}

func TestSignInGroups_areReadFromOpenIDConnectClaims(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, false)
	tn := env.addTenant("acme", "acme.example")
	tn.settings.JustInTime, tn.settings.Groups = true, directory.GroupClaim{Name: "groups"}
	tn.putConnection(true)
	o := &samlOrg{adminEnv: &adminEnv{env}, id: tn.id, path: organizationsPath + "/" + string(tn.id)}
	for _, c := range []struct {
		claims map[string]any
		want   []string
	}{
		{map[string]any{"groups": []any{"Sales", 7}}, []string{"7", "Sales"}},
		{map[string]any{"groups": "IT, Sales"}, []string{"IT, Sales"}},
		{map[string]any{"groups": []any{map[string]any{"name": "x"}}}, []string{"IT, Sales"}},
		{map[string]any{
			"_claim_names":   map[string]any{"groups": "src1"},
			"_claim_sources": map[string]any{"src1": map[string]any{"endpoint": tn.provider.Issuer() + "/groups"}},
		}, []string{"IT, Sales"}},
		{map[string]any{"groups": []any{}}, nil},
	} {
		tn.provider.RemoveUser("ada")
		tn.addIdPUser("ada", "ada@acme.example", c.claims)
		start := env.parts.Region.InitiateURI(tn.connection)
		if _, _, err := env.newBrowser().SignIn(t.Context(), start, "ada@acme.example", password); err != nil {
			t.Fatal(err)
		}
		row := o.lastSignIn()
		if row.Session == "" {
			t.Fatalf("claims %v: %+v", c.claims, row)
		}
		o.wantTeams(row.User, c.want...)
	}
	if connection, _ := o.state().Connection(tn.connection); connection.GroupProblem.Status != directory.GroupsOverage {
		t.Errorf("problem = %+v", connection.GroupProblem)
	}
}
