package state

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// sampleConnectionSettings has a non-zero value in every field.
var sampleConnectionSettings = directory.ConnectionSettings{
	AuthMethod: directory.AuthPost, Scopes: []string{"groups"}, ResponseMode: directory.ResponseFormPost, Prompt: "login",
	MaxAge: 60, ACRValues: []string{"urn:acr"}, SharedRedirect: true, NamesIssuer: true, JustInTime: true,
}

// addConnectionData adds a sample connection, connection requests, domains and audit rows to the organization. It also
// adds applications, signing keys and identity providers to the region. Every field is set in at least one record of
// each kind.
func addConnectionData(s *State, o *Organization) {
	s.PutConnection(o, &directory.Connection{
		ID: "second", Organization: "acme", Issuer: "https://idp", ClientID: "second", ClientSecret: seal.Sealed("sealed"),
		ConnectionSettings: sampleConnectionSettings, Enabled: true, Created: 900, Modified: 950, Version: 1,
		SecretExpires: 9000, PreviousSecret: seal.Sealed("before"), Reminded: 2, Domains: []string{"acme.example"},
		Algorithm: "RS256", AlgorithmOffered: "ES256",
	})
	ConnectionRequests.Put(o, &directory.ConnectionRequest{
		ID: "request", Organization: "acme", Connection: "second", State: directory.ConnectionRequestActive,
		Note: "fine", Author: "user:1",
		Reviewer: "operator", Created: 900, Modified: 950, Version: 1,
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://idp", ClientID: "second", ClientSecret: seal.Sealed("sealed"), SecretExpires: 9000,
			ConnectionSettings: sampleConnectionSettings,
			Domains:            []string{"acme.example"}, BreakGlass: []string{"glass@acme.example"},
			Phone: directory.PhonePolicy{MayChange: true, MustConfirm: true},
		},
	})
	later := &directory.ConnectionRequest{ID: "later", Organization: "acme", Connection: "second"}
	later.AuthMethod = directory.AuthSAML
	ConnectionRequests.Put(o, later)
	Domains.Put(o, &directory.Domain{
		Organization: "acme", Name: "acme.example", Challenge: "challenge", State: directory.DomainVerified,
		Created: 800, Verified: 850,
		Checked: 950, Missing: 900, Misses: 2, Version: 1,
	})
	Domains.Put(o, &directory.Domain{Organization: "acme", Name: "new.example", Challenge: "challenge"})
	s.AppendAudit(o, &directory.AuditRow{
		Seq: 1, At: 900, Actor: "user:1", Event: "domain.claimed", Subject: "new.example", Detail: "detail",
	})
	s.AppendAudit(o, &directory.AuditRow{Seq: 1, Ordinal: 1, At: 900, Event: "domain.verified"})
	Providers.Put(s, &directory.Provider{
		Issuer: "https://idp", Metadata: directory.ProviderCopy{Text: "{}", Fetched: 800, TTL: 3600},
		Keys:  directory.ProviderCopy{Text: "[]", Fetched: 850, TTL: 1800},
		Moves: []directory.EndpointMove{{Endpoint: "jwks_uri", From: "old.example", To: "idp", At: 800}}, Version: 1,
	})
	Providers.Put(s, &directory.Provider{Issuer: "https://unused"})
	Applications.Put(s, &directory.Application{
		ID:           "application",
		SecretHash:   directory.Hash{1},
		PreviousHash: directory.Hash{2},
		Created:      800,
		Modified:     900,
		Version:      1,
		ApplicationFields: directory.ApplicationFields{
			Name: "Portal", RedirectURIs: []string{"https://a/b"}, LogoutURIs: []string{"https://a/c"},
			BackChannelURI: "https://a/d",
		},
	})
	for i, id := range []string{"b", "a"} {
		s.PutSigningKey(&directory.SigningKey{
			ID: id, Use: directory.KeyIDToken, Private: seal.Sealed("sealed"), Public: "{}", Created: directory.Time(800 + i),
		})
	}
	s.PutSigningKey(&directory.SigningKey{ID: "c", Use: directory.KeyClientAssertion, Created: 700})
}

func mapToStrings[T any](list []T, name func(T) string) (found []string) {
	for _, item := range list {
		found = append(found, name(item))
	}
	return found
}

