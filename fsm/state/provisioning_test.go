package state

import (
	"bytes"
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

// addProvisioningData adds the data that SCIM provisioning needs: region settings, an OAuth client, a token of each
// kind and a schema.
func addProvisioningData(s *State, o *Organization) {
	s.PutSettings(&directory.Settings{
		SettingsFields: directory.SettingsFields{
			Plans: []directory.Plan{{Name: "basic", SignIn: true}, {Name: "full", SCIM: true}}, DefaultPlan: "basic",
			NewSCIM: directory.SCIMRequested, SCIMWithoutSignIn: true, RequestRate: -5,
		}, Modified: 900, Version: 1,
	})
	SCIMClients.Put(o, &directory.SCIMClient{
		ID: "client", Organization: "acme", Name: "Okta", SecretHash: directory.Hash{7},
		RedirectURIs: []string{"https://idp/a"},
		Created:      900, Version: 1,
	})
	Tokens.Put(o, &directory.Token{ID: "token", Organization: "acme", Hash: directory.Hash{1}})
	Tokens.Put(o, &directory.Token{
		ID: "access", Organization: "acme", Hash: directory.Hash{4}, Kind: directory.TokenAccess, Client: "client",
		Expires:  5000,
		LastUsed: 950, LastIP: "192.0.2.1",
	})
	Tokens.Put(o, &directory.Token{
		ID: "refresh", Organization: "acme", Hash: directory.Hash{5}, Kind: directory.TokenRefresh, Client: "client",
		Created: 1,
	})
	o.PutSchema(&directory.Schema{URN: "urn:acme:a", Resource: "User", Document: "{}", Created: 900, Modified: 950, Version: 1})
}

func TestProvisioningQueries_returnStoredRecords(t *testing.T) {
	s, o := newSampleState(t)
	Tokens.Put(o, &directory.Token{
		ID: "older", Organization: "acme", Hash: directory.Hash{6}, Kind: directory.TokenRefresh, Client: "client",
	})
	tokens := func(kind directory.TokenKind, client directory.SCIMClientID) (ids []directory.TokenID) {
		for token := range o.TokensOf(kind, client) {
			ids = append(ids, token.ID)
		}
		return ids
	}
	client, _ := s.SCIMClient("client")
	own, _ := o.SCIMClient("client")
	schema, _ := o.Schema("urn:acme:a")
	_, missing := o.Schema("urn:acme:A")
	for name, c := range map[string]struct{ got, want string }{
		"bearer tokens":               {fmt.Sprint(tokens(directory.TokenBearer, "")), "[token]"},
		"access tokens":               {fmt.Sprint(tokens(directory.TokenAccess, "client")), "[access]"},
		"refresh tokens":              {fmt.Sprint(tokens(directory.TokenRefresh, "client")), "[older refresh]"},
		"tokens of an unknown client": {fmt.Sprint(tokens(directory.TokenRefresh, "clien")), "[]"},
		"counts": {
			fmt.Sprint(o.BearerTokenCount(), SCIMClients.Count(o), o.SchemaCount(), o.SchemasVersion()), "1 1 1 1",
		},
		"client":           {fmt.Sprintln(client.Name, client == own), "Okta true\n"},
		"schema":           {fmt.Sprintln(schema.Document, missing), "{} false\n"},
		"default settings": {fmt.Sprint(*New(testIdentity).Publish().Settings()), fmt.Sprint(directory.Settings{})},
	} {
		if c.got != c.want {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
}

func TestCheck_detectsInconsistentProvisioningData(t *testing.T) {
	for name, corrupt := range map[string]func(*State, *Organization){
		"token of a missing client": func(s *State, o *Organization) {
			Tokens.Put(o, &directory.Token{ID: "x", Organization: "acme", Kind: directory.TokenAccess, Client: "old"})
		},
		"bearer token of a client": func(s *State, o *Organization) {
			Tokens.Put(o, &directory.Token{ID: "x", Organization: "acme", Client: "client"})
		},
		"too many tokens": func(s *State, o *Organization) {
			for n := range directory.MaxSCIMClientTokens {
				Tokens.Put(o, &directory.Token{
					ID: directory.TokenID(fmt.Sprint(n)), Organization: "acme", Hash: directory.Hash{9, byte(n)},
					Kind: directory.TokenAccess, Client: "client",
				})
			}
		},
		"client in the wrong organization": func(s *State, o *Organization) {
			SCIMClients.Put(o, &directory.SCIMClient{ID: "x", Organization: "other"})
		},
		"schema newer than the organization's schema version": func(_ *State, o *Organization) { o.schemasVersion = 0 },
		"schemas with a future version":                       func(_ *State, o *Organization) { o.schemasVersion = 99 },
		"too many schemas": func(_ *State, o *Organization) {
			for n := range directory.MaxSchemas {
				o.PutSchema(&directory.Schema{URN: fmt.Sprint("urn:acme:", n)})
			}
		},
		"settings with a future version": func(s *State, _ *Organization) { s.PutSettings(&directory.Settings{Version: 99}) },
	} {
		s, _ := newSampleState(t)
		o, _ := s.WritableOrganization("acme")
		corrupt(s, o)
		if s.Publish().Check() == nil {
			t.Errorf("%s: Check did not detect the inconsistency", name)
		}
	}
}

func TestRestore_preservesProvisioningData(t *testing.T) {
	s, o := newSampleState(t)
	org := *o.Record()
	org.SCIM = directory.SCIMActive
	org.SCIMPaused = true
	org.Principal = "Okta"
	org.DeletePolicy = directory.PolicyDeactivate
	org.SingleToken = true
	org.Plan = "full"
	s.PutOrganization(&org)
	schema, _ := o.Schema("urn:acme:a")
	s.NextSeq()
	o.DeleteSchema(schema, 2)
	restored, err := Restore(bytes.NewReader(takeSnapshot(t, s)), testIdentity, 1)
	if err != nil {
		t.Fatal(err)
	}
	view := restored.Publish()
	restoredOrg, _ := view.Organization("acme")
	token, _ := view.TokenByHash(directory.Hash{4})
	settings := view.Settings()
	for name, c := range map[string]struct{ got, want string }{
		"organization": {fmt.Sprint(*restoredOrg.Record()), fmt.Sprint(org)},
		"schemas":      {fmt.Sprint(restoredOrg.SchemaCount(), restoredOrg.SchemasVersion()), "0 2"},
		"access token": {fmt.Sprintln(token.Kind, token.Client, token.LastUsed, token.LastIP), "1 client 950 192.0.2.1\n"},
		"settings":     {fmt.Sprint(*settings), fmt.Sprint(*s.Settings())},
	} {
		if c.got != c.want {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
	restored.BeginEntry(5000)
	if _, ok := restored.TokenByHash(directory.Hash{4}); ok {
		t.Error("a restored token was not swept when it expired")
	}
	if err := restored.Publish().Check(); err != nil {
		t.Error(err)
	}
}
