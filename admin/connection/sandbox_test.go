package connection_test

import (
	"slices"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// A preview lists the users who would be locked out, without changing anything. Owners can require SSO only after at
// least one successful SSO sign-in.
func TestPreviewSignIn_listsLockedOutUsers(t *testing.T) {
	h := newHarness(t)
	org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "Acme", Domains: []string{"acme.example"}, Root: &api.Root{Email: "root@acme.example"},
		},
	}).ID
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "ann@acme.example"})
	apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "guest@elsewhere.example"})
	h.Ledger.MustApply(directory.OrganizationID(org), &command.PutConnection{ // a connection for a different domain
		ID: "connection", Issuer: "https://idp.example", ClientID: "x", Enabled: true, Domains: []string{"other.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	before := h.Ledger.FSM.View().Digest()
	preview := apitest.Run(t, h, api.Do.PreviewSignIn, apitest.AsOperator(org), api.SignInTrial{RequireSSO: true})
	if preview.LockedOut != 1 || len(preview.People) != 1 || preview.People[0].ID != ann.ID || preview.LastSignIn != nil {
		t.Errorf("%+v, want ann locked out", preview)
	}
	if all := apitest.Run(t, h, api.Do.PreviewSignIn, apitest.AsOperator(org),
		api.SignInTrial{Suspended: true}); all.LockedOut != 2 {
		t.Errorf("%+v, want both locked out by a suspension", all)
	}
	if h.Ledger.FSM.View().Digest() != before {
		t.Error("the preview changed something")
	}
	for name, in := range map[string]api.SignInTrial{"nothing": {}, "two changes": {RequireSSO: true, Domain: "acme.example"}} {
		if _, err := api.Run(t.Context(), h.Service, api.Do.PreviewSignIn, apitest.AsOperator(org),
			in); directory.KindOf(err) != directory.KindInvalid {
			t.Errorf("%s: %v", name, err)
		}
	}
	var patch api.Patch[api.OrganizationChange]
	if err := patch.UnmarshalJSON([]byte(`{"sign_in":{"require_sso":true}}`)); err != nil {
		t.Fatal(err)
	}
	_, err := api.Run(t.Context(), h.Service, api.Do.UpdateOrganization, apitest.AsOwner(org), patch)
	apitest.WantError(t, err, directory.KindConflict, "sign_in.require_sso")
}

func TestPreviewSignIn_matchesSignInRules(t *testing.T) {
	main, sub := []string{"acme.example"}, []string{"sub.example"}
	for name, c := range map[string]struct {
		main, second []string // the domains of the connections
		disable      string
		want         []string
	}{
		"the main connection":                   {main, sub, "main", []string{"contractor", "linked", "new"}},
		"the main connection has no domains":    {nil, sub, "main", []string{"contractor", "linked", "new"}},
		"the second connection is the fallback": {main, nil, "main", []string{"contractor", "linked", "new"}},
		"the second connection":                 {main, sub, "second", []string{"guest", "subsidiary"}},
		"both connections cover all domains":    {nil, nil, "main", []string{"contractor"}}, // a link at a disabled connection is no obstacle
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
				Slug: "acme",
				OrganizationFields: api.OrganizationFields{
					Name: "Acme", Domains: slices.Concat(main, sub),
				},
			}).ID
			for i, id := range []directory.ConnectionID{"main", "second"} {
				h.Ledger.Advance(day)
				h.Ledger.MustApply(directory.OrganizationID(org), &command.PutConnection{
					ID: id, Issuer: "https://" + string(id) + ".example", ClientID: "x", Enabled: true,
					Domains:            [][]string{c.main, c.second}[i],
					ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
				})
			}
			for name, domain := range map[string]string{
				"linked": "acme.example", "new": "acme.example", "subsidiary": "sub.example", "contractor": "a.example",
				"guest": "b.example",
			} {
				h.Ledger.MustApply(directory.OrganizationID(org), &command.CreateUser{
					ID:     directory.ResourceID(name),
					Source: directory.SourceSCIM, UserFields: command.UserFields{
						Active: true, UserName: name, UserNameKey: name, ExternalID: "id of " + name,
						Emails: []string{name + "@" + domain}, Attributes: "{}",
					},
				})
			}
			apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "invited@acme.example"})
			h.SignIn(t, h.StoredConnection(t, org, "main"), "linked", "1")
			h.SignIn(t, h.StoredConnection(t, org, "second"), "guest", "2")

			preview := apitest.Run(t, h, api.Do.PreviewSignIn, apitest.AsOperator(org), api.SignInTrial{Connection: c.disable})
			var got []string
			for _, person := range preview.People {
				if person.Locked {
					got = append(got, person.UserName)
				}
			}
			if slices.Sort(got); !slices.Equal(got, c.want) || preview.LockedOut != len(c.want) {
				t.Errorf("%d are locked out: %v, want %v", preview.LockedOut, got, c.want)
			}
		})
	}
}