func TestConnectionQueries_returnStoredRecords(t *testing.T) {
	s, o := newSampleState(t)
	kid := func(k *directory.SigningKey) string { return k.ID }
	request, _ := o.ConnectionRequest("request")
	_, missing := o.ConnectionRequest("old")
	domain, _ := o.Domain("acme.example")
	provider, _ := s.Provider("https://idp")
	application, _ := s.Application("application")
	for name, c := range map[string]struct{ got, want string }{
		"connections": {
			fmt.Sprint(mapToStrings(slices.Collect(s.AllConnections()),
				func(c *directory.Connection) string { return string(c.ID) })), "[connection second]",
		},
		"requests": {
			fmt.Sprint(mapToStrings(slices.Collect(o.ConnectionRequests()),
				func(cr *directory.ConnectionRequest) string { return string(cr.ID) })), "[later request]",
		},
		"request": {fmt.Sprint(request.State, missing, ConnectionRequests.Count(o)), "active false 2"},
		"domains": {
			fmt.Sprint(mapToStrings(slices.Collect(o.Domains()), func(d *directory.Domain) string { return d.Name })),
			"[acme.example new.example]",
		},
		"domain": {fmt.Sprint(domain.State, Domains.Count(o)), "verified 2"},
		"audit": {
			fmt.Sprint(mapToStrings(slices.Collect(o.AuditRows()), func(r *directory.AuditRow) string { return r.Event })),
			"[domain.verified domain.claimed]",
		},
		"providers": {
			fmt.Sprint(mapToStrings(slices.Collect(s.Providers()),
				func(p *directory.Provider) string { return p.Issuer })), "[https://idp https://unused]",
		},
		"provider": {
			fmt.Sprint(provider.Keys.Text, Providers.Count(s), s.IsProviderInUse("https://idp"),
				s.IsProviderInUse("https://id")), "[]2 true false",
		},
		"providers after": {
			fmt.Sprint(mapToStrings(slices.Collect(s.ProvidersAfter("https://idp")),
				func(p *directory.Provider) string { return p.Issuer })), "[https://unused]",
		},
		"connections to": {fmt.Sprint(mapToStrings(slices.Collect(s.ConnectionsByIssuer("https://idp")),
			func(c *directory.Connection) string { return string(c.ID) }),
			len(slices.Collect(s.ConnectionsByIssuer("https://id")))), "[connection second] 0"},
		"applications": {
			fmt.Sprint(application.Name, Applications.Count(s), len(slices.Collect(s.Applications()))), "Portal1 1",
		},
		"keys":                    {fmt.Sprint(mapToStrings(s.SigningKeys(directory.KeyIDToken), kid)), "[b a]"},
		"assertion keys":          {fmt.Sprint(mapToStrings(s.SigningKeys(directory.KeyClientAssertion), kid)), "[c]"},
		"keys for an unknown use": {fmt.Sprint(mapToStrings(s.SigningKeys("id"), kid)), "[]"},
	} {
		if c.got != c.want {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
	s.DropUnusedProviders()
	if _, ok := s.Provider("https://unused"); ok || Providers.Count(s) != 1 {
		t.Error("DropUnusedProviders kept an unused provider or dropped a used one")
	}
}

// Each case checks which connection is selected for a domain and which connections are authoritative for it. The
// organization owns the domains a.example through d.example.
func TestConnectionForDomain(t *testing.T) {
	s := New(testIdentity)
	s.BeginEntry(1000)
	s.PutOrganization(&directory.Organization{
		ID: "acme", OrganizationFields: directory.OrganizationFields{
			Slug: "acme", Domains: []string{"a.example", "b.example", "c.example", "d.example"},
		},
	})
	o, _ := s.WritableOrganization("acme")
	put := func(id directory.ConnectionID, created directory.Time, enabled bool, domains ...string) {
		s.PutConnection(o, &directory.Connection{
			ID: id, Organization: "acme", ClientID: string(id), Created: created, Enabled: enabled, Domains: domains,
		})
	}
	check := func(name string, want map[string]string) {
		t.Helper()
		for domain, want := range want {
			got := "nothing"
			if c, ok := o.ConnectionForDomain(domain); ok {
				got = string(c.ID)
			}
			var authoritative string
			for c := range o.Connections() {
				if c.Enabled && o.IsAuthoritative(c, domain) {
					authoritative += " " + string(c.ID)
				}
			}
			if got += " by" + authoritative; got != want {
				t.Errorf("%s: domain %q: got %s, want %s", name, domain, got, want)
			}
		}
	}
	put("off", 0, false, "a.example", "d.example")
	check("no connection is enabled", map[string]string{"a.example": "nothing by", "": "nothing by"})
	put("z-first", 1, true, "b.example", "else.example")
	put("y-second", 2, true, "a.example")
	check("all connections list domains", map[string]string{
		"a.example": "y-second by y-second", "b.example": "z-first by z-first", "c.example": "z-first by",
		"d.example":    "z-first by",
		"else.example": "z-first by", "sub.a.example": "z-first by", "": "z-first by",
	})
	put("x-third", 3, true)
	put("a-fourth", 4, true)
	check("two connections list no domains", map[string]string{
		"a.example": "y-second by y-second", "b.example": "z-first by z-first", "c.example": "x-third by a-fourth x-third",
		"else.example": "z-first by", "": "z-first by",
	})
}

func TestCheck_detectsInconsistentConnections(t *testing.T) {
	for name, corrupt := range map[string]func(*State, *Organization){
		"request in the wrong organization": func(_ *State, o *Organization) {
			ConnectionRequests.Put(o, &directory.ConnectionRequest{ID: "x", Connection: "x"})
		},
		"request with a future version": func(_ *State, o *Organization) {
			ConnectionRequests.Put(o, &directory.ConnectionRequest{ID: "x", Organization: "acme", Connection: "x", Version: 9})
		},
		"request with an invalid state": func(_ *State, o *Organization) {
			ConnectionRequests.Put(o, &directory.ConnectionRequest{ID: "x", Organization: "acme", Connection: "x", State: 99})
		},
		"active request without a connection": func(_ *State, o *Organization) {
			ConnectionRequests.Put(o, &directory.ConnectionRequest{
				ID: "x", Organization: "acme", Connection: "x", State: directory.ConnectionRequestActive,
			})
		},
		"two active requests": func(_ *State, o *Organization) {
			ConnectionRequests.Put(o, &directory.ConnectionRequest{
				ID: "x", Organization: "acme", Connection: "second", State: directory.ConnectionRequestActive,
			})
		},
		"two pending requests": func(_ *State, o *Organization) {
			ConnectionRequests.Put(o, &directory.ConnectionRequest{ID: "x", Organization: "acme", Connection: "second"})
		},
		"two connections for one domain": func(s *State, o *Organization) {
			s.PutConnection(o, &directory.Connection{
				ID: "x", Organization: "acme", Domains: []string{"acme.example"}, Enabled: true,
			})
		},
		"too many requests": func(_ *State, o *Organization) {
			for n := range directory.MaxConnectionRequests {
				id := fmt.Sprint(n)
				ConnectionRequests.Put(o, &directory.ConnectionRequest{
					ID: directory.ConnectionRequestID(id), Organization: "acme", Connection: directory.ConnectionID(id),
				})
			}
		},
		"domain in the wrong organization": func(_ *State, o *Organization) {
			Domains.Put(o, &directory.Domain{Name: "x.example"})
		},
		"domain with a future version": func(_ *State, o *Organization) {
			Domains.Put(o, &directory.Domain{Organization: "acme", Version: 9})
		},
		"verified domain missing from the organization": func(_ *State, o *Organization) {
			Domains.Put(o, &directory.Domain{Organization: "acme", Name: "x.example", State: directory.DomainVerified})
		},
		"too many domains": func(_ *State, o *Organization) {
			for n := range directory.MaxDomains {
				Domains.Put(o, &directory.Domain{Organization: "acme", Name: fmt.Sprint(n)})
			}
		},
		"audit row with a future seq":    func(s *State, o *Organization) { s.AppendAudit(o, &directory.AuditRow{Seq: 9}) },
		"provider with a future version": func(s *State, _ *Organization) { Providers.Put(s, &directory.Provider{Version: 9}) },
		"large provider": func(s *State, _ *Organization) {
			Providers.Put(s, &directory.Provider{Keys: directory.ProviderCopy{Text: string(make([]byte, 65<<10))}})
		},
		"many moves": func(s *State, _ *Organization) {
			Providers.Put(s, &directory.Provider{Moves: make([]directory.EndpointMove, 11)})
		},
		"application with a future version": func(s *State, _ *Organization) {
			Applications.Put(s, &directory.Application{Version: 9})
		},
		"too many applications": func(s *State, _ *Organization) {
			for n := range directory.MaxApplications {
				Applications.Put(s, &directory.Application{ID: directory.ApplicationID(fmt.Sprint(n))})
			}
		},
		"signing key without a use": func(s *State, _ *Organization) { s.PutSigningKey(&directory.SigningKey{ID: "x"}) },
		"duplicate signing key": func(s *State, _ *Organization) {
			s.PutSigningKey(&directory.SigningKey{ID: "c", Use: directory.KeyIDToken, Created: 900})
		},
	} {
		s, _ := newSampleState(t)
		if err := s.Publish().Check(); err != nil {
			t.Fatal(err)
		}
		o, _ := s.WritableOrganization("acme")
		corrupt(s, o)
		if s.Publish().Check() == nil {
			t.Errorf("%s: Check did not detect the inconsistency", name)
		}
	}
}

func TestRestore_preservesConnectionData(t *testing.T) {
	s, o := newSampleState(t)
	org := *o.Record()
	org.SignIn = directory.SignInPolicy{SessionLifetime: 60_000_000, SessionIdle: 70_000_000, RequireSSO: true}
	org.BreakGlass = []string{"glass@acme.example"}
	org.Phone = directory.PhonePolicy{MayChange: true, MustConfirm: true}
	s.PutOrganization(&org)
	restored, err := Restore(bytes.NewReader(takeSnapshot(t, s)), testIdentity, 1)
	if err != nil {
		t.Fatal(err)
	}
	restoredOrg, _ := restored.Organization("acme")
	dump := func(v *tables, o *Organization) string {
		text := fmt.Sprintf("%+v", *o.Record())
		for c := range v.AllConnections() {
			text += fmt.Sprintf("\n%+v %q %q", *c, string(c.ClientSecret), string(c.PreviousSecret))
		}
		for cr := range o.ConnectionRequests() {
			text += fmt.Sprintf("\n%+v %q", *cr, string(cr.ClientSecret))
		}
		for domain := range o.Domains() {
			text += fmt.Sprintf("\n%+v", *domain)
		}
		for row := range o.AuditRows() {
			text += fmt.Sprintf("\n%+v", *row)
		}
		for p := range v.Providers() {
			text += fmt.Sprintf("\n%+v", *p)
		}
		for a := range v.Applications() {
			text += fmt.Sprintf("\n%+v", *a)
		}
		for _, key := range append(v.SigningKeys(directory.KeyIDToken), v.SigningKeys(directory.KeyClientAssertion)...) {
			text += fmt.Sprintf("\n%+v %q", *key, string(key.Private))
		}
		return text
	}
	if got, want := dump(&restored.tables, restoredOrg), dump(&s.tables, o); got != want {
		t.Errorf("restored\n%s\nwant\n%s", got, want)
	}
}

// When signing keys or audit rows exceed their limit, the oldest are dropped.
func TestLimits_evictOldestSigningKeysAndAuditRows(t *testing.T) {
	s, o := newSampleState(t)
	for i := range directory.MaxSigningKeys + 2 {
		s.PutSigningKey(&directory.SigningKey{ID: fmt.Sprint(i), Use: directory.KeyIDToken, Created: directory.Time(1000 + i)})
	}
	keys := s.SigningKeys(directory.KeyIDToken)
	if len(keys) != directory.MaxSigningKeys || keys[0].ID != "2" || len(s.SigningKeys(directory.KeyClientAssertion)) != 1 {
		t.Errorf("got %d keys, starting at %s", len(keys), keys[0].ID)
	}
	for i := range directory.MaxAuditRows + 5 {
		s.AppendAudit(o, &directory.AuditRow{Seq: uint64(2 + i)})
	}
	rows := slices.Collect(o.AuditRows())
	if len(rows) != directory.MaxAuditRows || rows[len(rows)-1].Seq != 7 {
		t.Errorf("got %d audit rows, starting at seq %d", len(rows), rows[len(rows)-1].Seq)
	}
}
