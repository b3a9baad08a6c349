package export

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"domicile/internal/api"
)

// memberships holds each user's groups and teams, and each group's members. The API's list responses omit this data,
// and fetching it one user at a time would take too long for 100,000 users.
type memberships struct {
	users  map[string]*userMemberships
	groups map[string]*groupWithMembers
}

// userMemberships holds the fields that the user list omits: a user's groups, teams and phone number.
type userMemberships struct {
	Phone     string            `json:"phone,omitempty"`
	Confirmed bool              `json:"phone_confirmed,omitempty"`
	Groups    []*memberRef      `json:"groups"`
	Teams     []*api.UserInTeam `json:"teams"`

	ref memberRef
}

// groupWithMembers is a group and its direct members.
type groupWithMembers struct {
	memberRef
	members []*memberRef
}

// groupMembersPage is one page of a group's members. The API omits members when it lists groups.
type groupMembersPage struct {
	Members []*memberRef `json:"members"`
	api.NextPage
}

// memberRef identifies a user or a group.
type memberRef struct {
	ID          string `json:"id"`
	UserName    string `json:"user_name,omitempty"`
	DisplayName string `json:"display_name,omitempty"`
}

// fetchMemberships reads all of an organization's memberships from a snapshot of the event feed.
func fetchMemberships(ctx context.Context, source Source) (memberships, error) {
	m := memberships{make(map[string]*userMemberships), make(map[string]*groupWithMembers)}
	body, err := source.OpenSnapshot(ctx)
	if err != nil {
		return m, err
	}
	defer body.Close()
	teams := make(map[string]*api.UserInTeam) // members with the same team and role share one value
	for lines := bufio.NewReaderSize(body, 64<<10); ; {
		event, err := readEvent(lines)
		if err != nil {
			return m, fmt.Errorf("the snapshot download was interrupted: %w", err)
		}
		user, group := event.getObject("user"), event.getObject("group")
		userID, groupID := user.copyString("id"), group.copyString("id")
		switch event.getString("type") {
		case "user.created":
			m.users[userID] = &userMemberships{
				user.copyString("phone"), user.getValue("phone_confirmed") == "true", []*memberRef{}, []*api.UserInTeam{},
				memberRef{ID: userID, UserName: user.copyString("user_name")},
			}
		case "group.created":
			m.groups[groupID] = &groupWithMembers{
				memberRef{ID: groupID, DisplayName: group.copyString("display_name")}, []*memberRef{},
			}
		case "group.member.added":
			m.addMember(m.groups[groupID], userID)
		case "team.member.added":
			team, role := event.getObject("team"), event.getString("role")
			key := team.getString("id") + " " + role
			if teams[key] == nil {
				teams[key] = &api.UserInTeam{ID: team.getString("id"), Name: team.getString("name"), Role: role}
			}
			m.users[userID].Teams = append(m.users[userID].Teams, teams[key])
		case "snapshot.end":
			return m, nil
		}
	}
}

// readEvent reads one line of a snapshot, which holds an api.Event. Decoding all of its fields would be much slower.
func readEvent(lines *bufio.Reader) (orderedObject, error) {
	line, err := lines.ReadBytes('\n')
	if err != nil {
		return nil, err
	}
	if !json.Valid(line) {
		return nil, errUnexpectedJSON
	}
	return parseObject(string(bytes.TrimSpace(line)))
}

// addMember adds a user or a nested group, given by ID, to a group.
func (m *memberships) addMember(group *groupWithMembers, member string) {
	if user, ok := m.users[member]; ok {
		user.Groups = append(user.Groups, &group.memberRef)
		group.members = append(group.members, &user.ref)
	} else if inner, ok := m.groups[member]; ok {
		group.members = append(group.members, &inner.memberRef)
	}
}

// membersPage returns one page of a group's members, in the format of the API's lists.
func (m *memberships) membersPage(group, page string) groupMembersPage {
	g, ok := m.groups[group]
	if !ok { // the group was created after the snapshot
		return groupMembersPage{Members: []*memberRef{}}
	}
	first, _ := strconv.Atoi(page)
	last := min(first+200, len(g.members))
	result := groupMembersPage{Members: g.members[first:last]}
	if last < len(g.members) {
		result.NextPageToken = strconv.Itoa(last)
	}
	return result
}
