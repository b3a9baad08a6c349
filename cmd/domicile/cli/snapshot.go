package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"domicile/internal/api"
)

// places holds the groups and teams of each user. Lists omit them, and a request for each of 100,000 people would take too long.
type places struct {
	users  map[string]*placesOfUser
	groups map[string]*groupWithMembers
}

// placesOfUser are a user's groups and teams, which lists omit.
type placesOfUser struct {
	Phone     string            `json:"phone,omitempty"`
	Confirmed bool              `json:"phone_confirmed,omitempty"`
	Groups    []*who            `json:"groups"`
	Teams     []*api.UserInTeam `json:"teams"`

	who who
}

// groupWithMembers is a group, and who is in it.
type groupWithMembers struct {
	who
	members []*who
}

// pageOfMembers is a group's members, which lists omit.
type pageOfMembers struct {
	Members []*who `json:"members"`
	api.NextPage
}

// who is a user or a group.
type who struct {
	ID          string `json:"id"`
	UserName    string `json:"user_name,omitempty"`
	DisplayName string `json:"display_name,omitempty"`
}

// placesIn reads the snapshot of an organization's feed, which has all memberships.
func (c *client) placesIn(ctx context.Context, organization string) (places, error) {
	p := places{make(map[string]*placesOfUser), make(map[string]*groupWithMembers)}
	body, err := c.open(ctx, pathOf(organization, api.Do.GetSnapshot.Row, ""))
	if err != nil {
		return p, err
	}
	defer body.Close()
	teams := make(map[string]*api.UserInTeam) // shared by all members with the same role
	for events := json.NewDecoder(body); ; {
		var event api.Event
		if err := events.Decode(&event); err != nil {
			return p, fmt.Errorf("the snapshot was cut off: %w", err)
		}
		switch event.Type {
		case "user.created":
			u := event.User
			p.users[u.ID] = &placesOfUser{u.Phone, u.Confirmed, []*who{}, []*api.UserInTeam{}, who{ID: u.ID, UserName: u.UserName}}
		case "group.created":
			p.groups[event.Group.ID] = &groupWithMembers{who{ID: event.Group.ID, DisplayName: event.Group.DisplayName}, []*who{}}
		case "group.member.added":
			p.join(p.groups[event.Group.ID], event.User.ID)
		case "team.member.added":
			as := event.Team.ID + " " + event.Role
			if teams[as] == nil {
				teams[as] = &api.UserInTeam{ID: event.Team.ID, Name: event.Team.Name, Role: event.Role}
			}
			user := p.users[event.User.ID]
			user.Teams = append(user.Teams, teams[as])
		case "snapshot.end":
			return p, nil
		}
	}
}

// join puts a user, or a group, into a group.
func (p *places) join(group *groupWithMembers, member string) {
	if user, ok := p.users[member]; ok {
		user.Groups = append(user.Groups, &group.who)
		group.members = append(group.members, &user.who)
	} else if inner, ok := p.groups[member]; ok {
		group.members = append(group.members, &inner.who)
	}
}

// membersOf returns a page of a group's members, in the format of the API's lists.
func (p *places) membersOf(group, page string) pageOfMembers {
	known, ok := p.groups[group]
	if !ok { // it was not there yet
		return pageOfMembers{Members: []*who{}}
	}
	first, _ := strconv.Atoi(page)
	last := min(first+200, len(known.members))
	answer := pageOfMembers{Members: known.members[first:last]}
	if last < len(known.members) {
		answer.NextPageToken = strconv.Itoa(last)
	}
	return answer
}
