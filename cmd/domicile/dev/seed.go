package dev

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"domicile/internal/api"
	"domicile/test/region"
	"domicile/test/sample"
)

// demoOrganization is the initial data of a region: an organization, and its accounts at the demo identity provider.
type demoOrganization struct {
	slug, name, domain string
	people             []person
}

type person struct {
	login, name string
	groups      []string // if nil, the user is not provisioned and sees the refusal page at sign-in
}

// administrators is the group whose members get the administrator role. Like every group, it also becomes a team.
const administrators = sample.AdministratorsGroup

var demos = map[string]demoOrganization{
	"us": {"acme", "Acme", "acme.example", []person{
		{"ada", "Ada Byron", []string{"Engineering", administrators}},
		{"alan", "Alan Mathison", []string{"Engineering", "Payments"}},
		{"mallory", "Mallory (not provisioned)", nil},
	}},
	"eu": {"nordwind", "Nordwind", "nordwind.example", []person{
		{"emmy", "Emmy Amalie", []string{"Research", administrators}}, {"otto", "Otto Wilhelm", []string{"Research"}},
	}},
}

// colleagues are users of both demo organizations. They have no account at the demo identity provider.
var colleagues = []struct {
	person
	newTitle string
	leaves   bool
}{
	{person: person{login: "barbara", name: "Barbara Jane"}, newTitle: "Principal Engineer"},
	{person: person{login: "dennis", name: "Dennis Macalistair"}},
	{person: person{login: "edsger", name: "Edsger Wybe"}, leaves: true},
}

// spare holds demo accounts that belong to no organization. Their domain is unverified. Use them with spareClient to
// try out a connection request.
var spare = demoOrganization{domain: "hopper.example", people: []person{{"grace", "Grace Brewster", nil}}}

const spareClient = "spare"

// demoPassword is shared by all demo accounts. That is safe because the demo identity provider is reachable only from
// this machine.
const demoPassword = "demo"

func (d demoOrganization) email(p person) string { return p.login + "@" + d.domain }

// clientID returns the client ID of a region at the demo identity provider.
func (d demoOrganization) clientID(region string) string { return "domicile-" + region + "-" + d.slug }

// createConsoleLink creates a single-use link that opens the console as the operator.
func createConsoleLink(ctx context.Context, admin client) (string, error) {
	var created struct {
		URL string `json:"url"`
	}
	err := admin.do(ctx, http.MethodPost, "/console-links", nil, &created)
	return created.URL, err
}

// seedRegion configures a region and creates its demo organization, unless the organization already exists from an earlier
// run.
func seedRegion(
	ctx context.Context, rl regionLayout, admin client, issuer, secret string, old Manifest,
) (OrganizationManifest, error) {
	d := demos[rl.id]
	if err := retry(ctx, func() error { return admin.api.ApplyDevSettings(ctx) }); err != nil {
		return OrganizationManifest{}, err
	}
	known, exists := old.findOrganization(rl.id, d.slug)
	path := "/organizations/" + url.PathEscape(known.ID)
	var err error
	if exists {
		if exists, err = admin.exists(ctx, path); err != nil {
			return OrganizationManifest{}, err
		}
	}
	if !exists {
		return createDemoOrganization(ctx, rl, admin, d, issuer, secret)
	}
	known.SCIM.Base = rl.url() + "/scim/v2/" + known.ID
	if known.Connection.Issuer != issuer {
		body := connectionFields(d.clientID(rl.id), issuer, secret)
		err = admin.do(ctx, http.MethodPut, path+"/connections/"+known.Connection.ID, body, &known.Connection)
	}
	return known, err
}

// createDemoOrganization creates the demo organization with a SCIM token, a connection and provisioned users.
func createDemoOrganization(
	ctx context.Context, rl regionLayout, admin client, d demoOrganization, issuer, secret string,
) (OrganizationManifest, error) {
	var none OrganizationManifest
	id, err := createOrganization(ctx, admin, d, "active")
	if err != nil {
		return none, err
	}
	path := "/organizations/" + url.PathEscape(id)
	var token struct{ Token string }
	// If an attempt is applied although it fails, it leaves a token whose secret nobody knows.
	if err := admin.do(ctx, http.MethodPost, path+"/scim-tokens", map[string]any{"name": "dev"}, &token); err != nil {
		return none, err
	}
	connection, err := createFirstConnection(ctx, admin, path+"/connections", connectionFields(d.clientID(rl.id), issuer, secret))
	if err != nil {
		return none, err
	}
	o := newOrganizationManifest(rl, id, token.Token, ConnectionManifest{ID: connection, Issuer: issuer})
	scim := client{region.API{Client: admin.api.Client, Base: o.SCIM.Base, Token: token.Token}}
	owner, err := provisionUsersAndGroups(ctx, scim, d)
	if err != nil {
		return none, err
	}
	if err := syncStaffChanges(ctx, scim, d); err != nil {
		return none, err
	}
	if err := admin.do(ctx, http.MethodPut, path+"/users/"+owner+"/roles/owner", map[string]any{}, nil); err != nil {
		return none, err
	}
	return o, mapAdministratorsGroup(ctx, admin, path+"/access")
}

func newOrganizationManifest(rl regionLayout, id, token string, connection ConnectionManifest) OrganizationManifest {
	d := demos[rl.id]
	return OrganizationManifest{
		ID: id, Slug: d.slug, Name: d.name, Domains: []string{d.domain},
		SCIM: SCIMManifest{Base: rl.url() + "/scim/v2/" + id, Token: token}, Connection: connection,
	}
}

