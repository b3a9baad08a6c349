package googletest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"domicile/internal/google"
)

// Method is a method of the Directory API, as Google's discovery document describes it.
type Method struct {
	Name, Path string
	Scope      string
	Parameters []string // of the query, apart from "fields"; any other is rejected
	Fields     string   // of the response, as a Mask; a request for any other is rejected
	// DefaultPage and MaxPage are the page sizes of a list.
	DefaultPage, MaxPage int

	respond func(*Customer, *call) (object, Fault)
}

// The fields that the stand-in knows.
const (
	userFields = "kind,id,customerId,primaryEmail,isAdmin,name(givenName,familyName,fullName),suspended,suspensionReason,archived," +
		"orgUnitPath,emails,isGuestUser"
	groupFields  = "kind,id,name,email,directMembersCount"
	memberFields = "kind,id,role,type,email"
)

var methods = []Method{
	{
		Name: "users.list", Path: "users", Scope: google.Scopes[0], Parameters: []string{"customer", "maxResults", "pageToken", "showDeleted"},
		Fields: "kind,nextPageToken,users(" + userFields + ")", DefaultPage: 100, MaxPage: 500, respond: (*Customer).listUsers,
	},
	{Name: "users.get", Path: "users/{userKey}", Scope: google.Scopes[0], Fields: userFields, respond: (*Customer).getUser},
	{
		Name: "groups.list", Path: "groups", Scope: google.Scopes[1], Parameters: []string{"customer", "userKey", "maxResults", "pageToken"},
		Fields: "kind,nextPageToken,groups(" + groupFields + ")", DefaultPage: 200, MaxPage: 200, respond: (*Customer).listGroups,
	},
	{Name: "groups.get", Path: "groups/{groupKey}", Scope: google.Scopes[1], Fields: groupFields, respond: (*Customer).getGroup},
	{
		Name: "members.list", Path: "groups/{groupKey}/members", Scope: google.Scopes[1],
		Parameters: []string{"includeDerivedMembership", "maxResults", "pageToken"},
		Fields:     "kind,nextPageToken,members(" + memberFields + ")", DefaultPage: 200, MaxPage: 200, respond: (*Customer).listMembers,
	},
	{
		Name: "members.hasMember", Path: "groups/{groupKey}/hasMember/{memberKey}", Scope: google.Scopes[1], Fields: "isMember",
		respond: (*Customer).hasMember,
	},
}

// Methods returns the methods that the stand-in serves.
func Methods() []Method { return slices.Clone(methods) }

// call is a request that is being served.
type call struct {
	Request
	Fault
	http         *http.Request
	offset, size int
	mask         Mask
}

func (s *Server) serveDirectory(w http.ResponseWriter, r *http.Request, m Method) {
	c, failure := s.authorize(r, m)
	req := &call{http: r, size: m.DefaultPage}
	req.Request = Request{Method: m.Name, Group: r.PathValue("groupKey"), ShowDeleted: r.FormValue("showDeleted") == "true"}
	req.User = cmp.Or(r.PathValue("userKey"), r.PathValue("memberKey"), r.FormValue("userKey"))
	if failure.Status == 0 {
		failure = req.parseQuery(m)
	}
	if failure.Status != 0 {
		failure.write(w)
		return
	}
	unlock := c.lock()
	fault := c.fault
	unlock()
	if fault != nil {
		if req.Fault = fault(&req.Request); req.Status != 0 || req.Body != "" {
			req.write(w)
			return
		}
	}
	unlock = c.lock()
	body, failure := m.respond(c, req)
	unlock()
	if failure.Status != 0 {
		failure.write(w)
		return
	}
	req.mask.apply(body)
	writeJSON(w, http.StatusOK, body)
}

