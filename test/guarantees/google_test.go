package guarantees

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/internal/google/googletest"
)

// usesGoogle reports whether a seed's organizations are customers of Google Workspace.
func usesGoogle(seed uint64) bool { return seed%5 == 3 }

// googleServer is the stand-in for Google.
type googleServer struct {
	*googletest.Server
	transport http.Transport
}

func startGoogle(now func() time.Time) *googleServer {
	return &googleServer{Server: must(googletest.New(googletest.Config{Now: now}))}
}

func (g *googleServer) close() {
	g.transport.CloseIdleConnections()
	g.Close()
}

// standIns sends all of Google's hosts to loopback.
func (g *googleServer) standIns() map[string]*url.URL { return google.StandIns(g.URL()) }

// serves reports whether an address belongs to the stand-in. It is false if there is none.
func (g *googleServer) serves(address string) bool {
	return g != nil && (strings.HasPrefix(address, directory.GoogleIssuer+"/") || strings.HasPrefix(address, g.URL()+"/"))
}

// RoundTrip sends a browser's request to the stand-in, whichever host it names.
func (g *googleServer) RoundTrip(request *http.Request) (*http.Response, error) {
	local, origin := request.Clone(request.Context()), must(url.Parse(g.URL()))
	local.URL.Scheme, local.URL.Host = origin.Scheme, origin.Host
	return g.transport.RoundTrip(local)
}

// An accountStatus is the state of an account at Google.
type accountStatus string

const (
	accountActive    accountStatus = "active"
	accountSuspended accountStatus = "suspended"
	accountArchived  accountStatus = "archived"
	accountDeleted   accountStatus = "deleted"
)

// googleAccount is a person's account at one point in time.
type googleAccount struct {
	person      *person
	email, name string
	status      accountStatus
}

func (a googleAccount) isBlocked() bool {
	return a.status == accountSuspended || a.status == accountArchived
}

// googleGroup is a group at Google. Its members are the IDs of accounts, groups, outsiders or the customer.
type googleGroup struct {
	name    string
	members []string
}

// googleDirectory is what is true at Google, whatever its responses say. All keys are Google's IDs.
type googleDirectory struct {
	customer string
	accounts map[string]googleAccount // includes the deleted ones
	groups   map[string]googleGroup
}

// clone returns a copy that later changes do not affect, because no list of members is changed in place.
func (d googleDirectory) clone() googleDirectory {
	return googleDirectory{d.customer, maps.Clone(d.accounts), maps.Clone(d.groups)}
}

// hasMember reports whether an account is a direct or nested member of a group. Groups can contain each other.
func (d googleDirectory) hasMember(group, account string) bool {
	reached := []string{group}
	for i := 0; i < len(reached); i++ {
		for _, member := range d.groups[reached[i]].members {
			if !slices.Contains(reached, member) {
				reached = append(reached, member)
			}
		}
	}
	return slices.Contains(reached, account) || slices.Contains(reached, d.customer)
}

// isSelected reports whether the selection of a sync includes an account.
func (d googleDirectory) isSelected(sync object, account string) bool {
	return sync.getBool("everybody") || slices.ContainsFunc(slices.Collect(maps.Keys(d.groups)), func(group string) bool {
		return d.isGroupSelected(sync, group) && d.hasMember(group, account)
	})
}

// isGroupSelected reports whether a group exists, and the selection has its ID or a pattern for it. A group's address is its ID in
// the first domain.
func (d googleDirectory) isGroupSelected(sync object, id string) bool {
	g, exists := d.groups[id]
	return exists && (slices.Contains(sync.getStrings("groups"), id) || slices.ContainsFunc(sync.getStrings("patterns"), func(pattern string) bool {
		matches := func(name string) bool { return must(path.Match(strings.ToLower(pattern), strings.ToLower(name))) }
		return matches(g.name) || matches(id)
	}))
}

// workspace is an organization's Google Workspace, and the history of its sync.
type workspace struct {
	standIn *googletest.Customer
	truth   googleDirectory
	googleModel
}

// The IDs of the accounts that belong to no person, and must never get a user.
func (o *organization) googleAdminID() string { return "admin-of-" + o.slug }
func (o *organization) googleGuestID() string { return "guest-of-" + o.slug }

func (o *organization) rootEmail() string { return "root@" + o.domains()[0] }

// googleGroupIDs returns the IDs that the organization's groups at Google can have.
func (o *organization) googleGroupIDs() (ids []string) {
	for i := range 4 {
		ids = append(ids, fmt.Sprint("group-", o.slug, "-", i))
	}
	return ids
}

// createWorkspace gives the organization a directory in which the second group is nested in the first.
func (sc *stepContext) createWorkspace() {
	customer := "C0" + sc.slug
	sc.workspace = &workspace{
		standIn: sc.google.AddCustomer(customer), googleModel: newGoogleModel(),
		truth: googleDirectory{customer, map[string]googleAccount{}, map[string]googleGroup{}},
	}
	sc.workspace.standIn.PutUser(googletest.User{ID: sc.googleAdminID(), Email: sc.rootEmail(), GivenName: "Root", Admin: true})
	sc.workspace.standIn.PutUsers(googletest.User{ID: sc.googleGuestID(), Email: "guest@" + sc.domains()[0], Guest: true})
	for _, p := range sc.people {
		p.customer = customer
	}
	ids := sc.googleGroupIDs()
	for i, members := range [][]string{{ids[1], sc.googleAdminID()}, {"outsider"}, {sc.googleGuestID()}} {
		for _, p := range sc.people {
			if sc.randomBool(50) {
				members = append(members, p.accountID())
			}
		}
		sc.putGoogleGroup(ids[i], googleGroup{groupNames[i], members})
	}
}

