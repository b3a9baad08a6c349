package oidc

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

func TestSealLogoutHint_bindsHintToContext(t *testing.T) {
	ring := seal.GenerateKeyring()
	newService := func(region string, dev bool) *Service {
		identity := testIdentity()
		identity.Region = region
		return New(Deps{Keyring: ring, Identity: identity, Dev: dev})
	}
	s := newService("eu", false)
	value := s.sealLogoutHint("session", testIssuer, "header.payload.signature")
	if token, ok := s.openLogoutHint("session", testIssuer, value); !ok || token != "header.payload.signature" {
		t.Fatalf("opened %q, %v", token, ok)
	}
	if strings.Contains(value, "payload") || s.sealLogoutHint("session", testIssuer, "") != "" {
		t.Errorf("sealed %q", value)
	}
	for name, open := range map[string]func() (string, bool){
		"other session": func() (string, bool) { return s.openLogoutHint("another", testIssuer, value) },
		"other issuer":  func() (string, bool) { return s.openLogoutHint("session", testIssuer+"/", value) },
		"other region":  func() (string, bool) { return newService("us", false).openLogoutHint("session", testIssuer, value) },
		"other cookie":  func() (string, bool) { return newService("eu", true).openLogoutHint("session", testIssuer, value) },
		"altered":       func() (string, bool) { return s.openLogoutHint("session", testIssuer, value[:40]+"AAAA"+value[44:]) },
		"none":          func() (string, bool) { return s.openLogoutHint("session", testIssuer, "") },
		"not base64":    func() (string, bool) { return s.openLogoutHint("session", testIssuer, "*") },
		"too long": func() (string, bool) {
			return s.openLogoutHint("session", testIssuer, strings.Repeat("A", maxSealedHint+1))
		},
	} {
		if token, ok := open(); ok {
			t.Errorf("%s: opened %q", name, token)
		}
	}
	longest := 0
	for n := 2000; n < 4000; n += 10 {
		if value := s.sealLogoutHint("session", testIssuer, strings.Repeat("x", n)); value != "" {
			longest = len(value)
		}
	}
	if longest < maxSealedHint-100 || longest > maxSealedHint {
		t.Errorf("the longest hint has %d bytes", longest)
	}
}

// buildClaims returns the base claims with the given changes applied. A nil value removes a claim.
func buildClaims(t *testing.T, base map[string]any, changes map[string]any) claimSet {
	t.Helper()
	payload := maps.Clone(base)
	for name, value := range changes {
		payload[name] = value
		if value == nil {
			delete(payload, name)
		}
	}
	text, err := json.Marshal(payload)
	if err != nil {
		t.Fatal(err)
	}
	claims, err := parseClaims(text)
	if err != nil {
		t.Fatal(err)
	}
	return claims
}

type claimChanges = map[string]any

