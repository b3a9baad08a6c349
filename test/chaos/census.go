package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"domicile/internal/api"
	"domicile/test/region"
)

// census describes the users, sessions, roles and teams of all organizations, by their paths in the API. It has only the fields that
// every release returns.
type census map[string]string

// takeCensus reads what the given release can list. There must be no concurrent writes.
func takeCensus(ctx context.Context, admin region.API, from release) (census, error) {
	c := census{}
	return c, forEach(ctx, admin, "", "organizations", func(org string, o struct{ Slug string }) error {
		c[org] = o.Slug
		err := errors.Join(
			forEach(ctx, admin, org, "users", func(path string, u api.User) error {
				c[path] = fmt.Sprintln(u.UserName, u.DisplayName, u.Emails, u.ExternalID, u.Active, u.Source, u.Created, u.Modified)
				if !from.hasRoles {
					return nil
				}
				return c.addAccess(ctx, admin, path+"/access")
			}),
			forEach(ctx, admin, org, "sessions", func(path string, s api.PersonSession) error {
				c[path] = fmt.Sprintln(s.User, s.Kind, s.Connection, s.Methods, s.Created)
				return nil
			}))
		if err != nil || !from.hasRoles {
			return err
		}
		return forEach(ctx, admin, org, "teams", func(path string, t api.Team) error {
			c[path] = fmt.Sprintln(t.Name, t.Source, t.Members)
			return nil
		})
	})
}

func (c census) addAccess(ctx context.Context, admin region.API, path string) error {
	var access api.UserAccess
	err := admin.Do(ctx, http.MethodGet, path, nil, &access)
	c[path] = fmt.Sprintln(access.Role, access.Roles)
	for _, team := range access.Teams {
		c[path+"/"+team.ID] = fmt.Sprintln(team.Name, team.Role)
	}
	return err
}

// forEach visits each item of a list in the API, with the item's own path.
func forEach[T any](ctx context.Context, admin region.API, parent, list string, visit func(path string, item T) error) error {
	for query := ""; ; {
		var page map[string]json.RawMessage
		if err := admin.Do(ctx, http.MethodGet, parent+"/"+list+query, nil, &page); err != nil {
			return err
		}
		var items []T
		var ids []struct{ ID string }
		if err := errors.Join(json.Unmarshal(page[list], &items), json.Unmarshal(page[list], &ids)); err != nil {
			return fmt.Errorf("%s/%s: %w", parent, list, err)
		}
		for i, item := range items {
			if err := visit(parent+"/"+list+"/"+ids[i].ID, item); err != nil {
				return err
			}
		}
		var token string
		if json.Unmarshal(page["next_page_token"], &token) != nil || token == "" {
			return nil
		}
		query = "?page_token=" + url.QueryEscape(token)
	}
}

// compare returns an error that names the first few differences from a later census.
func (c census) compare(after census) error {
	all := maps.Clone(c)
	maps.Copy(all, after)
	var differences []error
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if c[path] != after[path] && len(differences) < maxExamples {
			differences = append(differences, fmt.Errorf("%s was %q, and is %q", path, c[path], after[path]))
		}
	}
	return errors.Join(differences...)
}

// assignManually creates an organization whose access does not come from groups, so that a census also covers that kind.
func assignManually(ctx context.Context, r *region.Region) error {
	o, err := r.NewOrganization(ctx, r.Nodes[0], "manual", "", "manual.example")
	if err != nil {
		return err
	}
	call := func(method, path string, body map[string]any) (id string) {
		var response struct{ ID string }
		err = errors.Join(err, r.CallAdmin(ctx, r.Nodes[0], method, path, body, &response))
		return response.ID
	}
	org := "/organizations/" + o.ID
	call(http.MethodPost, "/roles", map[string]any{"id": "billing", "name": "Billing"})
	team := call(http.MethodPost, org+"/teams", map[string]any{"name": "Support"})
	scim := o.SCIMClient(r.Nodes[0])
	for _, u := range []struct {
		name, role, teamRole string
		active               bool
	}{
		{"olga", "owner", "member", true},
		{"adam", "administrator", "member", true},
		{"bill", "billing", "administrator", true},
		{"leaver", "administrator", "administrator", false},
	} {
		var created struct{ ID string }
		user := map[string]any{"schemas": []string{schemaUser}, "userName": u.name + "@manual.example", "active": true}
		err = errors.Join(err, scim.Do(ctx, http.MethodPost, "/Users", user, &created))
		call(http.MethodPut, org+"/users/"+created.ID+"/roles/"+u.role, map[string]any{})
		call(http.MethodPut, org+"/teams/"+team+"/members/"+created.ID, map[string]any{"role": u.teamRole})
		user["active"] = u.active
		err = errors.Join(err, scim.Do(ctx, http.MethodPut, "/Users/"+created.ID, user, nil))
	}
	return err
}
