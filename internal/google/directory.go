package google

import (
	"context"
	"encoding/json"
	"net/url"
)

// The limits of one list. They also end a list whose pages never do.
const (
	MaxListLength = 200_000
	maxPages      = 5000
)

// The fields that are requested. No other personal data leaves Google.
const (
	userFields  = "id,customerId,primaryEmail,name(givenName,familyName,fullName),suspended,archived,isGuestUser"
	groupFields = "id,name,email,directMembersCount"
)

// User is an account.
type User struct {
	ID                  string
	CustomerID          string
	PrimaryEmail        string
	Name                struct{ GivenName, FamilyName, FullName string }
	Suspended, Archived bool
	IsGuestUser         bool
}

// IsActive reports whether the account is neither suspended nor archived.
func (u *User) IsActive() bool { return !u.Suspended && !u.Archived }

func (u *User) isComplete() bool { return u.ID != "" && u.PrimaryEmail != "" }

// Group is a group without its members.
type Group struct {
	ID, Name, Email    string
	DirectMembersCount json.Number // counts users, but not nested groups
}

// Member is an entry of a group. Its ID may belong to someone outside the customer.
type Member struct{ ID, Type string }

// The types of members other than users.
const (
	MemberGroup    = "GROUP"
	MemberCustomer = "CUSTOMER" // everybody
)

// page is one page of any list. Google omits the key of an empty list.
type page struct {
	Users         []User
	Groups        []Group
	Members       []Member
	NextPageToken string
}

// list calls add for each page, even after an empty one. add returns the length of the list so far.
func (c *Client) list(ctx context.Context, path string, query url.Values, add func(*page) int) error {
	for range maxPages {
		var p page
		if err := c.get(ctx, path, query, &p); err != nil {
			return err
		}
		if add(&p) > MaxListLength {
			break
		}
		if p.NextPageToken == "" {
			return nil
		}
		query.Set("pageToken", p.NextPageToken)
	}
	return ErrTooLarge
}

// Users returns the users in all of a customer's domains. With an error, it returns those on the pages that have arrived.
func (c *Client) Users(ctx context.Context, customer string) (users []*User, err error) {
	query := url.Values{"customer": {customer}, "maxResults": {"500"}, "fields": {"nextPageToken,users(" + userFields + ")"}}
	err = c.list(ctx, "users", query, func(p *page) int {
		for i := range p.Users {
			if p.Users[i].isComplete() {
				users = append(users, &p.Users[i])
			}
		}
		return len(users)
	})
	return users, err
}

// DeletedUsers returns the IDs of the users who were deleted in the last 20 days. With an error, it returns those on the pages that
// have arrived.
func (c *Client) DeletedUsers(ctx context.Context, customer string) (map[string]bool, error) {
	query := url.Values{"customer": {customer}, "showDeleted": {"true"}, "maxResults": {"500"}, "fields": {"nextPageToken,users(id)"}}
	deleted := make(map[string]bool)
	err := c.list(ctx, "users", query, func(p *page) int {
		for _, user := range p.Users {
			deleted[user.ID] = true
		}
		return len(deleted)
	})
	return deleted, err
}

// User returns the user with the given ID or address.
func (c *Client) User(ctx context.Context, key string) (*User, error) {
	user := new(User)
	err := c.get(ctx, "users/"+url.PathEscape(key), url.Values{"fields": {userFields}}, user)
	if err == nil && !user.isComplete() {
		err = unexpectedBody("the user has no ID or no address")
	}
	return user, err
}

// Groups returns a customer's groups.
func (c *Client) Groups(ctx context.Context, customer string) (groups []Group, err error) {
	query := url.Values{"customer": {customer}, "maxResults": {"200"}, "fields": {"nextPageToken,groups(" + groupFields + ")"}}
	err = c.list(ctx, "groups", query, func(p *page) int {
		groups = append(groups, p.Groups...)
		return len(groups)
	})
	return groups, err
}

// GroupsOf returns the groups of which a user or a group is a direct member. They may be other customers'. It reads only one page,
// and reports whether more follow.
func (c *Client) GroupsOf(ctx context.Context, member string) (groups []Group, hasMore bool, err error) {
	query := url.Values{"userKey": {member}, "maxResults": {"200"}, "fields": {"nextPageToken,groups(" + groupFields + ")"}}
	var p page
	if err := c.get(ctx, "groups", query, &p); err != nil {
		return nil, false, err
	}
	return p.Groups, p.NextPageToken != "", nil
}

// Group returns the group with the given ID or address.
func (c *Client) Group(ctx context.Context, key string) (group Group, err error) {
	err = c.get(ctx, "groups/"+url.PathEscape(key), url.Values{"fields": {groupFields}}, &group)
	if err == nil && group.ID == "" {
		err = unexpectedBody("the group has no ID")
	}
	return group, err
}

// Members returns a group's direct members. If derived is true, it adds those of nested groups.
func (c *Client) Members(ctx context.Context, group string, derived bool) (members []Member, err error) {
	query := url.Values{"maxResults": {"200"}, "fields": {"nextPageToken,members(id,type)"}}
	if derived {
		query.Set("includeDerivedMembership", "true")
	}
	err = c.list(ctx, "groups/"+url.PathEscape(group)+"/members", query, func(p *page) int {
		members = append(members, p.Members...)
		return len(members)
	})
	return members, err
}

// HasMember reports whether a user is a direct or nested member. The error is ErrInvalid if Google cannot tell, because the two
// are in different domains.
func (c *Client) HasMember(ctx context.Context, group, user string) (bool, error) {
	var response struct{ IsMember *bool }
	if err := c.get(ctx, "groups/"+url.PathEscape(group)+"/hasMember/"+url.PathEscape(user), nil, &response); err != nil {
		return false, err
	}
	if response.IsMember == nil {
		return false, unexpectedBody("the response does not say whether the user is a member")
	}
	return *response.IsMember, nil
}

// CheckAccess returns an error unless the consent allows to list the customer's users and groups.
func (c *Client) CheckAccess(ctx context.Context, customer string) error {
	for _, path := range []string{"users", "groups"} {
		if err := c.get(ctx, path, url.Values{"customer": {customer}, "maxResults": {"1"}, "fields": {"nextPageToken"}}, new(page)); err != nil {
			return err
		}
	}
	return nil
}