func TestValidateLogoutClaims(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	at := func(offset time.Duration) int64 { return now.Add(offset).Unix() }
	conn := &directory.Connection{ID: connection, Issuer: testIssuer, ClientID: "client"}
	good := map[string]any{
		"iss": testIssuer, "aud": "client", "iat": at(0), "exp": at(2 * time.Minute), "jti": "1", "sub": "s", "sid": "sid",
		"events": map[string]any{logoutEvent: map[string]any{}},
	}
	tests := []struct {
		name    string
		changes claimChanges
		want    Reason
	}{
		{"correct", nil, ""},
		{"audience in a list", claimChanges{"aud": []string{"client"}}, ""},
		{"no exp", claimChanges{"exp": nil}, ""},
		{"subject only", claimChanges{"sid": nil}, ""},
		{"session only", claimChanges{"sub": nil}, ""},
		{"retried after 20 minutes", claimChanges{"iat": at(-20 * time.Minute)}, ""},
		{"two minutes old, no exp", claimChanges{"iat": at(-2 * time.Minute), "exp": nil}, ""},
		{"five minutes ahead", claimChanges{"iat": at(5 * time.Minute)}, ""},
		{"clock five minutes behind", claimChanges{"iat": at(-5 * time.Minute), "exp": at(-3 * time.Minute)}, ""},
		{"multiple audiences with azp", claimChanges{"aud": []string{"client", "other"}, "azp": "client"}, ""},
		{"additional event", claimChanges{"events": map[string]any{logoutEvent: map[string]any{"x": 1}, "urn:x": 1}}, ""},
		{"no events", claimChanges{"events": nil}, ReasonTokenType},
		{"events is a list", claimChanges{"events": []string{logoutEvent}}, ReasonTokenType},
		{"another event", claimChanges{"events": map[string]any{logoutEvent + "s": map[string]any{}}}, ReasonTokenType},
		{"the event is a string", claimChanges{"events": map[string]any{logoutEvent: "{}"}}, ReasonTokenType},
		{"the event is null", claimChanges{"events": map[string]any{logoutEvent: nil}}, ReasonTokenType},
		{"nonce", claimChanges{"nonce": "n"}, ReasonTokenType},
		{"empty nonce", claimChanges{"nonce": ""}, ReasonTokenType},
		{"other issuer", claimChanges{"iss": testIssuer + "/"}, ReasonTokenIssuer},
		{"no issuer", claimChanges{"iss": nil}, ReasonTokenIssuer},
		{"other audience", claimChanges{"aud": "other"}, ReasonTokenAudience},
		{"no audience", claimChanges{"aud": nil}, ReasonTokenAudience},
		{"two audiences", claimChanges{"aud": []string{"client", "other"}}, ReasonTokenAudience},
		{"too old", claimChanges{"iat": at(-31 * time.Minute)}, ReasonTokenTime},
		{"too old, no exp", claimChanges{"iat": at(-7*time.Minute - time.Second), "exp": nil}, ReasonTokenTime},
		{"ahead", claimChanges{"iat": at(301 * time.Second)}, ReasonTokenTime},
		{"no iat", claimChanges{"iat": nil}, ReasonTokenTime},
		{"iat is a string", claimChanges{"iat": "1800000000"}, ReasonTokenTime},
		{"expired", claimChanges{"exp": at(-301 * time.Second)}, ReasonTokenTime},
		{"exp is a string", claimChanges{"exp": "never"}, ReasonTokenTime},
		{"nbf ahead", claimChanges{"nbf": at(301 * time.Second)}, ReasonTokenTime},
		{"no jti", claimChanges{"jti": nil}, ReasonTokenClaims},
		{"empty jti", claimChanges{"jti": ""}, ReasonTokenClaims},
		{"jti is a number", claimChanges{"jti": 1}, ReasonTokenClaims},
		{"long jti", claimChanges{"jti": strings.Repeat("j", 256)}, ReasonTokenClaims},
		{"neither subject nor session", claimChanges{"sub": nil, "sid": nil}, ReasonTokenSubject},
		{"subject is a number", claimChanges{"sub": 1}, ReasonTokenSubject},
		{"empty subject with a session", claimChanges{"sub": ""}, ReasonTokenSubject},
		{"empty session with a subject", claimChanges{"sid": ""}, ReasonTokenSubject},
		{"long subject", claimChanges{"sub": strings.Repeat("s", 256)}, ReasonTokenSubject},
		{"long session", claimChanges{"sid": strings.Repeat("s", 256)}, ReasonTokenSubject},
		{"subject with a control character", claimChanges{"sub": "a\nb"}, ReasonTokenSubject},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			logout, reason := validateLogoutClaims(buildClaims(t, good, test.changes), now, conn)
			if reason != test.want {
				t.Fatalf("reason %q, want %q", reason, test.want)
			}
			if reason == "" && (logout.id != "1" || logout.subject == "" && logout.session == "") {
				t.Errorf("read %+v", logout)
			}
		})
	}
}

