package region

import (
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

// teamMembers are teams by id, with the people in them.
type teamMembers map[string]map[string]bool

// sampleSize is of how many people every node is asked for the whole access.
const sampleSize = 50

// CompareAccess compares the teams that each node derives, with their member counts and the access of some people, with what the identity
// provider's groups say: each is a team of its active members. The organization's rules are those that it began with, nothing was given by
// hand, and nobody writes. It returns how many teams there are.
func (r *Region) CompareAccess(ctx context.Context, o Organization) (int, error) {
	want, userIDs, err := r.expectedTeams(ctx, o)
	if err != nil {
		return 0, err
	}
	for _, node := range r.Nodes {
		if err := errors.Join(r.compareTeams(ctx, node, o, want), r.compareUsers(ctx, node, o, want, userIDs)); err != nil {
			return 0, fmt.Errorf("access at %s: %w", node.Name, err)
		}
	}
	return len(want), nil
}

// expectedTeams reads groups and active people as the identity provider would.
func (r *Region) expectedTeams(ctx context.Context, o Organization) (teamMembers, []string, error) {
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
		teams[string(directory.AutomaticTeam(directory.OrganizationID(o.ID), directory.ResourceID(group.ID)))] = team
		return nil
	})
	return teams, slices.Sorted(maps.Keys(active)), err
}

// forEachResource reads a list of SCIM resources, with one attribute of each beside its id.
func (r *Region) forEachResource(ctx context.Context, o Organization, path, attribute string, visit func(json.RawMessage) error) error {
	for read := 0; ; {
		query := url.Values{"startIndex": {fmt.Sprint(read + 1)}, "count": {"500"}, "attributes": {"id," + attribute}}
		status, raw, err := Call(ctx, r.Client, http.MethodGet, o.SCIM(r.Nodes[0])+path+"?"+query.Encode(), o.Token, "", nil)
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
		if err := r.Admin(ctx, node, http.MethodGet, "/organizations/"+o.ID+"/teams?"+query.Encode(), nil, &page); err != nil {
			return err
		}
		for _, team := range page.Teams {
			if members, ok := want[team.ID]; !ok || len(members) != team.Members {
				return fmt.Errorf("team %q has %d members, not %d (its group is there: %t)", team.Name, team.Members, len(members), ok)
			}
			seen++
		}
		if token = page.NextPageToken; token == "" {
			break
		}
	}
	if seen != len(want) {
		return fmt.Errorf("%d teams, not %d", seen, len(want))
	}
	return nil
}

// compareUsers asks about some people, evenly spread.
func (r *Region) compareUsers(ctx context.Context, node *Node, o Organization, want teamMembers, userIDs []string) error {
	for i := 0; i < len(userIDs); i += max(1, len(userIDs)/sampleSize) {
		var access api.UserAccess
		if err := r.Admin(ctx, node, http.MethodGet, "/organizations/"+o.ID+"/users/"+userIDs[i]+"/access", nil, &access); err != nil {
			return err
		}
		var got, wantTeams []string
		for _, team := range access.Teams {
			got = append(got, team.ID)
		}
		for id, members := range want {
			if members[userIDs[i]] {
				wantTeams = append(wantTeams, id)
			}
		}
		slices.Sort(got)
		slices.Sort(wantTeams)
		if access.Role != string(directory.RoleMember) || !slices.Equal(got, wantTeams) {
			return fmt.Errorf("user %s is %q in teams %s, not in %s", userIDs[i], access.Role, strings.Join(got, " "), strings.Join(wantTeams, " "))
		}
	}
	return nil
}
