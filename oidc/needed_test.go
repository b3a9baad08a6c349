package oidc

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// logged wants text in the last line of the log about a refused sign-in.
func (f *flow) logged(texts ...string) {
	f.t.Helper()
	lines := strings.Split(strings.TrimSpace(f.logs.String()), "\n")
	for _, text := range texts {
		if !strings.Contains(lines[len(lines)-1], text) {
			f.t.Errorf("the log does not say %s: %s", text, lines[len(lines)-1])
		}
	}
}

// TestNeeded_userinfo: userinfo is asked if the ID token matches no user, and its failure blocks no other sign-in.
func TestNeeded_userinfo(t *testing.T) {
	f := newFlow(t, command.SecondLevel)
	f.alice(nil)
	thin := []oidctest.Fault{oidctest.ThinToken}
	broken := append(thin, oidctest.UserinfoFails)
	f.provider.Script(oidctest.Faults{Lasting: broken})
	f.fails("alice@acme.example", ReasonUserinfo)
	f.logged(`"status":500`, `"content_type":"text/plain"`)
	f.provider.Script(oidctest.Faults{Lasting: thin})
	f.succeeds("alice@acme.example")
	f.provider.ResetRequests()
	f.provider.Script(oidctest.Faults{Lasting: broken})
	f.succeeds("alice@acme.example") // linked
	f.person("sub-bob", "bob@acme.example", nil)
	f.user(directory.SourceSCIM, "bob", "sub-bob", true)
	f.succeeds("bob@acme.example") // named by SCIM
	if n := f.provider.Count(oidctest.EndpointUserinfo); n != 0 {
		t.Errorf("userinfo was asked %d times", n)
	}
}

// TestNeeded_newcomer: somebody who comes for the first time needs an address; a user name that userinfo has and does not say is no
// reason to send them away.
func TestNeeded_newcomer(t *testing.T) {
	f := newFlow(t, command.SecondLevel)
	f.settings.JustInTime = true
	f.connect(flowSecret, "")
	f.person("sub-carol", "carol@acme.example", map[string]any{"preferred_username": 7})
	f.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoFails, oidctest.ThinToken}})
	f.fails("carol@acme.example", ReasonUserinfo)
	f.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoFails}})
	f.succeeds("carol@acme.example")
}

// TestNeeded_verifiedEmail: a provider that does not say whether an address is verified is believed where the owner says so, and one
// that says no is not.
func TestNeeded_verifiedEmail(t *testing.T) {
	f := newFlow(t, command.ThirdLevel)
	f.person("sub-guest", "guest@acme.example", map[string]any{"email_verified": nil, "preferred_username": "g"})
	f.person("sub-other", "other@acme.example", map[string]any{"email_verified": false, "preferred_username": "o"})
	f.person("sub-away", "away@elsewhere.example", map[string]any{"email_verified": nil, "preferred_username": "a"})
	for _, name := range []string{"guest@acme.example", "other@acme.example", "away@elsewhere.example"} {
		f.user(directory.SourceInvited, name, "", true, name)
	}
	f.fails("guest@acme.example", ReasonNotProvisioned)
	f.settings.Authoritative = true
	f.connect(flowSecret, "")
	f.succeeds("guest@acme.example")
	f.fails("other@acme.example", ReasonNotProvisioned)
	f.fails("away@elsewhere.example", ReasonNotProvisioned)
}

// TestMeasures: the owner sees in the log of sign-ins how far the provider's clock is off, and why somebody was refused.
func TestMeasures(t *testing.T) {
	for level, want := range map[uint64]string{command.SecondLevel: "", command.ThirdLevel: "iat_from_now=180"} {
		f := newFlow(t, level)
		f.drift = 3 * time.Minute
		f.alice(nil)
		f.succeeds("alice@acme.example")
		f.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.TokenFails}})
		f.fails("alice@acme.example", ReasonProviderDown)
		f.service.writeRecords(t.Context())
		var rows []string
		for row := range f.organization().SignInsAndRefusals() {
			rows = append(rows, row.Measures)
		}
		if len(rows) != 2 || !slices.Contains(rows, want) || (level == command.ThirdLevel) != strings.Contains(strings.Join(rows, " "), "status=500 bytes=") {
			t.Errorf("level %d: %q", level, rows)
		}
	}
}

