package googletest

import (
	"maps"
	"slices"
	"strings"
	"time"

	"domicile/oidc/oidctest"
)

// Password is the password of every user.
const Password = "correct horse"

// User is an account. Its address must be in one of its customer's domains.
type User struct {
	ID, Email             string
	GivenName, FamilyName string
	Suspended, Archived   bool
	Guest                 bool
	Admin                 bool // may read the directory
	Deleted               bool // deleted less than 20 days ago
}

// Group is a group of one customer.
type Group struct {
	ID, Name, Email string
	// Members holds the IDs of users, groups and outsiders. The customer's ID stands for everybody.
	Members []string
}

// Customer is one Google Workspace.
type Customer struct {
	ID string
	// DeclinedScope is a scope that administrators leave unchecked on the consent screen. Set it before they do.
	DeclinedScope string
	// ConsentLifetime ends new consents after this time, as Google does for an external OAuth client in testing. Zero means never.
	ConsentLifetime time.Duration

	server     *Server
	users      map[string]*User
	sorted     []*User // cache for listedUsers
	groups     map[string]*Group
	fault      func(*Request) Fault
	tokenFault TokenFault
	requests   int
}

// AddCustomer adds an empty directory.
func (s *Server) AddCustomer(id string) *Customer {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &Customer{ID: id, server: s, users: map[string]*User{}, groups: map[string]*Group{}}
	s.customers = append(s.customers, c)
	return c
}

func (c *Customer) lock() (unlock func()) {
	c.server.mu.Lock()
	return c.server.mu.Unlock
}

// PutUser adds or replaces a user, who can sign in while active.
func (c *Customer) PutUser(user User) {
	c.PutUsers(user)
	if user.Suspended || user.Archived || user.Deleted {
		c.server.provider.RemoveUser(user.ID)
		return
	}
	_, domain, _ := strings.Cut(user.Email, "@")
	c.server.provider.AddUser(oidctest.User{
		Subject: user.ID, Email: user.Email, EmailVerified: true, Name: strings.TrimSpace(user.GivenName + " " + user.FamilyName),
		Password: Password, Claims: map[string]any{"hd": domain},
	})
}

// PutUsers is like PutUser, but for any number of users who never sign in.
func (c *Customer) PutUsers(users ...User) {
	defer c.lock()()
	for _, user := range users {
		c.users[user.ID], c.sorted = &user, nil
	}
}

// UpdateUser changes an existing user.
func (c *Customer) UpdateUser(id string, change func(*User)) {
	unlock := c.lock()
	user := *c.users[id]
	unlock()
	change(&user)
	c.PutUser(user)
}

// PurgeUser removes every trace of a user, as Google does 20 days after a deletion.
func (c *Customer) PurgeUser(id string) {
	c.server.provider.RemoveUser(id)
	defer c.lock()()
	delete(c.users, id)
	for _, g := range c.groups {
		g.Members = slices.DeleteFunc(g.Members, func(member string) bool { return member == id })
	}
	c.sorted = nil
}

// PutGroup adds or replaces a group.
func (c *Customer) PutGroup(group Group) {
	defer c.lock()()
	group.Members = slices.Clone(group.Members)
	c.groups[group.ID] = &group
}

// DeleteGroup deletes a group, and takes it out of other groups.
func (c *Customer) DeleteGroup(id string) {
	defer c.lock()()
	delete(c.groups, id)
	for _, g := range c.groups {
		g.Members = slices.DeleteFunc(g.Members, func(member string) bool { return member == id })
	}
}

// RevokeConsents ends every consent of the customer's users.
func (c *Customer) RevokeConsents() {
	defer c.lock()()
	for _, granted := range c.server.consents {
		granted.isRevoked = granted.isRevoked || c.users[granted.subject] != nil
	}
}

// CountConsents returns the number of valid refresh tokens of the customer's users.
func (c *Customer) CountConsents() (count int) {
	defer c.lock()()
	for _, granted := range c.server.consents {
		if !granted.isRevoked && c.users[granted.subject] != nil {
			count++
		}
	}
	return count
}

// CountRequests returns the number of requests for access tokens and for the directory so far.
func (c *Customer) CountRequests() int {
	defer c.lock()()
	return c.requests
}

// listedUsers returns the users who are not deleted, ordered by ID. The caller must hold the lock.
func (c *Customer) listedUsers() []*User {
	if c.sorted == nil {
		for _, id := range slices.Sorted(maps.Keys(c.users)) {
			if !c.users[id].Deleted {
				c.sorted = append(c.sorted, c.users[id])
			}
		}
	}
	return c.sorted
}

// derivedMembers adds the direct and nested members of a group to found. The caller must hold the lock.
func (c *Customer) derivedMembers(g *Group, found map[string]bool) {
	for _, id := range g.Members {
		if found[id] {
			continue
		}
		if found[id] = true; c.groups[id] != nil {
			c.derivedMembers(c.groups[id], found)
		} else if id == c.ID {
			for _, user := range c.listedUsers() {
				found[user.ID] = true
			}
		}
	}
}