// authorize returns the customer whose administrator has consented.
func (s *Server) authorize(r *http.Request, m Method) (*Customer, Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	granted := s.access[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
	if granted == nil || granted.isRevoked {
		return nil, unauthorized
	}
	c, user := s.findUser(granted.subject)
	if user == nil {
		return nil, unauthorized
	}
	c.requests++
	customer := r.URL.Query().Get("customer")
	if !user.Admin || !slices.Contains(granted.scopes, m.Scope) || customer != "" && customer != c.ID && customer != "my_customer" {
		return nil, Forbidden
	}
	return c, Fault{}
}

func (c *call) parseQuery(m Method) Fault {
	query := c.http.URL.Query()
	for name := range query {
		if name != "fields" && !slices.Contains(m.Parameters, name) {
			return Invalid
		}
	}
	if query.Has("fields") {
		known, _ := ParseMask(m.Fields)
		var ok bool
		if c.mask, ok = ParseMask(query.Get("fields")); !ok || !c.mask.isWithin(known) {
			return Invalid
		}
	}
	if query.Has("maxResults") {
		if c.size, _ = strconv.Atoi(query.Get("maxResults")); c.size < 1 || c.size > m.MaxPage {
			return Invalid
		}
	}
	if query.Has("pageToken") {
		if _, err := fmt.Sscanf(query.Get("pageToken"), "%d-%d", &c.Page, &c.offset); err != nil {
			return Invalid
		}
	}
	if slices.Contains(m.Parameters, "customer") && query.Has("customer") == query.Has("userKey") {
		return Invalid
	}
	return Fault{}
}

// takePage returns one page of a list. Like Google, it omits the key of an empty list.
func takePage[T any](c *call, kind, key string, all []T, describe func(T) object) (object, Fault) {
	from := min(c.offset, len(all))
	to := min(from+cmp.Or(c.PageSize, c.size), len(all))
	var entries []object
	for _, item := range all[from:to] {
		if entry := describe(item); c.Omit == nil || !c.Omit(entry["id"].(string)) {
			entries = append(entries, entry)
		}
	}
	page := object{"kind": "admin#directory#" + kind}
	if len(entries) > 0 {
		page[key] = entries
	}
	if to < len(all) {
		page["nextPageToken"] = fmt.Sprintf("%d-%d", c.Page+1, to)
	}
	return page, Fault{}
}

func (c *Customer) describeUser(u *User) object {
	user := object{
		"kind": "admin#directory#user", "id": u.ID, "customerId": c.ID, "primaryEmail": u.Email, "isAdmin": u.Admin,
		"name":      object{"givenName": u.GivenName, "familyName": u.FamilyName, "fullName": u.GivenName + " " + u.FamilyName},
		"suspended": u.Suspended, "archived": u.Archived, "orgUnitPath": "/",
		"emails": []object{{"address": u.Email, "primary": true}},
	}
	if u.Suspended {
		user["suspensionReason"] = "ADMIN"
	}
	if u.Guest {
		user["isGuestUser"] = true
	}
	return user
}

func (c *Customer) listUsers(req *call) (object, Fault) {
	users := c.listedUsers()
	if req.ShowDeleted {
		users = slices.DeleteFunc(slices.SortedFunc(maps.Values(c.users), func(a, b *User) int { return cmp.Compare(a.ID, b.ID) }),
			func(u *User) bool { return !u.Deleted })
	}
	return takePage(req, "users", "users", users, c.describeUser)
}

func (c *Customer) getUser(req *call) (object, Fault) {
	user := c.users[req.User]
	if strings.Contains(req.User, "@") {
		if i := slices.IndexFunc(c.listedUsers(), func(u *User) bool { return strings.EqualFold(u.Email, req.User) }); i >= 0 {
			user = c.listedUsers()[i]
		}
	}
	switch other, _ := c.server.findUser(req.User); {
	case user == nil && other != nil:
		return nil, Forbidden
	case user == nil:
		return nil, NotFound
	case user.Deleted:
		return nil, userDeleted
	}
	return c.describeUser(user), Fault{}
}

// memberType returns the type of a member of any customer's group.
func (c *Customer) memberType(id string) string {
	for _, customer := range c.server.customers {
		if customer.ID == id {
			return google.MemberCustomer
		} else if customer.groups[id] != nil {
			return google.MemberGroup
		}
	}
	return "USER"
}

func (c *Customer) describeGroup(g *Group) object {
	users := slices.DeleteFunc(slices.Clone(g.Members), func(id string) bool { return c.memberType(id) != "USER" })
	return object{"kind": "admin#directory#group", "id": g.ID, "name": g.Name, "email": g.Email, "directMembersCount": strconv.Itoa(len(users))}
}

func (c *Customer) listGroups(req *call) (object, Fault) {
	groups := slices.Collect(maps.Values(c.groups))
	if req.User != "" {
		groups = c.groupsOf(req.User)
	}
	slices.SortFunc(groups, func(a, b *Group) int { return cmp.Compare(a.ID, b.ID) })
	return takePage(req, "groups", "groups", groups, c.describeGroup)
}

// groupsOf returns the groups that name a user's ID or a group's address as a direct member. Google does not document which groups
// these are, so it assumes the worst: it includes other customers' groups, and omits those that contain everybody.
func (c *Customer) groupsOf(member string) (groups []*Group) {
	for _, g := range c.groups {
		if g.Email == member {
			member = g.ID
		}
	}
	for _, customer := range c.server.customers {
		for _, g := range customer.groups {
			if slices.Contains(g.Members, member) {
				groups = append(groups, g)
			}
		}
	}
	return groups
}

func (c *Customer) findGroup(id string) (*Group, Fault) {
	switch {
	case c.groups[id] != nil:
		return c.groups[id], Fault{}
	case c.memberType(id) == google.MemberGroup:
		return nil, Forbidden
	}
	return nil, NotFound
}

func (c *Customer) getGroup(req *call) (object, Fault) {
	g, failure := c.findGroup(req.Group)
	if g == nil {
		return nil, failure
	}
	return c.describeGroup(g), Fault{}
}

func (c *Customer) listMembers(req *call) (object, Fault) {
	g, failure := c.findGroup(req.Group)
	if g == nil {
		return nil, failure
	}
	ids := g.Members
	if req.http.URL.Query().Get("includeDerivedMembership") == "true" {
		found := map[string]bool{}
		c.derivedMembers(g, found)
		ids = slices.Sorted(maps.Keys(found))
	}
	return takePage(req, "members", "members", ids, func(id string) object {
		member := object{"kind": "admin#directory#member", "id": id, "role": "MEMBER", "type": c.memberType(id)}
		if user := c.users[id]; user != nil {
			member["email"] = user.Email
		}
		return member
	})
}

// hasMember answers across domains only for a direct member.
func (c *Customer) hasMember(req *call) (object, Fault) {
	g, failure := c.findGroup(req.Group)
	if g == nil {
		return nil, failure
	}
	user := c.users[req.User]
	if user == nil {
		return nil, NotFound
	}
	_, domain, _ := strings.Cut(user.Email, "@")
	if !slices.Contains(g.Members, user.ID) && !strings.HasSuffix(g.Email, "@"+domain) {
		return nil, Invalid
	}
	found := map[string]bool{}
	c.derivedMembers(g, found)
	return object{"isMember": found[user.ID]}, Fault{}
}
