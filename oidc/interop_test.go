package oidc

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/match"
	"domicile/oidc/oidctest"
)

// assertLogged checks that the last log line contains each of the given substrings.
func (f *flow) assertLogged(substrings ...string) {
	f.t.Helper()
	lines := strings.Split(strings.TrimSpace(f.logs.String()), "\n")
	for _, text := range substrings {
		if !strings.Contains(lines[len(lines)-1], text) {
			f.t.Errorf("the log does not contain %s: %s", text, lines[len(lines)-1])
		}
	}
}

// The UserInfo endpoint is called only if the ID token matches no user. Sign-ins that do not need the endpoint succeed
// even while it is down.
func TestUserInfo_isFetchedOnlyWhenNeeded(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	thin := []oidctest.Fault{oidctest.ThinToken}
	broken := append(thin, oidctest.UserinfoFails)
	f.provider.SetFaults(oidctest.Faults{Lasting: broken})
	f.assertSignInRefused("alice@acme.example", ReasonUserinfo)
	f.assertLogged(`"status":500`, `"content_type":"text/plain"`)
	f.provider.SetFaults(oidctest.Faults{Lasting: thin})
	f.mustSignIn("alice@acme.example")
	f.provider.ResetRequests()
	f.provider.SetFaults(oidctest.Faults{Lasting: broken})
	f.mustSignIn("alice@acme.example") // matched by the existing account link
	f.addAccount("sub-bob", "bob@acme.example", nil)
	f.addUser(directory.SourceSCIM, "bob", "sub-bob", true)
	f.mustSignIn("bob@acme.example") // matched by externalId
	if n := f.provider.CountRequests(oidctest.EndpointUserinfo); n != 0 {
		t.Errorf("the UserInfo endpoint was called %d times, want 0", n)
	}
}

// Just-in-time provisioning requires an email address but not a username, so a UserInfo failure matters only if the ID
// token has no email address.
func TestJIT_requiresOnlyEmailAddress(t *testing.T) {
	f := newFlow(t)
	f.settings.JustInTime = true
	f.putConnection(flowSecret, "")
	f.addAccount("sub-carol", "carol@acme.example", map[string]any{"preferred_username": 7})
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoFails, oidctest.ThinToken}})
	f.assertSignInRefused("carol@acme.example", ReasonUserinfo)
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoFails}})
	f.mustSignIn("carol@acme.example")
}

// If the connection is marked as authoritative, an email address is trusted unless the email_verified claim is
// explicitly false.
func TestFlow_trustsEmailFromAuthoritativeConnection(t *testing.T) {
	f := newFlow(t)
	f.addAccount("sub-guest", "guest@acme.example", map[string]any{"email_verified": nil, "preferred_username": "g"})
	f.addAccount("sub-other", "other@acme.example", map[string]any{"email_verified": false, "preferred_username": "o"})
	f.addAccount("sub-away", "away@elsewhere.example", map[string]any{"email_verified": nil, "preferred_username": "a"})
	for _, name := range []string{"guest@acme.example", "other@acme.example", "away@elsewhere.example"} {
		f.addUser(directory.SourceInvited, name, "", true, name)
	}
	f.assertSignInRefused("guest@acme.example", ReasonNotProvisioned)
	f.settings.Authoritative = true
	f.putConnection(flowSecret, "")
	f.mustSignIn("guest@acme.example")
	f.assertSignInRefused("other@acme.example", ReasonNotProvisioned)
	f.assertSignInHeld("away@elsewhere.example", ReasonNotProvisioned)
}

// The sign-in log shows the IdP's clock offset and details of why a sign-in was refused.
func TestSignInLog_includesDiagnostics(t *testing.T) {
	f := newFlow(t)
	f.Stop(time.Now()) // Otherwise a new second could begin between issuing and checking the token.
	f.drift = 3 * time.Minute
	f.addAlice(nil)
	f.mustSignIn("alice@acme.example")
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.TokenFails}})
	f.assertSignInRefused("alice@acme.example", ReasonProviderDown)
	f.service.flushRefusals(t.Context())
	var rows []string
	for row := range f.organization().SignInsAndRefusals() {
		rows = append(rows, row.Measures)
	}
	if len(rows) != 2 || !slices.Contains(rows, "iat_from_now=180") || !strings.Contains(strings.Join(rows, " "), "status=500 bytes=") {
		t.Errorf("the measures are %q", rows)
	}
}

