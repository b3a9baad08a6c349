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

// newRequestPatch returns a request body that contains only the given fields.
func newRequestPatch(t *testing.T, fields map[string]any) api.Patch[api.NewConnectionRequest] {
	t.Helper()
	patch, err := api.NewPatch[api.NewConnectionRequest](fields)
	if err != nil {
		t.Fatal(err)
	}
	return patch
}

// A request changes only the fields that it specifies, even if other fields change between its review and its
// activation.
func TestConnectionRequest_changesOnlySpecifiedFields(t *testing.T) {
	h := newHarness(t)
	issuer := admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"domains":["acme.example"],"break_glass":["it@acme.example"],"phone":{"may_change":true,"must_confirm":true}}`))
	settings := func() (list []any) {
		o := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org))
		return []any{o.BreakGlass, o.Phone}
	}
	before := settings()

	// Requesting a new connection leaves the organization's settings unchanged.
	r := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), newRequestPatch(t, map[string]any{
		"issuer": issuer.URL, "client_id": "domicile", "client_secret": "hush",
	}))
	for _, change := range r.Changes {
		if strings.HasPrefix(change.Field, "phone") || change.Field == "break_glass" {
			t.Errorf("unexpected change %+v", change)
		}
	}
	r = h.RunSteps(t, r, activationSteps...)
	if got := settings(); !reflect.DeepEqual(got, before) {
		t.Fatalf("the organization's settings changed from %v to %v", before, got)
	}

	// Request a change to one field, and change all other fields of the same client before the request is activated.
	next := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), newRequestPatch(t, map[string]any{
		"connection": r.Connection, "scopes": []string{"groups"},
	}))
	if want := []api.Change{{Field: "scopes", To: []string{"groups"}}}; !reflect.DeepEqual(next.Changes, want) {
		t.Fatalf("the request would change %+v", next.Changes)
	}
	next = h.RunSteps(t, next, activationSteps[:2]...)
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, r.Connection), api.NewConnection{
		Registration: api.Registration{
			Name: "Headquarters", Issuer: issuer.URL, ClientID: "domicile", ResponseMode: "form_post", Prompt: "login",
			MaxAge: 60, ACRValues: []string{"phr"},
			JustInTime: true, Authoritative: true, AuthMethod: "client_secret_post",
		},
		ClientSecret: "hush hush", Domains: []string{"acme.example"},
	})
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"break_glass":["new@acme.example"],"phone":{"may_change":false}}`))
	between := settings()
	want := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, r.Connection))
	h.RunSteps(t, next, "activate")
	got := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, r.Connection))
	want.Scopes, want.Modified = []string{"groups"}, got.Modified
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the connection is %+v, want %+v", got, want)
	}
	if after := settings(); !reflect.DeepEqual(after, between) {
		t.Errorf("the organization's settings changed from %v to %v", between, after)
	}
	h.wantSecrets(t, org, r.Connection, "hush hush", "")
}

// The connection request form in release 0.5 lacked some settings, so those settings are empty in requests created by
// that release. Activating such a request must not clear the organization's settings.
func TestLegacyConnectionRequest_keepsOrganizationSettings(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"domains":["acme.example"],"break_glass":["it@acme.example"],"phone":{"may_change":true}}`))
	_, err := h.Ledger.Propose(t.Context(), command.Command{
		Organization: directory.OrganizationID(org),
		Payload: &command.PutConnectionRequest{
			ID: "old", Connection: "new", ConnectionRequestChoices: directory.ConnectionRequestChoices{
				Issuer: issuer.URL, ClientID: "domicile",
				ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
			},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	h.RunSteps(t, apitest.Run(t, h, api.Do.GetConnectionRequest, apitest.AsOperator(org, "old")), activationSteps...)
	if o := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org)); !slices.Equal(o.BreakGlass,
		[]string{"it@acme.example"}) || !o.Phone.MayChange {
		t.Errorf("the organization is %+v", o)
	}
}

// Break-glass addresses are validated against both the organization's domains and the domains in the request.
func TestConnectionRequest_validatesBreakGlassDomains(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"domains":["acme.example"]}`))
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
			in := newRequestPatch(t, map[string]any{
				"issuer": issuer.URL, "client_id": name, "client_secret": "hush", "domains": test.domains,
				"break_glass": test.addresses,
			})
			if test.rejected {
				apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindInvalid,
					"break_glass", in)
				return
			}
			if r := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org),
				in); !slices.Equal(r.BreakGlass, test.addresses) {
				t.Errorf("%v", r.BreakGlass)
			}
		})
	}
}

// When a request is activated or enabled, the response reports whether the identity provider rejects the client.
func TestConnectionRequest_reportsRejectedClient(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return true, true }
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...)
	if !r.Refused {
		t.Error("the response does not report that the identity provider rejects the client")
	}
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return false, false }
	if r = h.RunSteps(t, r, "disable", "enable"); r.Refused {
		t.Error("the response reports a rejection although the identity provider accepts the client")
	}
}