// TestNeeded_largeToken: people in hundreds of groups sign in like others, and somebody who has a token over the bound learns its size.
func TestNeeded_largeToken(t *testing.T) {
	f := newFlow(t, command.SecondLevel)
	groups := make([]string, 1500)
	for i := range groups {
		groups[i] = fmt.Sprintf("/departments/engineering/europe/teams/team %d/members and guests of the team, with their deputies", i)
	}
	f.alice(map[string]any{"groups": groups})
	f.succeeds("alice@acme.example")
	f.alice(map[string]any{"groups": append(groups, groups...)})
	f.fails("alice@acme.example", ReasonTokenForm)
	f.logged(`"bytes":`)
}

// TestNeeded_audiences: a token that was made for us may be for others to read too; one that was made for another client is not ours.
func TestNeeded_audiences(t *testing.T) {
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
		claims := claimsOf(t, map[string]any{"aud": test.audience}, map[string]any{"azp": test.party})
		if got := issuedTo(claims, "client"); got != test.want {
			t.Errorf("aud %v, azp %v: %v", test.audience, test.party, got)
		}
	}
	f := newFlow(t, command.SecondLevel)
	f.alice(map[string]any{"aud": []string{"client", "account"}, "azp": "client"})
	f.succeeds("alice@acme.example")
	f.alice(map[string]any{"aud": []string{"client", "account"}})
	f.fails("alice@acme.example", ReasonTokenAudience)
	f.logged(`"audiences":2`)
}

// TestNeeded_clock: a provider's clock may be five minutes off. How long ago the person authenticated is judged by that clock, so that
// nobody gets around max_age by it.
func TestNeeded_clock(t *testing.T) {
	for drift, ok := range map[time.Duration]bool{
		3 * time.Minute: true, -3 * time.Minute: true, 5 * time.Minute: true, -5 * time.Minute: true, 6 * time.Minute: false, -6 * time.Minute: false,
	} {
		t.Run(drift.String(), func(t *testing.T) {
			f := newFlow(t, command.SecondLevel)
			f.settings.MaxAge = 60
			f.connect(flowSecret, "")
			f.drift = drift
			f.alice(nil)
			if !ok {
				f.fails("alice@acme.example", ReasonTokenTime)
				f.logged(fmt.Sprintf(`"iat_from_now":%d`, int(drift.Seconds())))
				return
			}
			f.succeeds("alice@acme.example")
			long := f.Now().Add(drift - 3*time.Minute).Unix()
			f.alice(map[string]any{"auth_time": long})
			f.fails("alice@acme.example", ReasonTokenAuthTime)
		})
	}
}

// TestNeeded_clockOfAssertions: client assertions use the provider's clock.
func TestNeeded_clockOfAssertions(t *testing.T) {
	for _, drift := range []time.Duration{4 * time.Minute, -4 * time.Minute} {
		f := newFlow(t, command.SecondLevel)
		f.settings.AuthMethod = directory.AuthPrivateKey
		f.connect("", "")
		f.drift = drift
		f.alice(nil)
		f.provider.SetClient(oidctest.Client{ID: "client", KeysURL: f.hall.URL + "/keys"})
		f.newKey(directory.KeyClientAssertion)
		f.succeeds("alice@acme.example")
	}
}

// TestUnreadable: an unreadable response is reported as such, with its measures.
func TestUnreadable(t *testing.T) {
	f := newFlow(t, command.SecondLevel)
	f.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryHTML}})
	_, err := f.service.Start(t.Context(), StartRequest{Connection: connection})
	f.refused(err, ReasonProviderUnreadable)
	f.logged(`"status":200`, `"bytes":`)
	f.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryFails}})
	f.serve()
	_, err = f.service.Start(t.Context(), StartRequest{Connection: connection})
	f.refused(err, ReasonProviderDown)
	f.logged(`"status":500`)
}

