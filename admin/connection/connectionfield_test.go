package connection_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// newRequestPatch is a body with some members alone.
func newRequestPatch(t *testing.T, fields map[string]any) api.Patch[api.NewConnectionRequest] {
	t.Helper()
	patch, err := api.NewPatch[api.NewConnectionRequest](fields)
	if err != nil {
		t.Fatal(err)
	}
	return patch
}

// A request changes what was said in it and nothing else, also where the rest has changed between its review and the day on which it is put in force.
func TestConnectionRequest_changesOnlySpecifiedFields(t *testing.T) {
	h, issuer, second := newHarness(t), admintest.NewIssuer(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.OrganizationPatch(`{"domains":["acme.example"],"break_glass":["it@acme.example"],"phone":{"may_change":true,"must_confirm":true}}`))
	settings := func() (list []any) {
		o := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org))
		return []any{o.BreakGlass, o.Phone}
	}
	before := settings()

	// Another connection.
	r := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), newRequestPatch(t, map[string]any{
		"issuer": issuer.URL, "client_id": "domicile", "client_secret": "hush",
	}))
	for _, change := range r.Changes {
		if strings.HasPrefix(change.Field, "phone") || change.Field == "break_glass" {
			t.Errorf("nobody chose %+v", change)
		}
	}
	r = h.RunSteps(t, r, activationSteps...)
	if got := settings(); !reflect.DeepEqual(got, before) {
		t.Fatalf("the organization had %v and has %v", before, got)
	}

	// A change of one field, while everything else is changed beside it.
	next := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), newRequestPatch(t, map[string]any{"connection": r.Connection, "scopes": []string{"groups"}}))
	if want := []api.Change{{Field: "scopes", To: []string{"groups"}}}; !reflect.DeepEqual(next.Changes, want) {
		t.Fatalf("it would change %+v", next.Changes)
	}
	next = h.RunSteps(t, next, activationSteps[:2]...)
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, r.Connection), api.NewConnection{
		Registration: api.Registration{
			Name: "Headquarters", Issuer: second.URL, ClientID: "other", ResponseMode: "form_post", Prompt: "login", MaxAge: 60, ACRValues: []string{"phr"},
			JustInTime: true, Authoritative: true, AuthMethod: "client_secret_post",
		},
		ClientSecret: "hush hush", Domains: []string{"acme.example"},
	})
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.OrganizationPatch(`{"break_glass":["new@acme.example"],"phone":{"may_change":false}}`))
	between, want := settings(), apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, r.Connection))
	h.RunSteps(t, next, "activate")
	got := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, r.Connection))
	want.Scopes, want.Modified = []string{"groups"}, got.Modified
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the connection is %+v, want %+v", got, want)
	}
	if after := settings(); !reflect.DeepEqual(after, between) {
		t.Errorf("the organization had %v and has %v", between, after)
	}
	h.wantSecrets(t, org, r.Connection, "hush hush", "")
}

// What release 0.5 stored said nothing of what its form did not show.
func TestConnectionRequest_legacyRequestKeepsOrganizationSettings(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.OrganizationPatch(`{"domains":["acme.example"],"break_glass":["it@acme.example"],"phone":{"may_change":true}}`))
	_, err := h.Ledger.Propose(t.Context(), command.Command{Organization: directory.OrganizationID(org), Payload: &command.PutConnectionRequest{
		ID: "old", Connection: "new", ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: issuer.URL, ClientID: "domicile", ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
		},
	}})
	if err != nil {
		t.Fatal(err)
	}
	h.RunSteps(t, apitest.Run(t, h, api.Do.GetConnectionRequest, apitest.AsOperator(org, "old")), activationSteps...)
	if o := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org)); !slices.Equal(o.BreakGlass, []string{"it@acme.example"}) || !o.Phone.MayChange {
		t.Errorf("the organization is %+v", o)
	}
}

// Emergency addresses are judged by the domains that the organization has together with those that the request brings.
func TestConnectionRequest_validatesBreakGlassDomains(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.OrganizationPatch(`{"domains":["acme.example"]}`))
	for name, test := range map[string]struct {
		domains, addresses []string
		rejected           bool
	}{
		"no domain":        {nil, []string{"it@acme.example"}, false},
		"another domain":   {[]string{"more.example"}, []string{"it@acme.example"}, false},
		"one of each":      {[]string{"more.example"}, []string{"it@mail.acme.example", "help@more.example"}, false},
		"somebody else's":  {[]string{"more.example"}, []string{"it@else.example"}, true},
		"nearly the same":  {nil, []string{"it@notacme.example"}, true},
		"without a domain": {nil, []string{"it"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			in := newRequestPatch(t, map[string]any{"issuer": issuer.URL, "client_id": name, "client_secret": "hush", "domains": test.domains, "break_glass": test.addresses})
			if test.rejected {
				apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindInvalid, "break_glass", in)
				return
			}
			if r := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), in); !slices.Equal(r.BreakGlass, test.addresses) {
				t.Errorf("%v", r.BreakGlass)
			}
		})
	}
}

// After it was switched on a request says that the provider does not know the client, or refuses the new secret until it takes it.
func TestConnectionRequest_reportsRejectedClient(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return true, true }
	r := h.CreateRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...)
	if !r.Refused {
		t.Error("the provider refuses the client, and nothing says so")
	}
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return false, false }
	if r = h.RunSteps(t, r, "disable", "enable"); r.Refused {
		t.Error("the provider knows the client")
	}
}