// Users in hundreds of groups can sign in. If a token exceeds the limit, its size is logged.
func TestFlow_acceptsLargeTokensUpToLimit(t *testing.T) {
	f := newFlow(t)
	groups := make([]string, 1500)
	for i := range groups {
		groups[i] = fmt.Sprintf("/departments/engineering/europe/teams/team %d/members and guests of the team, with their deputies", i)
	}
	f.addAlice(map[string]any{"groups": groups})
	f.mustSignIn("alice@acme.example")
	f.addAlice(map[string]any{"groups": append(groups, groups...)})
	f.assertSignInRefused("alice@acme.example", ReasonTokenForm)
	f.assertLogged(`"bytes":`)
}

// A token that was issued to this client may have additional audiences. A token that was issued to another client is
// rejected.
func TestIsIssuedTo_requiresAZPForMultipleAudiences(t *testing.T) {
	for _, test := range []struct {
		audience any
		party    any
		want     bool
	}{
		{"client", nil, true}, {[]string{"client"}, nil, true}, {"client", "client", true},
		{[]string{"client", "account"}, "client", true}, {[]string{"account", "broker", "client"}, "client", true},
		{[]string{"client", "account"}, nil, false}, {[]string{"client", "account"}, "account", false},
		{"client", "account", false}, {"client", 7, false}, {[]string{"client", "account"}, "", false},
		{[]string{"account"}, "client", false}, {nil, "client", false}, {[]string{}, "client", false},
	} {
		claims := buildClaims(t, map[string]any{"aud": test.audience}, map[string]any{"azp": test.party})
		if got := isIssuedTo(claims, "client"); got != test.want {
			t.Errorf("aud %v, azp %v: %v", test.audience, test.party, got)
		}
	}
	f := newFlow(t)
	f.addAlice(map[string]any{"aud": []string{"client", "account"}, "azp": "client"})
	f.mustSignIn("alice@acme.example")
	f.addAlice(map[string]any{"aud": []string{"client", "account"}})
	f.assertSignInRefused("alice@acme.example", ReasonTokenAudience)
	f.assertLogged(`"audiences":2`)
}

// An IdP's clock may be off by up to five minutes. The time since authentication is measured on the IdP's clock, so
// skew cannot be used to bypass max_age.
func TestFlow_toleratesClockSkew(t *testing.T) {
	for drift, ok := range map[time.Duration]bool{
		3 * time.Minute: true, -3 * time.Minute: true, 5 * time.Minute: true, -5 * time.Minute: true,
		6 * time.Minute: false, -6 * time.Minute: false,
	} {
		t.Run(drift.String(), func(t *testing.T) {
			f := newFlow(t)
			f.Stop(time.Now()) // Otherwise a new second could begin between issuing and checking the token.
			f.settings.MaxAge = 60
			f.putConnection(flowSecret, "")
			f.drift = drift
			f.addAlice(nil)
			if !ok {
				f.assertSignInRefused("alice@acme.example", ReasonTokenTime)
				f.assertLogged(fmt.Sprintf(`"iat_from_now":%d`, int(drift.Seconds())))
				return
			}
			f.mustSignIn("alice@acme.example")
			staleAuthTime := f.Now().Add(drift - 3*time.Minute).Unix()
			f.addAlice(map[string]any{"auth_time": staleAuthTime})
			f.assertSignInRefused("alice@acme.example", ReasonTokenAuthTime)
		})
	}
}

func TestClientAssertion_usesProviderClock(t *testing.T) {
	for _, drift := range []time.Duration{4 * time.Minute, -4 * time.Minute} {
		f := newFlow(t)
		f.settings.AuthMethod = directory.AuthPrivateKey
		f.putConnection("", "")
		f.drift = drift
		f.addAlice(nil)
		f.provider.SetClient(oidctest.Client{ID: "client", KeysURL: f.server.URL + "/keys"})
		f.addSigningKey(directory.KeyClientAssertion)
		f.mustSignIn("alice@acme.example")
	}
}

// A malformed discovery document and a server error have different refusal reasons, and both are logged with
// diagnostics.
func TestStartSignIn_classifiesDiscoveryFailures(t *testing.T) {
	f := newFlow(t)
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryHTML}})
	_, err := f.service.StartSignIn(t.Context(), StartRequest{Connection: connection})
	f.assertRefusal(err, ReasonProviderUnreadable)
	f.assertLogged(`"status":200`, `"bytes":`)
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryFails}})
	f.restart()
	_, err = f.service.StartSignIn(t.Context(), StartRequest{Connection: connection})
	f.assertRefusal(err, ReasonProviderDown)
	f.assertLogged(`"status":500`)
}