// With FreeDomains set, a domain that belongs to another connection is rejected as soon as the request is saved. The
// error names that connection.
func TestConnectionRequest_rejectsDomainOfAnotherConnection(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnectionRequest(issuer)
	in.Name = "Headquarters"
	first := h.CreateConnectionRequest(t, org, in, activationSteps...)
	in.Name, in.ClientID = "", "second"
	// Without FreeDomains, the request is accepted, because the domain may become available before activation.
	apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), apitest.NewFullPatch(in))
	in.FreeDomains = true
	msg := apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindConflict,
		"domains", apitest.NewFullPatch(in))
	if !strings.Contains(msg, `acme.example is already used by connection "Headquarters"`) ||
		strings.Contains(msg, first.Connection) {
		t.Error(msg)
	}
	in.Domains = nil
	second := h.CreateConnectionRequest(t, org, in)
	in.Domains = []string{"acme.example"}
	apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, second.ID), directory.KindConflict,
		"domains", apitest.NewFullPatch(toRequestEdit(in)))
	// The domain is accepted if the request is for the connection that already has the domain.
	in.Connection, in.ClientID = first.Connection, "domicile"
	apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), apitest.NewFullPatch(in))
}

// As long as the identity provider rejects the newest secret, every read of the connection reports the problem.
func TestGetConnection_keepsReportingRejectedSecret(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	id := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...).Connection
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return true, false }
	wantRefused := func(want bool) {
		t.Helper()
		if c := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOwner(org, id)); c.Refused != want {
			t.Errorf("refused is %v", c.Refused)
		}
	}
	wantRefused(false) // the connection has only one secret so far
	if !apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOwner(org, id), api.NewSecret{Secret: "newer"}).Refused {
		t.Error("the response does not report that the new secret is rejected")
	}
	wantRefused(true)
	wantRefused(true)
	h.RejectsSecrets = func(*directory.Connection) (newest, all bool) { return false, false }
	wantRefused(false)
}

// An owner can disable and enable any of the organization's connections, and can preview who would be locked out before
// doing so.
func TestConnection_ownerCanEnableAndDisable(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"domains":["acme.example"]}`))
	byRequest := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...)
	f := apitest.NewConnection(issuer)
	f.ClientID, f.Domains = "operator's", nil
	byOperator := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), f)
	for name, id := range map[string]string{"by request": byRequest.Connection, "by the operator": byOperator.ID} {
		t.Run(name, func(t *testing.T) {
			if _, err := api.Run(t.Context(), h.Service, api.Do.PreviewSignIn, apitest.AsOwner(org),
				api.SignInTrial{Connection: id}); err != nil {
				t.Fatal(err)
			}
			before := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOwner(org, id))
			for _, step := range []struct {
				operation api.Operation[api.None, api.Connection]
				on        bool
			}{
				{api.Do.DisableConnection, false}, {api.Do.DisableConnection, false}, {api.Do.EnableConnection, true},
				{api.Do.EnableConnection, true},
			} {
				c := apitest.Run(t, h, step.operation, apitest.AsOwner(org, id))
				before.Enabled, before.Modified = step.on, c.Modified
				if !reflect.DeepEqual(c, before) {
					t.Fatalf("%+v, want %+v", c, before)
				}
				want := map[bool]string{true: "active", false: "disabled"}[step.on]
				if r := apitest.Run(t, h, api.Do.GetConnectionRequest,
					apitest.AsOwner(org, byRequest.ID)); id == byRequest.Connection && r.State != want {
					t.Errorf("the connection's request is %s", r.State)
				}
			}
		})
	}
	apitest.WantRejected(t, h, api.Do.DisableConnection, apitest.AsOwner(org, "nothing"), directory.KindNotFound, "")

	// A connection cannot be re-enabled if another connection has taken its domain in the meantime.
	apitest.Run(t, h, api.Do.DisableConnection, apitest.AsOwner(org, byRequest.Connection))
	f.ClientSecret, f.Domains = "", []string{"acme.example"}
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, byOperator.ID), f)
	apitest.WantRejected(t, h, api.Do.EnableConnection, apitest.AsOwner(org, byRequest.Connection),
		directory.KindConflict, "domains")
}

// Each connection has a unique name, which is either set explicitly or derived from the identity provider.
func TestConnection_hasUniqueName(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	var ids []string
	host := strings.TrimPrefix(issuer.URL, "http://")
	for _, test := range []struct{ client, name, want string }{
		{"one", "", host}, {"two", "", host + " (2)"}, {"three", "Head quarters", "Head quarters"}, {"four", "", host + " (3)"},
	} {
		f := apitest.NewConnection(issuer)
		f.ClientID = test.client
		f.Name = test.name
		f.Domains = nil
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
	// Older API clients do not send a name. Replacing the connection must keep the existing name.
	f.Name = ""
	f.ClientID = "three"
	f.ClientSecret = ""
	if c := apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, ids[2]), f); c.Name != "Head quarters" {
		t.Errorf("the name is %q", c.Name)
	}
	// Sending back the generated name does not count as a change.
	conn := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, ids[1]))
	r := apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org),
		newRequestPatch(t, map[string]any{"connection": conn.ID, "name": conn.Name}))
	if len(r.Changes) != 0 {
		t.Errorf("%+v", r.Changes)
	}
}
