package cli

import (
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/internal/api"
)

func TestGroupFlags_changeOnlyWhatTheyName(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	s.run("org", "create", "acme", "--root-email", "root@acme.example")
	var connection api.Connection
	s.runJSON(&connection, "connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "domicile",
		"--auth-method", "private_key_jwt", "--groups-claim", "groups", "--groups-separator", ",", "--groups-keep-if-absent", "true")
	var created, edited api.ConnectionRequest
	s.runJSON(&created, "request", "create", "acme", "--connection", connection.ID, "--groups-ttl", "7d")
	if g := created.Groups; g.Separator == nil || *g.Separator != "," || g.KeepIfAbsent == nil || !*g.KeepIfAbsent {
		t.Errorf("the request has %+v", g)
	}
	s.run("request", "edit", "acme", created.ID, "--groups-separator", "", "--groups-keep-if-absent", "false")
	s.runJSON(&edited, "request", "edit", "acme", created.ID, "--just-in-time")
	if want := (api.GroupClaim{Claim: "groups", TTL: 7 * 24 * 3600}); *edited.Groups != want {
		t.Errorf("an unrelated edit left %+v", edited.Groups)
	}
}

func TestGroupFlags_previewTheGroupsOfSCIMUsers(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	s.run("org", "create", "acme", "--root-email", "root@acme.example")
	var connection api.Connection
	s.runJSON(&connection, "connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "domicile",
		"--auth-method", "private_key_jwt", "--groups-claim", "roles", "--groups-scim-users", "true")
	var request api.ConnectionRequest
	s.runJSON(&request, "request", "create", "acme", "--connection", connection.ID, "--groups-scim-users", "false")
	if out := s.run("request", "edit", "acme", request.ID, "--just-in-time"); !strings.Contains(out, "leave the connection's groups at once") {
		t.Errorf("after an unrelated edit:\n%s", out)
	}
	s.run("connection", "update", "acme", "--groups-scim-users", "false", "--yes")
	if _, warning := s.runWithSeparateOutputs("connection", "update", "acme", "--groups-scim-users", "true", "--yes"); !strings.Contains(warning, "appears twice") {
		t.Errorf("the warning is %q", warning)
	}
}

func TestExplain_saysThatSCIMsRolesAndNestedGroupsGrantNothing(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t)
	send := s.newSCIMRequester("acme")
	member := send("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"ada",`+
		`"roles":[{"primary":"True","value":"Approver"}]}`)
	for _, name := range []string{"Frontend", "Engineering"} {
		member = send("POST", "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"`+name+
			`","members":[{"value":"`+member["id"].(string)+`"}]}`)
	}
	out := s.run("explain", "acme", "ada", "Engineering")
	for _, want := range []string{"not directly in it", "nested groups from SCIM grant nothing", "--groups-scim-users true"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing:\n%s", want, out)
		}
	}
	s.assertError(1, "SCIM has sent roles for the user, but those grant nothing", "explain", "acme", "ada", "Approver")
}