// ownerConsoleURL returns a link that starts an IdP-initiated sign-in for the owner. One click at the demo identity
// provider then opens the console. The link grants no access by itself; the owner signs in as usual.
func ownerConsoleURL(rl regionLayout, connection ConnectionManifest) string {
	d := demos[rl.id]
	query := url.Values{"login_hint": {d.email(d.people[0])}, "target_link_uri": {"/console"}}
	return rl.loginURL() + "/initiate/" + url.PathEscape(connection.ID) + "?" + query.Encode()
}

// provisionUsersAndGroups creates users and groups through SCIM. It returns the ID of the first user, who will become
// the owner of the organization.
func provisionUsersAndGroups(ctx context.Context, scim client, d demoOrganization) (owner string, err error) {
	members := make(map[string][]map[string]any)
	var groups []string // in order of first appearance
	for _, person := range d.people {
		if person.groups == nil {
			continue
		}
		id, err := provisionUser(ctx, scim, d, person)
		if err != nil {
			return "", err
		}
		owner = cmp.Or(owner, id)
		for _, group := range person.groups {
			if members[group] == nil {
				groups = append(groups, group)
			}
			members[group] = append(members[group], map[string]any{"value": id})
		}
	}
	for _, name := range groups {
		group := map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": name, "members": members[name],
		}
		if _, err := provision(ctx, scim, "/Groups", "displayName", group); err != nil {
			return "", err
		}
	}
	return owner, nil
}

// syncStaffChanges sends the requests of an ordinary day at an identity provider, so that the overview and the logs have
// something to show: colleagues join, one is promoted, and one leaves.
func syncStaffChanges(ctx context.Context, scim client, d demoOrganization) error {
	for _, colleague := range colleagues {
		change := make(map[string]any)
		if colleague.newTitle != "" {
			change["title"] = colleague.newTitle
		}
		if colleague.leaves {
			change["active"] = false
		}
		id, err := provisionUser(ctx, scim, d, colleague.person)
		if err == nil && len(change) > 0 {
			err = scim.do(ctx, http.MethodPatch, "/Users/"+id, map[string]any{
				"schemas":    []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
				"Operations": []map[string]any{{"op": "replace", "value": change}},
			}, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// provisionUser creates a user through SCIM and returns its ID.
func provisionUser(ctx context.Context, scim client, d demoOrganization, p person) (string, error) {
	return provision(ctx, scim, "/Users", "userName", map[string]any{
		"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
		"userName": d.email(p), "displayName": p.name, "active": true,
		"emails": []map[string]any{{"value": d.email(p), "type": "work", "primary": true}},
	})
}

// mapAdministratorsGroup maps the administrators group to the administrator role. Like a real user, it previews the change
// and then applies it.
func mapAdministratorsGroup(ctx context.Context, admin client, path string) error {
	mappings := map[string]any{
		"mode": "auto", "auto": map[string]any{"roles": []map[string]any{{"group": administrators, "role": "administrator"}}},
	}
	// Each attempt needs its own preview, because the one before may have been applied.
	return retry(ctx, func() error {
		var preview struct {
			Digest string `json:"preview"`
		}
		delete(mappings, "preview")
		if err := admin.do(ctx, http.MethodPost, path+"/preview", mappings, &preview); err != nil {
			return err
		}
		mappings["preview"] = preview.Digest
		return admin.api.Do(ctx, http.MethodPut, path, mappings, nil)
	})
}

// createOrganization creates an organization whose provisioning has the given state, and returns its ID.
func createOrganization(ctx context.Context, admin client, d demoOrganization, provisioning string) (string, error) {
	body := map[string]any{"slug": d.slug, "name": d.name, "domains": []string{d.domain}, "scim": provisioning}
	return admin.create(ctx, "/organizations", body, func() (string, error) { return findOrganization(ctx, admin, d) })
}

// findOrganization returns the ID of a demo organization, or an empty string if it does not exist.
func findOrganization(ctx context.Context, admin client, d demoOrganization) (string, error) {
	var found api.Organizations
	if err := admin.do(ctx, http.MethodGet, "/organizations?slug="+d.slug, nil, &found); err != nil || len(found.Organizations) == 0 {
		return "", err
	}
	if !slices.Contains(found.Organizations[0].Domains, d.domain) {
		return "", fmt.Errorf("another organization has the slug %s", d.slug)
	}
	return found.Organizations[0].ID, nil
}

func connectionFields(clientID, issuer, secret string) map[string]any {
	return map[string]any{"issuer": issuer, "client_id": clientID, "client_secret": secret, "auth_method": "client_secret_basic"}
}

// createFirstConnection adds a connection to an empty list of connections, and returns its ID.
func createFirstConnection(ctx context.Context, admin client, path string, fields map[string]any) (string, error) {
	return admin.create(ctx, path, fields, func() (string, error) {
		var found api.Connections
		if err := admin.do(ctx, http.MethodGet, path, nil, &found); err != nil || len(found.Connections) == 0 {
			return "", err
		}
		return found.Connections[0].ID, nil
	})
}

// provision creates a SCIM resource that the attribute key identifies, and returns its ID.
func provision(ctx context.Context, scim client, path, key string, resource map[string]any) (string, error) {
	return scim.create(ctx, path, resource, func() (string, error) {
		var found struct{ Resources []struct{ ID string } }
		filter := url.QueryEscape(fmt.Sprintf("%s eq %q", key, resource[key]))
		if err := scim.do(ctx, http.MethodGet, path+"?filter="+filter, nil, &found); err != nil || len(found.Resources) == 0 {
			return "", err
		}
		return found.Resources[0].ID, nil
	})
}