func (o *organization) putGoogleGroup(id string, g googleGroup) {
	o.workspace.truth.groups[id] = g
	o.workspace.standIn.PutGroup(googletest.Group{ID: id, Name: g.name, Email: id + "@" + o.domains()[0], Members: g.members})
}

// removeFromGoogleGroups takes an account or a group out of all groups.
func (o *organization) removeFromGoogleGroups(member string) {
	for id, g := range o.workspace.truth.groups {
		g.members = slices.DeleteFunc(slices.Clone(g.members), func(other string) bool { return other == member })
		o.putGoogleGroup(id, g)
	}
}

// publishAccounts brings Google up to date with the people, so that every step that changes a person also changes their account.
// It returns the true directory.
func (o *organization) publishAccounts() googleDirectory {
	ws := o.workspace
	current := map[string]googleAccount{}
	for id, account := range ws.truth.accounts {
		account.status = accountDeleted
		current[id] = account
	}
	for _, p := range o.people {
		// Google gives an address to another account only after the previous one is deleted.
		if p.employed || slices.ContainsFunc(o.employees(), func(other *person) bool { return other.mailbox == p.mailbox }) {
			p.absence = ""
		}
		status := accountActive
		if !p.employed {
			status = cmp.Or(p.absence, accountDeleted)
		}
		current[p.accountID()] = googleAccount{p, p.email(), "Name " + p.marker.String(), status}
	}
	for id, account := range current {
		if account != ws.truth.accounts[id] {
			ws.standIn.PutUser(account.toStandIn(id))
		}
	}
	ws.truth.accounts = current
	return ws.truth.clone()
}

func (a googleAccount) toStandIn(id string) googletest.User {
	return googletest.User{
		ID: id, Email: a.email, GivenName: "Name", FamilyName: a.person.marker.String(),
		Suspended: a.status == accountSuspended, Archived: a.status == accountArchived, Deleted: a.status == accountDeleted,
	}
}

// newGoogleConnectionBody is like newConnectionBody, for a client at Google.
func (sc *stepContext) newGoogleConnectionBody(domain string, justInTime bool) object {
	sc.unique++
	c := &client{isAtGoogle: true}
	c.ID = fmt.Sprint("client-", sc.unique)
	sc.clients[c.ID] = c
	sc.setClientSecret(c.ID, fmt.Sprint("secret-", sc.unique))
	return object{
		"issuer": directory.GoogleIssuer, "client_id": c.ID, "client_secret": c.Secret,
		"auth_method": "client_secret_basic", "domains": []string{domain}, "just_in_time": justInTime,
	}
}

// prepareGoogleSignIn is like prepareIDToken, for Google. Its tokens have no user name and no groups.
func (sc *stepContext) prepareGoogleSignIn(a *assertion, to *url.URL, p *person) (remove func()) {
	a.issuer, a.ids, a.idSource = directory.GoogleIssuer, map[string]string{"sub": p.accountID()}, "sub"
	a.address, a.displayName, a.groups = p.email(), "Name "+p.marker.String(), nil
	sc.allowRedirectAtGoogle(to)
	if p.customer != "" {
		sc.publishAccounts()
		return func() {}
	}
	// The tester of a connection request is none of the organization's people.
	sc.workspace.standIn.PutUser(googleAccount{p, a.address, a.displayName, accountActive}.toStandIn(p.accountID()))
	return func() { sc.workspace.standIn.PurgeUser(p.accountID()) }
}

// allowRedirectAtGoogle registers the redirect URI of an authorization request.
func (p *providers) allowRedirectAtGoogle(to *url.URL) {
	c := p.clients[to.Query().Get("client_id")]
	c.RedirectURIs = to.Query()["redirect_uri"]
	p.setClientSecret(c.ID, c.Secret)
}

// observeGoogleSync adds the settings, questions and bindings of the sync, and the members of the provisioned groups.
func (w *world) observeGoogleSync(o *organization, seen *observation) {
	received := w.send(o.region, operator, http.MethodGet, operationPath(do.GetGoogleSync.Spec, o.id), nil)
	if received.status != http.StatusNotFound {
		seen.sync = w.requireSuccess(received).decodeJSON()
		settings := object{"id": "google sync"}
		for _, field := range []string{"customer", "everybody", "groups", "patterns", "started"} {
			settings[field] = seen.sync[field]
		}
		seen.resources["google sync"] = []object{settings}
		seen.holds = w.listHolds(o)
		w.observeBindings(o, seen)
	}
	seen.members = map[string][]string{}
	for _, group := range seen.filterResources("group", fieldIs("connection", nil), fieldIsNot("members", 0.0)) {
		seen.members[group.id()] = w.listMembers(o, group)
	}
}