func TestValidateRevocationClaims(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	at := func(offset time.Duration) int64 { return now.Add(offset).Unix() }
	conn := &directory.Connection{ID: connection, Issuer: testIssuer, ClientID: "client"}
	const endpoint = "https://eu.example.com/revoke/connection"
	good := map[string]any{
		"iss": testIssuer, "sub": "client", "aud": endpoint, "jti": "1",
		"iat": at(0), "nbf": at(-5 * time.Minute), "exp": at(5 * time.Minute),
	}
	tests := []struct {
		name    string
		changes claimChanges
		want    Reason
	}{
		{"correct", nil, ""},
		{"no sub", claimChanges{"sub": nil}, ""},
		{"no nbf", claimChanges{"nbf": nil}, ""},
		{"ten minutes ahead", claimChanges{"exp": at(10 * time.Minute)}, ""},
		{"nonce", claimChanges{"nonce": "n"}, ReasonTokenType},
		{"at_hash", claimChanges{"at_hash": "h"}, ReasonTokenType},
		{"c_hash", claimChanges{"c_hash": "h"}, ReasonTokenType},
		{"events", claimChanges{"events": map[string]any{}}, ReasonTokenType},
		{"lifetime too long", claimChanges{"exp": at(16 * time.Minute)}, ReasonTokenTime},
		{"expired", claimChanges{"exp": at(-301 * time.Second)}, ReasonTokenTime},
		{"no exp", claimChanges{"exp": nil}, ReasonTokenTime},
		{"no iat", claimChanges{"iat": nil}, ReasonTokenTime},
		{"old", claimChanges{"iat": at(-16 * time.Minute)}, ReasonTokenTime},
		{"iat ahead", claimChanges{"iat": at(6 * time.Minute)}, ReasonTokenTime},
		{"nbf ahead", claimChanges{"nbf": at(6 * time.Minute)}, ReasonTokenTime},
		{"no jti", claimChanges{"jti": nil}, ReasonTokenClaims},
		{"other issuer", claimChanges{"iss": "https://other.example"}, ReasonTokenIssuer},
		{"other endpoint", claimChanges{"aud": endpoint + "x"}, ReasonTokenAudience},
		{"audience of ID tokens", claimChanges{"aud": "client"}, ReasonTokenAudience},
		{"two audiences", claimChanges{"aud": []string{endpoint, "client"}}, ReasonTokenAudience},
		{"no audience", claimChanges{"aud": nil}, ReasonTokenAudience},
		{"other client", claimChanges{"sub": "other"}, ReasonTokenAudience},
		{"sub is a number", claimChanges{"sub": 1}, ReasonTokenAudience},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			id, _, reason := validateRevocationClaims(buildClaims(t, good, test.changes), now, conn, endpoint)
			if reason != test.want || reason == "" && id != "1" {
				t.Errorf("id %q, reason %q, want %q", id, reason, test.want)
			}
		})
	}
}

func TestParseSubject(t *testing.T) {
	tests := []struct {
		body string
		want subjectID // the zero value if the body is invalid
	}{
		{`{"sub_id":{"format":"email","email":"a@b.example"}}`, subjectID{"email", "", "a@b.example"}},
		{`{"subject":{"format":"iss_sub","iss":"i","sub":"s"},"x":1}`, subjectID{"iss_sub", "i", "s"}},
		{`{"sub_id":{"format":"opaque","id":"7"}}`, subjectID{"opaque", "", "7"}},
		{`{"sub_id":{"format":"email","email":"a@b.example"},"subject":{"format":"opaque","id":"7"}}`, subjectID{}},
		{`{"sub_id":{"format":"email","email":"a@b.example","sub":"s"}}`, subjectID{}},
		{`{"sub_id":{"format":"email","email":"a@b.example","email":"c@b.example"}}`, subjectID{}},
		{`{"sub_id":{"format":"iss_sub","iss":"i"}}`, subjectID{}},
		{`{"sub_id":{"format":"iss_sub","sub":"s"}}`, subjectID{}},
		{`{"sub_id":{"format":"iss_sub","iss":"i","sub":7}}`, subjectID{}},
		{`{"sub_id":{"format":"phone_number","phone_number":"1"}}`, subjectID{}},
		{`{"sub_id":{"format":"opaque","id":""}}`, subjectID{}},
		{`{"sub_id":{"format":"opaque","id":7}}`, subjectID{}},
		{`{"sub_id":{}}`, subjectID{}},
		{`{"sub_id":"a@b.example"}`, subjectID{}},
		{`{"sub_id":null}`, subjectID{}},
		{`{}`, subjectID{}},
		{``, subjectID{}},
		{`[]`, subjectID{}},
	}
	for _, test := range tests {
		subject, ok := parseSubject([]byte(test.body))
		if ok != (test.want != subjectID{}) || ok && subject != test.want {
			t.Errorf("%s is %+v, %v", test.body, subject, ok)
		}
	}
}

