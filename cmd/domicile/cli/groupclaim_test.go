package cli

import (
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