// TestLink_madeAgain: a person's account is made again at the provider, so that the same address has another subject. The directory's
// word gives them their user back; without it the owner does, with one call.
func TestLink_madeAgain(t *testing.T) {
	again := oidctest.Faults{Lasting: []oidctest.Fault{oidctest.SubOther}}
	t.Run("SCIM says so", func(t *testing.T) {
		f := newFlow(t, command.SecondLevel)
		f.person("sub-alice", "alice@acme.example", nil)
		f.user(directory.SourceSCIM, "alice@acme.example", "another-subject", true, "alice@acme.example")
		before := f.succeeds("alice@acme.example")
		f.provider.Script(again)
		if now := f.succeeds("alice@acme.example"); now.User != before.User || now.Subject != "another-subject" {
			t.Errorf("signed in as %+v", now)
		}
		if _, open := f.FSM.View().Session(before.Hash); open {
			t.Error("the account that is no more has a session")
		}
		f.provider.Script(oidctest.Faults{})
		f.fails("alice@acme.example", ReasonLinkConflict) // somebody who has the old account
	})
	t.Run("the owner says so", func(t *testing.T) {
		f := newFlow(t, command.SecondLevel)
		f.alice(nil)
		f.succeeds("alice@acme.example")
		f.provider.Script(again)
		_, err := f.signIn("alice@acme.example")
		f.refused(err, ReasonLinkConflict)
		if refusal, ok := err.(*Refusal); !ok || refusal.taken != "alice@acme.example" {
			t.Errorf("%+v does not name the user", err)
		}
		f.must(&command.DeleteLink{Connection: connection, Issuer: f.provider.Issuer(), Subject: "sub-alice"})
		f.succeeds("alice@acme.example")
	})
}

// TestLink_handedOver: an id that the directory has given to somebody else leads there, unless nobody there was given one.
func TestLink_handedOver(t *testing.T) {
	for name, test := range map[string]struct {
		external string // of whom the identity is tied to
		active   bool
		want     string
	}{
		"the one before has another id": {"E-old", true, "new"},
		"the one before is deactivated": {"", false, "new"},
		"the one before has no id":      {"", true, "old"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			l.user(directory.SourceSCIM, "old", test.external, true)
			l.session("old", "E-1")
			l.user(directory.SourceSCIM, "new", "E-1", true)
			if !test.active {
				before, _ := l.FSM.View().Organization(acme)
				old, _ := before.User("old")
				l.must(&command.ReplaceUser{ID: "old", ExpectVersion: old.Version, UserFields: command.UserFields{
					UserName: "old", UserNameKey: "old", Attributes: "{}",
				}})
			}
			view := l.FSM.View()
			o, _ := view.Organization(acme)
			held, _ := view.Connection(connection)
			id := &identity{issuer: testIssuer, subject: "E-1", external: "E-1"}
			user, refusal := whois(o, held, id)
			if refusal != nil || string(user.ID) != test.want {
				t.Fatalf("%v, %v", user, refusal)
			}
			if links := contradicted(o, held, id, user); (len(links) == 1) != (test.want == "new") {
				t.Errorf("in the way: %v", links)
			}
		})
	}
}

// TestIssuedBy_google: Google's tokens may name it without the scheme, and nobody else's may.
func TestIssuedBy_google(t *testing.T) {
	for _, test := range []struct {
		named, issuer string
		want          bool
	}{
		{"https://accounts.google.com", googleIssuer, true}, {"accounts.google.com", googleIssuer, true},
		{"accounts.google.com/", googleIssuer, false}, {"", googleIssuer, false}, {"idp.example", "https://idp.example", false},
	} {
		if got := issuedBy(claimsOf(t, map[string]any{"iss": test.named}, nil), test.issuer); got != test.want {
			t.Errorf("%q for %q: %v", test.named, test.issuer, got)
		}
	}
}
