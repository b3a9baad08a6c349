package region

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// teamMembers holds the user IDs of each team's members, keyed by team ID.
type teamMembers map[string]map[string]bool

// sampleSize is the approximate number of users whose access is checked on each node.
const sampleSize = 50

// CheckDerivedAccess checks that every node derives one team from each SCIM group, and that the team contains the
// group's active members. It compares the member counts of all teams, and checks the roles and teams of a sample of
// users. It returns the number of teams.
//
// The organization must have the default group mappings and no manual assignments. There must be no concurrent writes.
func (r *Region) CheckDerivedAccess(ctx context.Context, o Organization) (int, error) {
	want, scimIDs, err := r.loadExpectedTeams(ctx, o)
	if err != nil {
		return 0, err
	}
	userIDs, err := r.loadUserIDs(ctx, o)
	if err != nil {
		return 0, err
	}
	for _, node := range r.Nodes {
		if err := errors.Join(r.compareTeams(ctx, node, o, want), r.compareUsers(ctx, node, o, want, scimIDs, userIDs)); err != nil {
			return 0, fmt.Errorf("access at %s: %w", node.Name, err)
		}
	}
	return len(want), nil
}

// loadExpectedTeams reads the groups and users over SCIM, and returns the expected teams and the SCIM IDs of the active users.
func (r *Region) loadExpectedTeams(ctx context.Context, o Organization) (teamMembers, []string, error) {
	active := make(map[string]bool)
	err := r.forEachResource(ctx, o, "/Users", "active", func(raw json.RawMessage) error {
		user := struct {
			ID     string
			Active bool
		}{Active: true}
		err := json.Unmarshal(raw, &user)
		if user.Active {
			active[user.ID] = true
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	teams := make(teamMembers)
	err = r.forEachResource(ctx, o, "/Groups", "members", func(raw json.RawMessage) error {
		group := struct {
			ID      string
			Members []struct{ Value string }
		}{}
		if err := json.Unmarshal(raw, &group); err != nil {
			return err
		}
		team := make(map[string]bool)
		for _, member := range group.Members {
			if active[member.Value] {
				team[member.Value] = true
			}
		}
		teams[string(directory.AutomaticTeamID(directory.OrganizationID(o.ID), directory.ResourceID(group.ID)))] = team
		return nil
	})
	return teams, slices.Sorted(maps.Keys(active)), err
}

// loadUserIDs maps SCIM IDs to user IDs where they differ, as they do for a user who has returned.
func (r *Region) loadUserIDs(ctx context.Context, o Organization) (map[string]string, error) {
	ids := make(map[string]string)
	for token := ""; ; {
		var page api.Users
		query := url.Values{"page_size": {"200"}, "page_token": {token}}
		if err := r.CallAdmin(ctx, r.Nodes[0], http.MethodGet, "/organizations/"+o.ID+"/users?"+query.Encode(), nil, &page); err != nil {
			return nil, err
		}
		for _, user := range page.Users {
			if user.SCIMID != "" {
				ids[user.SCIMID] = user.ID
			}
		}
		if token = page.NextPageToken; token == "" {
			return ids, nil
		}
	}
}

// forEachResource calls visit for each resource in a SCIM list. It requests only the ID and the given attribute.
func (r *Region) forEachResource(
	ctx context.Context, o Organization, path, attribute string, visit func(json.RawMessage) error,
) error {
	for read := 0; ; {
		query := url.Values{"startIndex": {fmt.Sprint(read + 1)}, "count": {"500"}, "attributes": {"id," + attribute}}
		status, raw, err := SendJSONRequest(ctx, r.Client, http.MethodGet, o.SCIMBaseURL(r.Nodes[0])+path+"?"+query.Encode(),
			o.Token, "", nil)
		var list struct {
			Total     int `json:"totalResults"`
			Resources []json.RawMessage
		}
		if err := errors.Join(err, json.Unmarshal(raw, &list)); err != nil || status != http.StatusOK {
			return fmt.Errorf("GET %s: status %d: %w", path, status, err)
		}
		for _, resource := range list.Resources {
			if err := visit(resource); err != nil {
				return err
			}
		}
		if read += len(list.Resources); len(list.Resources) == 0 || read >= list.Total {
			return nil
		}
	}
}

func (r *Region) compareTeams(ctx context.Context, node *Node, o Organization, want teamMembers) error {
	seen := 0
	for token := ""; ; {
		var page api.Teams
		query := url.Values{"page_size": {"200"}, "page_token": {token}}
		if err := r.CallAdmin(ctx, node, http.MethodGet, "/organizations/"+o.ID+"/teams?"+query.Encode(), nil,
			&page); err != nil {
			return err
		}
		for _, team := range page.Teams {
			if members, ok := want[team.ID]; !ok || len(members) != team.Members {
				return fmt.Errorf("team %q has %d members, want %d (group exists: %t)", team.Name, team.Members,
					len(members), ok)
			}
			seen++
		}
		if token = page.NextPageToken; token == "" {
			break
		}
	}
	if seen != len(want) {
		return fmt.Errorf("got %d teams, want %d", seen, len(want))
	}
	return nil
}

// compareUsers checks the role and teams of an evenly spaced sample of users.
func (r *Region) compareUsers(
	ctx context.Context, node *Node, o Organization, want teamMembers, scimIDs []string, userIDs map[string]string,
) error {
	for i := 0; i < len(scimIDs); i += max(1, len(scimIDs)/sampleSize) {
		var access api.UserAccess
		id := cmp.Or(userIDs[scimIDs[i]], scimIDs[i])
		if err := r.CallAdmin(ctx, node, http.MethodGet, "/organizations/"+o.ID+"/users/"+id+"/access", nil, &access); err != nil {
			return err
		}
		var got, wantTeams []string
		for _, team := range access.Teams {
			got = append(got, team.ID)
		}
		for id, members := range want {
			if members[scimIDs[i]] {
				wantTeams = append(wantTeams, id)
			}
		}
		slices.Sort(got)
		slices.Sort(wantTeams)
		if access.Role != string(directory.RoleMember) || !slices.Equal(got, wantTeams) {
			return fmt.Errorf("user %s has role %q and teams %s, want teams %s", scimIDs[i], access.Role,
				strings.Join(got, " "), strings.Join(wantTeams, " "))
		}
	}
	return nil
}