// When an account is recreated at the IdP, it keeps its email address but gets a new subject. The user regains access
// if SCIM changes the externalId from the old subject to the new one, or if an owner deletes the old link.
func TestLink_relinksRecreatedAccount(t *testing.T) {
	newSubject := oidctest.Faults{Lasting: []oidctest.Fault{oidctest.SubOther}}
	t.Run("externalId never was the old subject", func(t *testing.T) {
		f := newFlow(t)
		f.addAccount("sub-alice", "alice@acme.example", nil)
		f.addUser(directory.SourceSCIM, "alice@acme.example", "another-subject", true, "alice@acme.example")
		f.mustSignIn("alice@acme.example")
		f.provider.SetFaults(newSubject)
		f.assertSignInHeld("alice@acme.example", ReasonLinkConflict)
	})
	t.Run("externalId matches", func(t *testing.T) {
		f := newFlow(t)
		f.addAccount("sub-alice", "alice@acme.example", nil)
		f.addUser(directory.SourceSCIM, "alice@acme.example", "sub-alice", true, "alice@acme.example")
		before := f.mustSignIn("alice@acme.example")
		o, _ := f.FSM.View().Organization(before.Organization)
		alice, _ := o.UserByName("alice@acme.example")
		recreated := command.UserFieldsOf(alice)
		recreated.ExternalID = "another-subject"
		f.MustApply(before.Organization, &command.ReplaceUser{ID: alice.ID, UserFields: recreated})
		f.provider.SetFaults(newSubject)
		if now := f.mustSignIn("alice@acme.example"); now.User != before.User || now.Subject != "another-subject" {
			t.Errorf("signed in as %+v", now)
		}
		if _, open := f.FSM.View().Session(before.Hash); open {
			t.Error("the old account still has a session")
		}
		f.provider.SetFaults(oidctest.Faults{})
		f.assertSignInHeld("alice@acme.example", ReasonLinkConflict) // the old account can no longer sign in
	})
	t.Run("owner deletes the link", func(t *testing.T) {
		f := newFlow(t)
		f.addAlice(nil)
		f.mustSignIn("alice@acme.example")
		f.provider.SetFaults(newSubject)
		if refusal := f.assertSignInHeld("alice@acme.example", ReasonLinkConflict); refusal.logUser != "alice@acme.example" {
			t.Errorf("%+v does not name the user", refusal)
		}
		f.mustApply(&command.DeleteLink{Connection: connection, Issuer: f.provider.Issuer(), Subject: "sub-alice"})
		f.mustSignIn("alice@acme.example")
	})
}

// If SCIM reassigns an external ID to a different user, the IdP account signs in as the new user. However, the link
// stays unchanged if the previously linked user is active and has no external ID.
func TestLink_followsReassignedExternalID(t *testing.T) {
	for name, test := range map[string]struct {
		external string // external ID of the currently linked user
		active   bool
		want     string
	}{
		"linked user has another ID": {"E-old", true, "new"},
		"linked user is deactivated": {"", false, "new"},
		"linked user has no ID":      {"", true, "old"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			l.addUser(directory.SourceSCIM, "old", test.external, true)
			l.openSession("old", "E-1")
			l.addUser(directory.SourceSCIM, "new", "E-1", true)
			if !test.active {
				before, _ := l.FSM.View().Organization(acme)
				old, _ := before.User("old")
				l.mustApply(&command.ReplaceUser{ID: "old", ExpectVersion: old.Version, UserFields: command.UserFields{
					UserName: "old", UserNameKey: "old", Attributes: "{}",
				}})
			}
			view := l.FSM.View()
			conn, _ := view.Connection(connection)
			got := match.Decide(view, conn, &match.Identity{
				IDs: []directory.AccountID{{Source: directory.SourceSub, Subject: "E-1"}}, ExternalID: "E-1",
			})
			if got.Refusal != 0 || string(got.User.ID) != test.want || (len(got.Update.Retires) == 1) != (test.want == "new") {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestIsIssuedBy_allowsMissingSchemeOnlyForGoogle(t *testing.T) {
	for _, test := range []struct {
		iss, issuer string
		want        bool
	}{
		{"https://accounts.google.com", directory.GoogleIssuer, true}, {"accounts.google.com", directory.GoogleIssuer, true},
		{"accounts.google.com/", directory.GoogleIssuer, false}, {"", directory.GoogleIssuer, false}, {"idp.example", "https://idp.example", false},
	} {
		if got := isIssuedBy(buildClaims(t, map[string]any{"iss": test.iss}, nil), test.issuer); got != test.want {
			t.Errorf("%q for %q: %v", test.iss, test.issuer, got)
		}
	}
}