func FuzzParseSubject(f *testing.F) {
	f.Add([]byte(`{"sub_id":{"format":"iss_sub","iss":"i","sub":"s"}}`))
	f.Add([]byte(`{"subject":{"format":"email","email":"a@b.example"}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		subject, ok := parseSubject(body)
		if ok && (subject.format == "" || subject.value == "" ||
			(subject.format == formatIssuerSubject) != (subject.issuer != "")) {
			t.Errorf("%q is %+v", body, subject)
		}
	})
}

func TestSubjectID_findUser(t *testing.T) {
	l := newLedger(t)
	l.addUser(directory.SourceSCIM, "alice@acme.example", "ext-alice", true, "alice@acme.example")
	l.addUser(directory.SourceSCIM, "bob", "", true, "bob@acme.example", "second@acme.example")
	l.addUser(directory.SourceInvited, "ivan@acme.example", "ext-ivan", true, "ivan@acme.example")
	l.addUser(directory.SourceInvited, "linus@acme.example", "", true, "linus@acme.example")
	l.addUser(directory.SourceSCIM, "twin1", "ext-twin", true, "twin@acme.example")
	l.addUser(directory.SourceSCIM, "twin2", "ext-twin", true, "twin@acme.example")
	l.openSession("alice@acme.example", "sub-alice")
	l.openSession("linus@acme.example", "sub-linus")
	l.addUserInOtherOrganization("eve@evil.example", "ext-eve")
	view, _ := l.View(context.Background(), state.Local())
	o, _ := view.Organization(acme)
	conn, _ := o.Connection(connection)
	tests := []struct {
		name    string
		subject subjectID
		want    string // user ID or refusal reason
	}{
		{"linked subject", subjectID{formatIssuerSubject, testIssuer, "sub-alice"}, "alice@acme.example"},
		{"subject of another issuer", subjectID{formatIssuerSubject, "https://other.example", "sub-alice"}, "subject_unknown"},
		{"unknown subject", subjectID{formatIssuerSubject, testIssuer, "sub-nobody"}, "subject_unknown"},
		{"externalId does not match as a subject", subjectID{formatIssuerSubject, testIssuer, "ext-alice"}, "subject_unknown"},
		{"opaque subject", subjectID{formatOpaque, "", "sub-linus"}, "linus@acme.example"},
		{"opaque externalId", subjectID{formatOpaque, "", "ext-alice"}, "alice@acme.example"},
		{"opaque externalId shared by two users", subjectID{formatOpaque, "", "ext-twin"}, "subject_unknown"},
		{"externalId outside SCIM", subjectID{formatOpaque, "", "ext-ivan"}, "subject_unknown"},
		{"externalId of another organization", subjectID{formatOpaque, "", "ext-eve"}, "subject_unknown"},
		{"userName", subjectID{formatEmail, "", "alice@acme.example"}, "alice@acme.example"},
		{"userName in capitals", subjectID{formatEmail, "", "ALICE@ACME.example"}, "alice@acme.example"},
		{"primary address", subjectID{formatEmail, "", "bob@acme.example"}, "bob"},
		{"second address", subjectID{formatEmail, "", "second@acme.example"}, "subject_unknown"},
		{"invited and linked", subjectID{formatEmail, "", "linus@acme.example"}, "linus@acme.example"},
		{"invited and not linked", subjectID{formatEmail, "", "ivan@acme.example"}, "subject_unknown"},
		{"address shared by two users", subjectID{formatEmail, "", "twin@acme.example"}, "subject_protected"},
		{"root user", subjectID{formatEmail, "", "root@acme.example"}, "subject_protected"},
		{"address in another organization", subjectID{formatEmail, "", "eve@evil.example"}, "subject_unknown"},
		{"nobody", subjectID{formatEmail, "", "nobody@acme.example"}, "subject_unknown"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := ""
			if user, reason := test.subject.findUser(o, conn); reason == "" {
				got = string(user.ID)
			} else {
				got = string(reason)
			}
			if got != test.want {
				t.Errorf("found %q, want %q", got, test.want)
			}
		})
	}
}

// addUserInOtherOrganization creates a second organization with one user.
func (l *ledger) addUserInOtherOrganization(name, external string) {
	l.tb.Helper()
	for _, p := range []command.Payload{
		&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
			Slug: "evil", Name: "Evil", Domains: []string{"evil.example"}, Profile: directory.ProfileInterop,
		}},
		&command.CreateUser{ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: directory.Fold(name), ExternalID: external,
			Emails: []string{name}, Attributes: "{}",
		}},
	} {
		if _, err := l.Propose(context.Background(), command.Command{
			Organization: "evil", Actor: "operator", Payload: p,
		}); err != nil {
			l.tb.Fatal(err)
		}
	}
}

func TestMetrics_logoutOutcomesAreKnownReasons(t *testing.T) {
	for method, outcomes := range logoutOutcomes() {
		for _, outcome := range outcomes {
			if _, known := reasonClasses[Reason(outcome)]; !known && method != logoutReturn {
				t.Errorf("%s: unknown reason %q", method, outcome)
			}
		}
	}
}