// A domain that leads to another connection is said when the request is first saved, by the name of that connection.
func TestConnectionRequest_rejectsDomainOfAnotherConnection(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnectionRequest(issuer)
	in.Name = "Headquarters"
	first := h.CreateRequest(t, org, in, activationSteps...)
	in.Name, in.ClientID = "", "second"
	apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), apitest.FullPatch(in)) // a program may know that it is free by then
	in.FreeDomains = true
	msg := apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindConflict, "domains", apitest.FullPatch(in))
	if !strings.Contains(msg, `acme.example belongs to the connection "Headquarters"`) || strings.Contains(msg, first.Connection) {
		t.Error(msg)
	}
	in.Domains = nil
	second := h.CreateRequest(t, org, in)
	in.Domains = []string{"acme.example"}
	apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, second.ID), directory.KindConflict, "domains", apitest.FullPatch(toEdit(in)))
	// Whose request is for that connection itself may name the domain.
	in.Connection, in.ClientID = first.Connection, "domicile"
	apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), apitest.FullPatch(in))
}

// While the provider refuses the newest secret, each look at the connection says so.
func TestGetConnection_reportsRejectedSecretUntilAccepted(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	id := h.CreateRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...).Connection
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return true, false }
	wantRefused := func(want bool) {
		t.Helper()
		if c := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOwner(org, id)); c.Refused != want {
			t.Errorf("refused is %v", c.Refused)
		}
	}
	wantRefused(false) // there is only one
	if !apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOwner(org, id), api.NewSecret{Secret: "newer"}).Refused {
		t.Error("the new secret is refused, and the answer does not say so")
	}
	wantRefused(true)
	wantRefused(true)
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return false, false }
	wantRefused(false)
}

// An owner switches any connection of the organization off and on, and first sees which people could not sign in without it.
func TestConnection_ownerCanDisableAndEnable(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.OrganizationPatch(`{"domains":["acme.example"]}`))
	byRequest := h.CreateRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...)
	f := apitest.NewConnection(issuer)
	f.ClientID, f.Domains = "operator's", nil
	byOperator := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), f)
	for name, id := range map[string]string{"by request": byRequest.Connection, "by the operator": byOperator.ID} {
		t.Run(name, func(t *testing.T) {
			if _, err := api.Run(t.Context(), h.Service, api.Do.PreviewSignIn, apitest.AsOwner(org), api.SignInTrial{Connection: id}); err != nil {
				t.Fatal(err)
			}
			before := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOwner(org, id))
			for _, step := range []struct {
				operation api.Operation[api.None, api.Connection]
				on        bool
			}{{api.Do.DisableConnection, false}, {api.Do.DisableConnection, false}, {api.Do.EnableConnection, true}, {api.Do.EnableConnection, true}} {
				c := apitest.Run(t, h, step.operation, apitest.AsOwner(org, id))
				before.Enabled, before.Modified = step.on, c.Modified
				if !reflect.DeepEqual(c, before) {
					t.Fatalf("%+v, want %+v", c, before)
				}
				want := map[bool]string{true: "active", false: "disabled"}[step.on]
				if r := apitest.Run(t, h, api.Do.GetConnectionRequest, apitest.AsOwner(org, byRequest.ID)); id == byRequest.Connection && r.State != want {
					t.Errorf("its request is %s", r.State)
				}
			}
		})
	}
	apitest.WantRejected(t, h, api.Do.DisableConnection, apitest.AsOwner(org, "nothing"), directory.KindNotFound, "")

	// A domain that went to another connection meanwhile stays there.
	apitest.Run(t, h, api.Do.DisableConnection, apitest.AsOwner(org, byRequest.Connection))
	f.ClientSecret, f.Domains = "", []string{"acme.example"}
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, byOperator.ID), f)
	apitest.WantRejected(t, h, api.Do.EnableConnection, apitest.AsOwner(org, byRequest.Connection), directory.KindConflict, "domains")
}

// Connections have names: the one that somebody chose, or that of the provider, each once.
func TestConnection_hasUniqueName(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	var ids []string
	host := strings.TrimPrefix(issuer.URL, "http://")
	for _, test := range []struct{ client, name, want string }{
		{"one", "", host}, {"two", "", host + " (2)"}, {"three", "Head quarters", "Head quarters"}, {"four", "", host + " (3)"},
	} {
		f := apitest.NewConnection(issuer)
		f.ClientID, f.Name, f.Domains = test.client, test.name, nil
		c := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), f)
		if ids = append(ids, c.ID); c.Name != test.want {
			t.Errorf("%s is called %q, want %q", test.client, c.Name, test.want)
		}
	}
	f := apitest.NewConnection(issuer)
	f.ClientID, f.Domains = "five", nil
	for _, taken := range []string{"head Quarters", host + " (2)"} {
		f.Name = taken
		apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindConflict, "name", f)
	}
	// A client of release 0.5 replaces the connection and knows of no name.
	f.Name, f.ClientID, f.ClientSecret = "", "three", ""
	if c := apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, ids[2]), f); c.Name != "Head quarters" {
		t.Errorf("the name is %q", c.Name)
	}
	// Who sends back what was shown chooses no name.
	conn := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, ids[1]))
	r := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), newRequestPatch(t, map[string]any{"connection": conn.ID, "name": conn.Name}))
	if len(r.Changes) != 0 {
		t.Errorf("%+v", r.Changes)
	}
}
